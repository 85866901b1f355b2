// The adapter for Knex.
import { withBorrow, type Database, type Values } from '../database.js';

interface DriverConnection {
  query(sql: string): Promise<unknown>;
  end(): Promise<unknown>;
}

interface KnexDatabase {
  client: {
    acquireConnection(): Promise<DriverConnection>;
    releaseConnection(connection: DriverConnection): unknown;
  };
  transaction<T>(work: (transaction: unknown) => Promise<T>, config: object): Promise<T>;
  raw(sql: string, values: Values): unknown;
}

/**
 * Returns the `database` for an application on Knex and PostgreSQL.
 *
 * @param db A Knex instance that uses the `pg` client. Its `postProcessResponse` hook must not
 *   change the results of raw queries.
 */
export function knex<Db extends KnexDatabase>(db: Db): Database<Db> {
  async function transaction<T>(work: (connection: Db) => Promise<T>): Promise<T> {
    const connection = await db.client.acquireConnection();
    const config = { connection, isolationLevel: 'read committed' };
    try {
      return await db.transaction((open) => work(open as Db), config);
    } catch (error) {
      // Roll back, and close the connection if that fails. A client-side timeout may have left the
      // transaction open, and the connection must not return to the pool in that state.
      await connection.query('ROLLBACK').catch(() => connection.end());
      throw error;
    } finally {
      await db.client.releaseConnection(connection);
    }
  }

  return withBorrow<Db>((work) => work(db), { dialect: 'postgres', transaction, query });
}

async function query(db: KnexDatabase, sql: string, values: Values): Promise<unknown[]> {
  const result = (await db.raw(sql, values)) as { rows: unknown[] };
  return result.rows;
}
