// Applies webhook messages to a customer's accounts.
import { erase } from './account-edits.js';
import {
  announcedAs,
  attach,
  awaitsUser,
  enteredWithAnotherKey,
  invitationFor,
  keyOf,
  mayBeAnnounced,
  setUserId,
  update,
  withPresentKey,
  type Evidence,
} from './binding.js';
import { closeReserved } from './claimants.js';
import { deleteDirectory, loseDirectory, settle } from './customers.js';
import { endDeclinedWarning } from './declined.js';
import type { Draft } from './draft.js';
import { suspendUnassigned } from './forgotten.js';
import { rememberDeletedUser, watchGuests } from './guests.js';
import { hasSubject } from './issuers.js';
import { hashEmail, noteSecondLogins } from './logins.js';
import { rebindLostUser } from './lost-users.js';
import type { Answer, Found, Message, User, UserEvent } from './messages.js';
import type { Account, Customer } from './records.js';
import { currentAccountOf, forgetUnlinked, replaceRemoved, successorOf } from './removal.js';
import type { Parameter } from './steps.js';

/** Returns true for a repeated or late message, which must not undo a newer one. */
export function isOutdated(customer: Customer, { type, sequence }: Message): boolean {
  // Accept a sync message even if its sequence number equals the stored one, because sync messages
  // reuse the number of the preceding event.
  if (type.startsWith('sync.')) return sequence < sequenceBeforeWarnings(customer);
  return sequence <= customer.sequence;
}

export function receive(draft: Draft, message: Message): void {
  const { customer } = draft;
  if (isOutdated(customer, message)) return;
  if (message.type === 'sync.page' && message.sequence > customer.sequence) {
    // The sync's higher sequence number shows that events were missed. Drop the warning `restored`,
    // because one of those events may have reported that the warning is over.
    delete customer.warnings.restored;
  }
  advance(draft, message);

  if (message.type === 'directory.deleted') {
    deleteDirectory(draft);
  } else if (message.type === 'directory.lost') {
    loseDirectory(draft);
  } else if (message.type === 'user.deleted' && message.data.erased) {
    eraseUser(draft, message.data.user, message.sequence);
  } else if (customer.connected) {
    apply(draft, message);
  }
}

/**
 * Advances the customer's sequence number to that of the message. Warnings are an exception,
 * because they may use a separate webhook endpoint and overtake earlier messages. A warning
 * advances the number only if it is the very next message, so that overtaken messages are not
 * dropped as outdated.
 */
function advance({ customer }: Draft, { type, sequence }: Message): void {
  if (type === 'directory.warning' || type === 'directory.warning_ended') {
    if (sequence !== customer.sequence + 1) return;
    customer.trailing_warnings = { first: sequenceBeforeWarnings(customer) + 1, last: sequence };
    customer.sequence = sequence;
  } else if (sequence >= customer.sequence) {
    delete customer.trailing_warnings;
    customer.sequence = sequence;
  }
}

/**
 * Returns the sequence number that the customer had before the latest warnings. Sync messages are
 * compared with this number. Otherwise a warning that arrives during a sync would make the rest of
 * the sync look outdated.
 */
function sequenceBeforeWarnings({ sequence, trailing_warnings: trailing }: Customer): number {
  return trailing?.last === sequence ? trailing.first - 1 : sequence;
}

function apply(draft: Draft, message: Message): void {
  const { sequence } = message;
  switch (message.type) {
    case 'user.created':
      endWithholding(draft, message.data.user);
      follow(draft, { ...message.data, sequence }, evidenceOf(message));
      break;
    case 'user.updated':
    case 'user.reactivated':
    case 'user.roles_changed':
      follow(draft, { ...message.data, sequence }, evidenceOf(message));
      break;
    case 'user.deactivated':
      bindInvitationOfLeaver(draft, { ...message.data.user, active: true }, sequence);
      follow(draft, { ...message.data, sequence }, evidenceOf(message));
      break;
    case 'user.deleted':
      if (message.data.withdrawn) return unbindAnnounced(draft.boundTo(message.data.user));
      rememberDeletedUser(draft, message.data.user, sequence);
      bindInvitationOfLeaver(draft, message.data.user, sequence);
      follow(
        draft,
        { user: { ...message.data.user, active: false }, sequence },
        evidenceOf(message),
      );
      break;
    case 'sync.page':
      for (const person of message.data.users) {
        rebindLostUser(draft, { ...person, sequence });
        follow(draft, { ...person, sequence }, 'state');
      }
      break;
    case 'sync.finished': {
      const wasOvertaken = sequence < draft.customer.sequence;
      closeMissing(draft, message.data.from, message.data.live);
      // If the directory is live but `customer.live` is not set, the event `directory.live` may
      // have been lost. So treat the directory as having just gone live. This check needs the
      // option `provision`, without which `customer.live` is never stored.
      const wasRehearsal = Boolean(draft.features.provision) && !draft.customer.live;
      if (message.data.live) suspendUnassigned(draft, wasRehearsal);
      settle(draft, wasOvertaken ? { live: message.data.live } : message.data);
      break;
    }
    case 'directory.live':
      if (message.data.live) suspendUnassigned(draft, true);
      settle(draft, message.data);
      break;
    case 'directory.warning':
      draft.customer.warnings[message.data.warning.kind] = message.data.warning.message;
      break;
    case 'directory.warning_ended':
      delete draft.customer.warnings[message.data.warning.kind];
      break;
  }
}

