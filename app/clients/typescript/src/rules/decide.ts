// The rules of docs/reference/accounts.md, as one pure function. Nothing in this folder uses the
// database, the network or a clock.
import { add, bind, erase } from './account-edits.js';
import { check } from './checks.js';
import { reserve } from './claimants.js';
import { connect, disconnect, settle } from './customers.js';
import { warnOfDeclined } from './declined.js';
import { Draft, Unanswered } from './draft.js';
import { leave, offer, receive } from './events.js';
import { endSettledWarnings } from './forgotten.js';
import { exempt } from './guests.js';
import { closeSecondLogins, isOwner, note } from './logins.js';
import { mark } from './marks.js';
import { provide } from './provisioning.js';
import type { Account, Customer } from './records.js';
import { remove } from './removal.js';
import { match, restore, spare } from './roster.js';
import { admit } from './sign-ins.js';
import { accepted, type Outcome, type Step, type Verdict } from './steps.js';
import { expel } from './ties.js';

const DONE: Verdict = { kind: 'done' };

/**
 * Computes the outcome of one operation (a `Step`), without modifying the arguments. `accounts`
 * needs to contain only the accounts that the operation may affect.
 */
export function decide(customer: Customer, accounts: Account[], step: Step): Outcome {
  const draft = new Draft(customer, accounts, step.answers ?? {}, step);
  try {
    const verdict = take(draft, step);
    closeSecondLogins(draft, accounts);
    if (accounts.some(isOwner)) draft.customer.had_owner = true;
    endSettledWarnings(draft);
    const ended = [...draft.ended].sort();
    return {
      ...verdict,
      customer: draft.customer,
      accounts: draft.accounts,
      ended,
      report: draft.report,
    };
  } catch (thrown) {
    if (!(thrown instanceof Unanswered)) throw thrown;
    return { kind: 'question', ask: thrown.query, customer, accounts, ended: [] };
  }
}

function take(draft: Draft, step: Step): Verdict {
  switch (step.do) {
    case 'admit':
      return admit(draft, step.claims, step.local);
    case 'check':
      return check(draft, step.account, step.local);
    case 'add':
      return add(draft, step.account, step);
    case 'bind':
      return bind(draft, step.account, step.user_id);
    case 'exempt':
      return accepted(exempt(draft.findOrCreate(step.account)));
    case 'erase':
      return accepted(erase(draft, draft.findOrCreate(step.account)));
    case 'remove':
      return accepted(remove(draft, draft.findOrCreate(step.account), step.withholds));
    case 'offer':
      return accepted(offer(draft, draft.findOrCreate(step.account), step.by, step.value));
    case 'restore':
      return restore(draft, step);
    case 'match':
      match(draft, step);
      return DONE;
    case 'spare':
      spare(draft, step);
      return DONE;
    case 'note':
      note(draft, step);
      return DONE;
    case 'reserve':
      reserve(draft, step);
      return DONE;
    case 'expel':
      expel(draft, step);
      return DONE;
    case 'mark':
      mark(draft, step);
      return DONE;
    case 'leave':
      leave(draft, step.person, step.missed);
      return DONE;
    case 'message':
      receive(draft, step);
      return DONE;
    case 'provide':
      provide(draft, step.person);
      return DONE;
    case 'decline':
      warnOfDeclined(draft, step.person.user);
      return DONE;
    case 'connect':
      connect(draft, step);
      return DONE;
    case 'settle':
      settle(draft, step);
      return DONE;
    case 'disconnect':
      disconnect(draft, step.forgets_roles);
      return DONE;
  }
}
