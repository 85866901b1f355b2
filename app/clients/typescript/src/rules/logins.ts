// What `Members` knows of the application's logins, whose emails need not be the provider's.
import { createHash } from 'node:crypto';
import { addSecondLogins, awaitsUser, hasNameOf } from './binding.js';
import type { Draft } from './draft.js';
import { fold, sameAddress } from './identity.js';
import type { User } from './messages.js';
import type { Account } from './records.js';
import type { Listed } from './steps.js';

/** Hashes an email, so that it can be recognised later but not read after an erasure. */
export function hashEmail(customer: string, email: string): string {
  const text = `${customer} ${fold(email)}`;
  return createHash('sha256').update(text).digest('hex');
}

/** Returns true if the application has given the login another email, or no verified one. */
export function hasMoved(account: Account, email: string | null): boolean {
  const isNoted = email && account.login_hash === hashEmail(account.customer, email);
  return !isNoted && fold(account.email) !== fold(email);
}

/**
 * Returns true if the member has `keep` and was provisioned. One whom the provider has never
 * provisioned may be only a contractor.
 */
export function isOwner(account: Account): boolean {
  return Boolean(account.keep && (account.user_id || account.user_key));
}

/** Remembers a member's row, because `list` no longer returns it once the member has left. */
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
 * Deactivates a leaver's second logins, unless they have `keep` or their email is now another
 * person's.
 */
export function closeSecondLogins(draft: Draft, before: Account[]): void {
  for (const [index, old] of before.entries()) {
    const own = draft.accounts[index];
    // Include an account that the reconciliation job has already deactivated, because late webhooks
    // may have shown a second login since.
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
 * Returns true if the second login belongs to the owner of `own`. Release 0.9.0 did not always
 * store `user_name_of`, so without it the members' emails decide.
 */
function belongsTo({ accounts }: Draft, login: Account, own: Account): boolean {
  if (login.user_name_of) return [own.user_id, ...own.former_ids].includes(login.user_name_of);
  return !accounts.some((one) => one.open && one.user_id && sameAddress(one.email, login.email));
}

/**
 * Deactivates a second login, and clears its name and email, because no erasure would find this
 * account.
 */
export function closeSecondLogin(draft: Draft, account: Account): void {
  draft.close(account);
  account.name = null;
  account.email = null;
}
