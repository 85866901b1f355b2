// Deletes the placeholder users that are no longer needed.
//
// Before a customer goes live, the library adds a placeholder user to the directory for each member
// whom the provider has not assigned. The set-up page can then list these members as losing access.
// A placeholder has no external ID. The API calls it an announcement, and calls its deletion a
// withdrawal.
//
// Another job may run just before a placeholder is deleted, and link a member to it. That member
// would be missing from the page's list until the deletion's event is applied. So this module first
// links the placeholder to a dummy account. A user can have only one account, so no job can then
// link a member.
import { isUnknown } from '../customers/forget.js';
import { vacatedId } from '../engine/creation.js';
import type { Engine } from '../engine/engine.js';
import { knownUsers } from '../engine/reconcile.js';
import type { Writer } from '../engine/writer.js';
import { pathOf, unlessMissing, type Api } from '../http/api.js';
import { keyOf, mayBeAnnounced } from '../rules/binding.js';
import { fold, sameAddress } from '../rules/identity.js';
import { secondLoginsOf } from '../rules/logins.js';
import type { Found, User, UserEvent } from '../rules/messages.js';
import { isVacated, newAccount, type Account } from '../rules/records.js';
import { Items } from '../storage/items.js';
import { readPairs, type Pair } from '../storage/rows.js';
import { chunks } from '../storage/sql.js';
import { readEvents } from './directory.js';

const USERS_PER_TRANSACTION = 100;
const USERS_PER_PAGE = 1000;

/**
 * A placeholder user that is no longer needed. `accountIds` are the accounts that are or were
 * linked to it. `holderIds` are the provisioned users who have the same email.
 */
export type Outdated = { user: User; accountIds: string[]; holderIds: string[] };

/**
 * Finds the placeholder users that are no longer needed, without locking the customer. To save
 * requests, the function first searches the local copy of the directory. It asks Rollcall only if
 * that search finds a candidate.
 */
export async function findOutdated<C>(engine: Engine<C>, name: string): Promise<Outdated[]> {
  const people = await engine.read(name, (store) => new Items<C, Found>(store, 'user').all());
  const users = people.map(({ user }) => user).filter((one) => one.active && !one.externalId);
  if (users.length === 0) return [];
  const pairs = await engine.read(name, (store) => readPairs(engine.options, store, null));
  const outdated = selectOutdated(users, pairs, people);
  if (outdated.length === 0) return outdated;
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
      // Ignore a 404, which means that the placeholder is gone. The provider may have assigned the
      // person, the directory may have gone live, or another job may have deleted the user.
      await api.request('DELETE', `${pathOf(name)}/announcements/${id}`).catch(unlessMissing);
    }
  }
}

/**
 * Reads the events of deleted users that the library still takes for placeholders. Its tables miss
 * such events while the customer is disconnected, or after they are restored from a backup. Call
 * this function before treating a missing user as a leaver.
 *
 * If the library itself deleted the placeholder, the member is unlinked, and keeps access. If the
 * provider assigned and then deleted the person, the account gets that person's external ID.
 */
export async function reviewDeletedUsers<C>(engine: Engine<C>, name: string): Promise<void> {
  const accounts = await engine.read(name, (store) => store.allAccounts());
  const announced = accounts.filter((account) => mayBeAnnounced(account) && account.stamp);
  if (announced.length === 0) return;
  const start = announced.reduce((least, { stamp }) => Math.min(least, stamp), Infinity);
  const deletions = new Map<string | null, UserEvent>();
  for await (const event of readEvents(engine.api, name, ['user.deleted'], start)) {
    deletions.set(event.data.user.id, event);
  }
  const isDue = (account: Account): boolean => deletions.has(lastUserOf(account));
  for (const portion of chunks(announced.filter(isDue), USERS_PER_TRANSACTION)) {
    const work = async (writer: Writer<C>): Promise<void> => {
      const present = await writer.store.accounts(portion.map(({ id }) => ['id', id]));
      for (const account of present) {
        const event = deletions.get(lastUserOf(account));
        if (event?.data.withdrawn) await unbind(writer, account);
        else if (event) await storeKey(writer, account, event);
      }
    };
    await engine.write(name, work, 'catch_up');
  }
}

