// Each adapter on each of its drivers. No pool has a listener for errors.

import {DatabaseSync} from 'node:sqlite';
import {PGlite} from '@electric-sql/pglite';
import {PrismaNeon} from '@prisma/adapter-neon';
import {PrismaPg} from '@prisma/adapter-pg';
import {PrismaClient} from '@prisma/client';
import {drizzle as onPg} from 'drizzle-orm/node-postgres';
import {withReplicas} from 'drizzle-orm/pg-core';
import {drizzle as onPglite} from 'drizzle-orm/pglite';
import {drizzle as onPostgresJs} from 'drizzle-orm/postgres-js';
import {drizzle as version1OnPg} from 'drizzle-orm-1/node-postgres';
import {drizzle as version1OnPostgresJs} from 'drizzle-orm-1/postgres-js';
import openKnex from 'knex';
import {Kysely, PostgresDialect} from 'kysely';
import pg from 'pg';
import postgresJs from 'postgres';
import postgresJs4 from 'postgres-4';
import {drizzle, knex, kysely, postgres, prisma, sqlite} from 'rollcall-client';
import {Sequelize} from 'sequelize';
import {DataSource} from 'typeorm';
import {NeonPool} from './neon.js';
import {openNeon, sequelize, typeorm} from './printed.js';

/** @param {(pool: pg.Pool) => object} adapt @param {typeof pg.Pool} [Pool] */
const withPg = (adapt, Pool = pg.Pool) => settings => {
  const pool = new Pool(settings);
  return {database: adapt(pool), close: () => pool.end()};
};

/** @param {Function} open @param {Function} connect @param {object} [options] */
const withPostgresJs = (open, connect, options) => settings => {
  const client = connect({...settings, ...options, onnotice() {}});
  return {database: drizzle(open({client})), close: () => client.end({timeout: 0})};
};

/**
 * Applications wrap their database like this, in order to connect at its first use.
 * @param {object} db
 */
const proxyOf = db => new Proxy({}, {get: (_, name) => typeof db[name] === 'function' ? db[name].bind(db) : db[name]});

/** @param {pg.Pool} pool */
export const kyselyOn = pool => new Kysely({dialect: new PostgresDialect({pool})});

/** @param {pg.Pool} pool */
export const prismaOn = pool => new PrismaClient({adapter: new PrismaPg(pool)});

/** Each function takes `host`, `port`, `database` and `max`, and returns `database` and `close`. */
export const NETWORKED = {
  'pg': withPg(postgres),
  'Drizzle on pg': withPg(client => drizzle(onPg({client}))),
  'Drizzle with replicas': withPg(client => drizzle(withReplicas(onPg({client}), [onPg.mock()]))),
  'Drizzle 1 on pg': withPg(client => drizzle(version1OnPg({client}))),
  'Drizzle on postgres.js 3': withPostgresJs(onPostgresJs, postgresJs),
  'Drizzle on postgres.js 4': withPostgresJs(onPostgresJs, postgresJs4, {transform: postgresJs4.camel}),
  'Drizzle 1 on postgres.js 3': withPostgresJs(version1OnPostgresJs, postgresJs, {transform: postgresJs.camel}),
  'Drizzle behind a proxy on pg': withPg(client => drizzle(proxyOf(onPg({client})))),
  'Drizzle behind a proxy on postgres.js 3': withPostgresJs(config => proxyOf(onPostgresJs(config)), postgresJs),
  'Kysely': withPg(pool => kysely(kyselyOn(pool), {pool})),
  'Kysely on Neon': withPg(pool => kysely(kyselyOn(pool), {pool}), NeonPool),
  'Prisma': withPg(pool => prisma(prismaOn(pool), {pool})),
  async 'Prisma on Neon'(settings) {
    const adapter = new PrismaNeon(settings);
    const pool = await openNeon(adapter);
    return {database: prisma(new PrismaClient({adapter}), {pool}), close: () => pool.end()};
  },
  async 'TypeORM'({max, ...connection}) {
    const db = await new DataSource({type: 'postgres', ...connection, poolSize: max}).initialize();
    return {database: typeorm(db), close: () => db.destroy()};
  },
  'Sequelize'({max, ...connection}) {
    const db = new Sequelize({dialect: 'postgres', ...connection, pool: {max}, logging: false});
    return {database: sequelize(db), close: () => db.close()};
  },
  'Knex'({max, ...connection}) {
    const db = openKnex({client: 'pg', connection, pool: {min: 0, max}, log: {warn() {}}});
    return {database: knex(db), close: () => db.destroy()};
  },
};

/** These have no connection that could break. */
export const EMBEDDED = {
  'Drizzle on PGlite'() {
    const client = new PGlite();
    return {database: drizzle(onPglite({client})), close: () => client.close()};
  },
  'SQLite'() {
    const db = new DatabaseSync(':memory:');
    return {database: sqlite(db), close: () => db.close()};
  },
};
