// `setup` compiles this. Each adapter must give the store a connection that knows the application's tables.
import type {Pool as NeonPool} from '@neondatabase/serverless';
import type {NodePgDatabase} from 'drizzle-orm/node-postgres';
import {pgTable, serial, text} from 'drizzle-orm/pg-core';
import type {PostgresJsDatabase} from 'drizzle-orm/postgres-js';
import type {NodePgDatabase as NodePgDatabase1} from 'drizzle-orm-1/node-postgres';
import * as core1 from 'drizzle-orm-1/pg-core';
import type {PostgresJsDatabase as PostgresJsDatabase1} from 'drizzle-orm-1/postgres-js';
import type {Knex} from 'knex';
import type {Kysely} from 'kysely';
import type {Pool, PoolClient} from 'pg';
import {drizzle, knex, kysely, Members, postgres, type LoginStore} from 'rollcall-client';

type Login = {id: number, email: string};
export const logins = pgTable('logins', {id: serial().primaryKey(), email: text().notNull()});
const settings = {url: '', token: '', roles: ['member']};
declare const store: LoginStore<unknown>;

export const onDrizzle = (db: NodePgDatabase<{logins: typeof logins}>) => new Members({
  ...settings,
  database: drizzle(db),
  logins: {
    ...store,
    setEmail: tx => tx.query.logins.findMany(),
    // @ts-expect-error There is no such table.
    removeMember: tx => tx.query.missing,
  },
});

export const onPostgresJs = (db: PostgresJsDatabase<{logins: typeof logins}>) => new Members({
  ...settings,
  database: drizzle(db),
  logins: {
    ...store,
    setEmail: tx => tx.query.logins.findMany(),
    // @ts-expect-error There is no such table.
    removeMember: tx => tx.query.missing,
  },
});

const logins1 = core1.pgTable('logins', {id: core1.serial().primaryKey(), email: core1.text().notNull()});

export const onDrizzle1 = (db: NodePgDatabase1) => new Members({
  ...settings,
  database: drizzle(db),
  logins: {
    ...store,
    setEmail: tx => tx.select().from(logins1),
    // @ts-expect-error There is no such table.
    removeMember: tx => tx.query.missing,
  },
});

export const onDrizzle1AndPostgresJs = (db: PostgresJsDatabase1) => new Members({
  ...settings,
  database: drizzle(db),
  logins: {
    ...store,
    setEmail: tx => tx.select().from(logins1),
    // @ts-expect-error There is no such table.
    removeMember: tx => tx.query.missing,
  },
});

export const onPg = (pool: Pool) => new Members({
  ...settings,
  database: postgres(pool),
  logins: {
    ...store,
    setEmail: async db => (await db.query('TABLE logins')).rows,
    removeMember: (db: PoolClient) => db.query('TABLE logins'),
  },
});

export const onKysely = (db: Kysely<{logins: Login}>, pool: Pool) => new Members({
  ...settings,
  database: kysely(db, {pool}),
  logins: {
    ...store,
    setEmail: tx => tx.selectFrom('logins').selectAll().execute(),
    // @ts-expect-error There is no such table.
    removeMember: tx => tx.selectFrom('missing'),
  },
});

export const withPool = (db: Kysely<{logins: Login}>, pool: Pool, neon: NeonPool) => [
  kysely(db, {pool}),
  kysely(db, {pool: neon}),
  // @ts-expect-error The option takes the pool, and not the ORM.
  kysely(db, {pool: db}),
  // @ts-expect-error The pool is required.
  kysely(db),
];

export const onKnex = (db: Knex) => new Members({
  ...settings,
  database: knex(db),
  logins: {
    ...store,
    setEmail: async tx => await tx<Login>('logins').select('id', 'email'),
    // @ts-expect-error There is no such method.
    removeMember: tx => tx.missing(),
  },
});
