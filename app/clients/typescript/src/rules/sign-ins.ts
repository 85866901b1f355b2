// Decides whether to accept a single sign-on, and stores its identifiers in the account.
import { attach, forgetIdentity, keyOf, update } from './binding.js';
import { NOBODY, askForOwnUser, decideByAnswer, decideLocally, refuseClosed } from './checks.js';
import type { Draft } from './draft.js';
import { warnOfSecondAccount } from './forgotten.js';
import { closeGuestOfDeletedUser } from './guests.js';
import { identify, lastingKey, sameAddress, type Claims, type Identity } from './identity.js';
import { hasSubject, sameIssuer, usesIssuer } from './issuers.js';
import { rebindLostUser } from './lost-users.js';
import type { Answer, Found } from './messages.js';
import {
  findAccountOfUser,
  findAccountWithoutUser,
  isKnownBySubject,
  isPrivateGoogleAccount,
} from './recognition.js';
import type { Account } from './records.js';
import { replaceRemoved } from './removal.js';
import { accepted, refused, type Detail, type Reason, type Report, type Verdict } from './steps.js';

export function admit(draft: Draft, claims: Claims, local?: boolean): Verdict {
  const { customer } = draft;
  const who = identify(customer.provider, customer.claim, claims);
  if (!customer.connected) return admitWithoutUser(draft, who, null, 'no_account');
  // Skip the lookup if the issuer is not the customer's, because a different issuer may use the
  // same external ID for another person.
  if (!usesIssuer(customer, who.issuer)) return admitWithoutLookup(draft, who, 'other_issuer');
  if (!who.key) return admitWithoutLookup(draft, who, 'no_claim');
  if (customer.claim === 'email' && isPrivateGoogleAccount(customer, who)) {
    return admitWithoutUser(draft, who, null, 'no_user');
  }

  const proven = local && draft.find((account) => isProvenBy(account, who.key));
  if (proven) return decideLocally(proven);

  const answer = askForKey(draft, who.key, who.hint);
  const key = lastingKey(who.key, who.hint);
  if (!answer.user) return admitWithoutUser(draft, who, key, answer.reason);
  // Only the main email counts, because a secondary one may be a shared mailbox.
  if (customer.claim === 'email' && !sameAddress(who.key, answer.user.email)) {
    return admitWithoutUser(draft, who, key, 'no_user');
  }
  return admitUser(draft, who, key && keyOf(answer.user), answer);
}

/**
 * Returns true if `key` is the external ID of both the last sign-in and the linked user. An earlier
 * sign-in alone does not prove that the provider has assigned the person, because unassigned people
 * can sign in before the directory is live.
 */
function isProvenBy(account: Account, key: string | null): boolean {
  const isBound = account.user_id !== null && !account.removed;
  return isBound && account.entered_key === key && account.user_key === key;
}

function admitUser(draft: Draft, who: Identity, key: string | null, answer: Found): Verdict {
  const { user } = answer;
  rebindLostUser(draft, answer);
  const known = findAccountOfUser(draft, who, key, user) ?? findErased(draft, answer);
  if (!known && !user.active) return refused('inactive');

  let account = known ?? draft.create();
  attach(draft, account, user);
  update(draft, account, answer, 'state');
  if (!account.open) return refuseClosed(user);
  if (account.removed) {
    // Store this sign-in's `sub` claim first. If the application has added a new account for this
    // person, `replaceRemoved` can then find it by that claim.
    rememberSignIn(account, who, key);
    account = replaceRemoved(draft, account, user);
    update(draft, account, answer, 'state');
  }
  rememberSignIn(account, who, key);
  forgetRemoved(draft, who, key);
  if (!known) warnOfSecondAccount(draft, account, user);
  return accepted(account);
}

/**
 * Finds the erased account of a user that a restore of Rollcall has brought back. The search uses
 * former user ids, because the erasure has cleared the external IDs.
 */
function findErased(draft: Draft, { user, confirmed = true }: Found): Account | undefined {
  if (confirmed) return undefined;
  return draft.find((account) => account.erased && account.former_ids.includes(user.id));
}

/**
 * Clears the person's subject and external IDs from their removed accounts. Otherwise that data
 * would remain when the person's current account is erased.
 */
function forgetRemoved(draft: Draft, who: Identity, key: string | null): void {
  for (const account of draft.accounts) {
    if (account.removed && isKnownBySubject(draft.customer, account, who, key)) {
      forgetIdentity(account);
    }
  }
}

/**
 * Handles a sign-in that has an unknown issuer, or lacks the external ID. The library reports it to
 * Rollcall, because the same sign-in will fail once the directory is live. A guest's sign-in is not
 * reported, because guests may use any issuer.
 */
function admitWithoutLookup(draft: Draft, who: Identity, missed: Report['missed']): Verdict {
  if (!findAccountWithoutUser(draft, who, null)?.guest) {
    draft.report = who.hint ? { missed, hint: who.hint } : { missed };
  }
  return admitWithoutUser(draft, who, null, missed);
}

/**
 * Handles a sign-in for which no directory user was found. An existing account may sign in if it is
 * a guest's, or if the directory is not live yet. Everybody else is refused with `reason`.
 */
function admitWithoutUser(
  draft: Draft,
  who: Identity,
  key: string | null,
  reason: Reason,
): Verdict {
  const account = findAccountWithoutUser(draft, who, key);
  if (!account) return refused(reason, explainUnknown(draft, who, reason));
  const answer = askForOwnUser(draft, account);
  if (answer?.live) return refused(reason);

  closeGuestOfDeletedUser(draft, account, who, key);
  const verdict = decideByAnswer(draft, account, answer);
  if (verdict.kind === 'refused') return verdict;
  // Check that the sign-in still matches this account, because the directory's answer may just have
  // changed the account's email.
  if (findAccountWithoutUser(draft, who, key) !== account) return refused(reason);

  // If this sign-in has no external ID, keep the stored ID. But drop the stored ID if the issuer
  // has changed and the customer has never been connected, because the ID would seem to come from
  // the new issuer.
  const keepsKey = draft.customer.issuer !== null || sameIssuer(account.issuer, who.issuer);
  rememberSignIn(account, who, key ?? (keepsKey ? account.entered_key : null));
  account.unproven = true;
  return verdict;
}

/**
 * Explains why a sign-in matched no account. The result `newcomer` tells the application that it
 * can safely create the account.
 */
function explainUnknown(draft: Draft, who: Identity, reason: Reason): Detail | undefined {
  if (!who.address || isPrivateGoogleAccount(draft.customer, who)) return 'untrusted_address';
  const mayBeTheirs = (account: Account): boolean =>
    hasSubject(draft.customer, account, who.issuer, who.subject) ||
    (account.open && sameAddress(account.email, who.address));
  return !draft.find(mayBeTheirs) && takesNewcomers(draft, who, reason) ? 'newcomer' : undefined;
}

/**
 * Returns true if the application may add this person itself. Once the directory is live, only the
 * provider adds people.
 */
function takesNewcomers(draft: Draft, who: Identity, reason: Reason): boolean {
  if (!draft.customer.connected) return true;
  if (reason === 'other_issuer') return false;
  const answer = who.key ? askForKey(draft, who.key, who.hint) : draft.ask('id', NOBODY);
  return answer.live === false;
}

function askForKey(draft: Draft, key: string, hint: string | null): Answer {
  return draft.ask(draft.customer.claim === 'email' ? 'email' : 'externalId', key, hint);
}

function rememberSignIn(account: Account, who: Identity, key: string | null): void {
  account.issuer = who.issuer;
  account.subject = who.subject;
  account.entered_key = key;
}
