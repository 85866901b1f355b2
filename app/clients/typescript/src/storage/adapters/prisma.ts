// The adapter for Prisma.
import { DIALECT_PROBE, dialectOf, withBorrow, type Database, type Dialect } from '../database.js';
import { replaceLostConnections, requirePool, type PoolOptions } from './pools.js';
import { numberParameters } from './postgres.js';

interface RawQueries {
  $queryRawUnsafe(sql: string, ...values: unknown[]): PromiseLike<unknown>;
  $executeRawUnsafe(sql: string, ...values: unknown[]): PromiseLike<unknown>;
}

type Work<C, T> = (connection: C) => Promise<T>;
type Transact<C> = <T>(work: Work<C, T>, options: object) => Promise<T>;

/** What a callback gets: the client inside an interactive transaction. */
export type PrismaTransaction<Client> = RawQueries &
  Omit<Client, '$connect' | '$disconnect' | '$extends' | '$on' | '$transaction' | '$use'>;

/**
 * Raise the time limits, because Prisma's defaults of 2 and 5 seconds are too short for a webhook
 * that creates 100 accounts.
 */
const LIMITS = { maxWait: 30_000, timeout: 120_000 };

/**
 * Lists the schemas that contain `rollcall_accounts`. It returns no rows if the application has
 * chosen its own `search_path`.
 *
 * A `search_path` that resolves to `public` may be just the default of a hosting service such as
 * Supabase. Such a path counts as the application's choice only if it was set on the connection, or
 * is exactly `public`.
 */
const PLACES = `
  SELECT CAST(schemaname AS TEXT) AS schema, schemaname = current_schema() AS "isCurrent",
    bool_or(indexname ~ '^rollcall_by_') AS "isMigrated"
  FROM pg_indexes, pg_settings
  WHERE tablename = 'rollcall_accounts' AND name = 'search_path' AND (source = 'default' OR
    current_schema() = 'public' AND setting <> 'public' AND source NOT IN ('client', 'session'))
  GROUP BY schemaname ORDER BY schemaname`;

type Place = { schema: string; isCurrent: boolean; isMigrated: boolean };

/**
 * Returns the `database` for an application on Prisma, with PostgreSQL or SQLite. Copy the package's
 * `rollcall.prisma` into your schema, or Prisma's migrations drop the library's tables.
 *
 * @param client The application's `PrismaClient`.
 * @param options The pool of `PrismaPg` or `PrismaNeon`, as in `prisma(client, { pool })`.
 * @throws {TypeError} The client is on a pool, which is missing.
 */
export function prisma<Client extends RawQueries & { $transaction: unknown }>(
  client: Client,
  options: Partial<PoolOptions> = {},
): Database<PrismaTransaction<Client>> {
  type Connection = PrismaTransaction<Client>;
  let dialect: Dialect | undefined;
  const isPooled = Boolean(options.pool) || usesPool(client);
  if (isPooled) replaceLostConnections(requirePool(options.pool, 'prisma(client, { pool })'));

  async function isPostgres(connection: RawQueries): Promise<boolean> {
    dialect ??= dialectOf((await connection.$queryRawUnsafe(DIALECT_PROBE)) as unknown[]);
    return dialect === 'postgres';
  }

  /**
   * Wraps a transaction's work, so that its connection cannot leak. Prisma 6 never releases a `pg`
   * connection whose COMMIT or ROLLBACK has failed. So the pool drops lost connections by itself,
   * and this function checks deferred constraints before the COMMIT.
   */
  function withoutLeaks<T>(work: Work<Connection, T>): Work<Connection, T> {
    if (!isPooled) return work;
    return async (connection) => {
      const result = await work(connection);
      await connection.$executeRawUnsafe('SET CONSTRAINTS ALL IMMEDIATE');
      return result;
    };
  }

  return withBorrow<Connection>((work) => work(client), {
    checkSchema,
    async transaction(work) {
      const level = (await isPostgres(client)) ? { isolationLevel: 'ReadCommitted' } : {};
      const run = withoutLeaks(work);
      return (client.$transaction as Transact<Connection>)(run, { ...LIMITS, ...level });
    },
    async query(connection, sql, values) {
      const statement = (await isPostgres(connection)) ? numberParameters(sql) : sql;
      if (sql.startsWith('SELECT')) {
        return (await connection.$queryRawUnsafe(statement, ...values)) as unknown[];
      }
      await connection.$executeRawUnsafe(statement, ...values);
      return [];
    },
  });
}

/** Returns true if the client is on a pool. Prisma says so only in a private field. */
function usesPool(client: object): boolean {
  const name = Object(client)._engineConfig?.adapter?.adapterName;
  return name === '@prisma/adapter-pg' || name === '@prisma/adapter-neon';
}

/**
 * Throws if the tables would be created in the wrong schema. Raw queries ignore the option `schema`
 * of `@prisma/adapter-pg`. Without this check, applications with different schemas would share one
 * set of tables in `public`, and accept each other's accounts.
 */
async function checkSchema(connection: RawQueries): Promise<void> {
  const places = (await connection.$queryRawUnsafe(PLACES)) as Place[];
  const others = places.filter((place) => !place.isCurrent);
  if (others.length === 0) return;
  const message =
    `rollcall_accounts is in the schema ${others.map((place) => place.schema).join(', ')}, ` +
    "which Prisma's raw queries do not search. " +
    "Name this application's schema, even if it is public, for a role of its own: " +
    'ALTER ROLE name SET search_path = schema.';
  if (others.length === places.length) throw new Error(message);
  // Only warn, so that an application that already uses the misplaced tables still starts.
  if (others.some((place) => !place.isMigrated)) {
    process.emitWarning(`${message} First move its rows of the tables rollcall_* there.`);
  }
}
