// The adapter for Drizzle.
import { withBorrow, type Database } from './database.js';
import { numberParameters } from './postgres.js';

interface Executor {
  execute(statement: string | { getSQL(): unknown }): PromiseLike<{ rows: unknown[] }>;
}

interface DrizzleDatabase<Transaction> extends Executor {
  transaction<T>(
    work: (transaction: Transaction) => Promise<T>,
    config?: { isolationLevel: 'read committed' },
  ): Promise<T>;
}

/**
 * Returns the `database` for an application on Drizzle and PostgreSQL.
 *
 * @param db A database of `drizzle-orm/node-postgres`, on a pool.
 */
export function drizzle<Transaction extends Executor>(
  db: DrizzleDatabase<Transaction>,
): Database<Transaction> {
  // A borrowed connection only reads, which the database does with the methods of a transaction.
  const reader = db as Executor as Transaction;
  return withBorrow<Transaction>((work) => work(reader), {
    dialect: 'postgres',
    transaction: (work) => db.transaction(work, { isolationLevel: 'read committed' }),
    async query(connection, sql, params) {
      // Drizzle's tag `sql` would need an import. `execute` only calls `toQuery` on its result.
      const statement = { toQuery: () => ({ sql: numberParameters(sql), params }) };
      return (await connection.execute({ getSQL: () => statement })).rows;
    },
  });
}
