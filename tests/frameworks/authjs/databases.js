// The adapters for Prisma, Drizzle, Kysely and Knex, and the printed ones for TypeORM and Sequelize, on the real packages.

import assert from 'node:assert/strict';
import {once} from 'node:events';
import {createServer} from 'node:http';
import {buffer} from 'node:stream/consumers';
import {after, before, describe, it} from 'node:test';
import {setTimeout} from 'node:timers/promises';
import {PrismaPg} from '@prisma/adapter-pg';
import {PrismaClient} from '@prisma/client';
import {drizzle} from 'drizzle-orm/node-postgres';
import {drizzle as onPostgresJs} from 'drizzle-orm/postgres-js';
import knex from 'knex';
import {CamelCasePlugin, Kysely, PostgresDialect} from 'kysely';
import pg from 'pg';
import postgresJs from 'postgres';
import {drizzle as adaptDrizzle, postgres, prisma, Rollcall, Unavailable} from 'rollcall-client';
import {Sequelize} from 'sequelize';
import {DataSource} from 'typeorm';
import {at, provider, replace, send} from '../../console/stack.js';
import {adaptersOn} from './adapters.js';
import {sequelize, typeorm} from './printed.js';

const ISSUER = 'https://idp.example';
const ADAPTERS = {
  prisma: pool => prisma(new PrismaClient({adapter: new PrismaPg(pool)}), {pool}),
  async typeorm(pool) {
    const db = new DataSource({type: 'postgres', database: pool.options.database});
    after(() => db.destroy());
    return typeorm(await db.initialize());
  },
  sequelize(pool) {
    const db = new Sequelize({dialect: 'postgres', host: process.env.PGHOST, database: pool.options.database, logging: false});
    after(() => db.close());
    return sequelize(db);
  },
  postgresjs(pool) {
    const client = postgresJs({database: pool.options.database, transform: postgresJs.camel, onnotice() {}});
    after(() => client.end());
    return adaptDrizzle(onPostgresJs(client));
  },
  ...adaptersOn({
    drizzle,
    kysely: pool => ({db: new Kysely({dialect: new PostgresDialect({pool}), plugins: [new CamelCasePlugin()]}), pool}),
    knex(pool) {
      const db = knex({client: 'pg', connection: {database: pool.options.database}});
      after(() => db.destroy());
      return db;
    },
  }),
};

/** @param {string} database */
const poolOf = database => new pg.Pool({database, allowExitOnIdle: true});

/** @param {() => unknown} condition */
async function until(condition) {
  const deadline = Date.now() + 60_000;
  while (!await condition()) {
    assert.ok(Date.now() < deadline, `Still false: ${condition}`);
    await setTimeout(50);
  }
}

/** Returns the columns and indexes of the library's tables. @param {pg.Pool} pool */
async function schemaOf(pool) {
  const {rows} = await pool.query(`
    SELECT indexdef FROM pg_indexes WHERE tablename ~ '^rollcall_' UNION
    SELECT concat_ws(' ', table_name, ordinal_position, column_name, data_type, is_nullable)
    FROM information_schema.columns WHERE table_name ~ '^rollcall_' ORDER BY 1`);
  return rows;
}

const main = poolOf('postgres');
for (const name of ['plain', ...Object.keys(ADAPTERS)])
  await main.query(`CREATE DATABASE ${name}`);
const {token} = await send('POST', '/tokens', {name: 'app', role: 'admin'});

