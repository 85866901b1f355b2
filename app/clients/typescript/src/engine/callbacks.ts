// Runs the application's callbacks, and isolates their errors. Otherwise one failing callback would
// block the customer's webhooks, including deactivations.
import type { Callback, CallbackWithOwns, Group, Options } from '../options.js';
import type { Account } from '../records.js';
import { covers, readDomains, type Domains } from '../storage/domains.js';
import type { Sql } from '../storage/sql.js';
import type { Store } from '../storage/store.js';

/**
 * What started a write. `call` is a direct call by the application, and is the only case in which
 * the caller can handle a callback's error.
 */
export type Origin = 'call' | 'webhook' | 'catch_up';

/**
 * Returns true if callback errors are passed to the option `failed`, instead of aborting the
 * transaction.
 */
export function survivesFailures(origin: Origin): boolean {
  return origin !== 'call';
}

/** The default of the option `failed`. */
function logFailure(error: unknown, { customer, id }: Account | Group): void {
  const advice = 'Run `catchUp` every minute to repeat it.';
  console.error('Rollcall: a callback has failed for %s %s. %s', customer, id, advice, error);
}

export class Callbacks<C> {
  /** The number of errors that have been passed to the application's `failed` callback. */
  failures = 0;
  readonly connection: C;
  readonly sql: Sql<C>;
  /**
   * True if a callback's error is passed to `failed` instead of being thrown. It is false while
   * accounts are written in bulk (`isBatch`). The thrown error then makes the engine retry the work
   * one account at a time.
   */
  readonly #isolates: boolean;
  readonly #store: Store<C>;
  #domains?: Domains;

  constructor(
    readonly app: Options<C>,
    store: Store<C>,
    origin: Origin,
  ) {
    this.connection = store.sql.connection;
    this.sql = store.sql;
    this.#store = store;
    this.#isolates = !store.isBatch && survivesFailures(origin);
  }

  /**
   * Calls `create` or `changed`. In `Members`, the callback also gets the function `owns`, which
   * checks an email against the customer's verified domains. The domains are read once per
   * transaction.
   */
  async call<T>(callback: Callback<C, T>, account: Account): Promise<T> {
    const { app, connection } = this;
    if (!app.listMembers) return callback.call(app, connection, account);
    this.#domains ??= await readDomains(this.#store);
    const { names } = this.#domains;
    const withOwns: CallbackWithOwns<C, T> = callback;
    return withOwns.call(app, connection, account, (email) => covers(names, email));
  }

  /** Runs `work`, which calls a callback. Returns false if `work` failed and was rolled back. */
  async attempt(subject: Account | Group, work: () => unknown): Promise<boolean> {
    try {
      await (this.#isolates ? this.savepoint(work) : work());
      return true;
    } catch (error) {
      await this.report(error, subject);
      return false;
    }
  }

  async savepoint<T>(work: () => T | Promise<T>): Promise<T> {
    return this.sql.savepoint(async () => {
      const result = await work();
      if (this.#isolates) await this.sql.checkConstraints();
      return result;
    });
  }

  /** Passes a callback's error to `failed` if `#isolates` is true, and otherwise throws it. */
  async report(error: unknown, subject: Account | Group): Promise<void> {
    if (!this.#isolates) throw error;
    this.failures += 1;
    await (this.app.failed ?? logFailure).call(this.app, error, subject);
  }
}
