// Decides which users get an account before their first sign-in.
import { attach, awaitsUser, hasNameOf, update } from './binding.js';
import { endDeclinedWarning } from './declined.js';
import type { Draft } from './draft.js';
import { findAccount, follow } from './events.js';
import { warnOfSecondAccount } from './forgotten.js';
import { hashEmail } from './logins.js';
import type { Found, User } from './messages.js';
import type { Account, Customer } from './records.js';
import { replaceRemoved, successorOf } from './removal.js';

/**
 * Returns true if the person should get an account now. The directory must be live, because until
 * then the provider may send wrong external IDs, which would create duplicate accounts. The flag
 * `confirmed` must not be false. If it is, the user's data comes from a restored backup, which may
 * show a leaver as active.
 */
export function isDueAnAccount(customer: Customer, person: Found): boolean {
  const { user, sequence, confirmed = true } = person;
  const hasKey = Boolean(user.externalId) && sequence > customer.released;
  return Boolean(customer.live && user.active) && confirmed && hasKey;
}

/** Creates an account for the person, unless an existing account is or may be theirs. */
export function provide(draft: Draft, person: Found): void {
  // Clear any warning that the callback `create` has declined this user. If `create` declines
  // again, the warning stays, because its removal is then not saved.
  endDeclinedWarning(draft, person.user.id);
  const known = findAccount(draft, person.user);
  // Link the existing account to its user now. An event normally does this, but the library ignores
  // user updates while a customer is disconnected.
  const isFollowed = draft.features.members && draft.customer.connected && person.user.active;
  if (isFollowed && known && !known.user_id) follow(draft, person, 'state');
  if (!isDueAnAccount(draft.customer, person)) return;
  if (!known) {
    if (mayHaveAccount(draft, person.user)) return;
    const account = draft.create();
    fill(draft, account, person);
    warnOfSecondAccount(draft, account, person.user);
  } else if (known.removed) {
    provideAgain(draft, known, person);
  } else if (!known.stamp) {
    // Link the account now, because the application added it after the user's last event.
    follow(draft, person, 'state');
  }
}

function provideAgain(draft: Draft, removed: Account, person: Found): void {
  const { user } = person;
  if (!removed.open || removed.user_id !== user.id) return;
  const isHeldBack = removed.withheld || mayHaveAccount(draft, user);
  if (successorOf(draft, removed, user) || !isHeldBack) {
    fill(draft, replaceRemoved(draft, removed, user), person);
  }
}

/**
 * Returns true if an unlinked account, such as a guest's, may belong to this user. Only a sign-in
 * can show whether the account really is this user's.
 */
function mayHaveAccount(draft: Draft, user: User): boolean {
  const unbound = draft.accounts.filter(awaitsUser);
  return unbound.some((account) => hasNameOf(account, user) || account.namesake === user.id);
}

function fill(draft: Draft, account: Account, person: Found): void {
  if (!account.id) account.provided = true;
  attach(draft, account, person.user);
  update(draft, account, person, 'state');
  if (draft.features.members && account.email) {
    account.login_hash ??= hashEmail(account.customer, account.email);
  }
}
