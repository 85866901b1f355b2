// Finds the account of the person who is signing in.
import { enteredWithAnotherKey, invitationFor } from './binding.js';
import type { Draft } from './draft.js';
import { sameAddress, type Identity } from './identity.js';
import { GOOGLE, hasSubject, sameIssuer, usesIssuer } from './issuers.js';
import type { User } from './messages.js';
import type { Account, Customer } from './records.js';
import { currentAccountOf } from './removal.js';

/**
 * Finds the account for a sign-in whose user was found in the directory. The search tries the
 * identifiers from earlier sign-ins, then the account that is linked to the user, and last the
 * email. Earlier sign-ins take precedence over the link, because a provider may reuse a leaver's
 * user for a new person with the same email.
 *
 * @param key The sign-in's external ID, or null if that ID merely repeats a userName or email.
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
 * Returns true if the sign-in uses a Google account that no organisation manages. Its email cannot
 * be trusted, because a leaver can keep a private Google account with the company email.
 */
export function isPrivateGoogleAccount(customer: Customer, who: Identity): boolean {
  const isCustomerOfGoogle = customer.connected && usesIssuer(customer, GOOGLE);
  return isCustomerOfGoogle && sameIssuer(who.issuer, GOOGLE) && who.lacksDomain;
}

/**
 * Returns true if the account has a verified external ID other than `key`. An ID is verified if
 * both the last sign-in and the linked user have it. A sign-in alone does not verify the ID,
 * because the claim that carries it may have been misconfigured.
 *
 * Callers use this to tell a leaver from a new person with the same email. The `sub` claim may be
 * the same for both, because some sign-in brokers derive it from the email.
 */
function hasAnotherProvenKey(account: Account, key: string | null): boolean {
  return enteredWithAnotherKey(account, key) && account.entered_key === account.user_key;
}

/**
 * Returns true if this sign-in is by a different person than the account's last sign-in. If both
 * sign-ins have a `sub` claim from the same issuer, those claims are compared. If the issuers
 * differ, the external IDs are compared, because a person may have a different `sub` at each
 * issuer. The external IDs are also compared if this sign-in has an external ID but no `sub`.
 */
function excludes(account: Account, who: Identity, key: string | null): boolean {
  if (key && !who.subject) return enteredWithAnotherKey(account, key);
  const hasSubjectOfIssuer = account.subject !== null && sameIssuer(account.issuer, who.issuer);
  return hasSubjectOfIssuer ? account.subject !== who.subject : enteredWithAnotherKey(account, key);
}
