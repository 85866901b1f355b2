// One set of cases for each adapter and driver: only the call fails, and the pool loses nothing.
// The variable DRIVERS is a pattern that selects among those of drivers.js.

import assert from 'node:assert/strict';
import {EventEmitter} from 'node:events';
import {after, before, describe, it, mock} from 'node:test';
import {drizzle as onMysql} from 'drizzle-orm/mysql-proxy';
import {drizzle as onProxy} from 'drizzle-orm/pg-proxy';
import {drizzle as onSqlite} from 'drizzle-orm/sqlite-proxy';
import pg from 'pg';
import {drizzle, Members} from 'rollcall-client';
import {FakeServer} from 'rollcall-client/testing';
import {EMBEDDED, NETWORKED} from './drivers.js';
import {Wire} from './wire.js';

const TABLES = [
  'CREATE TABLE members (id text PRIMARY KEY)',
  'CREATE TABLE seats (member text REFERENCES members DEFERRABLE INITIALLY DEFERRED)',
];
const LIMIT = {timeout: 60_000};
const {emit} = EventEmitter.prototype;
mock.method(console, 'warn', () => {}); // No customer has an owner.
const main = new pg.Pool({allowExitOnIdle: true});

/** An application with one live customer, whose `addMember` ends by calling `fault` for Bob. A login's id is its email. */
class Application {
  static #count = 0;
  name = `customer-${Application.#count++}`;
  fake = new FakeServer();
  failures = [];
  /** @type {((db: object) => unknown) | null} */
  fault = null;

  /** @param {import('rollcall-client').Database<object>} database */
  constructor(database) {
    this.database = database;
    this.members = new Members({
      ...this.fake.options, database,
      roles: ['member'],
      logins: {
        members: async db => (await this.run(db, 'SELECT id FROM members')).map(({id}) => this.rowOf(id, true)),
        login: async (db, _org, id) => this.rowOf(id, (await this.run(db, 'SELECT id FROM members WHERE id = ?', id)).length > 0),
        holders: () => [],
        addLogin: (_db, _org, email) => email,
        addMember: async (db, _org, id) => {
          await this.add(db, id);
          if (id.startsWith('bob@')) await this.fault?.(db);
        },
        removeMember: (db, _org, id) => this.run(db, 'DELETE FROM members WHERE id = ?', id),
        setEmail() {},
        setRoles() {},
        endCredentials() {},
      },
      failed: error => this.failures.push(error),
    });
  }

  rowOf = (id, isMember) =>
    ({id, email: id, name: null, verified: true, staff: false, roles: isMember ? {[this.name]: ['member']} : {}});
  run = (db, sql, ...values) => this.database.query(db, sql, values);
  /** An adapter without `borrow` reads in a transaction. */
  borrow = work => this.database.borrow?.(work) ?? this.database.transaction(work);
  add = (db, id) => this.run(db, 'INSERT INTO members VALUES (?)', id);
  join = name => this.fake.customer(this.name).join({email: `${name}@example.com`});
  deliver = () => this.fake.deliver(this.members.receive);
  catchUp = () => this.members.catchUp(this.name);

  async goLive() {
    await this.database.transaction(db => this.run(db, 'DELETE FROM members'));
    await this.members.migrate();
    await this.members.connect(this.name);
    this.fake.customer(this.name).verify('example.com');
    this.fake.customer(this.name).goLive();
    await this.catchUp();
    this.ann = this.join('ann');
    await this.deliver();
  }

  /** @param {string[]} names */
  async has(...names) {
    const rows = await this.borrow(db => this.run(db, 'SELECT id FROM members ORDER BY id'));
    assert.deepEqual(rows.map(({id}) => id.split('@')[0]), names);
  }
}

