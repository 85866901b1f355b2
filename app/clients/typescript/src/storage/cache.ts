// An in-memory cache of a customer's accounts, indexed by the same columns as the table.
import type { Account } from '../rules/records.js';
import { inOrder, indexedColumns, type Match } from './store.js';

/**
 * The account is cached as JSON, so that a callback cannot change the cache by mutating an object.
 */
type Row = { data: string; keys: string[] };

export class AccountCache {
  readonly #rowsById = new Map<string, Row>();
  readonly #rowsByKey = new Map<string, Set<Row>>();
  /** The lookups whose results are all in the cache. */
  readonly #complete = new Set<string>();

  /** Returns the lookups that the cache cannot answer, and that need a query. */
  unknown(matches: Match[]): Match[] {
    return matches.filter(hasValue).filter((match) => !this.#complete.has(keyOf(match)));
  }

  /**
   * Caches a query's result. An account that is already cached is not replaced, because it may have
   * unwritten changes.
   */
  learn(matches: Match[], found: Account[]): void {
    for (const match of matches) this.#complete.add(keyOf(match));
    for (const account of found) {
      if (!this.#rowsById.has(account.id)) this.put(account);
    }
  }

  put(account: Account): void {
    const old = this.#rowsById.get(account.id);
    if (old) {
      for (const key of old.keys) this.#rowsWith(key).delete(old);
    }
    const idKey = keyOf(['id', account.id]);
    const keys = [idKey, ...indexedColumns(account).filter(hasValue).map(keyOf)];
    const row = { data: JSON.stringify(account), keys };
    this.#rowsById.set(account.id, row);
    for (const key of keys) this.#rowsWith(key).add(row);
    this.#complete.add(idKey);
  }

  /** Returns the cached accounts that match any of these (column, value) pairs. */
  find(matches: Match[]): Account[] {
    const keys = matches.filter(hasValue).map(keyOf);
    const rows = new Set(keys.flatMap((key) => [...this.#rowsWith(key)]));
    return inOrder([...rows].map((row) => JSON.parse(row.data)));
  }

  #rowsWith(key: string): Set<Row> {
    const rows = this.#rowsByKey.get(key) ?? new Set();
    this.#rowsByKey.set(key, rows);
    return rows;
  }
}

function hasValue([, value]: Match): boolean {
  return Boolean(value);
}

function keyOf([column, value]: Match): string {
  return `${column}=${value}`;
}
