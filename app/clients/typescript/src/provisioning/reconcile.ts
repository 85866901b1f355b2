// Brings the application's accounts and teams in line with the copy, a limited amount at a time.
import type { Account, Customer } from '../records.js';
import { isDueAnAccount } from '../rules/provisioning.js';
import { Backlog } from '../storage/items.js';
import { matchesOf } from '../storage/scope.js';
import type { Writer } from '../writer.js';
import type { CopiedUser, Copy } from './copy.js';

/** Works on the copy's backlogs. Returns true if nothing is left for a later transaction. */
export async function reconcile<C>(writer: Writer<C>, copy: Copy<C>): Promise<boolean> {
  await Backlog.probe(writer.store, [copy.stale, copy.groups.closing, copy.unprovided]);
  await refreshTeams(writer, copy);
  await copy.groups.reopenByKey();
  await provide(writer, copy, await copy.unprovided.take());
  return copy.stale.isEmpty && copy.groups.closing.isEmpty && copy.unprovided.isEmpty;
}

/** Updates the groups and profiles of accounts, and then closes the teams that they have left. */
export async function refreshTeams<C>(writer: Writer<C>, copy: Copy<C>): Promise<void> {
  const userIds = await copy.takeStale();
  await copy.users.load(userIds);
  const accounts = await writer.store.accountsOfUsers(userIds);
  await refreshAll(writer, accounts);
  if (copy.stale.isEmpty) await copy.groups.closeDeleted();

  const known = await knownUsers(copy, userIds);
  for (const id of withoutAccount(writer.customer, known, accounts)) copy.unprovided.add(id);
}

export async function refreshAll<C>(writer: Writer<C>, accounts: Account[]): Promise<void> {
  const open = accounts.filter((account) => account.open);
  await writer.copy?.load(open.flatMap((account) => account.user_id ?? []));
  for (const account of accounts) await writer.refresh(account);
}

async function provide<C>(writer: Writer<C>, copy: Copy<C>, userIds: string[]): Promise<void> {
  if (!writer.app.provision) return;
  await copy.load(userIds);
  const people = await knownUsers(copy, userIds);
  await writer.store.preload(people.flatMap(({ user }) => matchesOf(user)));
  for (const person of people) await writer.take({ do: 'provide', person });
}

async function knownUsers<C>(copy: Copy<C>, userIds: string[]): Promise<CopiedUser[]> {
  const users = await Promise.all(userIds.map((id) => copy.users.get(id)));
  return users.filter((user) => user !== null);
}

/** Returns the ids of those users that may be due an account. The rules have the last word. */
export function withoutAccount(
  customer: Customer,
  users: CopiedUser[],
  accounts: Account[],
): string[] {
  const served = new Set(accounts.filter((one) => !one.removed).map((one) => one.user_id));
  const due = users.filter((person) => isDueAnAccount(customer, person));
  return due.map(({ user }) => user.id).filter((id) => !served.has(id));
}
