// People whom the provider had not assigned when their directory went live.
import { awaitsUser, enteredWithAnotherKey, hasNameOf, setOpen } from './binding.js';
import type { Draft } from './draft.js';
import { sameIssuer } from './issuers.js';
import type { User } from './messages.js';
import type { Account, Customer } from './records.js';

/**
 * The prefix of a warning's kind. The deactivated account's id follows, so that each warning can
 * end separately.
 */
const SECOND_ACCOUNT = 'second_account:';
const SECOND_ACCOUNTS_KEPT = 100;

/**
 * Deactivates the accounts without a user until they get one, so that `changed` tells the
 * application that `check` now refuses them. They were added after `connect`, so going live had no
 * user to deactivate.
 *
 * @param hasJustGoneLive If false, only accounts in use are deactivated, and later invitations stay
 *   active.
 */
export function suspendUnassigned(draft: Draft, hasJustGoneLive: boolean): void {
  if (draft.features.members) return; // `Members` keeps them as unmanaged.
  for (const account of draft.accounts) {
    if (!account.open || account.user_id) continue;
    if (account.guest || account.removed) continue;
    if (hasJustGoneLive || account.unproven || account.ticket) {
      draft.close(account);
      account.unproven = true;
    }
  }
}

/**
 * Reactivates the accounts that were deactivated for having no user. Only a live directory requires
 * one.
 */
export function resumeUnassigned(draft: Draft): void {
  for (const account of draft.accounts) {
    if (awaitsUser(account)) setOpen(account);
  }
}

/**
 * Warns that a new account may be a person's second one. A person who is assigned only after going
 * live gets a new user, as a new person with that email would. Only the customer can tell them
 * apart.
 */
export function warnOfSecondAccount(draft: Draft, created: Account, user: User): void {
  if (draft.features.members) return; // `Members` lists such a person as waiting.
  const first = draft.find(
    (account) => wasNeverAssigned(account) && mayOwn(account, created, user),
  );
  if (!first) return;
  const { warnings } = draft.customer;
  warnings[SECOND_ACCOUNT + first.id] =
    `The user ${user.id} got a new account, although the closed account ${first.id} has that email. ` +
    'If both belong to one person, ask support to bind the closed account to this user.';
  const kinds = Object.keys(secondAccountWarnings(draft.customer));
  for (const kind of kinds.slice(0, -SECOND_ACCOUNTS_KEPT)) delete warnings[kind];
}

function wasNeverAssigned(account: Account): boolean {
  return isClosedAndKept(account) && account.user_id !== null && !account.user_key;
}

function isClosedAndKept(account: Account): boolean {
  return !account.open && !account.removed && !account.erased;
}

function mayOwn(account: Account, created: Account, user: User): boolean {
  // Skip an account with another subject at the same issuer, because it is another person's.
  if (account.subject && created.subject && sameIssuer(account.issuer, created.issuer))
    return false;
  return hasNameOf(account, user) && !enteredWithAnotherKey(account, user.externalId);
}

export function secondAccountWarnings({ warnings }: Customer): Record<string, string> {
  return Object.fromEntries(
    Object.entries(warnings).filter(([kind]) => kind.startsWith(SECOND_ACCOUNT)),
  );
}

export function endWarningAbout(draft: Draft, account: Account): void {
  delete draft.customer.warnings[SECOND_ACCOUNT + account.id];
}

/** Ends the warnings about accounts that this decision has reactivated, removed or erased. */
export function endSettledWarnings(draft: Draft): void {
  for (const account of draft.accounts) {
    if (!isClosedAndKept(account)) endWarningAbout(draft, account);
  }
}
