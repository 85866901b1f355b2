// People whom the provider had not assigned when their directory went live.
import { awaitsUser, enteredWithAnotherKey, hasNameOf, setOpen } from './binding.js';
import type { Draft } from './draft.js';
import { sameIssuer } from './issuers.js';
import type { User } from './messages.js';
import type { Account, Customer } from './records.js';

/** The id of the closed account completes this kind, so that each warning ends by itself. */
const SECOND_ACCOUNT = 'second_account:';
const SECOND_ACCOUNTS_KEPT = 100;

/**
 * An account that was added after `connect` has no user that going live could deactivate. Since
 * `check` now refuses it, it closes until a user is bound to it, and `changed` tells the application.
 *
 * @param hasJustGoneLive Otherwise only accounts in use close, and later invitations stay open.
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

/** Only a live directory demands a user. */
export function resumeUnassigned(draft: Draft): void {
  for (const account of draft.accounts) {
    if (awaitsUser(account)) setOpen(account);
  }
}

/**
 * A forgotten person who is assigned later gets a new user, exactly as a new person with that email
 * would. Only the customer can tell them apart, so the new account causes a warning.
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
  // The same subject would have found this account.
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

/** Ends the warnings about accounts that this decision has reopened, removed or erased. */
export function endSettledWarnings(draft: Draft): void {
  for (const account of draft.accounts) {
    if (!isClosedAndKept(account)) endWarningAbout(draft, account);
  }
}
