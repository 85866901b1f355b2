// What the adapters touch besides public interfaces: the pool's listeners, and private fields.

import assert from 'node:assert/strict';
import {EventEmitter} from 'node:events';
import {it} from 'node:test';
import {PrismaNeon} from '@prisma/adapter-neon';
import {PrismaClient} from '@prisma/client';
import {drizzle as onPg} from 'drizzle-orm/node-postgres';
import {withReplicas} from 'drizzle-orm/pg-core';
import {drizzle as onPostgresJs} from 'drizzle-orm/postgres-js';
import {drizzle as version1OnPg} from 'drizzle-orm-1/node-postgres';
import {withReplicas as version1WithReplicas} from 'drizzle-orm-1/pg-core';
import {drizzle as version1OnPostgresJs} from 'drizzle-orm-1/postgres-js';
import pg from 'pg';
import postgresJs from 'postgres';
import {kysely, prisma} from 'rollcall-client';
import {kyselyOn, prismaOn} from './drivers.js';
import {NeonPool} from './neon.js';
import {Wire} from './wire.js';

const settings = {...await new Wire().listen(), database: 'postgres'};

/** @param {import('node:test').TestContext} test @param {typeof pg.Pool} [Pool] */
function poolFor(test, Pool = pg.Pool) {
  const pool = new Pool(settings);
  test.after(() => pool.end());
  return pool;
}

/** Runs simultaneous first transactions, and a later one. @param {import('rollcall-client').Database<object>} database */
async function use(database) {
  const read = () => database.transaction(db => database.query(db, 'SELECT 1 AS one', []));
  await Promise.all([read(), read()]);
  assert.deepEqual(await read(), [{one: 1}]);
}

/** Returns true if the work replaces `EventEmitter.prototype.emit`, even for a moment. @param {() => Promise<void>} work */
async function replacesEmit(work) {
  const original = Object.getOwnPropertyDescriptor(EventEmitter.prototype, 'emit');
  let emit = original.value;
  let isReplaced = false;
  Object.defineProperty(EventEmitter.prototype, 'emit', {
    get: () => emit,
    set(value) {
      isReplaced = true;
      emit = value;
    },
  });
  try {
    await work();
    return isReplaced;
  } finally {
    Object.defineProperty(EventEmitter.prototype, 'emit', original);
  }
}

for (const [adapt, open] of [[kysely, kyselyOn], [prisma, prismaOn]]) {
  it(`\`${adapt.name}\` patches nothing global`, async test => {
    const pool = poolFor(test);
    assert.equal(await replacesEmit(() => use(adapt(open(pool), {pool}))), false);
  });

  it(`\`${adapt.name}\` guards the given pool before its own first use`, test => {
    const pool = poolFor(test);
    adapt(open(pool), {pool});
    assert.equal(pool.listenerCount('error'), 1);
  });

  it(`\`${adapt.name}\` demands the pool at the start`, test => {
    const db = open(poolFor(test));
    const message = new RegExp(`${adapt.name}\\(\\w+, \\{ pool \\}\\)`);
    assert.throws(() => adapt(db), {name: 'TypeError', message});
    assert.throws(() => adapt(db, {}), {name: 'TypeError', message});
  });

  it(`\`${adapt.name}\` refuses an option \`pool\` that is no pool`, test => {
    const db = open(poolFor(test));
    assert.throws(() => adapt(db, {pool: new pg.Client(settings)}), /must be a Pool/);
  });
}

it('demands the pool of Prisma on Neon too', () => {
  const client = new PrismaClient({adapter: new PrismaNeon(settings)});
  assert.throws(() => prisma(client), /prisma\(client, \{ pool \}\)/);
});

it('reads no private field of Prisma if it is given the pool', async test => {
  const pool = poolFor(test);
  const client = prismaOn(pool);
  const names = [];
  const watched = new Proxy({}, {
    get(_, name) {
      names.push(name);
      return typeof client[name] === 'function' ? client[name].bind(client) : client[name];
    },
  });
  await use(prisma(watched, {pool}));
  assert.deepEqual(names.filter(name => !name.startsWith('$')), []);
});

// An adapter may lose a protection silently if a private field is renamed. These tests name each field.

it('finds the private field of Prisma that prisma.ts reads without the pool', test => {
  assert.equal(prismaOn(poolFor(test))._engineConfig.adapter.adapterName, '@prisma/adapter-pg');
});

for (const [name, Pool] of Object.entries({pg: pg.Pool, Neon: NeonPool})) {
  it(`finds the private fields of the pool of ${name} that pools.ts uses`, async test => {
    const pool = poolFor(test, Pool);
    const client = await pool.connect();
    client.release();
    assert.ok(pool._clients.includes(client));
    assert.equal(typeof pool._pulseQueue, 'function');
    pool._remove(client);
    assert.equal(pool.totalCount, 0);
  });
}

const DRIZZLES = {
  'Drizzle': [onPg, onPostgresJs, withReplicas],
  'Drizzle 1': [version1OnPg, version1OnPostgresJs, version1WithReplicas],
};
for (const [name, [openPg, openPostgresJs, replicate]] of Object.entries(DRIZZLES)) {
  it(`finds the private fields of ${name} that drizzle.ts uses`, async test => {
    const pool = poolFor(test);
    const db = openPg({client: pool});
    assert.equal(db.dialect.escapeParam(0), '$1');
    assert.equal(db.session.client, pool);
    assert.equal(typeof db.session.transaction, 'function');
    assert.equal(replicate(db, [openPg.mock()]).$primary, db);

    const client = postgresJs({...settings, transform: postgresJs.camel});
    test.after(() => client.end());
    const other = openPostgresJs({client});
    assert.equal(other.session.constructor[Symbol.for('drizzle:entityKind')], 'PostgresJsSession');
    assert.equal(typeof other.session.client.options.transform.column.from, 'function');
    assert.equal(await other.transaction(async open => typeof open.session.client.savepoint), 'function');
  });
}

for (const folder of ['drizzle-orm', 'drizzle-orm-1']) {
  it(`finds the names by which drizzle.ts knows the drivers of ${folder} that have no transactions`, async () => {
    const drivers = {'neon-http': 'NeonHttpSession', 'pg-proxy': 'PgRemoteSession', 'xata-http': 'XataHttpSession'};
    for (const [driver, name] of Object.entries(drivers)) {
      const sessions = await import(`${folder}/${driver}/session`);
      assert.equal(sessions[name][Symbol.for('drizzle:entityKind')], name);
    }
  });
}
