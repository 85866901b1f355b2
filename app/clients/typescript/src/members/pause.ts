// Keeps a leaver's login (user record in the application) from going to a new person.
//
// While a customer is disconnected, the library does not match logins to directory users. Meanwhile
// a person may leave, and a new employee may get the same email. After reconnecting, any webhook
// could match the leaver's login to the new employee. To prevent that, this module first *reserves*
// each unmatched login that has a leaver's email: it records which people the login may belong to.
import type { Engine } from '../engine/engine.js';
import type { Writer } from '../engine/writer.js';
import type { Api } from '../http/api.js';
import type { Customer, Message } from '../records.js';
import { fold } from '../rules/identity.js';
import { isKnownOnlyByEmail } from '../rules/logins.js';
import type { Found, UserEvent } from '../rules/messages.js';
import { wasConnected } from '../rules/records.js';
import { Items } from '../storage/items.js';
import { isMember, readPairs, type Pair } from '../storage/rows.js';
import { chunks } from '../storage/sql.js';
import { readEvents } from './directory.js';

const RESERVED_PER_TRANSACTION = 100;
const CHANGES = ['user.updated', 'user.deactivated', 'user.deleted'];

type Previous = { userName?: string | null; emails?: { value?: string }[] | null };
/** The people who have or had each email. */
type Holders = Map<string | null, Found[]>;

export async function reserveLoginsOfLeavers<C>(engine: Engine<C>, known: Customer): Promise<void> {
  const { name } = known;
  const pairs = await engine.read(name, (store) => readPairs(engine.options, store, null));
  const unlinked = pairs.filter(isUnlinked);
  if (unlinked.length === 0) return;
  // Read the events since the last update of any account. They cover the whole time since the
  // customer disconnected, because accounts are not updated during that time.
  const start = pairs.reduce((newest, { account }) => Math.max(newest, account?.stamp ?? 0), 0);
  const copied = await engine.read(name, (store) => new Items<C, Found>(store, 'user').all());
  const holders = findHolders(known, [...copied, ...(await fetchMissed(engine.api, known, start))]);
  await reserveAll(engine, name, unlinked, holders);
}

/**
 * Handles the users that the provider deletes while the customer is disconnected. If an unmatched
 * member has a deleted user's email, this function records that the member may be that leaver. This
 * cannot wait until the customer reconnects, because by then both the local copy of the user and
 * the deletion event may be gone.
 */
export async function reserveLoginsOfDeleted<C>(
  engine: Engine<C>,
  known: Customer,
  messages: Message[],
): Promise<void> {
  const { name } = known;
  const ids = messages.flatMap((one) => (one.type === 'user.deleted' ? one.data.user.id : []));
  if (ids.length === 0 || known.connected || !wasConnected(known)) return;
  const leavers: Found[] = [];
  for (const id of ids) {
    const copied = await engine.read(name, (store) => new Items<C, Found>(store, 'user').get(id));
    if (copied) leavers.push({ ...copied, user: { ...copied.user, active: false } });
  }
  const pairs = await engine.read(name, (store) => readPairs(engine.options, store, null));
  await reserveAll(engine, name, pairs.filter(isUnlinked), findHolders(known, leavers));
}

async function reserveAll<C>(
  engine: Engine<C>,
  name: string,
  unlinked: Pair[],
  holders: Holders,
): Promise<void> {
  const doubtful = unlinked.filter(({ row }) => holders.has(fold(row?.email))).map(({ id }) => id);
  for (const ids of chunks(doubtful, RESERVED_PER_TRANSACTION)) {
    await engine.write(name, (writer) => reserve(writer, ids, holders));
  }
}

function isUnlinked({ row, account }: Pair): boolean {
  if (!row?.email || account?.owed || account?.erased) return false;
  return !account || account.removed || !isMember(account) || isKnownOnlyByEmail(account);
}

/**
 * Fetches the former emails of deleted and renamed users, which the local copy lacks. It skips the
 * events whose webhooks are still to come.
 */
async function fetchMissed(api: Api, known: Customer, start: number): Promise<Found[]> {
  const people = [];
  for await (const event of readEvents(api, known.name, CHANGES, start + 1)) {
    if (event.sequence <= known.sequence) people.push(...pastHoldersIn(event));
  }
  return people;
}

/** Returns one entry for each email or userName that the user may have lost in this event. */
function pastHoldersIn({ type, data, sequence }: UserEvent): Found[] {
  if (!type.startsWith('user.')) return []; // Skip other types, such as `events.lost`.
  const { userName, emails }: Previous = data.previous ?? {};
  const names = [userName, ...(emails ?? []).map(({ value }) => value)];
  if (type !== 'user.updated') names.push(data.user.email, data.user.userName);
  const user = { id: data.user.id, externalId: data.user.externalId, active: false };
  return names.flatMap((email) => (email ? { user: { ...user, email }, sequence } : []));
}

/** Maps each of the leavers' emails, past or present, to everyone who has used it. */
function findHolders(known: Customer, people: Found[]): Holders {
  const keyed = people.filter(({ user, sequence }) => user.externalId && sequence > known.released);
  const present = new Set(
    keyed.filter(({ user }) => user.active).map(({ user }) => user.externalId),
  );
  const holders: Holders = new Map();
  for (const person of keyed) {
    for (const name of new Set([person.user.email, person.user.userName].map(fold))) {
      const found = holders.get(name) ?? [];
      found.push(person);
      holders.set(name, found);
    }
  }
  const hasLeft = ({ user }: Found): boolean => !present.has(user.externalId);
  return new Map([...holders].filter(([, found]) => found.some(hasLeft)));
}

async function reserve<C>(writer: Writer<C>, ids: string[], holders: Holders): Promise<void> {
  const pairs = await readPairs(writer.app, writer.store, ids);
  for (const { id, row, account } of pairs.filter(isUnlinked)) {
    const people = holders.get(fold(row?.email));
    if (!row || !people) continue;
    if (account && !isMember(account)) await writer.take({ do: 'remove', account: id });
    // Add the account without its email, so that `Comparison` later treats the member as newly
    // added. `Comparison` then identifies the person, and removes the member if that person has
    // clearly left.
    await writer.take({ do: 'add', account: id });
    await writer.take({ do: 'reserve', account: id, email: row.email, keep: row.keep, people });
  }
}
