// What `Members` knows of the application's logins, whose emails need not be the provider's.
import { createHash } from 'node:crypto';
import type { Draft } from './draft.js';
import { fold } from './identity.js';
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
