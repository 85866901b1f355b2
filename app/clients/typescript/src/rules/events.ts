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
  // Accept an equal number from a sync, because its messages have the number of the preceding
  // event.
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
 * Advances the customer's sequence number. A second endpoint may bring a warning while earlier
 * messages still wait at the first. Those must not look outdated, so a warning's number is stored
 * only if it is the next one.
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
 * Returns the customer's sequence number before the latest warnings. A sync has no numbers of its
 * own, so those warnings may have overtaken it.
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
      // Check whether the sync replaces a lost `directory.live`. Only provisioning stores enough to
      // tell.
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
 * Unbinds the account of a withdrawn announcement without deactivating it, because nobody has left.
 */
function unbindAnnounced(account?: Account): void {
  if (!account?.user_id || !mayBeAnnounced(account)) return;
  setUserId(account, null);
  account.stamp = 0;
}

/**
 * Lets provisioning replace a removed account again, because a new directory assigns people anew.
 * `withheld` was kept only in case the old directory is restored.
 */
function endWithholding(draft: Draft, user: User): void {
  const account = findAccount(draft, user);
  if (account && !account.open) delete account.withheld;
}

/**
 * Tells the provider's own writes from side effects. After a restore, only the provider's own write
 * may reactivate a leaver. A release of external IDs and the erasure of a manager also update
 * users: one leaves no external ID, the other changes only an extension.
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
    // End the older sessions, although a sign-in has already shown that the person is back.
    draft.endSessions(account);
  }
  noteSecondLogins(draft, user);
}

/**
 * Deactivates a leaver ahead of the webhook. With the event's number, later events still apply.
 *
 * @param wasMissed The customer's sequence number may have passed the event without applying it.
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
 * Unbinds a member with `keep` whom going live would deactivate, and returns true if it did. Going
 * live may follow a release of external IDs before any comparison has unbound that member.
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
 * Offers an unbound account the user that `connect` has added or found for it. A user with an
 * external ID may be another person, so the rules of events decide whose it is.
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
 * Returns true if the user may be bound to the account. A lookup by id finds the account's own
 * user, but one by name may find a leaver. `Members` takes no deactivated user without an external
 * ID, because that would remove a member who was kept.
 */
function mayBeItsOwn({ features }: Draft, { externalId, active }: User, by: Parameter): boolean {
  if (features.members) return externalId ? by === 'id' : Boolean(active);
  return !externalId && (by === 'id' || Boolean(active));
}

/**
 * Deactivates a member whose user was deleted, because `Members` sees no sign-in that it could
 * refuse.
 */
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

/** Returns true if an unlinked account has followed a user of the present provider. */
export function wasFollowed(customer: Customer, account: Account): boolean {
  return Boolean(account.user_key) || account.stamp > customer.released;
}

/**
 * Deactivates the accounts whose users a whole sync has not mentioned, because those were deleted
 * while events were lost. In a rehearsal of `Members`, such a user may be only a withdrawn
 * announcement.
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
