// A working copy of a customer and its accounts, which the rules modify during `decide`.
import type { Answer, User } from './messages.js';
import { newAccount, type Account, type Customer } from './records.js';
import type { Answers, Features, Parameter, Report } from './steps.js';

/** Thrown by a rule that needs an answer from Rollcall before it can decide. */
export class Unanswered {
  constructor(readonly query: Record<string, string>) {}
}

/**
 * Holds the copies of the records that the rules modify. The copies are shallow, so a rule must
 * assign a new list to a field instead of modifying the list in place.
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
   * Returns a user lookup's result, or throws `Unanswered` so that the engine fetches it. A result
   * that is older than the stored records is fetched again, because the user may have been
   * deactivated since.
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

  /** Adds a new account. If its id is empty, the callback `create` supplies the id later. */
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
