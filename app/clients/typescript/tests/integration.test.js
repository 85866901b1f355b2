// Tests that `connect` compares the store and the options with Rollcall.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiError, ConnectRefused, Members, sqlite, Unavailable } from 'rollcall-client';
import { FakeServer } from 'rollcall-client/testing';
import { openDatabase, signUp, store } from './login-store.js';

const SHARED = ['admin', 'member'];

/**
 * Connects a customer whose only member has the role `held`, and returns the body of each request
 * that is no read. `failure` is the HTTP status with which each request for a role fails.
 */
async function connect({
  held = 'owner',
  fake = new FakeServer({ roles: SHARED }),
  failure,
  roles,
  settings,
} = {}) {
  const db = openDatabase();
  const writes = [];
  const members = new Members({
    ...fake.options,
    async fetch(url, init) {
      if (failure && url.includes('/roles/')) return Response.json({}, { status: failure });
      if (init.method !== 'GET') writes.push(JSON.parse(init.body));
      return fake.options.fetch(url, init);
    },
    timeoutMs: 100,
    database: sqlite(db),
    logins: store,
    roles: roles ?? ['admin', 'member'],
  });
  await members.migrate();
  store.addMember(db, 'maple', signUp(db, { email: 'ann@maple.example', verified: true }), [held]);
  try {
    assert.ok(await members.connect('maple', { settings }));
  } catch (error) {
    assert.deepEqual([writes, db.all('SELECT * FROM rollcall_customers')], [[], []]);
    throw error;
  }
  return writes;
}

test('a correct integration logs nothing', async (t) => {
  const log = t.mock.method(console, 'warn', () => {});
  await connect();
  await connect({ roles: ['_atlas:editor', 'admin', 'visitor'] });
  assert.equal(log.mock.callCount(), 0);
});

test('a missing owner is logged', async (t) => {
  const log = t.mock.method(console, 'warn', () => {});
  await connect({ held: 'OWNER' });
  assert.equal(log.mock.callCount(), 1);
  assert.match(log.mock.calls[0].arguments[0], /^Rollcall: maple: .*returns the roles \["OWNER"\]/);
});

test('a missing role is refused', async () => {
  const error = await connect({ roles: ['boss', 'admin', 'ADMIN', 'visitor'] }).catch((one) => one);
  assert.ok(error instanceof ConnectRefused && !('code' in error));
  assert.match(error.message, /lacks the roles \["ADMIN", "boss"\].*POST \/roles/);
});

test('unreadable roles fail the call', async () => {
  await assert.rejects(connect({ failure: 500 }), Unavailable);
  await assert.rejects(connect({ failure: 403 }), ApiError);
});

test('the fake server has the roles without set-up', async () => {
  await assert.doesNotReject(connect({ roles: ['boss', 'member'], fake: new FakeServer() }));
});

test('the default role is the last if it is shared', async () => {
  const defaultRole = async (options) => (await connect(options))[0].default_role;
  assert.equal(await defaultRole(), 'member');
  assert.equal(await defaultRole({ roles: ['admin', 'visitor'] }), undefined);
  assert.equal(await defaultRole({ settings: { default_role: 'admin' } }), 'admin');
  assert.equal(await defaultRole({ settings: { default_role: null } }), null);
});
