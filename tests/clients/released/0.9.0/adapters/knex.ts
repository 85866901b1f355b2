// knex.ts
import type { Knex } from 'knex';
import type { Database } from 'rollcall-client';

export function database(db: Knex): Database<Knex> {
  return {
    async transaction(work) {
      const connection = await db.client.acquireConnection();
      try {
        return await db.transaction(work, { connection, isolationLevel: 'read committed' });
      } catch (error) {
        await connection.query('ROLLBACK').catch(() => connection.end());
        throw error;
      } finally {
        await db.client.releaseConnection(connection);
      }
    },
    borrow: (work) => work(db),
    query: async (connection, text, values) => (await connection.raw(text, values)).rows,
  };
}
