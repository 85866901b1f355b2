// The table `rollcall_items`, which stores JSON records such as a customer's users and groups.
import type { Tie } from '../rules/ties.js';
import { rowsByIds, type Store } from './store.js';

/** Items that belong to no customer are stored under this name, which no directory has. */
export const NO_CUSTOMER = '';
export const OF_KIND = 'FROM rollcall_items WHERE customer = ? AND kind = ?';
export const UPSERT = `
  INSERT INTO rollcall_items (customer, kind, id, data) VALUES {rows}
  ON CONFLICT (customer, kind, id) DO UPDATE SET data = excluded.data`;

const DELETED_SINGLY_MAX = 100;

/** The items of one kind, cached while the customer is locked. `flush` writes the changes. */
export class Items<C, T> {
  readonly #cache = new Map<string, T | null>();
  readonly #unsaved = new Set<string>();

  constructor(
    readonly store: Store<C>,
    readonly kind: string,
  ) {}

  /** Loads these items into the cache in bulk, so that `get` need not query each one. */
  async load(ids: string[]): Promise<void> {
    const unknown = [...new Set(ids)].filter((id) => !this.#cache.has(id));
    const { sql, name } = this.store;
    const query = `SELECT id, data ${OF_KIND}`;
    const rows = await rowsByIds(sql, query, [name, this.kind], 'id', unknown);
    for (const id of unknown) this.#cache.set(id, null);
    for (const { id, data } of rows) this.#cache.set(id, JSON.parse(data));
  }

  async get(id: string): Promise<T | null> {
    if (!this.#cache.has(id)) await this.load([id]);
    return this.#cache.get(id) ?? null;
  }

  async all(): Promise<T[]> {
    await this.flush();
    const rows = await this.store.sql.column(`SELECT data ${OF_KIND}`, this.store.name, this.kind);
    return rows.map((data) => JSON.parse(data));
  }

  put(id: string, item: T): void {
    this.#cache.set(id, item);
    this.#unsaved.add(id);
  }

  async delete(id: string): Promise<void> {
    this.#cache.set(id, null);
    this.#unsaved.delete(id);
    await this.store.sql.run(`DELETE ${OF_KIND} AND id = ?`, this.store.name, this.kind, id);
  }

  /**
   * Deletes the matching items. If many items match, it deletes all items and reinserts the rest,
   * which takes fewer statements.
   */
  async deleteWhere(matches: (item: T) => boolean): Promise<void> {
    await this.flush();
    const rows = await this.store.sql.rows(
      `SELECT id, data ${OF_KIND}`,
      this.store.name,
      this.kind,
    );
    const matching = rows.filter((row) => matches(JSON.parse(row.data)));
    const ids = new Set(matching.map((row) => row.id));
    if (ids.size <= DELETED_SINGLY_MAX) {
      for (const id of ids) await this.delete(id);
      return;
    }
    await this.clear();
    for (const { id, data } of rows) {
      if (!ids.has(id)) this.put(id, JSON.parse(data));
    }
  }

  async clear(): Promise<void> {
    this.#cache.clear();
    this.#unsaved.clear();
    await this.store.sql.run(`DELETE ${OF_KIND}`, this.store.name, this.kind);
  }

  async flush(): Promise<void> {
    const { sql, name } = this.store;
    const rows = [...this.#unsaved].map((id) => [
      name,
      this.kind,
      id,
      JSON.stringify(this.#cache.get(id)),
    ]);
    this.#unsaved.clear();
    await sql.insertEach(UPSERT, '(?, ?, ?, ?)', rows);
  }
}

/** Returns the ties of the customer's unmatched members, by the member's id. */
export function storedTies<C>(store: Store<C>): Items<C, Tie> {
  return new Items(store, 'tie');
}
