// Which users get an account before their first sign-in.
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
 * Returns true if the person should get an account now. Before the directory is live its external
 * IDs may be wrong, and people would get second accounts. A user that is not confirmed may be a
 * leaver whom a restore has brought back.
 */
export function isDueAnAccount(customer: Customer, person: Found): boolean {
  const { user, sequence, confirmed = true } = person;
  const hasKey = Boolean(user.externalId) && sequence > customer.released;
  return Boolean(customer.live && user.active) && confirmed && hasKey;
}

/** Gives the person an account, unless one exists or may exist. */
export function provide(draft: Draft, person: Found): void {
  // End the warning about a declined user. If `create` declines again, this whole decision is
  // discarded, so the warning stays.
  endDeclinedWarning(draft, person.user.id);
  const known = findAccount(draft, person.user);
  // Bind a known account now, because its user's last event may have come while the customer was
  // disconnected.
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
    follow(draft, person, 'state'); // The application has added it since the user's last event.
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
 * Returns true if a guest or an older account with this email may be the user's. Only a sign-in can
 * show whether it is.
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
