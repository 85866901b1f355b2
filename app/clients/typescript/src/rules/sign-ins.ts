// Whether a single sign-on is admitted, and what its account then remembers.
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
  // Skip the lookup for another issuer, which may have given the same external ID to another
  // person.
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
  // Require the primary email, because Rollcall also finds a user by a secondary one, which may be
  // a shared mailbox.
  if (customer.claim === 'email' && !sameAddress(who.key, answer.user.email)) {
    return admitWithoutUser(draft, who, key, 'no_user');
  }
  return admitUser(draft, who, key && keyOf(answer.user), answer);
}

/**
 * Returns true if both the account's last sign-in and its user have this external ID. A sign-in
 * alone is not enough, because unassigned people can sign in before the directory is live.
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
    rememberSignIn(account, who, key); // The new account may have been added with this subject.
    account = replaceRemoved(draft, account, user);
    update(draft, account, answer, 'state');
  }
  rememberSignIn(account, who, key);
  forgetRemoved(draft, who, key);
  if (!known) warnOfSecondAccount(draft, account, user);
  return accepted(account);
}

/**
 * Finds an erased account by its former user ids, because a restore of Rollcall may bring such a
 * user back, and the erasure has left no external ID.
 */
function findErased(draft: Draft, { user, confirmed = true }: Found): Account | undefined {
  if (confirmed) return undefined;
  return draft.find((account) => account.erased && account.former_ids.includes(user.id));
}

/**
 * Clears the person's identity from removed records, because an erasure of the new account would
 * not reach them.
 */
function forgetRemoved(draft: Draft, who: Identity, key: string | null): void {
  for (const account of draft.accounts) {
    if (account.removed && isKnownBySubject(draft.customer, account, who, key)) {
      forgetIdentity(account);
    }
  }
}

/**
 * Decides a sign-in that cannot be looked up, and reports it to Rollcall, because such sign-ins
 * will fail once the directory is live. A guest's sign-in is not reported, since guests may use any
 * issuer.
 */
function admitWithoutLookup(draft: Draft, who: Identity, missed: Report['missed']): Verdict {
  if (!findAccountWithoutUser(draft, who, null)?.guest) {
    draft.report = who.hint ? { missed, hint: who.hint } : { missed };
  }
  return admitWithoutUser(draft, who, null, missed);
}

/**
 * Admits a person without a user if the directory is not live yet, or if the person is a guest.
 * Everybody else is refused for the given reason.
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
  // Find the account again, because the answer may have shown that the account's user has given up
  // this email.
  if (findAccountWithoutUser(draft, who, key) !== account) return refused(reason);

  // Before the first `connect`, keep the external ID from `add` only if the issuer stays the same,
  // because only the issuer shows which provider that ID belongs to.
  const keepsKey = draft.customer.issuer !== null || sameIssuer(account.issuer, who.issuer);
  rememberSignIn(account, who, key ?? (keepsKey ? account.entered_key : null));
  account.unproven = true;
  return verdict;
}

/** Says whether the application could safely create an account for a sign-in that found none. */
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
