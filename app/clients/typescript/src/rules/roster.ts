// Handles new rows in the application's table of members. The application adds a row without
// telling the class `Members`, which may find it only minutes later. A new row may have the same id
// as a former member, because rows are identified by the person's login (their credentials in the
// application).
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
 * Returns true if a new account may take over the id of the existing record `holder`. `holder` must
 * be marked as removed, and must belong to the same person. A different person gets the id only if
 * the application invites them.
 */
export function mayTakeLogin(account: Account, holder: Account): boolean {
  const hasSameKey = holder.user_key !== null && holder.user_key === account.user_key;
  return Boolean(holder.removed) && (holder.user_id === account.user_id || hasSameKey);
}

/**
 * Handles a former member who has reappeared in the application's table. If the provider manages
 * that person, the library reuses the old record and runs the callback `changed`. So if the person
 * is a leaver, the callback removes them again.
 *
 * If the provider does not manage the person, the result is `no_account`. The caller must then
 * create a new record.
 */
export function restore(draft: Draft, step: Listed): Verdict {
  const account = draft.withId(step.account);
  if (!account) return refused('no_account');
  if (step.email && hasMoved(account, step.email)) delete account.claimants;
  // If the member's email has changed in the application, clear the stored one. Otherwise the next
  // person with the old email would be matched to this account.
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
 * Unlinks a member from the placeholder user that the library added for them. A member whom the
 * provider has since provisioned stays linked.
 *
 * Keeping the link could do harm. For example, if the application has set `keep` to protect the
 * member, going live would still deactivate them. If the member's email has changed, the next
 * person with the old email would get the account.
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
 * Deactivates a new member who has a leaver's email. The new account is linked to the leaver's
 * user, so that it is reactivated if the leaver returns. It stays unlinked if the leaver has
 * another account, or if several leavers have the email.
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
 * Returns true if the provider decides whether this person is a member. The provider decides for
 * active members who have a user, and for leavers whom it once provisioned. It does not decide for
 * a person whom it never provisioned, and who lost access when the directory went live. The
 * application may invite that person again.
 */
export function isManaged(account: Account, own?: Found): boolean {
  if (account.open) return account.user_id !== null;
  // Count an erased account as managed, because its external ID can no longer be checked.
  if (account.erased) return true;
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
