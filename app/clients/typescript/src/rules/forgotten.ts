// Handles people whom the provider had not assigned when their directory went live.
import { awaitsUser, enteredWithAnotherKey, hasNameOf, setOpen } from './binding.js';
import type { Draft } from './draft.js';
import { sameIssuer } from './issuers.js';
import { closeMarked } from './marks.js';
import type { User } from './messages.js';
import type { Account, Customer } from './records.js';

/**
 * These warnings have the kind `second_account:ID`, with the deactivated account's id, so that each
 * warning can be cleared separately.
 */
const SECOND_ACCOUNT = 'second_account:';
const SECOND_ACCOUNTS_KEPT = 100;

/**
 * Deactivates the accounts that have no user in a live directory, until they get one. The
 * application added these accounts after `connect`, so Rollcall sends no event for them. `check`
 * already refuses them, but only a deactivation notifies the application, through its callback
 * `changed`.
 *
 * If the directory has just gone live, all of these accounts are deactivated. Later, only those
 * that may have a session are, so that new invitations stay active.
 */
export function suspendUnassigned(draft: Draft, hasJustGoneLive: boolean): void {
  // In the class `Members`, only marked accounts are deactivated.
  if (draft.features.members) {
    closeMarked(draft, hasJustGoneLive);
    return;
  }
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
 * Reactivates the accounts that were deactivated only because they have no user. An account needs a
 * user only while the directory is live.
 */
export function resumeUnassigned(draft: Draft): void {
  for (const account of draft.accounts) {
    if (awaitsUser(account)) setOpen(account);
  }
}

/**
 * Warns if a new account may duplicate a deactivated account with the same email. The old account
 * was deactivated when the directory went live, because the provider had not provisioned its
 * holder. The new user may be that person, provisioned late, or a different person. Only the
 * customer can tell.
 */
export function warnOfSecondAccount(draft: Draft, created: Account, user: User): void {
  // The class `Members` needs no warning, because its `status` lists the new user as waiting.
  if (draft.features.members) return;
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
  // A different `sub` claim from the same issuer means a different person.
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

/** Clears the duplicate-account warnings of accounts that are now active, removed or erased. */
export function endSettledWarnings(draft: Draft): void {
  for (const account of draft.accounts) {
    if (!isClosedAndKept(account)) endWarningAbout(draft, account);
  }
}
