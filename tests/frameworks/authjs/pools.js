// `prisma(client)` and the manual's adapters on pools with a timeout, or with a schema.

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
import {database as fromDrizzle} from '../../../build/authjs/dist/drizzle.js';
import {database as fromKnex} from '../../../build/authjs/dist/knex.js';
import {database as fromKysely} from '../../../build/authjs/dist/kysely.js';
import {stallCases} from '../../clients/stalls.mjs';

const ADAPTERS = {
  prisma: (settings, options) => prisma(new PrismaClient({adapter: new PrismaPg(new pg.Pool(settings), options)})),
  drizzle: settings => fromDrizzle(drizzle(new pg.Pool(settings))),
  kysely: settings => fromKysely(new Kysely({dialect: new PostgresDialect({pool: new pg.Pool(settings)})})),
  knex({Client, options}) {
    const db = knex({client: 'pg', connection: {options}, pool: {min: 0, max: 1, idleTimeoutMillis: 1000}});
    db.client.driver = {...pg, Client};
    return fromKnex(db);
  },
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
