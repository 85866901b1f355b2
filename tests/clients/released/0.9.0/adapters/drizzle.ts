// drizzle.ts
import { sql } from 'drizzle-orm';
import type { NodePgDatabase } from 'drizzle-orm/node-postgres';
import type { Database } from 'rollcall-client';

export function database<Schema extends Record<string, unknown>>(
  db: NodePgDatabase<Schema>,
): Database<NodePgDatabase<Schema>> {
  return {
    transaction: (work) => db.transaction(work, { isolationLevel: 'read committed' }),
    borrow: (work) => work(db),
    async query(connection, text, values) {
      const parts = text.split('?');
      const statement = sql(Object.assign(parts, { raw: parts }), ...values);
      return (await connection.execute(statement)).rows;
    },
  };
}
