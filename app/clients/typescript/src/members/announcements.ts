// In a rehearsal, each unassigned member is announced as a user without an external ID, and the
// set-up page lists those users as losing access. This file withdraws the outdated announcements.
//
// A job of release 0.10.0 may share the tables, and takes any deleted user for a leaver. So the user
// is first *retired*: it is bound to a record without a login, and no job binds a member to it again.
import { isUnknown } from '../customers/forget.js';
import { vacatedId } from '../engine/creation.js';
import type { Engine } from '../engine/engine.js';
import { knownUsers } from '../engine/reconcile.js';
import type { Writer } from '../engine/writer.js';
import { ApiError } from '../errors.js';
import { pathOf, unlessMissing, type Api } from '../http/api.js';
import { mayBeAnnounced } from '../rules/binding.js';
import { fold } from '../rules/identity.js';
import type { Found, User } from '../rules/messages.js';
import { isVacated, newAccount, type Account } from '../rules/records.js';
import { Items } from '../storage/items.js';
import { readPairs, type Pair } from '../storage/rows.js';
import { chunks } from '../storage/sql.js';
import { readEvents } from './directory.js';

const USERS_PER_TRANSACTION = 100;
const USERS_PER_PAGE = 1000;

/** An outdated announcement, with the ids of the records and assigned users that it concerns. */
export type Outdated = { user: User; accountIds: string[]; holderIds: string[] };

/**
 * Finds the outdated announcements, without the lock. It sends a request only if the copy has an
 * outdated user or lacks events.
 */
export async function findOutdated<C>(
  engine: Engine<C>,
  name: string,
  lacksEvents: boolean,
): Promise<Outdated[]> {
  const people = await engine.read(name, (store) => new Items<C, Found>(store, 'user').all());
  const unassigned = people.map(({ user }) => user).filter((one) => one.active && !one.externalId);
  const users = lacksEvents ? await listAnnouncements(engine.api, name) : unassigned;
  if (users.length === 0) return [];
  const pairs = await engine.read(name, (store) => readPairs(engine.options, store, null));
  const outdated = selectOutdated(users, pairs, people);
  if (lacksEvents || outdated.length === 0) return outdated;
  const own = new Set((await listAnnouncements(engine.api, name)).map(({ id }) => id));
  return outdated.filter(({ user }) => own.has(user.id));
}

export async function withdraw<C>(
  engine: Engine<C>,
  name: string,
  outdated: Outdated[],
): Promise<void> {
  const api = engine.api.hasty();
  for (const portion of chunks(outdated, USERS_PER_TRANSACTION)) {
    for (const id of await engine.write(name, (writer) => retire(writer, portion), 'catch_up')) {
      // Ignore a 404, because the provider, going live or another job may have come first.
      await api.request('DELETE', `${pathOf(name)}/announcements/${id}`).catch(unlessMissing);
    }
  }
}

/**
 * Unbinds the members whom a restore of the application's database has bound to withdrawn users
 * again. Call this before a missing user is taken for a leaver.
 */
export async function unbindWithdrawn<C>(engine: Engine<C>, name: string): Promise<void> {
  const accounts = await engine.read(name, (store) => store.allAccounts());
  const announced = accounts.filter((account) => mayBeAnnounced(account) && account.stamp);
  if (announced.length === 0) return;
  const start = announced.reduce((least, { stamp }) => Math.min(least, stamp), Infinity);
  const withdrawn = new Set<string | null>();
  for await (const { data } of readEvents(engine.api, name, ['user.deleted'], start)) {
    if (data.withdrawn) withdrawn.add(data.user.id);
  }
  const isDue = (account: Account): boolean => withdrawn.has(lastUserOf(account));
  for (const portion of chunks(announced.filter(isDue), USERS_PER_TRANSACTION)) {
    const work = async (writer: Writer<C>): Promise<void> => {
      const present = await writer.store.accounts(portion.map(({ id }) => ['id', id]));
      for (const account of present.filter(isDue)) await unbind(writer, account);
    };
    await engine.write(name, work, 'catch_up');
  }
}

/** Lists the announcements. It finds none at a server before 0.11.0, or with a read-only token. */
async function listAnnouncements(api: Api, name: string): Promise<User[]> {
  const users: User[] = [];
  const first = `${pathOf(name)}/announcements?limit=${USERS_PER_PAGE}`;
  let page: { id: number; email: string }[];
  try {
    do {
      const last = users.at(-1);
      page = await api.hasty().request('GET', last ? `${first}&after=${last.id}` : first);
      users.push(...page.map(({ id, email }) => ({ id: String(id), email })));
    } while (page.length === USERS_PER_PAGE);
  } catch (error) {
    if (!(error instanceof ApiError) || ![403, 404].includes(error.status)) throw error;
  }
  return users;
}

