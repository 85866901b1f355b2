// Updates the application's accounts and teams from the local copy of the directory. Each
// transaction does a limited amount of this work.
import type { CopiedUser, Copy, Obstacle } from '../provisioning/copy.js';
import type { Account, Customer } from '../records.js';
import { isDueAnAccount } from '../rules/provisioning.js';
import { Backlog } from '../storage/backlog.js';
import { changeOf, readRows } from '../storage/rows.js';
import { matchesOf } from '../storage/scope.js';
import type { Writer } from './writer.js';

/**
 * If the application uses `Members`, a transaction stops creating accounts after this time. The
 * remaining users stay queued for the next transaction.
 */
const JOINING_MS = 3000;

/** Processes one transaction's share of the work queues. Returns true if all are now empty. */
export async function reconcile<C>(writer: Writer<C>, copy: Copy<C>): Promise<boolean> {
  const backlogs = [copy.postponed, copy.stale, copy.untold, copy.groups.closing, copy.unprovided];
  if (copy.allowance.coversStored) await Backlog.probe(writer.store, backlogs);
  await refreshTeams(writer, copy);
  await copy.groups.reopenByKey();
  await writer.checkRows();
  await provide(writer, copy, await copy.unprovided.take());
  await writer.checkRows();
  return backlogs.every((backlog) => backlog.isEmpty);
}

/**
 * Updates the groups and profiles of the queued accounts. Once no account is queued, this function
 * tells the application to remove the teams of deleted groups.
 */
export async function refreshTeams<C>(writer: Writer<C>, copy: Copy<C>): Promise<void> {
  await refreshByIds(writer, await copy.postponed.take());
  const stale = await copy.takeStale();
  const untold = new Set(await copy.untold.take());
  const userIds = [...new Set([...stale, ...untold])];
  await copy.users.load(userIds);
  const accounts = await writer.store.accountsOfUsers(userIds);
  await refreshAll(writer, accounts, untold);
  if (copy.postponed.isEmpty && copy.stale.isEmpty) await copy.groups.closeDeleted();

  const known = await knownUsers(copy, userIds);
  for (const id of withoutAccount(writer.customer, known, accounts)) copy.unprovided.addNamed(id);
}

export async function refreshByIds<C>(writer: Writer<C>, ids: string[]): Promise<void> {
  await refreshAll(writer, await writer.store.accounts(ids.map((id) => ['id', id])));
}

/**
 * Updates these accounts from the local copy of the directory. If the application has removed a
 * member, that account is marked as removed instead of being updated. `untold` lists the ids of
 * users whose active accounts need a call of `changed` even if nothing has changed.
 */
async function refreshAll<C>(
  writer: Writer<C>,
  accounts: Account[],
  untold = new Set<string | null>(),
): Promise<void> {
  const open = accounts.filter((account) => account.open);
  await writer.copy?.load(open.flatMap((account) => account.user_id ?? []));
  const removed = await findRemoved(writer, accounts);
  for (const account of accounts) {
    if (removed.has(account)) await writer.take({ do: 'remove', account: account.id });
    else await writer.refresh(account, account.open && untold.has(account.user_id));
  }
}

/**
 * Finds the members whom the application has just removed from its table. `changed` must not be
 * called for them, because it would add them again.
 */
async function findRemoved<C>(writer: Writer<C>, accounts: Account[]): Promise<Set<Account>> {
  const { app, store, copy, customer } = writer;
  const removed = new Set<Account>();
  const due = accounts.filter((one) => !one.removed && (one.open || one.owed));
  if (!app.listMembers || due.length === 0) return removed;
  const ids = due.map((account) => account.id);
  await copy?.callbacks.attempt(due[0], async () => {
    const rows = await readRows(app, store, ids);
    for (const account of due.filter(({ id }) => !writer.unchecked.has(id))) {
      const pair = { id: account.id, row: rows.get(account.id), account };
      if (changeOf(customer, pair) === 'removed') removed.add(account);
    }
  });
  return removed;
}

async function provide<C>(writer: Writer<C>, copy: Copy<C>, userIds: string[]): Promise<void> {
  if (!writer.app.provision) return copy.declined.append(userIds);
  await copy.load(userIds);
  const people = await knownUsers(copy, userIds);
  await writer.store.preload(people.flatMap(({ user }) => matchesOf(user)));
  for (const [done, person] of people.entries()) {
    if (done > 0 && writer.app.listMembers && copy.allowance.elapsedMs > JOINING_MS) {
      copy.unprovided.add(person.user.id);
      continue;
    }
    const obstacle = await provideOne(writer, copy, person);
    if (obstacle) copy.declined.add(person.user.id);
    if (obstacle === 'declined' && writer.app.warning) await writer.take({ do: 'decline', person });
    if (writer.app.listMembers && obstacle !== person.obstacle) {
      copy.users.put(person.user.id, { ...person, obstacle });
    }
  }
}

async function provideOne<C>(
  writer: Writer<C>,
  { callbacks }: Copy<C>,
  person: CopiedUser,
): Promise<Obstacle | undefined> {
  const { failures } = callbacks;
  const { kind, customer, accounts } = await writer.take({ do: 'provide', person });
  if (kind === 'refused') return callbacks.failures > failures ? 'failed' : 'declined';
  if (withoutAccount(customer, [person], accounts).length > 0) writer.survey.hasWaiting = true;
  return undefined;
}

export async function knownUsers<C>(copy: Copy<C>, userIds: string[]): Promise<CopiedUser[]> {
  const users = await Promise.all(userIds.map((id) => copy.users.get(id)));
  return users.filter((user) => user !== null);
}

/** Returns the ids of the users who have no account, and may need one. */
export function withoutAccount(
  customer: Customer,
  users: CopiedUser[],
  accounts: Account[],
): string[] {
  const served = new Set(accounts.filter((one) => !one.removed).map((one) => one.user_id));
  const due = users.filter((person) => isDueAnAccount(customer, person));
  return due.map(({ user }) => user.id).filter((id) => !served.has(id));
}
