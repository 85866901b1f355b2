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
  /** TypeScript pairs overloads from the last one, so it infers `C` only if both of `pg` are here. */
  connect(callback: never): void;
}

// At a stricter level, every transaction that has waited for a customer's lock would fail.
const BEGIN = 'BEGIN ISOLATION LEVEL READ COMMITTED';

/** The read of `valid` is prepared, because PostgreSQL takes longer to plan it than to run it. */
const READ_ACCOUNT = lookupBy('id');
/** Processes may share a session through a pooler, so another text needs another name. */
const PREPARED = { name: 'rollcall_account_1', text: numberParameters(READ_ACCOUNT) };

/** Behind a pooler, a prepared statement may be missing, exist already, or be refused. */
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
  /** These connections have no transaction, which a failed statement would abort. */
  const borrowed = new WeakSet<C>();
  let prepares = true;

  async function connect(): Promise<C> {
    const client = await pool.connect();
    guard(client);
    discardable.add(client);
    return client;
  }

  /** After a timeout in the client, the connection may still be busy with the failed read. */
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
   * If BEGIN, COMMIT or ROLLBACK fails, the transaction may be open. In the pool, it would take in
   * the application's next writes, and never commit them.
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

/** Another driver may imitate `pg` only as far as `PostgresClient` demands. */
function isOfPg(client: object): client is PreparingClient {
  return 'escapeIdentifier' in client;
}

/** A `TypeError` comes from an application's wrapper of `query` that expects a string. */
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

/** After a failed statement, PostgreSQL answers COMMIT by rolling back, and reports no error. */
async function controlTransaction(client: PostgresClient, sql: string): Promise<void> {
  const { command } = await client.query(sql);
  if (sql === 'COMMIT' && command === 'ROLLBACK') {
    throw new Error(SWALLOWED_ERROR);
  }
}
