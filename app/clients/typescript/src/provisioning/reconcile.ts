// Brings the application's accounts and teams in line with the copy, a limited amount at a time.
import type { Account, Customer } from '../records.js';
import { isDueAnAccount } from '../rules/provisioning.js';
import type { Writer } from '../writer.js';
import type { CopiedUser, Copy } from './copy.js';

/** Works on the copy's backlogs. Returns true if nothing is left for a later transaction. */
export async function reconcile<C>(writer: Writer<C>, copy: Copy<C>): Promise<boolean> {
  await refreshTeams(writer, copy);
  await copy.groups.reopenByKey();
  await provide(writer, copy, await copy.unprovided.take());
  return copy.stale.isEmpty && copy.groups.closing.isEmpty && copy.unprovided.isEmpty;
}

/** Updates the groups and profiles of accounts, and then closes the teams that they have left. */
export async function refreshTeams<C>(writer: Writer<C>, copy: Copy<C>): Promise<void> {
  const userIds = await copy.takeStale();
  await copy.load(userIds);
  const accounts = await writer.store.accountsOfUsers(userIds);
  for (const account of accounts) await writer.refresh(account);
  if (copy.stale.isEmpty) await copy.groups.closeDeleted();

  const users = await Promise.all(userIds.map((id) => copy.users.get(id)));
  const known = users.filter((user) => user !== null);
  for (const id of withoutAccount(writer.customer, known, accounts)) copy.unprovided.add(id);
}

async function provide<C>(writer: Writer<C>, copy: Copy<C>, userIds: string[]): Promise<void> {
  if (!writer.app.provision) return;
  await copy.load(userIds);
  for (const id of userIds) {
    const person = await copy.users.get(id);
    if (person) await writer.take({ do: 'provide', person });
  }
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
