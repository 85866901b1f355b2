// Tracks logins for the class `Members`. A login is a person's credentials in the application. Its
// email may differ from the email that the provider sends for the same person.
import { createHash } from 'node:crypto';
import { addSecondLogins, awaitsUser, hasNameOf } from './binding.js';
import type { Draft } from './draft.js';
import { fold, sameAddress } from './identity.js';
import type { User } from './messages.js';
import type { Account } from './records.js';
import type { Listed } from './steps.js';

/** Hashes an email, so that it can be compared later without being stored. */
export function hashEmail(customer: string, email: string): string {
  const text = `${customer} ${fold(email)}`;
  return createHash('sha256').update(text).digest('hex');
}

/** Returns true if the login's email has changed, or is no longer verified. */
export function hasMoved(account: Account, email: string | null): boolean {
  const isNoted = email && account.login_hash === hashEmail(account.customer, email);
  return !isNoted && fold(account.email) !== fold(email);
}

/**
 * Returns true if the member counts as an owner of the customer's organisation. The application
 * sets the flag `keep` on owners, so that going live does not remove them. It may set the flag on
 * contractors too, so a member with the flag counts as an owner only if the provider has
 * provisioned them.
 */
export function isOwner(account: Account): boolean {
  return Boolean(account.keep && (account.user_id || account.user_key));
}

/**
 * Copies the flag `keep` and a hash of the email from the application's row to the account. The
 * library needs both after the member has left, when the callback `list` no longer returns the row.
 */
export function note(draft: Draft, step: Listed): void {
  const account = draft.withId(step.account);
  if (!account) return;
  if (step.email) account.login_hash = hashEmail(account.customer, step.email);
  if (step.keep) account.keep = true;
  else delete account.keep;
}

/** Returns true if the account has no user and no external ID, so only its email can match. */
export function isKnownOnlyByEmail(account: Account): boolean {
  const hasKey = account.user_key || account.entered_key;
  return awaitsUser(account) && !hasKey && !account.guest && !account.removed;
}

/**
 * Records a person's additional accounts: unlinked ones with the user's email or userName. They
 * must be deactivated when the person leaves. By then the user's email may have changed, so their
 * ids are stored now.
 */
export function noteSecondLogins(draft: Draft, user: User): void {
  const own = user.active && user.externalId && draft.boundTo(user);
  if (!draft.features.members || !own) return;
  for (const login of draft.accounts.filter(isKnownOnlyByEmail)) {
    if (!hasNameOf(login, user)) continue;
    addSecondLogins(own, [login.id]);
    login.user_name_of = user.id;
  }
}

export function secondLoginsOf(accounts: Account[]): Set<string> {
  return new Set(accounts.flatMap((account) => account.second_logins ?? []));
}

/**
 * Deactivates the additional accounts (`second_logins`) of each person who has just left. Such an
 * account stays active if the application has protected it with the flag `keep`, or if its email
 * now belongs to another person.
 */
export function closeSecondLogins(draft: Draft, before: Account[]): void {
  for (const [index, old] of before.entries()) {
    const own = draft.accounts[index];
    // Handle a leaver if this operation has deactivated their account. If the reconciliation job
    // deactivated the account first, handle the leaver again when the webhook arrives. The library
    // may have found another account of theirs in the meantime.
    const isLeaving = own.leaver && (old.open || own.stamp === draft.customer.sequence);
    if (!isLeaving || !own.second_logins) continue;
    for (const login of own.second_logins.flatMap((id) => draft.withId(id) ?? [])) {
      const isOwn = belongsTo(draft, login, own);
      if (isOwn && isKnownOnlyByEmail(login) && !login.keep) closeSecondLogin(draft, login);
    }
    delete own.second_logins;
  }
}

/**
 * Returns true if the accounts `login` and `own` belong to the same person. They do if `own` is or
 * was linked to the user whose id is in `login.user_name_of`.
 *
 * If release 0.9.0 stored `login`, that field may be missing. The result is then true unless an
 * active, linked account has the same email as `login`.
 */
function belongsTo({ accounts }: Draft, login: Account, own: Account): boolean {
  if (login.user_name_of) return [own.user_id, ...own.former_ids].includes(login.user_name_of);
  return !accounts.some((one) => one.open && one.user_id && sameAddress(one.email, login.email));
}

/**
 * Deactivates a leaver's additional account, and clears its name and email. Erasing the leaver's
 * user later would not clear those fields, because this account is not linked to the user.
 */
export function closeSecondLogin(draft: Draft, account: Account): void {
  draft.close(account);
  account.name = null;
  account.email = null;
}
