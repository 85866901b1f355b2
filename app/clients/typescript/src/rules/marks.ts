// Handles members who can have no placeholder, because an inactive user has their email. An import
// brings such users: those whom the customer's former server had deactivated. Going live removes an
// unassigned member by deactivating the member's placeholder. So the class `Members` marks a member
// who cannot get one, and removes that member itself.
import { awaitsUser } from './binding.js';
import type { Draft } from './draft.js';
import { closeSecondLogin, hashEmail } from './logins.js';
import type { Account } from './records.js';
import type { Listed } from './steps.js';

/** Records that an inactive user has `step.email`, unless the customer has gone live. */
export function mark(draft: Draft, step: Listed): void {
  const account = draft.withId(step.account);
  if (!account || !step.email || draft.customer.live) return;
  account.marked_hash = hashEmail(account.customer, step.email);
}

/** Returns true if the account is an unmatched member's, and was marked for this email. */
export function isMarked(account: Account, email: string | null): boolean {
  if (!account.marked_hash || !email || account.guest || !awaitsUser(account)) return false;
  return account.marked_hash === hashEmail(account.customer, email);
}

/** Deactivates the marked accounts at going live. In a live directory, no mark remains. */
export function closeMarked(draft: Draft, hasJustGoneLive: boolean): void {
  for (const account of draft.accounts) {
    if (hasJustGoneLive && !account.keep && isMarked(account, account.email)) {
      closeSecondLogin(draft, account);
    }
    delete account.marked_hash;
  }
}
