// The table `rollcall_items`: a customer's users and groups, and the work that is left for later.
import { rowsByIds, type Store } from './store.js';

const OF_KIND = 'FROM rollcall_items WHERE customer = ? AND kind = ?';
const UPSERT = `
  INSERT INTO rollcall_items (customer, kind, id, data) VALUES {rows}
  ON CONFLICT (customer, kind, id) DO UPDATE SET data = excluded.data`;

/** The items of one kind, cached while the customer is locked. `flush` writes the changes. */
export class Items<C, T> {
  readonly #cache = new Map<string, T | null>();
  readonly #unsaved = new Set<string>();

  constructor(
    readonly store: Store<C>,
    readonly kind: string,
  ) {}

  /** Reads these items together, so that `get` needs no statement for them. */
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

/**
 * Ids that wait for one kind of work. A transaction takes a limited number, so that it holds the
 * customer's lock only briefly. `flush` stores the others for later transactions.
 */
export class Backlog<C> {
  readonly #added = new Set<string>();
  #hasStored = true;

  constructor(
    readonly store: Store<C>,
    readonly kind: string,
    private allowance: number,
  ) {}

  /** Most backlogs are empty. One statement finds that out, and `take` then needs none. */
  static async probe<C>({ sql, name }: Store<C>, backlogs: Backlog<C>[]): Promise<void> {
    const query = `SELECT kind FROM (SELECT kind ${OF_KIND} ORDER BY id LIMIT 1) head`;
    const keys = backlogs.map(({ kind }) => [name, kind]);
    const filled = (await sql.rowsOfEach(query, keys)).map((row) => row.kind);
    for (const backlog of backlogs) backlog.#hasStored = filled.includes(backlog.kind);
  }

  /** True once `take` has found that nothing is left. */
  get isEmpty(): boolean {
    return this.#added.size === 0 && !this.#hasStored;
  }

  add(id: string): void {
    this.#added.add(id);
  }

  /** Returns true if this transaction has added the id, and not yet taken it. */
  has(id: string): boolean {
    return this.#added.has(id);
  }

  /** Removes and returns as many ids as the allowance leaves, this transaction's own first. */
  async take(): Promise<string[]> {
    const own = [...this.#added].slice(0, this.allowance);
    for (const id of own) this.#added.delete(id);
    this.allowance -= own.length;
    return [...new Set([...own, ...(await this.#takeStored())])];
  }

  async clear(): Promise<void> {
    this.#added.clear();
    await this.store.sql.run(`DELETE ${OF_KIND}`, this.store.name, this.kind);
  }

  /** Stores these ids at once, behind those of `add`. */
  async append(ids: string[]): Promise<void> {
    const rows = ids.map((id) => [this.store.name, this.kind, id]);
    await this.store.sql.insertEach(UPSERT, "(?, ?, ?, '{}')", rows);
    if (ids.length > 0) this.#hasStored = true;
  }

  flush(): Promise<void> {
    return this.append([...this.#added]);
  }

  async #takeStored(): Promise<string[]> {
    if (!this.#hasStored || this.allowance === 0) return [];
    const { sql, name } = this.store;
    const query = `SELECT id ${OF_KIND} ORDER BY id LIMIT ${this.allowance}`;
    const ids = await sql.column(query, name, this.kind);
    const last = ids.at(-1);
    if (last) await sql.run(`DELETE ${OF_KIND} AND id <= ?`, name, this.kind, last);
    this.#hasStored = ids.length === this.allowance;
    this.allowance -= ids.length;
    return ids;
  }
}
