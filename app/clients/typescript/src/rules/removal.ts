// Handles accounts that the application has removed.
//
// The application may remove a member who is still active in the directory. The library keeps that
// member's record, and goes on updating it. If the person later leaves, the record keeps them out
// even after Rollcall is restored from an older backup. The record also tells `erase` which user to
// erase.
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
  // Set the flag `withheld`, so that the user's next event does not recreate the removed member.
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
 * Returns the account that the user has now. A search by an old external ID or `sub` claim may find
 * a removed account. Callers then prefer the account that this function returns.
 */
export function currentAccountOf(draft: Draft, user: User): Account | undefined {
  const key = user.externalId;
  const account =
    draft.boundTo(user) ?? draft.find((one) => Boolean(key) && one.user_key === key && !one.guest);
  return account && !enteredWithAnotherKey(account, user.externalId) ? account : undefined;
}

/**
 * Clears the user's external ID from removed accounts that never had a user. The application may
 * have added and removed a person twice. The user follows only one of those accounts, so erasing
 * the user would not find the other.
 */
export function forgetUnlinked(draft: Draft, user: User): void {
  for (const account of draft.accounts) {
    const isUnlinked = account.removed && account.user_id === null && !account.stamp;
    if (isUnlinked && user.externalId && account.entered_key === user.externalId) {
      forgetIdentity(account);
    }
  }
}

/** Returns the new account, if the application has removed this person and added them again. */
export function successorOf(draft: Draft, removed: Account, user: User): Account | undefined {
  if (enteredWithAnotherKey(removed, user.externalId)) return invitationFor(draft, user);
  const isAddedAgain = (account: Account): boolean =>
    !account.removed &&
    !account.user_id &&
    hasSubject(draft.customer, account, withoutMark(removed.issuer), removed.subject) &&
    !enteredWithAnotherKey(account, user.externalId);
  return draft.find(isAddedAgain) ?? invitationFor(draft, user);
}

/**
 * Moves the user from a removed account to the account that replaces it. A new account is created
 * unless the application has already added one.
 */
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
