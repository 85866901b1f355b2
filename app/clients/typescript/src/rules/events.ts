// What the messages of a webhook do to a customer's accounts.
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
  // Accept a sync with an equal sequence number, because its messages repeat the number of the
  // preceding event.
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
 * Advances the customer's sequence number. A warning may arrive through a second webhook endpoint
 * while earlier messages are still queued for the first. Those messages must not look outdated, so
 * a warning's number is stored only if it is the next one.
 */
function advance({ customer, features }: Draft, { type, sequence }: Message): void {
  if (type === 'directory.warning' || type === 'directory.warning_ended') {
    if (sequence !== customer.sequence + 1) return;
    // Store the field only with these options. Without them, release 0.7.0 may share the tables,
    // and it rejects new fields.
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
 * Returns the customer's sequence number before the latest warnings. A sync does not advance the
 * sequence number, so a warning with the next number may arrive before the sync has ended.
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
      // Treat the sync as going live if the stored state is a rehearsal, because `directory.live`
      // may have been lost. Only provisioning stores that state.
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
 * Unbinds an account whose user was announced and then withdrawn, without being assigned. The
 * account stays active, because nobody has left.
 */
function unbindAnnounced(account?: Account): void {
  if (!account?.user_id || !mayBeAnnounced(account)) return;
  setUserId(account, null);
  account.stamp = 0;
}

/**
 * Lets provisioning replace a removed account once its person gets a new user. When the old
 * directory was deleted, `withheld` was kept only in case a restore brought it back.
 */
function endWithholding(draft: Draft, user: User): void {
  const account = findAccount(draft, user);
  if (account && !account.open) delete account.withheld;
}

/**
 * Returns whether the event is the provider's own write, or a side effect. After a restore, only
 * the provider's own write may reactivate a leaver. Two side effects also update users: releasing
 * the external IDs leaves the user without one, and erasing a manager changes only a SCIM
 * extension.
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
 * Deactivates a leaver before the webhook arrives. The account gets the event's sequence number, so
 * that later events still apply.
 *
 * @param wasMissed True if webhooks may have skipped the event, so that it applies despite its old
 * sequence number.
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
 * Unbinds an unassigned member with `keep`, so that going live does not deactivate it. Returns true
 * if it did. The comparison with the application's table usually unbinds such a member, but going
 * live may come first.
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
 * Drops a former provider's external ID from the user, because it may be another person's at the
 * present provider.
 */
function withPresentKey(customer: Customer, user: User, sequence: number): User {
  return sequence > customer.released ? user : { ...user, externalId: null };
}

function isInvitedAgain(draft: Draft, account: Account, user: User): boolean {
  if (!account.removed || !account.open || !user.externalId) return false;
  return successorOf(draft, account, user) !== undefined;
}

/**
 * Binds a leaver's unused invitation, so that it is deactivated too. Otherwise the next person with
 * that email would get it.
 *
 * @param before The user before it left.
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
 * Finds the user's account. It tries the external ID before the binding, so that a person who is
 * provisioned anew keeps the account.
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
 * Returns true if the account's subject is this external ID, unless a sign-in has shown another
 * one. One person's NameID, such as a staff number, may equal another person's external ID.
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
 * Tries to bind an account to the user that `connect` has added or found for it. A user with an
 * external ID may be another person, so its account is chosen as for an event.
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
  // Do not match by name while webhooks are outstanding, because the name may have passed from this
  // member to a new person.
  const isAhead = answer.sequence > draft.customer.sequence;
  if (draft.features.members && by !== 'id' && user.externalId && isAhead) return account;
  if (!findAccount(draft, user) && mayBeItsOwn(draft, user, by)) attach(draft, account, user);
  follow(draft, answer, 'state');
  return account;
}

/**
 * Returns true if the user that was found may be bound to the account. A lookup by id finds the
 * account's own user, but a lookup by name may find a leaver. `Members` skips a deactivated user
 * without an external ID, because binding it would remove a kept member.
 */
function mayBeItsOwn({ features }: Draft, { externalId, active }: User, by: Parameter): boolean {
  if (features.members) return externalId ? by === 'id' : Boolean(active);
  return !externalId && (by === 'id' || Boolean(active));
}

/** Deactivates a member whose user is gone, because `Members` cannot refuse a sign-in. */
function closeIfDeleted(draft: Draft, account: Account, sequence = 0): void {
  if (!draft.features.members || !wasFollowed(draft.customer, account)) return;
  // Look for the person, who may be back as a new user. Fall back on the userName, because an
  // external ID that equals a name is not stored.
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

/** Returns true if the account, now without a user, once had one from the current provider. */
export function wasFollowed(customer: Customer, account: Account): boolean {
  return Boolean(account.user_key) || account.stamp > customer.released;
}

/**
 * Deactivates the accounts whose users are missing from a complete sync. Those users were deleted
 * while events were lost. In a rehearsal of `Members`, an account without an external ID is only
 * unbound, because the library itself may have withdrawn its user.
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
 * Returns true if the account is still in use, so that erasing a former user must leave it alone.
 */
function isInUse(account: Account): boolean {
  return account.guest || (account.open && account.user_id !== null);
}
