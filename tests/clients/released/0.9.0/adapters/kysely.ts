// kysely.ts
import { sql, type Kysely } from 'kysely';
import type { Database } from 'rollcall-client';

/** Kysely cannot close one connection, so the ROLLBACK is repeated until it arrives. */
async function rollBack<Tables>(connection: Kysely<Tables>): Promise<void> {
  await sql`ROLLBACK`.execute(connection).catch(async (error) => {
    if (error.message === 'Query read timeout') await rollBack(connection);
  });
}

export function database<Tables>(db: Kysely<Tables>): Database<Kysely<Tables>> {
  return {
    transaction: (work) =>
      db.connection().execute(async (connection) => {
        try {
          return await connection.transaction().setIsolationLevel('read committed').execute(work);
        } catch (error) {
          await rollBack(connection);
          throw error;
        }
      }),
    borrow: (work) => work(db),
    async query(connection, text, values) {
      const parts = text.split('?');
      const statement = sql(Object.assign(parts, { raw: parts }), ...values);
      return (await statement.execute(connection.withoutPlugins())).rows;
    },
  };
}
