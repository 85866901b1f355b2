// The adapters on pools with a timeout, or with a schema.

import assert from 'node:assert/strict';
import {it} from 'node:test';
import {PrismaPg} from '@prisma/adapter-pg';
import {PrismaClient} from '@prisma/client';
import {drizzle} from 'drizzle-orm/node-postgres';
import knex from 'knex';
import {Kysely, PostgresDialect} from 'kysely';
import pg from 'pg';
import {prisma, Rollcall, SCHEMA} from 'rollcall-client';
import {FakeServer} from 'rollcall-client/testing';
import {stallCases} from '../../clients/stalls.mjs';
import {adaptersOn} from './adapters.js';

const ADAPTERS = {
  prisma(settings, options) {
    const pool = new pg.Pool(settings);
    return prisma(new PrismaClient({adapter: new PrismaPg(pool, options)}), {pool});
  },
  ...adaptersOn({
    drizzle: settings => drizzle(new pg.Pool(settings)),
    kysely(settings) {
      const pool = new pg.Pool(settings);
      return {db: new Kysely({dialect: new PostgresDialect({pool})}), pool};
    },
    knex({Client, options}) {
      const db = knex({client: 'pg', connection: {options}, pool: {min: 0, max: 1, idleTimeoutMillis: 1000}});
      db.client.driver = {...pg, Client};
      return db;
    },
  }),
};

for (const [name, adapt] of Object.entries(ADAPTERS))
  stallCases({pg, Rollcall, FakeServer}, name, adapt);

it('creates no second set of tables beside those in the schema of Prisma', async test => {
  const settings = {database: 'schemas', allowExitOnIdle: true};
  await new pg.Pool({allowExitOnIdle: true}).query('CREATE DATABASE schemas');
  const pool = new pg.Pool(settings);
  const tables = [SCHEMA].flat().join(';').split(';').filter(sql => /CREATE TABLE/.test(sql)).join(';');
  for (const schema of ['shop', 'wiki'])
    await pool.query(`CREATE SCHEMA ${schema}; SET LOCAL search_path = ${schema}; ${tables}`);
  const open = (schema, options) =>
    new Rollcall({...new FakeServer().options, database: ADAPTERS.prisma({...settings, options}, {schema})});

  await assert.rejects(open('shop').migrate(), /shop, wiki.*search_path/);
  const [shop, other] = ['shop', 'public'].map(schema => open(schema, `-c search_path=${schema}`));
  await shop.migrate();
  await other.migrate();
  await shop.exempt('acme', 'kim');
  assert.equal(await other.get('acme', 'kim'), null);

  const warn = test.mock.method(process, 'emitWarning', () => {});
  await open('wiki').migrate();
  assert.match(warn.mock.calls[0].arguments[0], /move its rows/);
});

it('checks a search path that the host has given the role, as Supabase does', async test => {
  const settings = {database: 'hosted', allowExitOnIdle: true};
  await new pg.Pool({allowExitOnIdle: true}).query('CREATE DATABASE hosted');
  const pool = new pg.Pool(settings);
  await pool.query('CREATE SCHEMA shop');
  const warn = test.mock.method(process, 'emitWarning', () => {});
  async function migrate(schema, path) {
    await pool.query(`ALTER ROLE CURRENT_USER IN DATABASE hosted SET search_path = ${path}`);
    await new Rollcall({...new FakeServer().options, database: ADAPTERS.prisma(settings, {schema})}).migrate();
  }

  const hosts = '"$user", public, extensions';
  await migrate('shop', 'shop');
  await assert.rejects(migrate('shop', hosts), /schema shop.*ALTER ROLE/);
  await migrate('public', 'public');
  await migrate('public', hosts);
  assert.equal(warn.mock.callCount(), 0);
});
