// Recovers from events that the application's database has lost.
//
// Events are lost if that database is restored from a backup, or loses commits in a failover.
// Rollcall never resends an acknowledged webhook, so a gap remains in the sequence numbers. The
// reconciliation job then requests a full sync. It also deactivates the leavers directly, because
// the webhook endpoint may be down, or may not have `sync` enabled.
import { sequenceOf } from '../customers/connect.js';
import type { Engine } from '../engine/engine.js';
import { ApiError } from '../errors.js';
import { pathOf, type Api } from '../http/api.js';
import type { Copy } from '../provisioning/copy.js';
import type { Account } from '../records.js';
import { fold } from '../rules/identity.js';
import { isKnownOnlyByEmail } from '../rules/logins.js';
import type { Found } from '../rules/messages.js';
import { noteMended, readGaps, type Gap } from '../storage/gaps.js';
import { Items } from '../storage/items.js';
import { reviewDeletedUsers } from './announcements.js';
import { findPerson, hasLeft, listPeople, readEvents, type EventPage } from './directory.js';
import { endpointsOf, requestSync, type Endpoint } from './endpoints.js';

const ASSIGNING = ['user.created', 'user.updated', 'user.reactivated'];
const LEAVING = ['user.deactivated', 'user.deleted'];

/** Recovers from lost events up to `newest`, the directory's latest sequence number. */
export async function mendGaps<C>(engine: Engine<C>, name: string, newest: number): Promise<void> {
  const { api } = engine;
  // Ask Rollcall before reading the tables. In the other order, a webhook that is delivered between
  // the two reads would look lost.
  const isDelivered = await isAllDelivered(api, name);
  const { sequence } = await engine.read(name, (store) => store.customer());
  const { noted, mended } = await engine.read(name, readGaps);
  // Skip the gaps that an earlier run has repaired: those up to the sequence number `mended`.
  // Ignore `mended` if it is higher than the directory's latest number. That can happen if Rollcall
  // was restored from a backup on a host with a wrong clock.
  const through = mended !== null && mended <= newest ? mended : 0;
  const gaps = noted.filter(({ last }) => last > through);
  // Also check whether the latest events are missing. A gap is normally noticed when the next
  // webhook arrives, but a quiet directory might send no further webhook.
  const first = Math.max(sequence, through) + 1;
  if (first <= newest && (isDelivered || (await hasExpired(api, name, first)))) {
    gaps.push({ first, last: newest });
  }

  const isLoss = gaps.length > 0 && !(await areExplained(api, name, gaps, sequence));
  const mayHaveLeavers = isLoss || mended === null || (await containLeavers(api, name, gaps));
  if (mayHaveLeavers) await reviewDeletedUsers(engine, name);
  if (isLoss) await matchUnmanaged(engine, name, gaps);
  const hadLeavers = mayHaveLeavers && (await closeUnlisted(engine, name, newest));
  // Request a full sync if events were lost. Also request one if the first run after an upgrade has
  // found a leaver, because older versions of the library did not record lost events.
  if (isLoss || (mended === null && hadLeavers)) await requestSync(api, name);
  if (!isLoss && noted.length === 0 && mended !== null) return;
  // The sync that an earlier run requested may have arrived since `sequence` was read. If the mark
  // fell below `through`, the next run would request that sync again.
  const reached = isLoss ? newest : Math.max(through, Math.min(sequence, newest));
  await engine.write(name, ({ store }) => noteMended(store, reached), 'catch_up');
}

/** Returns true if no webhook is pending, and an unpaused endpoint has `sync` enabled. */
async function isAllDelivered(api: Api, name: string): Promise<boolean> {
  const path = `${pathOf(name)}/delivery`;
  const delivery = await api.tryRequest<{ oldest_waiting: string | null }>('GET', path);
  if (!delivery || delivery.oldest_waiting) return false;
  return (await endpointsOf(api, name)).some(({ sync, paused }) => sync && !paused);
}

/** Throws `Unavailable` without a usable answer, because a guess could remove a member. */
async function hasExpired(api: Api, name: string, sequence: number): Promise<boolean> {
  try {
    const oldest = await api.hasty().request<EventPage>('GET', `${pathOf(name)}/events?limit=1`);
    return oldest.events.every((event) => event.sequence > sequence);
  } catch (error) {
    if (error instanceof ApiError) return false;
    throw error;
  }
}

/** Returns true if the events are missing only because an endpoint filters them out. */
async function areExplained(
  api: Api,
  name: string,
  gaps: Gap[],
  applied: number,
): Promise<boolean> {
  const received = gaps.map(({ last }) => last + 1).filter((sequence) => sequence <= applied);
  for (const types of (await endpointsOf(api, name)).map(selectionOf)) {
    // Skip an endpoint that does not subscribe to `user.created`. This library needs that event, so
    // the endpoint must belong to another application.
    if (!types.includes('user.created')) continue;
    const sent = await findEvents(api, name, types, startOf(gaps));
    if (isAnyIn(gaps, sent) || !received.every((sequence) => sent.has(sequence))) continue;
    return !(await hasExpired(api, name, startOf(gaps)));
  }
  return false;
}

/**
 * Returns the event types that the endpoint subscribes to, except for warning events. Warnings are
 * left out because the library does not always store their sequence numbers. A warning that arrived
 * right after a gap in the numbers would look like a lost event.
 */
