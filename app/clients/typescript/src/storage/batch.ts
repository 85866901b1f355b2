// A store that reads and writes the accounts of a locked customer together.
//
// A batch answers each lookup as the table would after the saves so far, so the rules cannot tell
// it from a plain store. A batch does not isolate errors. After any error, the caller rolls it
// back, and repeats the work on a plain store, where each callback has its own savepoint.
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
 * Returns a store for the customer. A callback that calls the library gets its batch, because the
 * table lacks the latest saves.
 */
export function storeOf<C>(sql: Sql<C>, customer: string): Store<C> {
  const batch = batchOn(sql.connection);
  return batch?.name === customer ? batch : new Store(sql, customer);
}

export class Batch<C> extends Store<C> {
  override readonly isBatch = true;
  #cache = new AccountCache();
  readonly #unsaved = new Set<string>();
  /** The ids from `create` that are assumed to be unused. `flush` verifies that. */
  readonly #presumedFree = new Set<string>();
  #hasLock = false;
  #hasNestedWrite = false;

  /**
   * Returns true if the failed work may be repeated on a plain store. That is useless after an
   * error before the lock, and unsafe after a failed rollback.
   */
  get isRepeatable(): boolean {
    return this.#hasLock && !this.sql.hasFailedRollback;
  }

  /** Runs the work, and writes the accounts that it has saved. */
  async run<T>(work: (store: Store<C>) => Promise<T>): Promise<T> {
    batches.set(Object(this.sql.connection), this);
    try {
      const result = await work(this);
      if (this.#hasNestedWrite) throw new Error(NESTED_WRITE); // The callback has caught it.
      await this.flush();
      return result;
    } finally {
      batches.delete(Object(this.sql.connection));
    }
  }

  /**
   * Locks the customer, but fails if a callback tries to write through the library. The callback
   * could roll that write back, and the cache would not notice.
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
