// Deactivates guests who were later provisioned and have then left.
//
// Guests are exempt from the directory, but a contractor may be hired and provisioned. When that
// user leaves, the guest account must be deactivated too, or its password would go on working.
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
 * Notes a user who is provisioned with a guest's email, and deactivates the guest when that user
 * leaves. The email alone does not link the account, because the user may be another person.
 *
 * @param owner The account that the user has, if any.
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
      guest.user_key = keyOf(user); // The external ID finds the guest after the user is renamed.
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

/** Returns true if an external ID or a subject shows that the user is not the guest's owner. */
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
 * Remembers a deleted user's external ID, in case that user also has a guest account. If the two
 * had different emails, nothing connects them yet. The guest's next sign-in then carries this
 * external ID, which shows that the person has left.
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
