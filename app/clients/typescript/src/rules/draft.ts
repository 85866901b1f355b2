// The copy of the records that one decision changes.
import type { Answer, User } from './messages.js';
import { newAccount, type Account, type Customer } from './records.js';
import type { Answers, Features, Parameter, Report } from './steps.js';

/** Thrown by a rule that needs an answer from Rollcall before it can decide. */
export class Unanswered {
  constructor(readonly query: Record<string, string>) {}
}

/**
 * Holds shallow copies of the records, so a rule must replace a list in a record and never edit it.
 */
export class Draft {
  readonly customer: Customer;
  readonly accounts: Account[];
  readonly ended = new Set<string>();
  report?: Report;
  readonly #answers: Answers;
  readonly #newest: number;

  constructor(
    customer: Customer,
    accounts: Account[],
    answers: Answers,
    readonly features: Features,
  ) {
    this.customer = { ...customer, warnings: { ...customer.warnings } };
    this.accounts = accounts.map((account) => ({ ...account }));
    this.#answers = answers;
    this.#newest = newestSequence(customer, accounts);
  }

  /**
   * Returns Rollcall's answer. A deactivation may have been applied while an answer was on its way,
   * so an answer that is older than the records is requested again.
   */
  ask(by: Parameter, value: string, hint?: string | null): Answer {
    const answer = this.#answers[`${by}=${value}`];
    if (answer && (answer.sequence ?? Infinity) >= this.#newest) return answer;
    throw new Unanswered(hint ? { [by]: value, hint } : { [by]: value });
  }

  /** Returns a matching account, and prefers an active one. A removed account comes last. */
  find(matches: (account: Account) => boolean): Account | undefined {
    const found = this.accounts.filter(matches);
    const present = found.filter((account) => !account.removed);
    const best = present.length > 0 ? present : found;
    return best.find((account) => account.open) ?? best[0];
  }

  withId(id: string): Account | undefined {
    return this.find((account) => account.id === id);
  }

  boundTo(user: User): Account | undefined {
    return this.find((account) => account.user_id === user.id);
  }

  enteredWith(key: string | null): Account | undefined {
    return key ? this.find((account) => account.entered_key === key) : undefined;
  }

  /** Adds a record. Without an id, the application's `create` will give it one. */
  create(id = ''): Account {
    const account = newAccount(this.customer.name, id);
    this.accounts.push(account);
    return account;
  }

  findOrCreate(id: string): Account {
    return this.withId(id) ?? this.create(id);
  }

  endSessions(account: Account): void {
    account.unproven = false;
    delete account.ticket;
    this.ended.add(account.id);
  }

  close(account: Account): void {
    if (account.open) this.endSessions(account);
    account.open = false;
    account.unproven = false;
    delete account.withheld;
  }
}

/** Returns the highest sequence number that any of these records has seen. */
export function newestSequence(customer: Customer, accounts: Account[]): number {
  return accounts.reduce((newest, account) => Math.max(newest, account.stamp), customer.sequence);
}
