// Handles new rows in the application's table of members. The application does not report
// invitations to `Members`, which may find a new row only minutes later. The row's id is the id of
// a login, and that login may have been a member before.
import { attach, awaitsUser, hasNameOf, isInvitation, setUserId, update } from './binding.js';
import type { Draft } from './draft.js';
import { follow } from './events.js';
import { sameAddress } from './identity.js';
import { closeSecondLogin, hasMoved, noteSecondLogins } from './logins.js';
import type { Found } from './messages.js';
import { provide } from './provisioning.js';
import type { Account } from './records.js';
import { accepted, refused, type Listed, type Verdict } from './steps.js';

/**
 * Returns true if a new account may reuse the login id of the existing record `holder`. That record
 * must be removed, and must belong to the same person. To give a login to a different person, the
 * application has to invite that person.
 */
export function mayTakeLogin(account: Account, holder: Account): boolean {
  const hasSameKey = holder.user_key !== null && holder.user_key === account.user_key;
  return Boolean(holder.removed) && (holder.user_id === account.user_id || hasSameKey);
}

/**
 * Handles a former member who has reappeared in the application's table. If the provider manages
 * that person, the old record is reused and `changed` is called, which removes a leaver again.
 * Otherwise the result is `no_account`, which means that the login needs a new record.
 */
export function restore(draft: Draft, step: Listed): Verdict {
  const account = draft.withId(step.account);
  if (!account) return refused('no_account');
  if (step.email && hasMoved(account, step.email)) delete account.claimants;
  // Clear an email that the login no longer has, so that the next person with that email is not
  // matched to this login.
  if (awaitsUser(account) && !sameAddress(account.email, step.email)) account.email = null;
  const own = ownPerson(account, step);
  const waiting = holdersOfEmail(draft, step).filter((person) => isWaiting(draft, person));
  const hasPassedOn = waiting.length > 0 && !waiting.some((person) => person === own);
  if (hasPassedOn || !isManaged(account, own)) return refused('no_account');

  delete account.removed;
  delete account.withheld;
  delete account.previous_id;
  if (!account.erased) {
    account.name ??= own?.user.name ?? null;
    const sent = account.by_user_name ? null : own?.user.email;
    account.email ??= sent ?? step.email;
  }
  account.owed = true;
  return accepted(account);
}

/** Links a new member to the user with the same email, without waiting for an event. */
export function match(draft: Draft, step: Listed): void {
  const account = draft.withId(step.account);
  if (!account || !isInvitation(account) || account.stamp) return;
  const copied = holdersOfEmail(draft, step).filter(({ user }) => hasNameOf(account, user));
  const holders = step.keep ? copied : copied.map((one) => withEarlyDeparture(draft, one));
  const waiting = holders.find((person) => isWaiting(draft, person));
  const haveAllLeft = holders.length > 0 && holders.every(({ user }) => !user.active);
  if (waiting && draft.customer.live) {
    provide(draft, waiting);
  } else if (waiting) {
    follow(draft, waiting, 'state');
  } else if (haveAllLeft && !step.keep && !account.guest) {
    closeAsLeaver(draft, account, holders);
  }
  for (const { user } of holders) noteSecondLogins(draft, user);
}

/**
 * Unlinks a member from a placeholder user that the provider has not assigned. For example, a
 * member who gets the flag `keep` would otherwise be deactivated when the directory goes live. And
 * if a member's email changes, the next person with the old email would otherwise get the login.
 */
export function spare(draft: Draft, step: Listed): void {
  const account = draft.withId(step.account);
  if (!account || ownPerson(account, step)?.user.externalId) return;
  setUserId(account, null);
  account.stamp = 0;
  account.roles = null;
  if (hasMoved(account, step.email)) account.former_ids = [];
}

/**
 * Returns the person as inactive if their removed account already records that they left. The
 * account can be newer than the local copy of the directory, because leavers may be deactivated
 * before their webhook arrives.
 */
function withEarlyDeparture(draft: Draft, person: Found): Found {
  const bound = draft.boundTo(person.user);
  if (bound?.removed && bound.leaver && bound.stamp > person.sequence) {
    return { ...person, user: { ...person.user, active: false }, sequence: bound.stamp };
  }
  return person;
}

/**
 * Deactivates a new member who has a leaver's email. The login is linked to the leaver, who gets it
 * back on returning. It stays unlinked if the leaver has another login, or if several leavers have
 * the email.
 */
function closeAsLeaver(draft: Draft, account: Account, leavers: Found[]): void {
  const [leaver] = leavers;
  const bound = draft.boundTo(leaver.user);
  if (leavers.length > 1 || (bound && !bound.removed)) {
    closeSecondLogin(draft, account);
  } else {
    attach(draft, account, leaver.user);
    update(draft, account, leaver, 'state');
  }
}

/**
 * Returns true if the provider decides whether this person is a member. A member who was not
 * assigned when the directory went live has never had an external ID, and may be invited again.
 */
function isManaged(account: Account, own?: Found): boolean {
  if (account.open) return account.user_id !== null;
  if (account.erased) return true; // An erased account has no external ID left to check.
  return Boolean(account.leaver && (account.user_key || own?.user.externalId));
}

function ownPerson(account: Account, { people }: Listed): Found | undefined {
  return people.find(({ user }) => user.id === account.user_id);
}

/** Returns the people whom the present provider has provisioned with the member's email. */
function holdersOfEmail({ customer }: Draft, { people, email }: Listed): Found[] {
  return people
    .filter(({ user, sequence }) => user.externalId && sequence > customer.released)
    .filter(({ user }) => sameAddress(email, user.email) || sameAddress(email, user.userName));
}

function isWaiting(draft: Draft, { user }: Found): boolean {
  const bound = draft.boundTo(user);
  return Boolean(user.active && (!bound?.open || bound.removed));
}