/**
 * Stores a deleted user's external ID, so that the person gets this account again on returning. The
 * member must still have the user's email. Otherwise the user may have been another person.
 */
async function storeKey<C>(writer: Writer<C>, account: Account, event: UserEvent): Promise<void> {
  const { app, store, customer } = writer;
  const { user } = event.data;
  const key = keyOf(user);
  if (!key || event.sequence <= customer.released || !mayBeAnnounced(account)) return;
  // Leave an unlinked member to `matchUnmanaged`, which skips accounts that have an external ID.
  if (customer.connected && !account.user_id) return;
  if ((await store.accounts([['user_key', key]])).length > 0) return;
  const [{ row }] = await readPairs(app, store, [account.id]);
  if (sameAddress(row?.email, user.email) || sameAddress(row?.email, user.userName)) {
    await store.save({ ...account, user_key: key });
  }
}

/** Fetches the placeholder users (announcements) that the library has added. */
async function listAnnouncements(api: Api, name: string): Promise<User[]> {
  const users: User[] = [];
  const first = `${pathOf(name)}/announcements?limit=${USERS_PER_PAGE}`;
  let page: { id: number; email: string }[];
  do {
    const last = users.at(-1);
    page = await api.hasty().request('GET', last ? `${first}&after=${last.id}` : first);
    users.push(...page.map(({ id, email }) => ({ id: String(id), email })));
  } while (page.length === USERS_PER_PAGE);
  return users;
}

/**
 * Selects the placeholder users that are no longer needed. A user that `retire` has already marked
 * for deletion is always selected, so that a failed deletion is retried.
 */
function selectOutdated(users: User[], pairs: Pair[], people: Found[]): Outdated[] {
  const assigned = people.map(({ user }) => user).filter((user) => user.externalId);
  const assignedIds = new Set<string | null>(assigned.map(({ id }) => id));
  const isManaged = (account: Account): boolean =>
    Boolean(account.user_key) || assignedIds.has(account.user_id);
  // A person's second login has no user, and stays until that person leaves.
  const seconds = secondLoginsOf(pairs.flatMap(({ row, account }) => (row && account) ?? []));
  const isSecondLogin = (account: Account): boolean => !account.user_id && seconds.has(account.id);
  const losing = new Set<string | null>();
  for (const { row, account } of pairs) {
    const isSafe = account && (account.guest || isManaged(account) || isSecondLogin(account));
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

/**
 * Marks placeholder users for deletion, and returns their ids. Each user is checked again under the
 * customer's lock. If the user is still not needed, it is unlinked from its member and linked to a
 * dummy account instead.
 */
async function retire<C>(writer: Writer<C>, portion: Outdated[]): Promise<string[]> {
  const { store, copy, customer } = writer;
  // `forget` may have just deleted the customer. Taking the lock has then created a blank row for
  // the customer, so delete that row.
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
 * Reads the accounts, and their rows in the application's table of members. The `list` callback is
 * not asked about accounts that exist only in the library's tables. Their ids are generated
 * strings, and the callback may cast each id to a number.
 */
async function readMembers<C>({ app, store }: Writer<C>, ids: string[]): Promise<Pair[]> {
  const accounts = await store.accounts(ids.map((id) => ['id', id]));
  const logins = accounts.filter((account) => !isVacated(account)).map(({ id }) => id);
  const vacated = accounts.filter(isVacated).map((account) => ({ id: account.id, account }));
  return [...(await readPairs(app, store, logins)), ...vacated];
}

/**
 * Unlinks an account from its placeholder user. Returns false and changes nothing if the account is
 * deactivated or has an external ID. The same holds for a record that has no corresponding account
 * in the application.
 */
async function unbind<C>(writer: Writer<C>, account: Account): Promise<boolean> {
  if (!mayBeAnnounced(account)) return false;
  await writer.take({ do: 'spare', account: account.id, email: account.email, people: [] });
  return true;
}

/**
 * Returns the id of the user that the account is linked to, or was last linked to. The former user
 * matters because reconnecting the customer restores that link.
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