function selectionOf({ types }: Endpoint): string[] {
  return (types ?? []).filter((type) => !type.startsWith('directory.warning'));
}

async function containLeavers(api: Api, name: string, gaps: Gap[]): Promise<boolean> {
  return gaps.length > 0 && isAnyIn(gaps, await findEvents(api, name, LEAVING, startOf(gaps)));
}

/** Returns the sequence numbers, from `start` on, of the events with these types. */
async function findEvents(
  api: Api,
  name: string,
  types: string[],
  start: number,
): Promise<Set<number>> {
  const found = new Set<number>();
  for await (const { sequence } of readEvents(api, name, types, start)) found.add(sequence);
  return found;
}

function startOf(gaps: Gap[]): number {
  return gaps.reduce((least, { first }) => Math.min(least, first), Infinity);
}

function isAnyIn(gaps: Gap[], sequences: Set<number>): boolean {
  return [...sequences].some((one) => gaps.some(({ first, last }) => first <= one && one <= last));
}

/**
 * Matches members to the users that the provider provisioned in the lost events. A full sync is not
 * enough, because it cannot match a person who has since left or changed email.
 */
async function matchUnmanaged<C>(engine: Engine<C>, name: string, gaps: Gap[]): Promise<void> {
  const accounts = await engine.read(name, (store) => store.allAccounts());
  const unmanaged = accounts.filter((account) => account.email && isKnownOnlyByEmail(account));
  if (unmanaged.length === 0) return;
  const byEmail = new Map(unmanaged.map((account) => [fold(account.email), account]));
  const firstHolders = new Map<Account, Found>();
  for await (const { sequence, data } of readEvents(engine.api, name, ASSIGNING, startOf(gaps))) {
    const { user } = data;
    const account = byEmail.get(fold(user.email)) ?? byEmail.get(fold(user.userName));
    if (!account || !user.active || !user.externalId) continue;
    if (isAnyIn(gaps, new Set([sequence]))) firstHolders.set(account, { user, sequence });
  }
  for (const person of firstHolders.values()) {
    await engine.write(name, (writer) => writer.take({ do: 'provide', person }), 'catch_up');
  }
}

/**
 * Deactivates the accounts of people whom the directory does not list. Returns true if it found
 * any.
 */
async function closeUnlisted<C>(engine: Engine<C>, name: string, newest: number): Promise<boolean> {
  const people = new Map<string, Found>();
  await listPeople((path) => engine.api.request('GET', pathOf(name) + path), people);
  await engine.write(
    name,
    async ({ copy }) => copy && deactivateCopies(copy, people, newest),
    'catch_up',
  );
  let hasFound = false;
  for (const account of await engine.read(name, (store) => store.allAccounts())) {
    if (!account.open || !account.user_id || people.has(account.user_id)) continue;
    const person = await confirmLeaver(engine, account, account.user_id);
    if (!person) continue;
    await engine.write(
      name,
      (writer) => writer.take({ do: 'leave', person, missed: true }),
      'catch_up',
    );
    hasFound = true;
  }
  return hasFound;
}

/**
 * Deactivates the users in the local copy whom the directory no longer lists as active. Otherwise
 * the library could still create an account for a leaver.
 */
async function deactivateCopies<C>(
  copy: Copy<C>,
  people: Map<string, Found>,
  listedAt: number,
): Promise<void> {
  for (const copied of await copy.users.all()) {
    const { user, sequence } = copied;
    if (!user.active || sequence > listedAt || people.has(user.id)) continue;
    copy.users.put(user.id, { ...copied, user: { ...user, active: false } });
  }
}

/**
 * Looks up a suspected leaver in Rollcall, and returns the person if they have left. The lookup is
 * needed because the person may have joined or returned since the directory was listed.
 */
async function confirmLeaver<C>(
  engine: Engine<C>,
  account: Account,
  id: string,
): Promise<Found | null> {
  const { api } = engine;
  const { customer, user_key: externalId, name, email } = account;
  const sequence = await sequenceOf(api, customer);
  const answer = await findPerson(api, customer, id, externalId);
  if (!sequence || !hasLeft(answer)) return null;
  // Before going live, the library adds and deletes placeholder users for unassigned members. A
  // deleted placeholder is not a leaver, so keep the member if the missing user may have been a
  // placeholder. The full sync will unlink the account from that user.
  if (!answer.user && !answer.live && (await mayBeWithdrawn(engine, account, id))) return null;
  const user = answer.user ?? { externalId, name, email };
  return { user: { ...user, id, active: false }, sequence };
}

/**
 * Returns true if the missing user may be a placeholder that the library itself deleted. A
 * placeholder stands for a member whom the provider has not assigned, and has no external ID. If a
 * deleted user had no external ID, only the deletion event tells a placeholder from a leaver. If
 * that event may have expired in Rollcall, the user could have been either.
 */
async function mayBeWithdrawn<C>(
  engine: Engine<C>,
  { customer, user_key, stamp }: Account,
  id: string,
): Promise<boolean> {
  if (user_key) return false;
  const copied = await engine.read(customer, (store) => new Items<C, Found>(store, 'user').get(id));
  return !copied?.user.externalId && hasExpired(engine.api, customer, stamp + 1);
}
