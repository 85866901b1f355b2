// Rebinds accounts to their users when a deleted directory is restored from a backup. The external
// ID usually finds the account again. But an erased account has none, and an external ID that
// equals a name is not stored. So each account also remembers its user's id. Otherwise such a
// member would stay locked out, and an erased leaver would get a new account.
import { attach, hasNameOf, keyOf, RESTORE_GAP } from './binding.js';
import type { Draft } from './draft.js';
import { hashEmail } from './logins.js';
import type { Found, User } from './messages.js';
import type { Account } from './records.js';

/**
 * Stores the user's id in `lost_id` when its directory is deleted or lost. Without provisioning,
 * only an erased account gets it, because release 0.7.0 rejects new fields.
 */
export function rememberLostUser(draft: Draft, account: Account): void {
  const userId = account.user_id ?? account.former_ids.at(-1);
  if (userId && (draft.features.provision || account.erased)) account.lost_id = userId;
}

/** Gives a restored user the account that it had before its directory was deleted. */
export function rebindLostUser(draft: Draft, person: Found): void {
  const { user, sequence } = person;
  if (sequence < RESTORE_GAP || !user.externalId) return;
  const known = draft.find((one) => hasLost(one, user));
  const account = known ?? findErased(draft, person);
  if (!account || draft.find((one) => one !== account && hasTakenOver(one, user))) return;
  if (account.user_id !== user.id) {
    // Drop the account's present user ids, because they belong to a directory that the restore has
    // replaced.
    account.user_id = null;
    account.former_ids = [user.id];
    attach(draft, account, user);
  }
  delete account.lost_id;
  // If only the id matched, mark the account as removed, which keeps the user out. The user gets a
  // new account once the provider updates that user.
  if (!known) account.removed = true;
}

/**
 * Finds a restored user's erased account by `lost_id`, because the erasure may have left nothing
 * else.
 */
function findErased(draft: Draft, { user, confirmed = true }: Found): Account | undefined {
  if (confirmed || draft.boundTo(user)) return undefined;
  return draft.find((one) => one.erased && one.lost_id === user.id);
}

/**
 * Returns true if this is the account's lost user. The external ID or the email must agree too,
 * because a new directory gives the same id to another person.
 */
function hasLost(account: Account, user: User): boolean {
  if (account.lost_id !== user.id || account.guest) return false;
  if (account.user_key) return account.user_key === user.externalId;
  const isOfLogin = [user.email, user.userName].some(
    (name) => name && account.login_hash === hashEmail(account.customer, name),
  );
  return hasNameOf(account, user) || isOfLogin;
}

/** Returns true if the person was given this account after the directory was deleted. */
function hasTakenOver(account: Account, user: User): boolean {
  if (account.user_key) return account.user_key === keyOf(user);
  return account.user_id === user.id && hasNameOf(account, user);
}
