// Recovers from events that the library has missed.
//
// The receiver notes a gap when a message skips sequence numbers. That happens if events expire
// unread, if an endpoint filters them out, or if Rollcall or the application's database is restored
// from a backup. The job then copies the whole directory. That may take several runs, so it first
// removes the leavers.
import { sequenceOf } from '../customers/connect.js';
import { isUnknown } from '../customers/forget.js';
import type { Engine } from '../engine/engine.js';
import type { Writer } from '../engine/writer.js';
import { ApiError } from '../errors.js';
import { pathOf, type Api } from '../http/api.js';
import type { Account } from '../records.js';
import { keyOf, withPresentKey } from '../rules/binding.js';
import { fold } from '../rules/identity.js';
import { isKnownOnlyByEmail } from '../rules/logins.js';
import type { Found } from '../rules/messages.js';
import { needMending, noteMended, readGaps, type Gap } from '../storage/gaps.js';
import { Items } from '../storage/items.js';
import { wantCopy } from '../storage/wanted-copy.js';
import { reviewDeletedUsers } from './announcements.js';
import { findPerson, hasLeft, listPeople, readEvents, type EventPage } from './directory.js';
import { appliedSequence } from './feed.js';

const ASSIGNING = ['user.created', 'user.updated', 'user.reactivated'];

/** If events were missed, removes the leavers among them, and has the directory copied. */
export async function mendGaps<C>(engine: Engine<C>, name: string): Promise<void> {
  const sequence = await appliedSequence(engine, name);
  const gaps = await engine.read(name, readGaps);
  if (!needMending(gaps)) return;
  await reviewDeletedUsers(engine, name);
  if (gaps.noted.length > 0) await matchUnmanaged(engine, name, gaps.noted);
  await closeUnlisted(engine, name, sequence);
  const finish = async ({ customer, store }: Writer<C>): Promise<void> => {
    // `forget` may have just deleted the customer. Taking the lock has then created a blank row.
    if (isUnknown(customer)) return store.deleteCustomer();
    await wantCopy(store);
    await noteMended(store, sequence);
  };
  await engine.write(name, finish, 'catch_up');
}

/**
 * Matches members to the users that the provider provisioned in the lost events. A copy is not
 * enough, because it cannot match a person who has since left or changed email.
 */
async function matchUnmanaged<C>(engine: Engine<C>, name: string, gaps: Gap[]): Promise<void> {
  const accounts = await engine.read(name, (store) => store.allAccounts());
  const unmanaged = accounts.filter((account) => account.email && isKnownOnlyByEmail(account));
  if (unmanaged.length === 0) return;
  const byEmail = new Map(unmanaged.map((account) => [fold(account.email), account]));
  const start = gaps.reduce((least, { first }) => Math.min(least, first), Infinity);
  const firstHolders = new Map<Account, Found>();
  for await (const { sequence, data } of readEvents(engine.api, name, ASSIGNING, start)) {
    const { user } = data;
    const account = byEmail.get(fold(user.email)) ?? byEmail.get(fold(user.userName));
    if (!account || !user.active || !user.externalId) continue;
    const isMissed = gaps.some(({ first, last }) => first <= sequence && sequence <= last);
    if (isMissed) firstHolders.set(account, { user, sequence });
  }
  for (const person of firstHolders.values()) {
    await engine.write(name, (writer) => writer.take({ do: 'provide', person }), 'catch_up');
  }
}

/** Deactivates the accounts of people whom the directory does not list. */
async function closeUnlisted<C>(engine: Engine<C>, name: string, applied: number): Promise<void> {
  const people = new Map<string, Found>();
  await listPeople((path) => engine.api.request('GET', pathOf(name) + path), people);
  await engine.write(name, (writer) => deactivateCopies(writer, people, applied), 'catch_up');
  for (const account of await engine.read(name, (store) => store.allAccounts())) {
    if (!account.open || !account.user_id || people.has(account.user_id)) continue;
    const person = await confirmLeaver(engine, account, account.user_id);
    if (!person) continue;
    await engine.write(
      name,
      (writer) => writer.take({ do: 'leave', person, missed: true }),
      'catch_up',
    );
  }
}

/**
 * Deactivates the users in the local copy whom the directory no longer lists as active. Otherwise
 * the library could still create an account for a leaver. A person who is back as a new user has
 * not left. The old user is then deleted, because its deactivation would remove a tied member.
 */
async function deactivateCopies<C>(
  { copy, customer }: Writer<C>,
  people: Map<string, Found>,
  listedAt: number,
): Promise<void> {
  if (!copy) return;
  const keys = new Set(people.values().map(({ user }) => keyOf(user)));
  for (const copied of await copy.users.all()) {
    const { user, sequence } = copied;
    if (!user.active || sequence > listedAt || people.has(user.id)) continue;
    const key = keyOf(withPresentKey(customer, user, sequence));
    if (key && keys.has(key)) await copy.deleteUser(user.id);
    else copy.users.put(user.id, { ...copied, user: { ...user, active: false } });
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
  // placeholder. The copy will unlink the account from that user.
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
