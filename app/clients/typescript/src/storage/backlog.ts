// Backlogs: queues of work for later transactions, stored as rows of `rollcall_items`.
import type { Customer } from '../rules/records.js';
import { NO_CUSTOMER, OF_KIND, UPSERT } from './items.js';
import type { Sql } from './sql.js';
import { Store } from './store.js';

const KINDS = ['postponed', 'stale', 'untold', 'closing', 'unprovided', 'declined'] as const;

export type BacklogKind = (typeof KINDS)[number];

// Wrap the limit and the range of ids in subqueries, to hide them from PostgreSQL's planner. With
// missing or outdated statistics, the planner would otherwise sort the whole backlog, or scan the
// table, each time that a few ids are taken.
const SELECT_PORTION = `SELECT id ${OF_KIND} ORDER BY id LIMIT (SELECT {count})`;
const DELETE_PORTION = `
  DELETE ${OF_KIND} AND id BETWEEN (SELECT CAST(? AS TEXT)) AND (SELECT CAST(? AS TEXT))`;

/** Returns the `kinds` whose backlog is not empty. It reads at most one row of each backlog. */
export async function pendingBacklogs<C>(store: Store<C>, kinds: BacklogKind[]): Promise<string[]> {
  const first = `SELECT kind FROM (SELECT kind ${OF_KIND} ORDER BY id LIMIT 1) one`;
  const lists = kinds.map((kind) => [store.name, kind]);
  const rows = await store.sql.rowsOfEach(first, lists);
  return rows.map((row) => row.kind);
}

/**
 * Returns the customers that have no queued work. The query avoids NOT EXISTS, which PostgreSQL may
 * turn into a scan of all items.
 */
export async function customersWithoutBacklog<C>(
  sql: Sql<C>,
  names: string[],
): Promise<Customer[]> {
  const first =
    'SELECT id FROM rollcall_items WHERE customer = name AND kind = ? ORDER BY id LIMIT 1';
  const areEmpty = KINDS.map(() => `(${first}) IS NULL`).join(' AND ');
  const list = names.map(() => '?').join(', ');
  const query = `SELECT name, data FROM rollcall_customers WHERE name IN (${list}) AND ${areEmpty}`;
  const rows = await sql.rows(query, ...names, ...KINDS);
  return rows.map(({ name, data }) => new Store(sql, name).parseCustomer(data));
}

/** Returns all ids in a backlog, without removing them. */
export function waitingIds<C>(store: Store<C>, kind: BacklogKind): Promise<string[]> {
  return store.sql.column(`SELECT id ${OF_KIND}`, store.name, kind);
}

/**
 * Records that the customer still has queued callbacks that remove members. The row is stored under
 * `NO_CUSTOMER`, so that one query finds all such customers.
 */
export function markUnfinished<C>({ sql, name }: Store<C>): Promise<void> {
  return sql.insertEach(UPSERT, "(?, 'unfinished', ?, '{}')", [[NO_CUSTOMER, name]]);
}

export function unmarkIfFinished<C>({ sql, name }: Store<C>): Promise<void> {
  const statement = `DELETE ${OF_KIND} AND id = ? AND NOT EXISTS (SELECT 1 ${OF_KIND})`;
  return sql.run(statement, NO_CUSTOMER, 'unfinished', name, name, 'postponed');
}

export function unfinishedCustomers<C>({ sql }: Store<C>): Promise<string[]> {
  return sql.column(`SELECT id ${OF_KIND}`, NO_CUSTOMER, 'unfinished');
}

/**
 * Limits how many accounts one transaction may update, to keep the transaction short. An account
 * does not count against the limit if the webhook has an event about its user.
 */
export class Allowance {
  /** If false, the transaction skips work that earlier transactions queued, to commit sooner. */
  coversStored = true;
  /** The start time of the transaction, or of the webhook request that it belongs to. */
  began = performance.now();

  constructor(public left = Infinity) {}

  get elapsedMs(): number {
    return performance.now() - this.began;
  }

  /** Divides the limit evenly among the customers whose events arrived in one webhook. */
  divide(customers: number): void {
    this.left = Math.floor(this.left / customers);
  }

  /** Counts one account against the limit. Returns false if the limit was already reached. */
  spend(): boolean {
    if (this.left <= 0) return false;
    this.left -= 1;
    return true;
  }
}

/**
 * A queue of the ids for which one kind of work is pending. A transaction takes at most `limit`
 * ids, so that it holds the customer's lock only briefly. `flush` stores the remaining ids for
 * later transactions.
 */
export class Backlog<C> {
  readonly #added = new Set<string>();
  readonly #named = new Set<string>();
  #hasStored = true;

  constructor(
    readonly store: Store<C>,
    readonly kind: BacklogKind,
    private limit: number,
    readonly allowance = new Allowance(),
  ) {}

  /** Finds the empty backlogs with one statement, so that `take` need not query them. */
  static async probe<C>(store: Store<C>, backlogs: Backlog<C>[]): Promise<void> {
    const kinds = backlogs.map((backlog) => backlog.kind);
    const pending = await pendingBacklogs(store, kinds);
    for (const backlog of backlogs) backlog.#hasStored = pending.includes(backlog.kind);
  }

  /** True once `take` has found that nothing is left. */
  get isEmpty(): boolean {
    return this.#added.size === 0 && !this.#hasStored;
  }

  add(id: string): void {
    this.#added.add(id);
  }

  /**
   * Queues an id without counting it against the transaction's update limit (`allowance`). Use
   * this method if the webhook has an event about this id, or if the id has already been counted.
   */
  addNamed(id: string): void {
    this.#added.add(id);
    this.#named.add(id);
  }

  /** Returns true if this transaction has added the id, and not yet taken it. */
  has(id: string): boolean {
    return this.#added.has(id);
  }

  /** Removes and returns as many ids as the limits allow. Newly added ids come first. */
  async take(): Promise<string[]> {
    const own = [];
    for (const id of this.#added) {
      if (own.length === this.limit) break;
      if (this.#named.has(id) || this.allowance.spend()) own.push(id);
    }
    for (const id of own) this.#added.delete(id);
    this.limit -= own.length;
    return [...new Set([...own, ...(await this.#takeStored())])];
  }

  async clear(): Promise<void> {
    this.#added.clear();
    await this.store.sql.run(`DELETE ${OF_KIND}`, this.store.name, this.kind);
  }

  /** Writes these ids to the table at once. `take` returns them after the ids from `add`. */
  async append(ids: string[]): Promise<void> {
    const rows = ids.map((id) => [this.store.name, this.kind, id]);
    await this.store.sql.insertEach(UPSERT, "(?, ?, ?, '{}')", rows);
    if (ids.length > 0) this.#hasStored = true;
  }

  flush(): Promise<void> {
    return this.append([...this.#added]);
  }

  async #takeStored(): Promise<string[]> {
    const count = Math.min(this.limit, this.allowance.left);
    if (!this.#hasStored || !this.allowance.coversStored || count <= 0) return [];
    const { sql, name } = this.store;
    const ids = await sql.column(SELECT_PORTION.replace('{count}', String(count)), name, this.kind);
    const last = ids.at(-1);
    if (last) await sql.run(DELETE_PORTION, name, this.kind, ids[0], last);
    this.#hasStored = ids.length === count;
    this.limit -= ids.length;
    this.allowance.left -= ids.length;
    return ids;
  }
}