/**
 * Unlinks an account from a placeholder user that has been deleted. The library had added the
 * placeholder for an existing member, whom the provider then never provisioned. The deletion does
 * not mean that the member has left, so the account stays active.
 */
function unbindAnnounced(account?: Account): void {
  if (!account?.user_id || !mayBeAnnounced(account)) return;
  setUserId(account, null);
  account.stamp = 0;
}

/**
 * Lets a removed member get an account again, now that the provider has created a new user. The
 * flag `withheld` blocks a new account for a member whom the application has removed. The flag
 * survives the deletion of a directory, in case a backup brings the old user back. But the flag
 * should not block a newly created user.
 */
function endWithholding(draft: Draft, user: User): void {
  const account = findAccount(draft, user);
  if (account && !account.open) delete account.withheld;
}

/**
 * Classifies an event as a write by the provider, or as a side effect of another operation. Only a
 * write may reactivate an account, because a side effect may carry outdated data from a restored
 * backup.
 *
 * Two kinds of update count as side effects. One leaves the user without an external ID, as when an
 * operator clears a directory's external IDs. The other changes no core SCIM attribute, as when the
 * user's manager is erased.
 */
export function evidenceOf({ type, data }: UserEvent): Evidence {
  if (type === 'user.created' || type === 'user.reactivated') return 'write';
  const changesCore = Object.keys(data.previous ?? {}).some((name) => !name.startsWith('urn:'));
  return changesCore && data.user.externalId ? 'write' : 'side_effect';
}

/** Finds the user's account, if it has one, and brings that account up to date. */
export function follow(draft: Draft, person: Found, evidence: Evidence): void {
  const { sequence } = person;
  const user = withPresentKey(draft.customer, person.user, sequence);
  const account = findAccount(draft, user);
  watchGuests(draft, user, sequence, account);
  if (!user.active) endDeclinedWarning(draft, user.id);
  if (!account) return;

  const stamp = user.active && followsUnrelatedUser(account, user) ? 0 : account.stamp;
  if (sequence >= Math.max(stamp, draft.boundTo(user)?.stamp ?? 0)) {
    if (spareIfKept(account, person)) return;
    attach(draft, account, user);
    update(draft, account, { ...person, user }, evidence);
    takeKey(draft, account);
    if (isInvitedAgain(draft, account, user)) {
      update(draft, replaceRemoved(draft, account, user), person, evidence);
    }
    forgetUnlinked(draft, user);
  } else if (!user.active) {
    // This deactivation arrived late: a newer sign-in has shown that the person is back. Keep the
    // account active, but end its sessions, because some may date from before the person left.
    draft.endSessions(account);
  }
  noteSecondLogins(draft, user);
}

/**
 * Returns true if the account's `stamp` cannot show that data about `user` is outdated.
 *
 * An account may be linked to a placeholder while the provider creates a separate user for the same
 * person. If `check` or `leave` reads the placeholder before that user's webhook arrives, `stamp`
 * passes the event's sequence number. The event must still move the account, because the
 * placeholder's state says nothing about the new user.
 *
 * The `stamp` does count against the account's present and former users, and against any user whose
 * external ID the present user has.
 */
function followsUnrelatedUser(account: Account, user: User): boolean {
  if (!account.user_id || [account.user_id, ...account.former_ids].includes(user.id)) return false;
  const key = keyOf(user);
  return key !== null && key !== account.user_key;
}

