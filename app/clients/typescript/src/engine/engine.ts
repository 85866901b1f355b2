// Runs the library's operations (`Step`). The functions in `rules/` decide what an operation
// changes. This module opens the transactions, and fetches the users that those functions need.
import { isDeepStrictEqual } from 'node:util';
import { Refused, Unavailable } from '../errors.js';
import { Api, DEFAULT_TIMEOUT_MS } from '../http/api.js';
import { keepsCopy, type Callback, type Options } from '../options.js';
import type { Account, Customer, Outcome, Step } from '../records.js';
import { decide } from '../rules/decide.js';
import type { Answers } from '../rules/steps.js';
import { Batch, batchOn, storeOf } from '../storage/batch.js';
import { loadScope } from '../storage/scope.js';
import { Sql } from '../storage/sql.js';
import type { Store } from '../storage/store.js';
import { Turns } from '../storage/turns.js';
import { survivesFailures, type Origin } from './callbacks.js';
import { isLocal, lookUp } from './lookups.js';
import { Writer } from './writer.js';

const LOOKUPS_MAX = 10;

type AskingStep = Step & { answers: Answers };

/** The result of a failed lookup in Rollcall. */
type Failure = { kind: 'failure'; error: unknown };

export class Engine<C> {
  readonly api: Api;
  readonly #turns = new Turns();

  /** @param open A transaction that the application has begun, and will commit. */
  constructor(
    readonly options: Options<C>,
    readonly open?: { connection: C },
  ) {
    this.api = new Api(options);
  }

  async transaction<T>(work: (sql: Sql<C>) => Promise<T>): Promise<T> {
    const { database } = this.options;
    const run = (connection: C): Promise<T> => {
      const sql = this.#sql(connection);
      return sql.supervise(async () => {
        if (this.open) await sql.requireTransaction();
        const result = await work(sql);
        if (this.open || !database.verifiesCommit) await sql.requireNoFailure();
        return result;
      });
    };
    return this.open ? run(this.open.connection) : database.transaction(run);
  }

  /** Runs work that only reads the customer's records. */
  read<T>(customer: string, work: (store: Store<C>) => Promise<T>): Promise<T> {
    const { database } = this.options;
    const run = (connection: C): Promise<T> => {
      const sql = this.#sql(connection);
      return sql.supervise(() => work(storeOf(sql, customer)));
    };
    if (this.open) return run(this.open.connection);
    if (!database.borrow) return database.transaction(run);
    // Read without a transaction, so that a timeout ends the call at once, with no rollback to wait
    // for.
    return database.borrow((connection) => work(storeOf(this.#sql(connection), customer)));
  }

  /**
   * Runs `work` in a transaction that holds the customer's lock. For a webhook or `catchUp`, `work`
   * may be rolled back and run again, so it must make all its changes through the `Writer`.
   */
  write<T>(
    customer: string,
    work: (writer: Writer<C>) => Promise<T>,
    origin: Origin = 'call',
  ): Promise<T> {
    const apply = (store: Store<C>): Promise<T> => Writer.run(this.options, store, origin, work);
    const isInsideBatch = this.open && batchOn(this.open.connection);
    const isBatch = survivesFailures(origin) && !isInsideBatch;
    const run = (): Promise<T> =>
      isBatch ? this.#writeBatch(customer, apply) : this.#writeSingly(customer, apply);
    return this.open ? run() : this.#turns.take(customer, run, origin === 'webhook');
  }

  /** Locks the customer, and runs an operation that needs no request to Rollcall. */
  take(customer: string, step: Step): Promise<Outcome> {
    return this.write(customer, (writer) => writer.take(step));
  }

  /**
   * Runs an operation that may need lookups in Rollcall. Returns the result of the callback `enter`
   * if one is given, and otherwise the account.
   *
   * The lookups run before the customer is locked, so that a slow response blocks no other request.
   * A webhook may change the user before the lock is taken. In that case, the lookup is repeated
   * under the lock.
   */
  async askAndTake<T = Account>(customer: string, given: Step, enter?: Callback<C, T>): Promise<T> {
    const step: AskingStep = {
      ...given,
      answers: { ...given.answers },
      tickets: this.options.tickets,
    };
    const { record, accounts } = await this.read(customer, async (store) => {
      const record = await store.customer();
      return { record, accounts: await loadScope(store, record, step) };
    });
    const preview = await this.#answer(record, step, () => decide(record, accounts, step));
    if (preview.kind === 'failure') throw preview.error;
    if (preview.report && !isLocal(step)) await this.api.report(customer, preview.report);
    // Only the operation `check` can run without locking the customer. It still needs the lock if
    // the application may store a session in this transaction, because a concurrent `endSessions`
    // could miss that session.
    const needsLock = step.do !== 'check' || (this.options.endSessions && (enter || this.open));
    if (!needsLock && !this.#mustWrite(accounts, preview)) {
      const account = this.present(accountOf(preview));
      return enter
        ? this.transaction(async (sql) => enter(sql.connection, account))
        : (account as T);
    }

    let entered: T | undefined;
    const outcome = await this.write(customer, async (writer) => {
      const taken = await this.#answer(writer.customer, step, () => writer.take(step));
      if (taken.kind === 'accepted')
        entered = await enter?.(writer.connection, this.present(taken.account));
      return taken;
    });
    // Throw only after the commit, because a rollback could lose two kinds of writes. A refused
    // sign-in may have deactivated an account. And with SQLite, other requests may have written on
    // the shared connection during a lookup.
    if (outcome.kind === 'failure') throw outcome.error;
    const account = this.present(accountOf(outcome));
    return (enter ? entered : account) as T;
  }

  /**
   * Fills in empty values for `groups` and `profile` if the account lacks these fields. They are
   * missing from records that were stored before the library kept a copy of the directory.
   */
  present(account: Account): Account {
    return keepsCopy(this.options) ? { groups: [], profile: null, ...account } : account;
  }

  /** Runs the work with bulk writes. After an error, repeats it one account at a time. */
  async #writeBatch<T>(customer: string, work: (store: Store<C>) => Promise<T>): Promise<T> {
    let batch: Batch<C> | undefined;
    try {
      return await this.transaction((sql) => {
        batch = new Batch(sql, customer);
        return this.open ? runInSavepoint(batch, work) : batch.run(work);
      });
    } catch (error) {
      if (!batch?.isRepeatable) throw error;
    }
    return this.#writeSingly(customer, work);
  }

  #writeSingly<T>(customer: string, work: (store: Store<C>) => Promise<T>): Promise<T> {
    return this.transaction((sql) => work(storeOf(sql, customer)));
  }

  #mustWrite(before: Account[], outcome: Outcome): boolean {
    if (!changesOnlyStamps(before, outcome)) return true;
    if (outcome.kind !== 'accepted') return false;
    const lacksTicket = this.options.tickets && !outcome.account.ticket;
    return Boolean(lacksTicket || outcome.account.owed || outcome.account.owed_ending);
  }

