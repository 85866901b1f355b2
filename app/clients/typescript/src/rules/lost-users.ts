// Links accounts to their users again when a deleted directory is restored from a backup.
//
// The library usually finds a user's account by the external ID. But an erased account has no
// external ID, and the library never stores one that equals the userName or email. So when a
// directory is deleted, each account saves its user's id in `lost_id`. Without that id, some
// members would stay locked out, and an erased leaver would get a new account.
import { attach, hasNameOf, keyOf, RESTORE_GAP } from './binding.js';
import type { Draft } from './draft.js';
import { hashEmail } from './logins.js';
import type { Found, User } from './messages.js';
import type { Account } from './records.js';

/** Stores the user's id in `lost_id` when the directory is deleted or lost. */
export function rememberLostUser(account: Account): void {
  const userId = account.user_id ?? account.former_ids.at(-1);
  if (userId) account.lost_id = userId;
}

/** Gives a restored user the account that it had before its directory was deleted. */
export function rebindLostUser(draft: Draft, person: Found): void {
  const { user, sequence } = person;
  if (sequence < RESTORE_GAP || !user.externalId) return;
  const known = draft.find((one) => hasLost(one, user));
  const account = known ?? findErased(draft, person);
  if (!account || draft.find((one) => one !== account && hasTakenOver(one, user))) return;
  if (account.user_id !== user.id) {
    // Drop the user ids that the account has stored, because they belong to a directory that the
    // restore has replaced.
    account.user_id = null;
    account.former_ids = [user.id];
    attach(draft, account, user);
  }
  delete account.lost_id;
  // An erased account is matched by the user id alone, so it may be another person's. Mark such an
  // account as removed, so that nobody gets it. The user stays locked out until the provider next
  // updates that user, and then gets a new account.
  if (!known) account.removed = true;
}

/** Finds a restored user's erased account by `lost_id`, which an erasure does not clear. */
function findErased(draft: Draft, { user, confirmed = true }: Found): Account | undefined {
  if (confirmed || draft.boundTo(user)) return undefined;
  return draft.find((one) => one.erased && one.lost_id === user.id);
}

/**
 * Returns true if the account was linked to this user before the directory was lost. The external
 * ID or the email must match as well as the id, because a new directory reuses ids for other
 * people.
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
