// A batch is a `Store` that caches a locked customer's accounts, and writes them in bulk.
//
// Lookups also see the saves that are not yet written, so a batch gives the same results as a plain
// `Store`. A batch cannot roll back a single callback. After any error, the caller rolls back the
// whole batch, and repeats the work on a plain `Store`, where each callback has its own savepoint.
import type { Account, Customer } from '../rules/records.js';
import { AccountCache } from './cache.js';
import type { Sql } from './sql.js';
import { Store, inOrder, type Match } from './store.js';

const NESTED_WRITE = 'A callback writes through the library, so its batch will be repeated.';

/** The batch that is under way on each connection. */
const batches = new WeakMap<object, unknown>();

export function batchOn<C>(connection: C): Batch<C> | undefined {
  return batches.get(Object(connection)) as Batch<C> | undefined;
}

/**
 * Returns the customer's running `Batch`, or else a new `Store`. If a callback calls the library
 * during a batch, it must read from that batch, because the latest changes are not yet in the
 * table.
 */
export function storeOf<C>(sql: Sql<C>, customer: string): Store<C> {
  const batch = batchOn(sql.connection);
  return batch?.name === customer ? batch : new Store(sql, customer);
}

export class Batch<C> extends Store<C> {
  override readonly isBatch = true;
  #cache = new AccountCache();
  readonly #unsaved = new Set<string>();
  /**
   * The ids that the `create` callback has returned. To save queries, the batch assumes that these
   * ids are not in use yet. `flush` later verifies this for all of them at once.
   */
  readonly #presumedFree = new Set<string>();
  #hasLock = false;
  #hasNestedWrite = false;

  /**
   * True if the work of a failed batch may be retried on a plain `Store`. A retry is useless if the
   * batch failed before it locked the customer, and unsafe if a rollback has failed.
   */
  get isRepeatable(): boolean {
    return this.#hasLock && !this.sql.hasFailedRollback;
  }

  /** Runs `work` on this batch, and then writes the saved accounts to the table. */
  async run<T>(work: (store: Store<C>) => Promise<T>): Promise<T> {
    batches.set(Object(this.sql.connection), this);
    try {
      const result = await work(this);
      // A callback must not write through the library during a batch. If one has tried, fail the
      // batch, even if the callback caught the error.
      if (this.#hasNestedWrite) throw new Error(NESTED_WRITE);
      await this.flush();
      return result;
    } finally {
      batches.delete(Object(this.sql.connection));
    }
  }

  /**
   * Locks the customer, and throws if the batch already has the lock. A second call means that a
   * callback is writing through the library, which is unsafe during a batch. The callback could
   * roll that write back, and the cache would not notice.
   */
  override async lockCustomer(willSave?: boolean): Promise<Customer> {
    if (this.#hasLock) {
      this.#hasNestedWrite = true;
      throw new Error(NESTED_WRITE);
    }
    const customer = await super.lockCustomer(willSave);
    this.#hasLock = true;
    return customer;
  }

  override async preload(matches: Match[]): Promise<void> {
    const unknown = this.#cache.unknown(matches);
    if (unknown.length > 0) this.#cache.learn(unknown, await super.accounts(unknown));
  }

  override async accounts(matches: Match[]): Promise<Account[]> {
    await this.preload(matches);
    return this.#cache.find(matches);
  }

  override async accountsOfUsers(userIds: string[]): Promise<Account[]> {
    const matches = userIds.map((id): Match => ['user_id', id]);
    await this.preload(matches);
    return matches.flatMap((match) => this.#cache.find([match]));
  }

  override async allAccounts(): Promise<Account[]> {
    return inOrder([...(await super.allAccounts()), ...this.#unsavedAccounts()]);
  }

  override async occupant(id: string): Promise<Account | undefined> {
    const matches: Match[] = [['id', id]];
    if (this.#cache.unknown(matches).length > 0) this.#presumedFree.add(id);
    return this.#cache.find(matches)[0];
  }

  override async save(account: Account): Promise<void> {
    this.#cache.put(account);
    this.#unsaved.add(account.id);
  }

  override async flush(): Promise<void> {
    const taken = await super.accounts([...this.#presumedFree].map((id) => ['id', id]));
    if (taken.length > 0) throw new Error('`create` has returned an id that has a record.');
    await this.writeRows(this.#unsavedAccounts());
    this.#presumedFree.clear();
    this.#unsaved.clear();
    this.#cache = new AccountCache();
  }

  #unsavedAccounts(): Account[] {
    return this.#cache.find([...this.#unsaved].map((id) => ['id', id]));
  }
}
