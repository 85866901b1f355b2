// The application may remove a member whom the provider still assigns. The record is kept and still
// updated, so that a restore of Rollcall cannot readmit a removed leaver, and an erasure still
// finds the user.
import { attach, enteredWithAnotherKey, forgetIdentity, invitationFor } from './binding.js';
import type { Draft } from './draft.js';
import { stopWatching } from './guests.js';
import { hasSubject, withoutMark } from './issuers.js';
import type { User } from './messages.js';
import type { Account } from './records.js';

export function remove(draft: Draft, account: Account, withholds = true): Account {
  if (account.removed) return account;
  draft.endSessions(account);
  account.removed = true;
  account.previous_id = account.id;
  // Set `withheld`, because the user's next event would otherwise bring the member back.
  const isPaused = draft.features.members && account.former_ids.length > 0 && account.stamp;
  const hasUser = account.user_id || isPaused;
  if (withholds && account.open && hasUser) account.withheld = true;
  account.name = null;
  account.email = null;
  if (account.guest) stopWatching(account);
  account.guest = false;
  delete account.owed;
  return account;
}

/**
 * Returns the account that the user has now. An old external ID or subject may still lead to a
 * removed record, which must not take the user from that account.
 */
export function currentAccountOf(draft: Draft, user: User): Account | undefined {
  const key = user.externalId;
  const account =
    draft.boundTo(user) ?? draft.find((one) => Boolean(key) && one.user_key === key && !one.guest);
  return account && !enteredWithAnotherKey(account, user.externalId) ? account : undefined;
}

/** Returns the account that the application has added for a person whom it had removed. */
export function successorOf(draft: Draft, removed: Account, user: User): Account | undefined {
  if (enteredWithAnotherKey(removed, user.externalId)) return invitationFor(draft, user);
  const isAddedAgain = (account: Account): boolean =>
    !account.removed &&
    !account.user_id &&
    hasSubject(draft.customer, account, withoutMark(removed.issuer), removed.subject) &&
    !enteredWithAnotherKey(account, user.externalId);
  return draft.find(isAddedAgain) ?? invitationFor(draft, user);
}

/** Moves the user of a removed account to its successor, or to a new account. */
export function replaceRemoved(draft: Draft, removed: Account, user: User): Account {
  const account = successorOf(draft, removed, user) ?? draft.create();
  if (!enteredWithAnotherKey(removed, user.externalId)) moveIdentity(removed, account);
  account.roles = removed.roles;
  attach(draft, account, user);
  return account;
}

function moveIdentity(removed: Account, account: Account): void {
  if (!account.id) account.previous_id = removed.previous_id;
  account.issuer = removed.issuer;
  account.subject = removed.subject;
  account.entered_key = removed.entered_key;
  account.former_ids = [...removed.former_ids, ...account.former_ids];
  removed.former_ids = [];
  forgetIdentity(removed);
}
