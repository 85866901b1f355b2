// Applies webhook messages to a customer's accounts.
import { erase } from './account-edits.js';
import {
  attach,
  awaitsUser,
  enteredWithAnotherKey,
  invitationFor,
  mayBeAnnounced,
  setUserId,
  update,
  type Evidence,
} from './binding.js';
import { closeReserved } from './claimants.js';
import { deleteDirectory, loseDirectory, settle } from './customers.js';
import { endDeclinedWarning } from './declined.js';
import type { Draft } from './draft.js';
import { suspendUnassigned } from './forgotten.js';
import { rememberDeletedUser, watchGuests } from './guests.js';
import { hasSubject } from './issuers.js';
import { noteSecondLogins } from './logins.js';
import { rebindLostUser } from './lost-users.js';
import type { Answer, Found, Message, User, UserEvent } from './messages.js';
import type { Account, Customer } from './records.js';
import { currentAccountOf, replaceRemoved, successorOf } from './removal.js';
import type { Parameter } from './steps.js';

/** Returns true for a repeated or late message, which must not undo a newer one. */
export function isOutdated(customer: Customer, { type, sequence }: Message): boolean {
  // Accept a sync message with an equal sequence number, because sync messages reuse the number of
  // the preceding event.
  if (type.startsWith('sync.')) return sequence < sequenceBeforeWarnings(customer);
  return sequence <= customer.sequence;
}

export function receive(draft: Draft, message: Message): void {
  const { customer } = draft;
  if (isOutdated(customer, message)) return;
  if (message.type === 'sync.page' && message.sequence > customer.sequence) {
    delete customer.warnings.restored; // A skipped event may have ended this warning.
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
 * Advances the customer's sequence number to that of the message. A warning advances it only if no
 * number is skipped. Warnings may use a separate webhook endpoint and overtake earlier messages,
 * which would then be dropped as outdated.
 */
function advance({ customer, features }: Draft, { type, sequence }: Message): void {
  if (type === 'directory.warning' || type === 'directory.warning_ended') {
    if (sequence !== customer.sequence + 1) return;
    // Store `trailing_warnings` only with `tickets` or `provision`. An application without these
    // options may share its tables with release 0.7.0, which rejects unknown fields.
    if (features.tickets || features.provision) {
      customer.trailing_warnings = { first: sequenceBeforeWarnings(customer) + 1, last: sequence };
    }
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
      // If the customer is still stored as not live, the event `directory.live` may have been lost,
      // so do its work now. `customer.live` is stored only with the option `provision`.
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
 * Unlinks an account from a placeholder user that has been deleted. The library had added that user
 * for an existing member, and the provider never assigned it. Nobody has left, so the account stays
 * active.
 */
function unbindAnnounced(account?: Account): void {
  if (!account?.user_id || !mayBeAnnounced(account)) return;
  setUserId(account, null);
  account.stamp = 0;
}

/**
 * Lets a removed member get an account again, now that the provider has created a new user. The
 * flag `withheld` prevents a new account. The flag was kept when the old directory was deleted, but
 * only in case that directory was restored.
 */
function endWithholding(draft: Draft, user: User): void {
  const account = findAccount(draft, user);
  if (account && !account.open) delete account.withheld;
}

/**
 * Returns whether the provider caused the event, or whether it is a side effect. After a restore,
 * only the provider may reactivate a leaver. An update counts as a side effect if it leaves the
 * user without an external ID, as releasing the IDs does. The same holds if it changes only a SCIM
 * extension, as erasing the user's manager does.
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

  if (sequence >= Math.max(account.stamp, draft.boundTo(user)?.stamp ?? 0)) {
    if (spareIfKept(account, person)) return;
    attach(draft, account, user);
    update(draft, account, { ...person, user }, evidence);
    if (isInvitedAgain(draft, account, user)) {
      update(draft, replaceRemoved(draft, account, user), person, evidence);
    }
  } else if (!user.active) {
    // This deactivation is late, and a sign-in has shown that the person is back. End the sessions
    // anyway, because some may be from before the person left.
    draft.endSessions(account);
  }
  noteSecondLogins(draft, user);
}

/**
 * Deactivates a leaver's account without waiting for the webhook. The account stores the event's
 * sequence number, so that only later events can reactivate it.
 *
 * @param wasMissed True if the webhook may have been lost. The deactivation is then applied even if
 * the customer has already received newer messages.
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
 * Unlinks a member with `keep` whom the provider has not assigned, and returns true if so. Going
 * live deactivates unassigned users, but a member with `keep` must stay active. The reconciliation
 * job usually unlinks such a member earlier, but it may not have run yet.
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

/**
 * Returns the user without its external ID if that ID came from a former provider. The current
 * provider may use the same ID for another person.
 */
function withPresentKey(customer: Customer, user: User, sequence: number): User {
  return sequence > customer.released ? user : { ...user, externalId: null };
}

function isInvitedAgain(draft: Draft, account: Account, user: User): boolean {
  if (!account.removed || !account.open || !user.externalId) return false;
  return successorOf(draft, account, user) !== undefined;
}

/**
 * Links a leaver's unused invitation to the leaver, so that both are deactivated. Otherwise the
 * next person with that email would get the invited account.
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
    invitationFor(draft, user);
  return account?.removed ? (currentAccountOf(draft, user) ?? account) : account;
}

/**
 * Returns true if the account's subject equals this external ID. The match is ignored if the
 * account has signed in with a different external ID. One person's SAML NameID, such as a staff
 * number, may happen to equal another person's external ID.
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
 * Tries to link an account to the user that `connect` has added or found for it. A user who already
 * has an external ID may be a different person. `findAccount` then chooses that user's account, as
 * it does for a webhook.
 */
export function offer(draft: Draft, account: Account, by: Parameter, value: string): Account {
  const answer = draft.ask(by, value);
  // Check again, because the application may have deactivated, erased or exempted the account since
  // `connect` began.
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
 * Returns true if the user that `offer` has looked up may be linked to the account. A lookup by id
 * finds the account's own user, but a lookup by userName may find a leaver. `Members` also skips a
 * deactivated user without an external ID, because the link would deactivate a member who is meant
 * to stay.
 */
function mayBeItsOwn({ features }: Draft, { externalId, active }: User, by: Parameter): boolean {
  if (features.members) return externalId ? by === 'id' : Boolean(active);
  return !externalId && (by === 'id' || Boolean(active));
}

/**
 * Deactivates a member whose directory user has been deleted. Only `Members` needs this, because it
 * does not check sign-ins.
 */
function closeIfDeleted(draft: Draft, account: Account, sequence = 0): void {
  if (!draft.features.members || !wasFollowed(draft.customer, account)) return;
  // Check first whether the person has been provisioned again as a new user. Search by userName if
  // no external ID is stored, which happens when the ID equals the userName or email.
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
 * and the events were lost. During a rehearsal, `Members` only unlinks an account without an
 * external ID. Its user may have been a placeholder that the library itself deleted.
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
 * Returns true if the account is a guest's, or is active and linked to a user. Such an account is
 * kept when one of its former users is erased.
 */
function isInUse(account: Account): boolean {
  return account.guest || (account.open && account.user_id !== null);
}
