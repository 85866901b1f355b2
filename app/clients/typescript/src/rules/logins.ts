// Tracks the application's logins for `Members`. A login's email may differ from the email that the
// provider sends for the same person.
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
 * Returns true if the member counts as an owner of the customer's organisation. An owner has the
 * flag `keep` and was provisioned. `keep` alone is not enough, because contractors may have it too.
 */
export function isOwner(account: Account): boolean {
  return Boolean(account.keep && (account.user_id || account.user_key));
}

/**
 * Stores the email's hash and the flag `keep` from the member's row in the application. They are
 * needed after the member has left, when `list` no longer returns the row.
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
 * Records a person's second logins: other members that have the user's email or userName. They are
 * recorded now, because the email no longer finds them after the user is renamed.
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
 * stays active if it has `keep`, or if its email now belongs to another person.
 */
export function closeSecondLogins(draft: Draft, before: Account[]): void {
  for (const [index, old] of before.entries()) {
    const own = draft.accounts[index];
    // Include a leaver whom the reconciliation job deactivated before this webhook arrived. The
    // webhooks in between may have revealed another login of that person.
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
 * Returns true if `login` belongs to the same person as the account `own`. Records from release
 * 0.9.0 may lack `user_name_of`. Such a login counts as this person's unless an active, linked
 * member has its email.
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
