// A deleted directory may come back from a backup, with the same users. A key then finds its account
// again. But an erased account has no key, and a key that is a name is not stored. Without the id of
// its lost user, such a member would stay out, and such a leaver would get a new account.
import { attach, hasNameOf, keyOf, RESTORE_GAP } from './binding.js';
import type { Draft } from './draft.js';
import { hashEmail } from './logins.js';
import type { User } from './messages.js';
import type { Account } from './records.js';

/** Without provisioning, release 0.7.0 may share the tables. It rejects new fields. */
export function rememberLostUser(draft: Draft, account: Account): void {
  const userId = account.user_id ?? account.former_ids.at(-1);
  if (draft.features.provision && userId) account.lost_id = userId;
}

/** Gives a user of a sync the account that it had before its directory was deleted. */
export function rebindLostUser(draft: Draft, user: User, sequence: number): void {
  if (sequence < RESTORE_GAP || !user.externalId) return;
  const account = draft.find((one) => hasLost(one, user));
  if (!account || draft.find((one) => one !== account && hasTakenOver(one, user))) return;
  if (account.user_id !== user.id) {
    // Any ids that the account has now are of a directory that the restore has replaced.
    account.user_id = null;
    account.former_ids = [user.id];
    attach(draft, account, user);
  }
  delete account.lost_id;
}

/** A new directory gives the same id to another person, so the key or the email must agree. */
function hasLost(account: Account, user: User): boolean {
  if (account.lost_id !== user.id || account.guest) return false;
  if (account.user_key) return account.user_key === user.externalId;
  const isOfLogin = [user.email, user.userName].some(
    (name) => name && account.login_hash === hashEmail(account.customer, name),
  );
  return hasNameOf(account, user) || isOfLogin;
}

/** The person may have got another account since the deletion. */
function hasTakenOver(account: Account, user: User): boolean {
  if (account.user_key) return account.user_key === keyOf(user);
  return account.user_id === user.id && hasNameOf(account, user);
}
