// What `Members` knows of the application's logins, whose emails need not be the provider's.
import { createHash } from 'node:crypto';
import { addSecondLogins, awaitsUser, hasNameOf } from './binding.js';
import type { Draft } from './draft.js';
import { fold, sameAddress } from './identity.js';
import type { User } from './messages.js';
import type { Account } from './records.js';
import type { Listed } from './steps.js';

/** A hash recognises an email that comes again, and leaves none to read after an erasure. */
export function hashEmail(customer: string, email: string): string {
  const text = `${customer} ${fold(email)}`;
  return createHash('sha256').update(text).digest('hex');
}

/** Remembers a member's row, because `list` no longer returns it once the member has left. */
export function note(draft: Draft, step: Listed): void {
  const account = draft.withId(step.account);
  if (!account) return;
  if (step.email) account.login_hash = hashEmail(account.customer, step.email);
  if (step.keep) account.keep = true;
  else delete account.keep;
}

/** Returns true if only the email can say whose login this member is. */
export function isKnownOnlyByEmail(account: Account): boolean {
  const hasKey = account.user_key || account.entered_key;
  return awaitsUser(account) && !hasKey && !account.guest && !account.removed;
}

/** A provider may rename a person before leaving, so the account remembers the second logins. */
export function noteSecondLogins(draft: Draft, user: User): void {
  if (!draft.features.members || !user.active) return;
  const own = draft.boundTo(user);
  for (const login of draft.accounts.filter(isKnownOnlyByEmail)) {
    if (!hasNameOf(login, user)) continue;
    if (own && user.externalId) addSecondLogins(own, [login.id]);
    // No index finds a user by its userName.
    if (!sameAddress(login.email, user.email)) login.user_name_of = user.id;
  }
}
