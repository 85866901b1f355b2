// In a rehearsal, the library adds a user without an external ID for each member whom the provider
// has not assigned. Such a user is called an announcement, and the set-up page lists it as losing
// access. This file withdraws (deletes) the announcements that are no longer needed.
//
// A reconciliation job of release 0.10.0 may share the tables, and it treats any deleted user as a
// leaver. So before the deletion, the user is *retired*: it is bound to an account without a login,
// which keeps every job from binding a member to it again.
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

/**
 * An outdated announcement, with the ids of its accounts and of the assigned users who have its
 * email.
 */
export type Outdated = { user: User; accountIds: string[]; holderIds: string[] };

/**
 * Finds the outdated announcements, without taking the customer's lock. It asks Rollcall only if
 * the local copy has an outdated user or is missing events.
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
      // Ignore a 404, because the provider may have assigned the user, the directory may have gone
      // live, or another job may have deleted the user.
      await api.request('DELETE', `${pathOf(name)}/announcements/${id}`).catch(unlessMissing);
    }
  }
}

/**
 * Unbinds members from announcements that were already withdrawn. A restore of the application's
 * database can bring such bindings back. Call this before treating a missing user as a leaver.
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

/**
 * Lists the announcements. The list is empty if the server is older than 0.11.0, or if the token
 * may only read.
 */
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
 * retried.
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

/** Rechecks the users under the lock, retires the outdated ones, and returns their ids. */
async function retire<C>(writer: Writer<C>, portion: Outdated[]): Promise<string[]> {
  const { store, copy, customer } = writer;
  // If the customer was forgotten meanwhile, taking the lock has recreated its row. Delete it.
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
 * Reads these members. The ids of accounts without a login are not passed to `list`, because that
 * callback may cast each id to a number.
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
 * Returns the id of the account's current user, or else of its last one. An account is bound to its
 * last user again when the customer reconnects.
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
