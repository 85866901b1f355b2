// The rules for the application's own calls on an account: `add`, `bind` and `erase`.
import { attach, forgetIdentity, isInvitation, keyOf, setOpen, update } from './binding.js';
import type { Draft } from './draft.js';
import { endWarningAbout } from './forgotten.js';
import { lastingKey, lastingSubject, sameAddress, spell } from './identity.js';
import { sameIssuer, usesIssuer } from './issuers.js';
import type { Account } from './records.js';
import { accepted, refused, type Details, type Verdict } from './steps.js';

/**
 * Registers an account that the application has created. An account that is erased or already
 * linked to a user is left unchanged, so that a repeated call cannot undo the directory's changes.
 */
export function add(draft: Draft, id: string, details: Details): Verdict {
  if (invitesMember(draft, id, details)) return refused('exists');
  const account = draft.findOrCreate(id);
  if (details.open === false) endWarningAbout(draft, account);
  if (account.user_id || account.erased) return accepted(account);

  account.name = details.name || account.name;
  account.email = details.email || account.email;
  const subject = lastingSubject(details.subject);
  if (subject && !account.subject) {
    account.issuer = details.issuer ?? null;
    account.subject = subject;
  }
  addKey(draft, account, details);
  if (details.open === false) draft.close(account);
  if (details.open) setOpen(account);

  // Link the account to the caller's `user_id` only if the directory has never updated the account
  // (`stamp` is 0). After an update, the library's data is newer than the caller's.
  if (details.user_id && !account.stamp) {
    const user = { id: details.user_id };
    const displaced = draft.boundTo(user);
    // If the user was linked to a removed account, clear that account's sign-in identifiers now.
    // The link is about to move, so erasing the user later would not find that account.
    if (displaced?.removed) forgetIdentity(displaced);
    attach(draft, account, user);
    account.stamp = draft.customer.sequence;
    account.leaver = account.open ? null : 'left';
  }
  return accepted(account);
}

/**
 * Stores the external ID that the application has passed to `add`. With this ID, a sign-in finds
 * the account even if a new app registration or a sign-in broker has changed the person's `sub`
 * claim.
 */
function addKey(draft: Draft, account: Account, details: Details): void {
  const { customer } = draft;
  const { issuer = null } = details;
  const key = lastingKey(details.key, account.email);
  if (!key || account.entered_key) return;
  account.issuer ??= issuer;
  const isOfTenant = customer.issuer
    ? usesIssuer(customer, issuer)
    : sameIssuer(account.issuer, issuer);
  if (isOfTenant) account.entered_key = spell(customer.provider, key);
}

/**
 * Returns true if this call to `add` invites somebody with an active member's email. `add` refuses
 * the call, because the member would never use the invitation, and the next person with that email
 * would get the invited account.
 */
function invitesMember(draft: Draft, id: string, details: Details): boolean {
  // With the class `Members`, allow a second account with a member's email. `Members` deactivates
  // both accounts when that member leaves.
  if (draft.features.members) return false;
  if (!draft.features.provision || !draft.customer.live) return false;
  if (!isNewInvitation(draft.withId(id), details)) return false;
  const members = draft.accounts.filter((account) => account.open && account.user_id);
  return members.some((member) => sameAddress(member.email, details.email));
}

function isNewInvitation(known: Account | undefined, details: Details): boolean {
  if (lastingSubject(details.subject) || details.user_id || details.open === false) return false;
  if (!known) return true;
  return isInvitation(known) && !known.guest && !sameAddress(known.email, details.email);
}

/**
 * Links the account to the given user, to repair a wrong or missing match. The account's sessions
 * end, because the wrong person may have used the account.
 */
export function bind(draft: Draft, id: string, userId: string): Verdict {
  const answer = draft.ask('id', userId);
  if (!answer.user) return refused(answer.reason);

  // Clear this person's identity from other accounts, so that the next sign-in finds the chosen
  // account.
  const key = keyOf(answer.user);
  const displaced = draft.boundTo(answer.user);
  for (const other of draft.accounts) {
    const leadsBack = other.entered_key ? other.entered_key === key : other === displaced;
    if (leadsBack) forgetIdentity(other);
  }

  const account = draft.findOrCreate(id);
  forgetIdentity(account);
  // Clear `user_id` first, so that `attach` does not save it in `former_ids`. The old link may have
  // been to another person's user.
  account.user_id = null;
  attach(draft, account, answer.user);
  update(draft, account, answer, 'write');
  draft.endSessions(account);
  return accepted(account);
}

/**
 * Deactivates the account, and erases its personal data. The user ids are kept, so that the person
 * stays locked out if Rollcall is restored from an older backup.
 */
export function erase(draft: Draft, account: Account): Account {
  const userIds = [account.user_id, ...account.former_ids];
  draft.customer.deleted = draft.customer.deleted.filter((user) => !userIds.includes(user.id));
  forgetIdentity(account);
  draft.close(account);
  account.name = null;
  account.email = null;
  account.erased = true;
  account.leaver = 'left';
  return account;
}