/** @param {(name: string, body: (app: Application) => Promise<void>) => void} test */
function callbackCases(test) {
  const faults = {
    'throws': () => Promise.reject(Object.assign(new Error('No mail server.'), {syscall: 'connect'})),
    'violates a constraint': (app, db) => app.add(db, 'ann@example.com'),
  };
  for (const [name, fault] of Object.entries(faults)) test(`rolls back only a callback that ${name}`, async app => {
    app.fault = db => fault(app, db);
    app.join('bob');
    app.join('eve');
    await app.deliver();
    await app.has('ann', 'eve');
    assert.ok(app.failures.length > 0);
    app.fault = null;
    await app.catchUp();
    await app.has('ann', 'bob', 'eve');
  });

  test('reports a failed commit', async app => {
    await assert.rejects(app.database.transaction(async db => {
      await app.add(db, 'lost');
      await app.run(db, 'INSERT INTO seats VALUES (?)', 'nobody');
    }), error => /foreign ?key/i.test(`${error} ${error.cause}`));
    await app.has('ann');
  });

  test('keeps the names of columns', async app => {
    const [row] = await app.database.transaction(db => app.run(db, 'SELECT id AS member_id FROM members'));
    assert.deepEqual(Object.keys(row), ['member_id']);
  });
}

/** @param {Parameters<typeof callbackCases>[0]} test @param {Wire} wire */
function connectionCases(test, wire) {
  const statements = {BEGIN: /begin|start trans/i, 'a write': /INTO members/, COMMIT: /commit\b/i};
  for (const [how, verb] of [['end', 'closed'], ['resetAndDestroy', 'reset']]) {
    for (const [name, pattern] of Object.entries(statements)) test(`survives a connection that is ${verb} at ${name}`, async app => {
      await wire.cut(); // A prepared statement would be sent without its text.
      wire.plan = {pattern, how};
      await assert.rejects(app.database.transaction(db => app.add(db, 'lost')));
      await app.has('ann');
    });

    test(`survives a connection that is ${verb} at a read`, async app => {
      wire.plan = {pattern: /SELECT 7/, how};
      await assert.rejects(app.borrow(db => app.run(db, 'SELECT 7')));
    });

    test(`survives a connection that is ${verb} at ROLLBACK`, async app => {
      await wire.cut();
      wire.plan = {pattern: /rollback/i, how};
      await assert.rejects(app.database.transaction(() => Promise.reject(new Error('No.'))));
    });
  }

  const terminate = (app, db) => app.run(db, 'SELECT pg_terminate_backend(pg_backend_pid())');
  const faults = {
    'its backend is terminated': terminate,
    'it waits for something else': () => wire.cut(),
    'it goes on writing': (app, db) => wire.cut().then(() => app.add(db, 'lost')),
  };
  for (const [name, fault] of Object.entries(faults)) test(`repeats a callback that loses its connection while ${name}`, async app => {
    app.fault = db => fault(app, db);
    app.join('bob');
    await assert.rejects(app.deliver());
    app.fault = null;
    await app.has('ann');
    await app.deliver();
    await app.has('ann', 'bob');
  });

  for (const next of ['borrow', 'transaction']) test(`lets the next \`${next}\` succeed after a terminated statement`, async app => {
    await assert.rejects(app.database.transaction(db => terminate(app, db)));
    assert.deepEqual(await (next === 'borrow' ? app : app.database)[next](db => app.run(db, 'SELECT 1 AS one')), [{one: 1}]);
  });

  test('survives the loss of an idle connection', () => wire.cut());
}

const drivers = Object.entries({...NETWORKED, ...EMBEDDED}).filter(([name]) => name.match(process.env.DRIVERS));
for (const [driver, open] of drivers) describe(driver, () => {
  const wire = new Wire();
  let opened;

  before(async () => {
    await main.query(`CREATE DATABASE "${driver}"`);
    // If this one connection leaks, the next call hangs.
    opened = await open({...await wire.listen(), database: driver, max: 1});
    for (const sql of TABLES)
      await opened.database.transaction(db => opened.database.query(db, sql, []));
  });
  after(() => opened.close(), LIMIT);

  const test = (name, body) => it(name, LIMIT, async () => {
    const app = new Application(opened.database);
    await app.goLive();
    await body(app);
    assert.equal(wire.plan, null);

    app.ann.leave();
    await app.deliver();
    const left = db => app.run(db, 'SELECT id FROM members WHERE id = ?', 'ann@example.com');
    assert.deepEqual(await app.borrow(left), []);
    assert.equal(EventEmitter.prototype.emit, emit);
  });
  callbackCases(test);
  if (driver in NETWORKED) connectionCases(test, wire);
});

it('names the drivers of Drizzle that work', async () => {
  for (const open of [onMysql, onProxy, onSqlite]) {
    const {members} = new Application(drizzle(open(async () => ({rows: []}))));
    await assert.rejects(members.migrate(), /node-postgres.*postgres-js/);
  }
});
