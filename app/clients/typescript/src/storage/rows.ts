// Reads the application's table of members, and compares it with the library's accounts.
import type { Options } from '../options.js';
import type { Account, Customer } from '../records.js';
import { fold } from '../rules/identity.js';
import { hasMoved, hashEmail } from '../rules/logins.js';
import type { Store } from './store.js';

/** A member, as the application's store has it. */
export type Row = {
  /** The id of the member's login. */
  id: string;
  /**
   * A verified email, or null. If the identity provider provisions a person with this email, the
   * library links that person to this member.
   */
  email: string | null;
  name?: string | null;
  /**
   * True for an owner or a guest, who keeps access when the directory goes live, even if the
   * identity provider has not provisioned them. Once it does, it can also remove them.
   */
  keep: boolean;
  /** An email that the member has not verified. It can only end the membership. */
  unverifiedEmail: string | null;
};

/** Lists the customer's members: at least those with these ids, or all if `ids` is null. */
export type List<C> = (connection: C, customer: string, ids: string[] | null) => Promise<Row[]>;

/** The application's row and the library's account that have the same id. */
export type Pair = { id: string; row?: Row; account?: Account };

/** Reads the members from the application's store, and returns them by their ids. */
export async function readRows<C>(
  app: Options<C>,
  store: Store<C>,
  ids: string[] | null,
): Promise<Map<string, Row>> {
  const rows = await app.listMembers?.(store.sql.connection, store.name, ids);
  return new Map(rows?.map((row) => [row.id, row]));
}

export async function readPairs<C>(
  app: Options<C>,
  store: Store<C>,
  ids: string[] | null,
): Promise<Pair[]> {
  if (ids?.length === 0) return [];
  const rows = await readRows(app, store, ids);
  const found = await (ids ? store.accounts(ids.map((id) => ['id', id])) : store.allAccounts());
  const accounts = new Map(found.map((account) => [account.id, account]));
  const wanted = new Set(ids ?? [...rows.keys(), ...accounts.keys()]);
  return [...wanted].map((id) => ({ id, row: rows.get(id), account: accounts.get(id) }));
}

/** Compares a member's row with the library's account, and returns how the row has changed. */
export function changeOf(
  customer: Customer,
  { row, account }: Pair,
): 'added' | 'removed' | 'spared' | 'edited' | null {
  // Report no change while a call of `changed` is pending, because the application has not yet
  // updated its row.
  if (account?.owed) return null;
  if (!account || account.removed || !isMember(account)) return row ? 'added' : null;
  if (!row) return 'removed';
  if (!customer.live && givesUpUser(account, row)) return 'spared';
  if (!account.user_id && fold(account.email) !== fold(row.email)) return 'added';
  return isNoted(account, row) ? null : 'edited';
}

function givesUpUser(account: Account, { email, keep }: Row): boolean {
  if (account.user_key) return false;
  return hasMoved(account, email) || Boolean(keep && account.user_id);
}

function isNoted(account: Account, { email, keep }: Row): boolean {
  if (keep !== Boolean(account.keep)) return false;
  return !email || account.login_hash === hashEmail(account.customer, email);
}

/**
 * Returns true if the account should have a row in the application's table of members. An active
 * account has a row. So does an account that was deactivated only because it has no user in the
 * directory (`unproven`).
 */
export function isMember(account: Account): boolean {
  return account.open || account.unproven;
}
