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
 * contractors too, so a member counts only if they were also provisioned.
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
 * Records a person's additional logins: unlinked accounts with the user's email or userName. They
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
 * Deactivates the additional logins (`second_logins`) of each person who has just left. A login
 * stays active if the application has protected it with the flag `keep`, or if its email now
 * belongs to another person.
 */
export function closeSecondLogins(draft: Draft, before: Account[]): void {
  for (const [index, old] of before.entries()) {
    const own = draft.accounts[index];
    // A person counts as leaving if this operation has deactivated their account. They also count
    // when their webhook arrives after the reconciliation job has already deactivated it, because
    // the library may have found another of their logins in the meantime.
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
 * Returns true if `login` belongs to the same person as the account `own`. Normally
 * `login.user_name_of` names the login's user, which must be a current or former user of `own`.
 *
 * A login that release 0.9.0 stored may lack that field. The result is then true unless an active
 * account that is linked to a user has the login's email.
 */
function belongsTo({ accounts }: Draft, login: Account, own: Account): boolean {
  if (login.user_name_of) return [own.user_id, ...own.former_ids].includes(login.user_name_of);
  return !accounts.some((one) => one.open && one.user_id && sameAddress(one.email, login.email));
}

/**
 * Deactivates a leaver's additional login, and clears its name and email. The login is not linked
 * to a user, so erasing the user later would not clear them.
 */
export function closeSecondLogin(draft: Draft, account: Account): void {
  draft.close(account);
  account.name = null;
  account.email = null;
}
