// Handles members who can have no placeholder, because an inactive user has their email. An import
// brings such users: those whom the customer's former server had deactivated. Going live removes an
// unassigned member by deactivating the member's placeholder. So the class `Members` marks a member
// who cannot get one, and removes that member itself.
import { awaitsUser } from './binding.js';
import type { Draft } from './draft.js';
import { closeSecondLogin, hashEmail } from './logins.js';
import type { Account } from './records.js';
import type { Listed } from './steps.js';

/**
 * Records that an inactive user has `step.email`, unless the customer has gone live. A step without
 * an email clears the mark.
 */
export function mark(draft: Draft, step: Listed): void {
  const account = draft.withId(step.account);
  if (!account || draft.customer.live) return;
  if (step.email) account.marked_hash = hashEmail(account.customer, step.email);
  else delete account.marked_hash;
}

/** Returns true if the account is an unmatched member's, and was marked for this email. */
export function isMarked(account: Account, email: string | null): boolean {
  if (!account.marked_hash || !email || account.guest || !awaitsUser(account)) return false;
  return account.marked_hash === hashEmail(account.customer, email);
}

/** Deactivates the marked accounts at going live. In a live directory, no mark remains. */
export function closeMarked(draft: Draft, hasJustGoneLive: boolean): void {
  for (const account of draft.accounts) {
    if (hasJustGoneLive && !account.keep && bearsMark(account)) {
      account.login_hash = account.marked_hash;
      closeSecondLogin(draft, account);
    }
    delete account.marked_hash;
  }
}

/** An account lacks an unverified email, so `Members` itself clears such an outdated mark. */
function bearsMark(account: Account): boolean {
  if (account.email) return isMarked(account, account.email);
  return Boolean(account.marked_hash) && !account.guest && awaitsUser(account);
}
