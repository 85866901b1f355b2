// The adapter for the package `pg`.
import {
  SWALLOWED_ERROR,
  atomically,
  discardable,
  withBorrow,
  type Database,
  type Values,
} from '../database.js';
import { hasSqlState } from '../sql.js';
import { lookupBy } from '../store.js';
import { guard, type ErrorSource } from './pools.js';

export interface PostgresClient extends ErrorSource {
  query<Row = Record<string, string>>(
    sql: string,
    values?: unknown[],
  ): Promise<{ rows: Row[]; command?: string }>;
  release(): void;
}

export interface Pool<C> extends ErrorSource {
  connect(): Promise<C>;
  /**
   * This overload exists only so that TypeScript can infer `C`. TypeScript matches overloads
   * starting from the last, and the last `connect` of `pg` takes a callback.
   */
  connect(callback: never): void;
}

// Use READ COMMITTED, because at a stricter level every transaction that has waited for a
// customer's lock would fail.
const BEGIN = 'BEGIN ISOLATION LEVEL READ COMMITTED';

/**
 * The query that `Rollcall.valid` runs at each request. It is sent as a prepared statement, because
 * planning it takes longer than running it.
 */
const READ_ACCOUNT = lookupBy('id');
/**
 * Change this name whenever the SQL changes. Behind a pooler such as PgBouncer, different versions
 * of the library may share a database session and its prepared statements.
 */
const PREPARED = { name: 'rollcall_account_1', text: numberParameters(READ_ACCOUNT) };

/**
 * The error codes of a prepared statement that is missing, exists already, or is refused, as
 * happens behind a pooler.
 */
const POOLER_STATES = ['26000', '42P05', '0A000', '08P01'];

interface PreparingClient {
  query(statement: typeof PREPARED, values: Values): Promise<{ rows: unknown[] }>;
}

/**
 * Returns the `database` for an application on PostgreSQL.
 *
 * @param pool A pool of the package `pg`.
 */
export function postgres<C extends PostgresClient = PostgresClient>(pool: Pool<C>): Database<C> {
  guard(pool);
  /**
   * The connections that `borrow` is using. The prepared statement is tried only on these
   * connections. They are outside a transaction, so a failed attempt aborts nothing.
   */
  const borrowed = new WeakSet<C>();
  let prepares = true;

  async function connect(): Promise<C> {
    const client = await pool.connect();
    guard(client);
    discardable.add(client);
    return client;
  }

  /**
   * Runs read-only work on a pooled connection. After an error the connection is closed, because it
   * may still be running a query that timed out in the client.
   */
  async function borrow<T>(work: (client: C) => Promise<T>): Promise<T> {
    const client = await connect();
    let isBroken = false;
    borrowed.add(client);
    try {
      return await work(client);
    } catch (error) {
      isBroken = true;
      throw error;
    } finally {
      borrowed.delete(client);
      release(client, isBroken);
    }
  }

  /**
   * Runs a transaction, and closes the connection if BEGIN, COMMIT or ROLLBACK fails. If the
   * connection returned to the pool with an open transaction, the application's next writes on it
   * would never be committed.
   */
  async function transaction<T>(work: (client: C) => Promise<T>): Promise<T> {
    const client = await connect();
    let isBroken = false;
    const run = (sql: string): Promise<void> =>
      controlTransaction(client, sql).catch((error) => {
        isBroken = true;
        throw error;
      });
    try {
      return await atomically(run, BEGIN, () => work(client));
    } finally {
      release(client, isBroken);
    }
  }

  async function query(client: C, sql: string, values: Values): Promise<unknown[]> {
    const mayPrepare = prepares && sql === READ_ACCOUNT && borrowed.has(client);
    if (mayPrepare && isOfPg(client)) {
      try {
        return (await client.query({ ...PREPARED }, values)).rows;
      } catch (error) {
        if (!forbidsPreparing(error)) throw error;
        prepares = false;
      }
    }
    return (await client.query(numberParameters(sql), values)).rows;
  }

  return withBorrow<C>(borrow, { dialect: 'postgres', verifiesCommit: true, transaction, query });
}

/**
 * Returns true if the client comes from `pg` itself. A compatible driver may not support named
 * prepared statements.
 */
function isOfPg(client: object): client is PreparingClient {
  return 'escapeIdentifier' in client;
}

/**
 * Returns true if the error shows that prepared statements do not work here. A `TypeError` comes
 * from an application's wrapper of `query` that expects a string.
 */
function forbidsPreparing(error: unknown): boolean {
  return error instanceof TypeError || POOLER_STATES.some((state) => hasSqlState(error, state));
}

/** Closes a broken connection, and returns any other to its pool. */
function release(client: { release(destroy?: boolean): void }, isBroken: boolean): void {
  discardable.delete(client);
  if (isBroken) client.release(true);
  else client.release();
}

/** Replaces each `?` by PostgreSQL's `$1`, `$2` and so on. */
export function numberParameters(sql: string): string {
  let count = 0;
  return sql.replace(/\?/g, () => `$${++count}`);
}

/**
 * Sends BEGIN, COMMIT or ROLLBACK. After a failed statement, PostgreSQL answers COMMIT by silently
 * rolling back. This function throws in that case.
 */
async function controlTransaction(client: PostgresClient, sql: string): Promise<void> {
  const { command } = await client.query(sql);
  if (sql === 'COMMIT' && command === 'ROLLBACK') {
    throw new Error(SWALLOWED_ERROR);
  }
}
