// Which account belongs to the person who signs in.
import { enteredWithAnotherKey, invitationFor } from './binding.js';
import type { Draft } from './draft.js';
import { sameAddress, type Identity } from './identity.js';
import { GOOGLE, hasSubject, sameIssuer, usesIssuer } from './issuers.js';
import type { User } from './messages.js';
import type { Account, Customer } from './records.js';
import { currentAccountOf } from './removal.js';

/**
 * Finds the account by earlier sign-ins, then by its binding, and last by email. Sign-ins come
 * first because a provider matches users by email, so a new person can take over a leaver's user.
 *
 * @param key The sign-in's external ID, unless that is only a name.
 */
export function findAccountOfUser(
  draft: Draft,
  who: Identity,
  key: string | null,
  user: User,
): Account | undefined {
  const hadUserWithKey = (account: Account): boolean =>
    key !== null && account.user_key === key && !account.guest;
  const account =
    draft.enteredWith(key) ??
    draft.find((account) => isKnownBySubject(draft.customer, account, who, key)) ??
    draft.find((account) => account.user_id === user.id && !excludes(account, who, key)) ??
    draft.find((account) => hadUserWithKey(account) && !excludes(account, who, key)) ??
    invitationFor(draft, user);
  const current = account?.removed && currentAccountOf(draft, user);
  return current && !excludes(current, who, key) ? current : account;
}

/** Finds the account of a sign-in for which the directory has no user. */
export function findAccountWithoutUser(
  draft: Draft,
  who: Identity,
  key: string | null,
): Account | undefined {
  const { customer } = draft;
  const isKnownByEmail = (account: Account): boolean => {
    if (isPrivateGoogleAccount(customer, who) && !account.guest) return false;
    if (excludes(account, who, key) || hasAnotherProvenKey(account, key)) return false;
    return sameAddress(account.email, who.address);
  };
  return (
    draft.find((account) => isKnownBySubject(customer, account, who, key) && !account.removed) ??
    draft.find(isKnownByEmail)
  );
}

export function isKnownBySubject(
  customer: Customer,
  account: Account,
  who: Identity,
  key: string | null,
): boolean {
  return (
    hasSubject(customer, account, who.issuer, who.subject) && !hasAnotherProvenKey(account, key)
  );
}

/**
 * Returns true for a private Google account. A leaver can keep one whose verified email is still
 * the company's.
 */
export function isPrivateGoogleAccount(customer: Customer, who: Identity): boolean {
  const isCustomerOfGoogle = customer.connected && usesIssuer(customer, GOOGLE);
  return isCustomerOfGoogle && sameIssuer(who.issuer, GOOGLE) && who.lacksDomain;
}

/**
 * Returns true if the account has another external ID, which the directory has confirmed. Some
 * brokers derive the subject from the email, so only the external ID tells a new person from a
 * leaver. An unconfirmed external ID is ignored, because it may come from a misconfigured claim.
 */
function hasAnotherProvenKey(account: Account, key: string | null): boolean {
  return enteredWithAnotherKey(account, key) && account.entered_key === account.user_key;
}

/**
 * Returns true if the account is another person's. At the same issuer, the subject decides.
 * Otherwise the external ID does, because a person may have a subject at each issuer, and
 * `fromSaml` drops NameIDs that the application may have stored earlier.
 */
function excludes(account: Account, who: Identity, key: string | null): boolean {
  if (key && !who.subject) return enteredWithAnotherKey(account, key);
  const hasSubjectOfIssuer = account.subject !== null && sameIssuer(account.issuer, who.issuer);
  return hasSubjectOfIssuer ? account.subject !== who.subject : enteredWithAnotherKey(account, key);
}