/**
 * Selects the outdated announcements. They include all retired users, so that a failed deletion is
 * repeated.
 */
function selectOutdated(users: User[], pairs: Pair[], people: Found[]): Outdated[] {
  const assigned = people.map(({ user }) => user).filter((user) => user.externalId);
  const assignedIds = new Set<string | null>(assigned.map(({ id }) => id));
  const isManaged = (account: Account): boolean =>
    Boolean(account.user_key) || assignedIds.has(account.user_id);
  const losing = new Set<string | null>();
  for (const { row, account } of pairs) {
    const isSafe = account && (account.guest || isManaged(account));
    if (row && !row.keep && !isSafe) losing.add(fold(row.email));
  }
  const holdersByEmail = indexBy(assigned, (user) => [fold(user.email), fold(user.userName)]);
  const records = pairs.flatMap(({ account }) => account ?? []);
  const accountsByUser = indexBy(records, (account) => [lastUserOf(account)]);

  return users.flatMap((user) => {
    const accounts = accountsByUser.get(user.id) ?? [];
    const bound = accounts.find(({ user_id }) => user_id);
    if (assignedIds.has(user.id) || bound?.user_key) return [];
    const holders = holdersByEmail.get(fold(user.email)) ?? [];
    const isNeeded = losing.has(fold(user.email)) && !holders.some(({ active }) => active);
    if (isNeeded && !(bound && isVacated(bound))) return [];
    return {
      user,
      accountIds: accounts.map(({ id }) => id),
      holderIds: holders.map(({ id }) => id),
    };
  });
}

/** Retires the users that are still outdated under the lock, and returns their ids. */
async function retire<C>(writer: Writer<C>, portion: Outdated[]): Promise<string[]> {
  const { store, copy, customer } = writer;
  // Delete the row that taking the lock has given to a customer who was forgotten meanwhile.
  if (isUnknown(customer)) await store.deleteCustomer();
  if (!copy || !customer.connected || customer.live) return [];
  const users = portion.map(({ user }) => user);
  const bound = await store.accountsOfUsers(users.map(({ id }) => id));
  const ids = [...portion.flatMap(({ accountIds }) => accountIds), ...bound.map(({ id }) => id)];
  const pairs = await readMembers(writer, ids);
  const userIds = portion.flatMap(({ user, holderIds }) => [user.id, ...holderIds]);
  await copy.users.load(userIds);
  const people = await knownUsers(copy, [...new Set(userIds)]);

  const outdated = selectOutdated(users, pairs, people);
  for (const { user, accountIds, holderIds } of outdated) {
    const holders = people.filter((person) => holderIds.includes(person.user.id));
    for (const { id, row, account } of pairs.filter((pair) => accountIds.includes(pair.id))) {
      if (!account || !(await unbind(writer, account)) || !row) continue;
      await writer.take({
        do: 'match',
        account: id,
        email: row.email,
        keep: row.keep,
        people: holders,
      });
    }
    if ((await store.accounts([['user_id', user.id]])).length > 0) continue;
    await store.save({ ...newAccount(store.name, vacatedId()), user_id: user.id, removed: true });
  }
  return outdated.map(({ user }) => user.id);
}

/**
 * Reads these members. The ids of records without a login are not passed to `list`, because it may
 * cast each id to a number.
 */
async function readMembers<C>({ app, store }: Writer<C>, ids: string[]): Promise<Pair[]> {
  const accounts = await store.accounts(ids.map((id) => ['id', id]));
  const logins = accounts.filter((account) => !isVacated(account)).map(({ id }) => id);
  const vacated = accounts.filter(isVacated).map((account) => ({ id: account.id, account }));
  return [...(await readPairs(app, store, logins)), ...vacated];
}

/** Unbinds an unassigned member from its announced user. Returns false for any other account. */
async function unbind<C>(writer: Writer<C>, account: Account): Promise<boolean> {
  if (!mayBeAnnounced(account)) return false;
  await writer.take({ do: 'spare', account: account.id, email: account.email, people: [] });
  return true;
}

/**
 * Returns the id of the account's present or last user, to which it returns when the customer
 * reconnects.
 */
function lastUserOf(account: Account): string | null {
  return account.user_id ?? account.former_ids.at(-1) ?? null;
}

function indexBy<T>(items: T[], keysOf: (item: T) => (string | null)[]): Map<string | null, T[]> {
  const index = new Map<string | null, T[]>();
  for (const item of items) {
    for (const key of new Set(keysOf(item))) {
      const found = index.get(key) ?? [];
      found.push(item);
      if (key) index.set(key, found);
    }
  }
  return index;
}
