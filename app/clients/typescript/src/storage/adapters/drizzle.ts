// The adapter for Drizzle.
import { withBorrow, type Database, type Values } from '../database.js';
import { guard, isPool } from './pools.js';
import { Fence, inSnakeCase, readFromPool, type PostgresJs, type Scope } from './postgres-js.js';
import { numberParameters, type Pool, type PostgresClient } from './postgres.js';

interface Executor {
  execute(statement: string | { getSQL(): unknown }): PromiseLike<unknown>;
}

interface DrizzleDatabase<Transaction> extends Executor {
  transaction<T>(
    work: (transaction: Transaction) => Promise<T>,
    config?: { isolationLevel: 'read committed' },
  ): Promise<T>;
}

const READ_COMMITTED = { isolationLevel: 'read committed' } as const;

const POSTGRES_JS = 'PostgresJsSession';
const WITHOUT_TRANSACTIONS = ['NeonHttpSession', 'PgRemoteSession', 'XataHttpSession'];
const WRONG_DRIVER =
  '`drizzle(db)` does not work with this driver. Give it a database of drizzle-orm/node-postgres ' +
  '(pg), drizzle-orm/postgres-js (postgres.js) or drizzle-orm/pglite (PGlite).';

/**
 * Returns the `database` for an application on Drizzle and PostgreSQL.
 *
 * @param db A database on a pool of `pg`, on postgres.js, or on PGlite.
 */
export function drizzle<Transaction extends Executor>(
  db: DrizzleDatabase<Transaction>,
): Database<Transaction> {
  async function borrow<T>(work: (connection: Transaction) => Promise<T>): Promise<T> {
    prepare(db);
    // Pass `db` itself in place of a transaction. This is safe, because `work` only reads, and `db`
    // has the same query methods.
    const read = (): Promise<T> => work(db as Executor as Transaction);
    return driverOf(db) === POSTGRES_JS ? readFromPool(read) : read();
  }

  async function transaction<T>(work: (connection: Transaction) => Promise<T>): Promise<T> {
    const client = prepare(db);
    if (WITHOUT_TRANSACTIONS.includes(driverOf(db))) throw new TypeError(WRONG_DRIVER);
    if (isPool(client)) return transactionOnPool(db, client as Pool<PostgresClient>, work);
    if (driverOf(db) === POSTGRES_JS && 'begin' in Object(client)) {
      return transactionThrough(db, new Fence(client as PostgresJs), work);
    }
    return db.transaction(work, READ_COMMITTED);
  }

  async function query(connection: Transaction, sql: string, values: Values): Promise<unknown[]> {
    const rows = await execute(connection, sql, values);
    const renamesColumns = Object(db).session?.client?.options?.transform?.column?.from;
    return renamesColumns ? rows.map(inSnakeCase) : rows;
  }

  return withBorrow<Transaction>(borrow, { dialect: 'postgres', transaction, query, contain });
}

/**
 * Checks that `db` uses PostgreSQL, adds an error listener to its pool, and returns the underlying
 * pool or client. This runs at each use and not in `drizzle()`, because an application's `db` may
 * be a proxy that connects at its first use.
 */
function prepare(db: Executor): unknown {
  const { dialect, session } = Object(db);
  const parameter = dialect?.escapeParam?.(0) ?? '$1';
  if (typeof db.execute !== 'function' || parameter !== '$1') throw new TypeError(WRONG_DRIVER);
  if (isPool(session?.client)) guard(session.client);
  return session?.client;
}

/** Returns the driver's name as Drizzle records it, because a minifier may rename the class. */
function driverOf(db: Executor): string {
  return Object(db).session?.constructor[Symbol.for('drizzle:entityKind')] ?? '';
}

/** Runs a Drizzle transaction on `client`, instead of the pool or client that `db` has. */
function transactionThrough<Transaction, T>(
  db: DrizzleDatabase<Transaction>,
  client: object,
  work: (connection: Transaction) => Promise<T>,
): Promise<T> {
  // If `db` comes from Drizzle's `withReplicas`, use its primary, because `db` only forwards calls.
  const primary = Object(db).$primary ?? db;
  const { session } = primary;
  const standIn = Object.create(session, { client: { value: client } });
  const view = Object.create(primary, { session: { value: standIn } });

  // If `db` is a proxy, `view.transaction` may be bound to the real database, and so ignore
  // `client`. To cover that case, redirect the real session's `transaction` to `standIn` during the
  // call below.
  const own = Object.getOwnPropertyDescriptor(session, 'transaction');
  session.transaction = session.transaction.bind(standIn);
  try {
    return view.transaction(work, READ_COMMITTED);
  } finally {
    delete session.transaction;
    if (own) Object.defineProperty(session, 'transaction', own);
  }
}

/**
 * Runs a transaction, and releases its connection here instead of leaving that to Drizzle. Drizzle
 * before 1.0 has three faults: it does not listen for the connection's errors, it leaks the
 * connection if BEGIN fails, and it returns an open transaction to the pool if ROLLBACK fails.
 */
async function transactionOnPool<Transaction, T>(
  db: DrizzleDatabase<Transaction>,
  pool: Pool<PostgresClient>,
  work: (connection: Transaction) => Promise<T>,
): Promise<T> {
  const releases: (() => void)[] = [];
  let isBroken = false;
  let failure: { error: unknown } | undefined;

  async function connect(): Promise<PostgresClient> {
    const client = await pool.connect();
    guard(client);
    const release: (destroy?: boolean) => void = client.release;
    client.release = (error?: unknown) => {
      isBroken ||= Boolean(error);
    };
    releases.push(() => {
      client.release = release;
      release.call(client, isBroken);
    });
    return client;
  }

  async function run(connection: Transaction): Promise<T> {
    try {
      return await work(connection);
    } catch (error) {
      failure = { error };
      throw error;
    }
  }

  const lender = Object.create(pool, { connect: { value: connect } });
  try {
    return await transactionThrough(db, lender, run);
  } catch (error) {
    isBroken ||= error !== failure?.error;
    throw failure ? failure.error : error;
  } finally {
    for (const release of releases) release();
  }
}

async function execute(connection: Executor, sql: string, params: Values): Promise<unknown[]> {
  // Imitate the result of Drizzle's `sql` template tag, so that the library need not import
  // Drizzle. `execute` calls only `toQuery` on it.
  const statement = { toQuery: () => ({ sql: numberParameters(sql), params }) };
  const result = await connection.execute({ getSQL: () => statement });
  const rows = driverOf(connection) === POSTGRES_JS ? result : Object(result).rows;
  if (!Array.isArray(rows)) throw new TypeError(WRONG_DRIVER);
  // Remove empty slots from the array. If a connection breaks while rows arrive, postgres.js 3
  // returns the next result as a sparse array.
  return Object.values(rows);
}

/**
 * Runs the work through `savepoint` of postgres.js, because that driver otherwise fails the whole
 * transaction after any error. Callbacks still use the outer `connection`, so its statements are
 * redirected to the savepoint until the work ends.
 */
async function contain<T>(connection: Executor, work: () => Promise<T>): Promise<T> {
  if (driverOf(connection) !== POSTGRES_JS) return work();
  const session: { client: Scope } = Object(connection).session;
  const outer = session.client;
  if (!outer.savepoint) return work(); // The application has sent BEGIN itself.
  try {
    return await outer.savepoint((inner) => {
      session.client = inner;
      return work();
    });
  } finally {
    session.client = outer;
  }
}
