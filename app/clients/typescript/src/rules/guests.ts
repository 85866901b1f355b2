// Deactivates guests who were later provisioned and have then left.
//
// A guest, such as a contractor, has an account that needs no directory user. But the customer may
// later hire and provision that person. When the person leaves, the guest account must be
// deactivated too, or its password would go on working.
import { keyOf, setOpen, setUserId } from './binding.js';
import type { Draft } from './draft.js';
import { sameAddress, type Identity } from './identity.js';
import { allSubjectsAreKeys, hasSubject, sameIssuer } from './issuers.js';
import type { User } from './messages.js';
import type { Account, Customer } from './records.js';

const DELETED_USERS_KEPT = 100;

export function exempt(account: Account): Account {
  setUserId(account, null);
  account.guest = true;
  setOpen(account);
  account.roles = null;
  account.user_key = null;
  return account;
}

/**
 * Tracks a user with a guest account's email, and deactivates that account if they leave. A guest
 * account, such as a contractor's, needs no directory user. It is not linked to the tracked user,
 * who may be a different person.
 *
 * @param owner The user's own account, if there is one.
 */
export function watchGuests(draft: Draft, user: User, sequence: number, owner?: Account): void {
  const guests = draft.accounts.filter(
    (account) => account.guest && account.open && account !== owner,
  );
  for (const guest of guests.filter((guest) => isNamesake(guest, user))) {
    if (isAnotherPerson(draft.customer, guest, owner)) {
      stopWatching(guest);
    } else if (user.active) {
      guest.namesake = user.id;
      // Store the external ID, so that the guest is still found after the user's email changes.
      guest.user_key = keyOf(user);
      guest.stamp = sequence;
    } else {
      stopWatching(guest);
      draft.close(guest);
    }
  }
}

function isNamesake(guest: Account, user: User): boolean {
  if (guest.namesake) return guest.namesake === user.id;
  return Boolean(user.active && user.externalId) && sameAddress(guest.email, user.email);
}

/** Returns true if an external ID or `sub` claim shows that the user is not this guest. */
function isAnotherPerson(customer: Customer, guest: Account, owner?: Account): boolean {
  if (guest.entered_key) return true;
  // Compare subjects only if the customer has a single issuer, because one person may have a
  // different subject at each issuer.
  if (!guest.subject || customer.aliases || !sameIssuer(guest.issuer, customer.issuer)) {
    return false;
  }
  return allSubjectsAreKeys(customer) || Boolean(owner?.entered_key);
}

export function stopWatching(guest: Account): void {
  guest.namesake = null;
  guest.user_key = null;
}

/**
 * Remembers a deleted user's external ID, in case that person also has a guest account. If the
 * guest account has a different email, the library cannot yet tell that it is the same person's.
 * The guest's next sign-in will carry this external ID, and the library then deactivates the
 * account.
 */
export function rememberDeletedUser(draft: Draft, user: User, sequence: number): void {
  const { customer } = draft;
  const key = keyOf(user);
  if (!key || sequence <= customer.released) return;
  const signInAddsNothing = allSubjectsAreKeys(customer) || customer.claim === 'email';
  if (signInAddsNothing || draft.enteredWith(key)) return;
  customer.deleted = [...customer.deleted, { id: user.id, key }].slice(-DELETED_USERS_KEPT);
}

/**
 * Deactivates a guest who signs in with the external ID of a deleted user. Only the guest's first
 * sign-in with an external ID is checked.
 */
export function closeGuestOfDeletedUser(
  draft: Draft,
  account: Account,
  who: Identity,
  key: string | null,
): void {
  if (!account.guest || account.entered_key) return;
  const wasDeleted = draft.customer.deleted.some((user) => user.key === key);
  if (wasDeleted && hasSubject(draft.customer, account, who.issuer, who.subject)) {
    account.entered_key = key;
    draft.close(account);
  }
}
