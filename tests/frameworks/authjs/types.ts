// `setup` compiles this. Each adapter must give callbacks a connection that knows the application's tables.
import type {NodePgDatabase} from 'drizzle-orm/node-postgres';
import {pgTable, serial, text} from 'drizzle-orm/pg-core';
import type {Knex} from 'knex';
import type {Kysely} from 'kysely';
import {drizzle, knex, kysely, Members} from 'rollcall-client';

type Login = {id: number, email: string};
export const logins = pgTable('logins', {id: serial().primaryKey(), email: text().notNull()});
const settings = {url: '', token: '', create: () => null};

export const onDrizzle = (db: NodePgDatabase<{logins: typeof logins}>) => new Members({
  ...settings,
  database: drizzle(db),
  list: tx => tx.query.logins.findMany(),
  // @ts-expect-error There is no such table.
  changed: tx => tx.query.missing,
});

export const onKysely = (db: Kysely<{logins: Login}>) => new Members({
  ...settings,
  database: kysely(db),
  list: tx => tx.selectFrom('logins').selectAll().execute(),
  // @ts-expect-error There is no such table.
  changed: tx => tx.selectFrom('missing'),
});

export const onKnex = (db: Knex) => new Members({
  ...settings,
  database: knex(db),
  list: async tx => await tx<Login>('logins').select('id', 'email'),
  // @ts-expect-error There is no such method.
  changed: tx => tx.missing(),
});
