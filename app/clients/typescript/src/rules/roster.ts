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
 * Returns true if the login's removed record belongs to the same person. Only an invitation can
 * give a present or former member's login to another person.
 */
export function mayTakeLogin(account: Account, holder: Account): boolean {
  const hasSameKey = holder.user_key !== null && holder.user_key === account.user_key;
  return Boolean(holder.removed) && (holder.user_id === account.user_id || hasSameKey);
}

/**
 * Handles a former member who is in the table again. If the provider manages that person, `changed`
 * is called again, and so removes a leaver. The step is refused if the login needs a new account.
 */
export function restore(draft: Draft, step: Listed): Verdict {
  const account = draft.withId(step.account);
  if (!account) return refused('no_account');
  if (step.email && hasMoved(account, step.email)) delete account.claimants;
  // Clear an email that the login no longer has, so that its next holder is not matched to this
  // login.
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

/** Binds a new member to the person who has its email, without waiting for an event. */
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
 * Unbinds a member from its unassigned user, after the member got `keep` or another email.
 * Otherwise going live would deactivate the member, or the next person with the former email would
 * be matched to it.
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
 * Returns the person as inactive if the account already shows that the person has left. A removed
 * member's record may be deactivated before the webhook updates the directory's copy.
 */
function withEarlyDeparture(draft: Draft, person: Found): Found {
  const bound = draft.boundTo(person.user);
  if (bound?.removed && bound.leaver && bound.stamp > person.sequence) {
    return { ...person, user: { ...person.user, active: false }, sequence: bound.stamp };
  }
  return person;
}

/**
 * Deactivates a new member who has a leaver's email. The login is bound to the leaver, who gets it
 * back on returning. It stays unbound if the leaver has another login, or if several leavers have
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
  if (account.erased) return true; // The erasure has taken the external ID.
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
