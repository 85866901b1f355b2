// Decides whether an account that the application has already identified may be used.
import { isInvitation, update } from './binding.js';
import type { Draft } from './draft.js';
import { findAccount, follow } from './events.js';
import { usesIssuer } from './issuers.js';
import type { Answer, Found, User } from './messages.js';
import type { Account, Customer } from './records.js';
import { accepted, refused, type Parameter, type Verdict } from './steps.js';

/** An id that no user has. The rules look it up just to learn whether the directory is live. */
export const NOBODY = '0';

/** Decides whether an account may be used, after its password or API key was verified. */
export function check(draft: Draft, id: string, local?: boolean): Verdict {
  const known = draft.withId(id);
  if (known?.removed) return refused('no_account');
  // With the option `tickets`, refuse an unknown account instead of creating it. Otherwise a
  // mistyped customer name, or the loss of the library's tables, would admit everybody.
  if (!known && draft.features.tickets) return refused('no_account');
  const account = known ?? draft.create(id);
  if (local && account.user_id) return decideLocally(account);

  const answer = askForOwnUser(draft, account);
  const found = answer?.reason === 'no_user' ? seekUser(draft, account) : null;
  return decideByAnswer(draft, account, found ?? answer);
}

/** Decides by the account's last known state, for use during an outage. */
export function decideLocally(account: Account): Verdict {
  return account.open ? accepted(account) : refused('inactive');
}

/** Looks up the account's user. Returns null for a guest, or if the customer is not connected. */
export function askForOwnUser(draft: Draft, account: Account): Answer | null {
  if (account.guest || !draft.customer.connected) return null;
  return draft.ask('id', account.user_id ?? NOBODY);
}

export function decideByAnswer(draft: Draft, account: Account, answer: Answer | null): Verdict {
  if (answer?.user) {
    update(draft, account, answer, 'state');
    return account.open ? accepted(account) : refuseClosed(answer.user);
  }
  if (answer?.reason === 'no_directory') return refused('no_directory');
  const lacksItsUser = answer && (account.user_id || answer.live);
  if (lacksItsUser) return refused('no_user');
  return account.open ? accepted(account) : refused('closed');
}

export function refuseClosed(user: User): Verdict {
  return refused(user.active ? 'unconfirmed' : 'inactive');
}

/**
 * Searches the directory for the user of an unlinked account, and links the two. A webhook normally
 * links them. But the account may have been added after the user's last event, or the webhook may
 * not have arrived yet.
 */
function seekUser(draft: Draft, account: Account): Found | null {
  for (const [by, value] of lookupsFor(draft.customer, account)) {
    const answer = draft.ask(by, value);
    if (!answer.user || answer.confirmed === false) continue;
    const owner = findAccount(draft, answer.user);
    if (owner === account || owner?.removed) follow(draft, answer, 'state');
    if (account.user_id === answer.user.id) return answer;
  }
  return null;
}

function lookupsFor(customer: Customer, account: Account): [Parameter, string][] {
  const subjectIsKey = customer.claim === 'sub' && usesIssuer(customer, account.issuer);
  const key = account.entered_key ?? account.user_key ?? (subjectIsKey ? account.subject : null);
  if (key) return [['externalId', key]];
  // Search by email only for an invited account that has never had a user. Any other account may
  // belong to a leaver whose email has since passed to another person.
  if (!isInvitation(account) || account.stamp || !account.email) return [];
  return [
    ['email', account.email],
    ['userName', account.email],
  ];
}