/**
 * Deactivates a leaver's account without waiting for the webhook. The account stores the event's
 * sequence number, so that only later events can reactivate it.
 *
 * @param wasMissed True if the webhook may have been lost. The deactivation is then applied even if
 * the library has already processed newer messages for this customer.
 */
export function leave(draft: Draft, person: Found, wasMissed = false): void {
  const account = draft.boundTo(person.user);
  if (!account?.open || person.sequence <= account.stamp) return;
  if (!wasMissed && person.sequence <= draft.customer.sequence) return;
  if (spareIfKept(account, person)) return;
  const user = withPresentKey(draft.customer, person.user, person.sequence);
  update(draft, account, { ...person, user }, 'state');
}

/**
 * Unlinks a member with the flag `keep` from a deactivated user that was never provisioned. Returns
 * true if it has unlinked the member.
 *
 * When a directory goes live, Rollcall deactivates the users that the provider has not provisioned.
 * The application sets `keep` on members who must stay active anyway. The reconciliation job
 * usually unlinks these members from their users beforehand, but it may not have run yet.
 */
function spareIfKept(account: Account, { user, sequence }: Found): boolean {
  const isUnassigned = user.userName && !user.externalId && !user.active;
  if (!isUnassigned || !account.keep || !account.open) return false;
  setUserId(account, null);
  account.user_key = null;
  account.roles = null;
  account.stamp = sequence;
  return true;
}

function isInvitedAgain(draft: Draft, account: Account, user: User): boolean {
  if (!account.removed || !account.open || !user.externalId) return false;
  return successorOf(draft, account, user) !== undefined;
}

/**
 * Links a leaver to their invited but unused account, so that the account is deactivated. If the
 * account stayed active, the next person with the leaver's email would get it.
 *
 * @param before The user as it was before the deactivation.
 */
function bindInvitationOfLeaver(draft: Draft, before: User, sequence: number): void {
  const user = withPresentKey(draft.customer, before, sequence);
  const account = findAccount(draft, user);
  if (!account) closeReserved(draft, user);
  if (!account || account.guest || account.stamp > sequence) return;
  if (isInvitedAgain(draft, account, user)) {
    replaceRemoved(draft, account, user);
  } else if (!draft.boundTo(user)) {
    attach(draft, account, user);
  }
}

/**
 * Finds the user's account. The external ID is tried before the user id, so that a person who is
 * deleted and provisioned again keeps the same account.
 */
export function findAccount(draft: Draft, user: User): Account | undefined {
  const key = user.externalId;
  if (!key) return draft.boundTo(user);
  const account =
    draft.enteredWith(key) ??
    draft.find((account) => hasKeyAsSubject(draft.customer, account, key)) ??
    draft.find((account) => account.user_key === key && !account.guest) ??
    draft.boundTo(user) ??
    invitationFor(draft, user) ??
    announcedAs(draft, user);
  if (account?.removed) return currentAccountOf(draft, user) ?? account;
  return account && (memberReplacing(draft, account, user) ?? account);
}

/**
 * Returns the member whose email a leaver has on returning. If the person's old login came back
 * instead, that member would outlast the person's leaving.
 */
function memberReplacing(draft: Draft, old: Account, user: User): Account | undefined {
  if (!draft.features.members || old.open || !old.user_id) return undefined;
  if (old.entered_key || old.subject) return undefined;
  const bound = draft.boundTo(user);
  if (bound === old) {
    const isOwn = (address?: string | null): boolean =>
      Boolean(address && old.login_hash === hashEmail(old.customer, address));
    if (old.leaver !== 'left' || isOwn(user.email) || isOwn(user.userName)) return undefined;
  } else if (bound) {
    return mayBeAnnounced(bound) && !bound.removed ? bound : undefined;
  }
  const member = invitationFor(draft, user) ?? announcedAs(draft, user);
  return member?.removed ? undefined : member;
}

/** Clears this member's external ID from a login that the person had before being deleted. */
function takeKey(draft: Draft, account: Account): void {
  if (!draft.features.members || !account.user_key) return;
  for (const old of draft.accounts) {
    const isReplaced = !old.open && !old.removed && old.user_id !== account.user_id;
    if (isReplaced && old.user_key === account.user_key) old.user_key = null;
  }
}

/**
 * Returns true if the account's stored `sub` claim equals this external ID. The result is false if
 * the account has signed in with a different external ID. The equality is then a coincidence, as
 * when one person's staff number is another person's external ID.
 */
function hasKeyAsSubject(customer: Customer, account: Account, key: string): boolean {
  if (customer.claim !== 'sub' || enteredWithAnotherKey(account, key)) return false;
  return hasSubject(customer, account, customer.issuer, key);
}