  /** Calls `attempt` until it reaches a decision, and runs each lookup that it requests. */
  async #answer(
    customer: Customer,
    step: AskingStep,
    attempt: () => Outcome | Promise<Outcome>,
  ): Promise<Outcome | Failure> {
    for (let lookups = 0; lookups < LOOKUPS_MAX; lookups++) {
      const outcome = await attempt();
      if (outcome.kind !== 'question') return outcome;
      try {
        const [[by, value]] = Object.entries(outcome.ask);
        step.answers[`${by}=${value}`] = await lookUp(this.api, customer, step, outcome.ask);
      } catch (error) {
        return { kind: 'failure', error };
      }
    }
    const error = new Unavailable(
      `Rollcall's answers for ${customer.name} are older than its events.`,
    );
    return { kind: 'failure', error };
  }

  #sql(connection: C): Sql<C> {
    const { database, lockTimeoutMs, timeoutMs = DEFAULT_TIMEOUT_MS } = this.options;
    return new Sql(database, connection, lockTimeoutMs ?? timeoutMs / 2);
  }
}

/**
 * Runs a batch in a savepoint, so that its failure does not abort the application's transaction.
 */
function runInSavepoint<C, T>(batch: Batch<C>, work: (store: Store<C>) => Promise<T>): Promise<T> {
  return batch.sql.savepoint(async () => {
    const result = await batch.run(work);
    await batch.sql.checkConstraints();
    return result;
  });
}

/**
 * Returns true if the outcome changes only the accounts' sequence numbers (`stamp`). The new
 * numbers alone are not worth a write, because they rise with every event in the directory.
 */
function changesOnlyStamps(before: Account[], { accounts, ended }: Outcome): boolean {
  const unstamped = (account: Account): Account => ({ ...account, stamp: 0 });
  return ended.length === 0 && isDeepStrictEqual(before.map(unstamped), accounts.map(unstamped));
}

/** Returns the account of an accepted outcome, or throws `Refused`. */
export function accountOf(outcome: Outcome): Account {
  if (outcome.kind === 'accepted') return outcome.account;
  throw outcome.kind === 'refused'
    ? new Refused(outcome.refusal, outcome.detail)
    : new Refused('no_account');
}
