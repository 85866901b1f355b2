// Reads and writes the records of one customer.
import { createHash } from 'node:crypto';
import { fold } from '../rules/identity.js';
import { newCustomer, type Account, type Customer } from '../rules/records.js';
import { lockCustomer } from './locks.js';
import { ERASURE_INDEX, INDEXED, RECORD, REMEMBERS_USERS } from './schema.js';
import { chunks, type Sql } from './sql.js';

/** A column of `rollcall_accounts`, and a value to look for. Without a value it matches nothing. */
export type Match = [column: (typeof INDEXED)[number] | 'id', value: string | null | undefined];

/** A column and a value to look for, in the form in which the table stores the value. */
type Lookup = { column: string; value: string };

/**
 * Values above this size are hashed before they are indexed. An entry of a PostgreSQL index holds
 * at most 2,704 bytes, which must include the customer's name.
 */
const INDEXED_BYTES_MAX = 2600;

const IDS_PER_STATEMENT = 100;
/**
 * The maximum number of lookups in one UNION. PostgreSQL plans each lookup separately, so with more
 * lookups it is faster to run one query per column.
 */
const UNITED_LOOKUPS_MAX = 24;

// Wrap the customer's name in a subquery, to hide it from PostgreSQL's planner. The planner would
// expect only one row for a new customer, and might then scan all of that customer's rows.
const SELECT_ACCOUNTS =
  'SELECT data FROM rollcall_accounts WHERE customer = (SELECT CAST(? AS TEXT))';
const SELECT_BY_PART = `
  SELECT data FROM rollcall_accounts
  WHERE ${REMEMBERS_USERS} AND ${RECORD} @> CAST(CAST(? AS TEXT) AS jsonb)`;
const SAVE_ACCOUNTS = `
  INSERT INTO rollcall_accounts (customer, id, ${INDEXED.join(', ')}, data)
  VALUES {rows} ON CONFLICT (customer, id) DO UPDATE
  SET ${[...INDEXED, 'data'].map((column) => `${column} = excluded.${column}`).join(', ')}`;

/** For each connection, the `Store` that most recently locked a customer. */
const lastLockers = new WeakMap<object, object>();

export async function customerNames<C>(sql: Sql<C>): Promise<string[]> {
  const names = await sql.column('SELECT name FROM rollcall_customers');
  return names.sort();
}

/**
 * Returns the rows of `query` whose `column` is one of `ids`.
 *
 * PostgreSQL takes longer to plan a lookup than to run it, so a LATERAL subquery reuses one plan
 * for all ids. `OFFSET 0` stops the planner from flattening the subquery into a join, which might
 * scan all rows of a new customer.
 */
export async function rowsByIds<C>(
  sql: Sql<C>,
  query: string,
  values: string[],
  column: string,
  ids: string[],
): Promise<Record<string, string>[]> {
  if (ids.length <= 1 || (await sql.isSqlite())) {
    const lists = ids.map((id) => [...values, id]);
    return sql.rowsOfEach(`${query} AND ${column} = ?`, lists);
  }
  const lookup = `${query} AND ${column} = wanted OFFSET 0`;
  const results = [];
  for (const chunk of chunks(ids, IDS_PER_STATEMENT)) {
    const list = chunk.map(() => '(CAST(? AS TEXT))').join(', ');
    const each = `SELECT hit.* FROM (VALUES ${list}) ids (wanted), LATERAL (${lookup}) hit`;
    results.push(await sql.rows(each, ...chunk, ...values));
  }
  return results.flat();
}

export class Store<C> {
  readonly isBatch: boolean = false;

  constructor(
    readonly sql: Sql<C>,
    readonly name: string,
  ) {}

  /**
   * True if a callback has called the library since this store locked the customer. Records that
   * this store read earlier may then be outdated.
   */
  get isShared(): boolean {
    return lastLockers.get(Object(this.sql.connection)) !== this;
  }

  async customer(): Promise<Customer> {
    const [data] = await this.sql.column(
      'SELECT data FROM rollcall_customers WHERE name = ?',
      this.name,
    );
    return this.parseCustomer(data);
  }

  /** Returns the customer, and locks it until the transaction ends. */
  async lockCustomer(willSave = false): Promise<Customer> {
    lastLockers.set(Object(this.sql.connection), this);
    return this.parseCustomer(await lockCustomer(this.sql, this.name, willSave));
  }

  async saveCustomer(customer: Customer): Promise<void> {
    const data = JSON.stringify(customer);
    await this.sql.run('UPDATE rollcall_customers SET data = ? WHERE name = ?', data, this.name);
  }

  deleteCustomer(): Promise<void> {
    return this.sql.run('DELETE FROM rollcall_customers WHERE name = ?', this.name);
  }

  deleteAccounts(): Promise<void> {
    return this.sql.run('DELETE FROM rollcall_accounts WHERE customer = ?', this.name);
  }

  allAccounts(): Promise<Account[]> {
    return this.#select(SELECT_ACCOUNTS, [this.name]);
  }

  async account(id: string): Promise<Account | undefined> {
    const [account] = await this.accounts([['id', id]]);
    return account;
  }

  /** Returns the account that already uses this id, if any. The id comes from `create`. */
  occupant(id: string): Promise<Account | undefined> {
    return this.account(id);
  }