export function needsUser(customer: Customer, account: Account): boolean {
  const isExempt = account.guest || account.removed;
  return customer.connected && awaitsUser(account) && !isExempt;
}

/**
 * Tries to link an account to the user that `connect` has added or found for it. A user that
 * already has an external ID may be somebody other than the account's holder. In that case
 * `findAccount` decides which account the user gets, as it does for a webhook.
 */
export function offer(draft: Draft, account: Account, by: Parameter, value: string): Account {
  const answer = draft.ask(by, value);
  // Check that the account still needs a user. The application may have deactivated it, erased it
  // or made it a guest since `connect` began.
  if (!needsUser(draft.customer, account)) return account;
  if (!answer.user) {
    if (by === 'id') closeIfDeleted(draft, account, answer.sequence);
    return account;
  }

  const { user } = answer;
  // Do not match by userName while webhooks are pending. They may show that this member has left,
  // and that a new person now has the userName.
  const isAhead = answer.sequence > draft.customer.sequence;
  if (draft.features.members && by !== 'id' && user.externalId && isAhead) return account;
  if (!findAccount(draft, user) && mayBeItsOwn(draft, user, by)) attach(draft, account, user);
  follow(draft, answer, 'state');
  return account;
}

/**
 * Returns true if the user that `offer` has looked up may be linked to the account.
 *
 * A user found by userName may be another person, so it must be active and have no external ID yet.
 * A user found by id is the account's own, and is accepted unless it has an external ID.
 *
 * The class `Members` has another rule for a user found by id. It refuses that user only if the
 * user is deactivated and has no external ID, because the link would then deactivate a member who
 * is meant to stay.
 */
function mayBeItsOwn({ features }: Draft, { externalId, active }: User, by: Parameter): boolean {
  if (features.members) return externalId ? by === 'id' : Boolean(active);
  return !externalId && (by === 'id' || Boolean(active));
}

/**
 * Deactivates a member whose directory user has been deleted. This applies only with the class
 * `Members`, which does not check sign-ins and so would not otherwise keep the person out.
 */
function closeIfDeleted(draft: Draft, account: Account, sequence = 0): void {
  if (!draft.features.members || !wasFollowed(draft.customer, account)) return;
  // Check first whether the person has been provisioned again as a new user. The account may lack
  // an external ID, because the library does not store one that equals the userName or email. In
  // that case, search for a user whose userName is the account's email.
  let answer: Answer = { reason: 'no_user' };
  if (account.user_key) answer = draft.ask('externalId', account.user_key);
  else if (account.email) answer = draft.ask('userName', account.email);
  if (answer.user) {
    follow(draft, answer, 'state');
  } else if (answer.reason === 'no_user') {
    draft.close(account);
    account.leaver = 'left';
    account.stamp = Math.max(account.stamp, sequence);
  }
}

/** Returns true if this unlinked account once had a user from the current provider. */
export function wasFollowed(customer: Customer, account: Account): boolean {
  return Boolean(account.user_key) || account.stamp > customer.released;
}

/**
 * Deactivates the accounts whose users are missing from a complete sync. Those users were deleted,
 * and the events were lost.
 *
 * The class `Members` makes an exception before the directory is live: an account without an
 * external ID is unlinked, and stays active. Its user may have been a placeholder that the library
 * itself added and deleted.
 */
function closeMissing(draft: Draft, syncStart: number, isLive: boolean): void {
  for (const account of draft.accounts) {
    if (draft.features.members && !isLive && account.stamp < syncStart) unbindAnnounced(account);
    const followsUser = account.user_id || account.namesake;
    if (followsUser && account.stamp < syncStart) {
      draft.close(account);
      account.leaver ??= 'left';
    }
  }
}

function eraseUser(draft: Draft, user: User, sequence: number): void {
  const { customer } = draft;
  customer.deleted = customer.deleted.filter((deleted) => deleted.id !== user.id);
  endDeclinedWarning(draft, user.id);
  const bound = draft.boundTo(user);
  watchGuests(draft, user, sequence, bound);
  const account = bound ?? draft.find((one) => one.former_ids.includes(user.id) && !isInUse(one));
  if (account) erase(draft, account);
}

/**
 * Returns true if the account is a guest's, or is active and linked to a user. Such an account must
 * be kept when a user to which it was once linked is erased.
 */
function isInUse(account: Account): boolean {
  return account.guest || (account.open && account.user_id !== null);
}