for (const [customer, adapt] of Object.entries(ADAPTERS)) describe(customer, async () => {
  const pool = customer === 'prisma' ? main : poolOf(customer);
  const database = await adapt(pool);
  // An adapter without `borrow` reads in a transaction.
  const borrow = work => database.borrow?.(work) ?? database.transaction(work);
  const server = createServer();
  const failures = [];
  const options = {
    url: at, token, database, tickets: true, provision: true, timeoutMs: 60_000,
    async create(db, {email}) {
      await database.query(db, 'INSERT INTO people VALUES (?)', [email]);
      return email;
    },
    failed: (error, {email}) => failures.push(email),
  };
  const rollcall = new Rollcall(options);
  const emailOf = name => `${name}@example.com`;
  const admit = (name, enter) => rollcall.admit(customer, {iss: ISSUER, sub: name}, enter);
  const accountOf = name => rollcall.get(customer, emailOf(name));
  const assign = name => scim('POST', '/Users', {userName: emailOf(name), externalId: name});
  let scim;
  let webhook;

  before(async () => {
    await pool.query('CREATE TABLE people (email text PRIMARY KEY)');
    await rollcall.migrate();
    await rollcall.connect(customer, {issuer: ISSUER, provider: 'okta'});
    scim = await provider(customer);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const url = `http://127.0.0.1:${server.address().port}`;
    server.on('request', async (request, response) => {
      const {secret} = await webhook;
      await new Rollcall({...options, secret}).receive(await buffer(request), request.headers);
      response.end();
    });
    webhook = send('POST', '/webhooks', {url, sync: true, directory: customer});
    await webhook;
    await assign('ann');
    await send('PATCH', `/directories/${customer}`, {live: true});
    await until(() => accountOf('ann'));
  });
  after(() => server.close());

  it('has the same schema as `postgres(pool)` after `migrate`', async () => {
    const plain = poolOf('plain');
    await new Rollcall({...options, database: postgres(plain)}).migrate();
    assert.deepEqual(await schemaOf(pool), await schemaOf(plain));
  });

  it('follows a person from simultaneous sign-ins to the erasure', async () => {
    const {id} = await assign('bob');
    const [{ticket}] = await Promise.all(Array.from({length: 12}, () => admit('bob')));
    const group = await scim('POST', '/Groups', {displayName: 'Who?', members: [{value: id}]});
    await until(async () => (await rollcall.valid(ticket)).groups.includes(group.id));
    await scim('PATCH', `/Users/${id}`, replace('active', false));
    await until(async () => await rollcall.valid(ticket) === null);
    await assert.rejects(admit('bob'), {reason: 'inactive'});
    await scim('DELETE', `/Users/${id}?erase=true`);
    await until(async () => (await accountOf('bob')).erased);
  });

  it('rolls back only the callback whose statement fails', async () => {
    await pool.query('INSERT INTO people VALUES ($1)', [emailOf('taken')]);
    await assign('taken');
    await assign('next');
    await until(() => accountOf('next'));
    assert.deepEqual([...new Set(failures)], [emailOf('taken')]);
    await pool.query('DELETE FROM people WHERE email = $1', [emailOf('taken')]);
    await rollcall.catchUp(customer);
    assert.ok(await accountOf('taken'));
  });

  it('stops waiting for a lock, and leaves the transaction usable', async () => {
    const hasty = new Rollcall({...options, lockTimeoutMs: 500});
    await admit('ann', () => database.transaction(async db => {
      await assert.rejects(hasty.within(db).add(customer, 'late'), Unavailable);
      assert.deepEqual(await database.query(db, 'SELECT 1 AS one', []), [{one: 1}]);
    }));
  });

  it('reports an SQL error that a callback has caught', async () => {
    const swallow = db => database.query(db, 'SELECT 1 / 0', []).catch(() => {});
    await assert.rejects(admit('ann', swallow), /caught an SQL error/);
  });

  it('reports a failed commit, and stores the next write', async () => {
    await pool.query('CREATE TABLE seats (name text UNIQUE DEFERRABLE INITIALLY DEFERRED)');
    const twice = db => database.query(db, 'INSERT INTO seats VALUES (?), (?)', ['ann', 'ann']);
    const isViolation = error => /unique ?constraint/i.test(`${error} ${error.cause}`);
    await assert.rejects(database.transaction(twice), isViolation);
    await assert.rejects(admit('ann', twice), isViolation);
    await borrow(db => database.query(db, 'INSERT INTO seats VALUES (?)', ['next']));
    assert.deepEqual((await pool.query('TABLE seats')).rows, [{name: 'next'}]);
    const open = "SELECT FROM pg_locks WHERE relation = 'seats'::regclass";
    assert.equal((await pool.query(open)).rowCount, 0);
  });

  if (database.borrow) it('refuses `within` outside a transaction', async () => {
    await assert.rejects(database.borrow(db => rollcall.within(db).add(customer, 'loose')), /open transaction/);
  });
});