  /** Returns the accounts that match any of these (column, value) pairs. */
  async accounts(matches: Match[]): Promise<Account[]> {
    const lookups: Lookup[] = [];
    for (const [column, value] of matches) {
      if (!value) continue;
      // Look for both the hash and the value, because release 0.7.0 stored long values unhashed.
      for (const form of new Set([indexable(value), value])) {
        if (form.includes('\0') && !(await this.sql.isSqlite())) continue;
        lookups.push({ column, value: form });
      }
    }
    if (lookups.length === 0) return [];
    if (lookups.length > UNITED_LOOKUPS_MAX) return this.#selectByColumns(lookups);
    const query = lookups.map(({ column }) => lookupBy(column)).join(' UNION ');
    const values = lookups.flatMap(({ value }) => [this.name, value]);
    return this.#select(query, values);
  }

  accountsOfUsers(userIds: string[]): Promise<Account[]> {
    return this.#selectByColumn('user_id', userIds);
  }

  /**
   * Returns the accounts that refer to this user in `user_id`, `former_ids` or `namesake`. The
   * result may include other accounts too.
   */
  async accountsThatKnow(userId: string): Promise<Account[]> {
    await this.flush();
    const customer = this.name;
    if (!(await this.#hasErasureIndex())) {
      return this.#select(`${SELECT_ACCOUNTS} AND data LIKE ?`, [customer, `%"${userId}"%`]);
    }
    const asFormerUser = JSON.stringify({ customer, former_ids: [userId] });
    const asNamesake = JSON.stringify({ customer, namesake: userId });
    const query = `${SELECT_ACCOUNTS} AND user_id = ? UNION ${SELECT_BY_PART} UNION ${SELECT_BY_PART}`;
    return this.#select(query, [customer, userId, asFormerUser, asNamesake]);
  }

  save(account: Account): Promise<void> {
    return this.writeRows([account]);
  }

  /** Writes many accounts in few statements, even outside a batch. */
  async saveAll(accounts: Account[]): Promise<void> {
    await this.flush();
    await this.writeRows(accounts);
  }

  async delete(id: string): Promise<void> {
    await this.flush();
    await this.sql.run(
      'DELETE FROM rollcall_accounts WHERE customer = ? AND id = ?',
      this.name,
      id,
    );
  }

  /** Does nothing here. `Batch` overrides it to cache these accounts for later lookups. */
  async preload(matches: Match[]): Promise<void> {
    void matches;
  }

  /**
   * Does nothing here. `Batch` overrides it to write and empty its cache. Call it before any SQL
   * that bypasses the cache.
   */
  async flush(): Promise<void> {}

  protected writeRows(accounts: Account[]): Promise<void> {
    const rows = accounts.map((account) => {
      const indexed = indexedColumns(account).map(([, value = null]) => value && indexable(value));
      return [this.name, account.id, ...indexed, JSON.stringify(account)];
    });
    return this.sql.insertEach(SAVE_ACCOUNTS, '(?, ?, ?, ?, ?, ?, ?, ?)', rows);
  }

  async #selectByColumns(lookups: Lookup[]): Promise<Account[]> {
    const found = [];
    for (const column of new Set(lookups.map((one) => one.column))) {
      const values = lookups.filter((one) => one.column === column).map((one) => one.value);
      found.push(await this.#selectByColumn(column, [...new Set(values)]));
    }
    return inOrder(found.flat());
  }

  async #selectByColumn(column: string, values: string[]): Promise<Account[]> {
    const rows = await rowsByIds(this.sql, SELECT_ACCOUNTS, [this.name], column, values);
    return rows.map((row) => JSON.parse(row.data));
  }

  async #hasErasureIndex(): Promise<boolean> {
    if (await this.sql.isSqlite()) return false;
    const [name] = await this.sql.column('SELECT CAST(to_regclass(?) AS TEXT)', ERASURE_INDEX.name);
    return Boolean(name);
  }

  parseCustomer(data = '{}'): Customer {
    return { ...newCustomer(this.name), ...JSON.parse(data) };
  }

  async #select(query: string, values: string[]): Promise<Account[]> {
    const rows = await this.sql.column(query, ...values);
    return inOrder(rows.map((row) => JSON.parse(row)));
  }
}

/** Returns the SQL that looks up a customer's accounts by this column. */
export function lookupBy(column: string): string {
  return `${SELECT_ACCOUNTS} AND ${column} = ?`;
}

/**
 * Sorts the accounts by id, so that all processes choose the same account if several match. If an
 * id occurs twice, the later entry is kept.
 */
export function inOrder(accounts: Account[]): Account[] {
  const byId = new Map(accounts.map((account) => [account.id, account]));
  return [...byId.values()].sort((one, other) => (one.id < other.id ? -1 : 1));
}

export function indexedColumns(account: Account): Match[] {
  // If the account's directory was deleted or lost, index the user id that it had there
  // (`lost_id`). The account can then be found again if the directory is restored.
  const userId = account.user_id ?? account.lost_id ?? null;
  const values = { ...account, user_id: userId, address: fold(account.email) };
  return INDEXED.map((column) => [column, values[column]]);
}

/**
 * Returns the value, or its hash if PostgreSQL cannot index the value. The INSERT would otherwise
 * fail, and block the customer's webhooks.
 */
function indexable(value: string): string {
  const fits = !value.includes('\0') && Buffer.byteLength(value) <= INDEXED_BYTES_MAX;
  return fits ? value : createHash('sha256').update(value).digest('hex');
}
