// The adapter for Kysely.
import { randomUUID } from 'node:crypto';
import { withBorrow, type Database, type Values } from '../database.js';
import { guardAll, requirePool, type PoolOptions } from './pools.js';
import { numberParameters } from './postgres.js';

interface Lender {
  execute<T>(work: (connection: KyselyDatabase) => Promise<T>): Promise<T>;
}

interface KyselyDatabase {
  connection(): Lender;
  transaction(): { setIsolationLevel(level: 'read committed'): Lender };
  withoutPlugins(): { executeQuery(query: object): Promise<{ rows: unknown[] }> };
}

/**
 * Returns the `database` for an application on Kysely and PostgreSQL. The callbacks' queries go
 * through the application's plugins, and the library's do not.
 *
 * @param db A `Kysely` with `PostgresDialect`.
 * @param options The dialect's pool, as in `kysely(db, { pool })`.
 * @throws {TypeError} The pool is missing.
 */
export function kysely<Db extends KyselyDatabase>(db: Db, options: PoolOptions): Database<Db> {
  guardAll(requirePool(options?.pool, 'kysely(db, { pool })'));

  async function transaction<T>(work: (connection: Db) => Promise<T>): Promise<T> {
    return db.connection().execute(async (connection) => {
      const builder = connection.transaction().setIsolationLevel('read committed');
      try {
        return await builder.execute((open) => work(open as Db));
      } catch (error) {
        await rollBack(connection);
        throw error;
      }
    });
  }

  return withBorrow<Db>((work) => work(db), { dialect: 'postgres', transaction, query });
}

async function query(db: KyselyDatabase, text: string, parameters: Values): Promise<unknown[]> {
  const sql = numberParameters(text);
  // Build the result of Kysely's `CompiledQuery.raw` here, to avoid an import.
  const compiled = {
    sql,
    parameters,
    query: { kind: 'RawNode', sqlFragments: [sql], parameters: [] },
    queryId: { queryId: randomUUID() },
  };
  return (await db.withoutPlugins().executeQuery(compiled)).rows;
}

/**
 * Repeats ROLLBACK until the server answers or the connection is lost. A client-side timeout may
 * have left the transaction open, and Kysely offers no way to close just this connection.
 */
async function rollBack(connection: KyselyDatabase): Promise<void> {
  try {
    await query(connection, 'ROLLBACK', []);
  } catch (error) {
    if (Object(error).message === 'Query read timeout') await rollBack(connection);
  }
}
