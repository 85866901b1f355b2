// Tests that `connect` warns of a store or options that do not fit Rollcall.
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { Members, sqlite } from 'rollcall-client';
import { FakeServer } from 'rollcall-client/testing';
import { openDatabase, signUp, store } from './login-store.js';

const SHARED = [{ name: 'admin' }, { name: 'member' }];

/**
 * Connects a customer whose only member has the given role, and returns the log's lines. The fake
 * has no shared roles, so `shared` is the answer for them, unless it is false.
 */
async function connect(role, { shared = SHARED, ...options } = {}) {
  const fake = new FakeServer();
  const db = openDatabase();
  const errors = [];
  const members = new Members({
    ...fake.options,
    async fetch(url, init) {
      if (shared === false || !String(url).endsWith('/roles')) return fake.options.fetch(url, init);
      return Response.json(shared);
    },
    database: sqlite(db),
    logins: store,
    roles: ['admin', 'member'],
    failed: (error) => errors.push(error),
    ...options,
  });
  await members.migrate();
  store.addMember(db, 'maple', signUp(db, { email: 'ann@maple.example', verified: true }), [role]);
  const log = mock.method(console, 'warn', () => {});
  assert.ok(await members.connect('maple', { provider: 'okta' }));
  const lines = log.mock.calls.map((call) => call.arguments.join(' '));
  log.mock.restore();
  assert.deepEqual(errors, []);
  return lines;
}

test('a correct integration logs nothing', async () => {
  assert.deepEqual(await connect('owner'), []);
  assert.deepEqual(await connect('owner', { roles: ['_atlas:editor', 'admin', 'visitor'] }), []);
  assert.deepEqual(await connect('owner', { roles: ['admin', 'guest'], publicMembers: true }), []);
});

test('each problem has one warning', async () => {
  const roles = ['boss', 'admin', 'ADMIN', 'visitor'];
  const lines = await connect('OWNER', { roles, guest: 'visitor' });
  assert.equal(lines.length, 3);
  assert.match(lines[0], /^Rollcall: maple: .*returns the roles \["OWNER"\]/);
  assert.match(lines[1], /has \["ADMIN", "boss"\], but .* are \["admin", "member"\]/);
  assert.match(lines[2], /default role "visitor"/);
});

test('a contractor counts as a guest', async () => {
  const [line] = await connect('owner', { roles: ['admin', 'contractor'] });
  assert.match(line, /default role "contractor"/);
});

test('the fake server causes no warning', async () => {
  assert.deepEqual(await connect('owner', { roles: ['boss', 'member'], shared: false }), []);
});

test('a malformed list of roles skips only its comparison', async () => {
  for (const shared of [{}, [{}], null]) {
    const lines = await connect('admin', { roles: ['boss', 'member'], shared });
    assert.equal(lines.length, 1);
    assert.match(lines[0], /nobody with the role/);
  }
});
