// Tests `profiles` with a `LoginStore`, against the fake server.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Members, sqlite, Unavailable } from 'rollcall-client';
import { FakeServer } from 'rollcall-client/testing';
import { openDatabase, signUp, store } from './login-store.js';

const ENTERPRISE = 'urn:ietf:params:scim:schemas:extension:enterprise:2.0:User';

test('profiles have the declared attributes and the login of the manager', async () => {
  const fake = new FakeServer({ attributes: ['costCenter', 'manager'] });
  const db = openDatabase();
  const members = new Members({
    ...fake.options,
    database: sqlite(db),
    logins: store,
    roles: ['member'],
  });
  await members.migrate();
  signUp(db, { email: 'stranger@other.example' });
  await members.connect(42, { provider: 'okta' });
  const maple = fake.customer(42);
  maple.verify('maple.example');
  maple.goLive();
  await members.catchUp();
  const attributes = { [ENTERPRISE]: { costCenter: '4711', manager: { value: 'key-of-bob' } } };
  maple.join({ email: 'ann@maple.example', attributes });
  const bob = maple.join({ email: 'bob@maple.example', key: 'key-of-bob' });
  await fake.deliver(members.receive);
  assert.deepEqual(await members.profiles(42), {
    2: { attributes: { costCenter: '4711' }, manager: '3' },
    3: { attributes: { costCenter: null }, manager: null },
  });

  bob.leave();
  assert.deepEqual(await members.profiles(42), {
    2: { attributes: { costCenter: '4711' }, manager: null },
  });
  fake.down = true;
  await assert.rejects(members.profiles(42), Unavailable);
});
