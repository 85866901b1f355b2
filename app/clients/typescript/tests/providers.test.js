// Tests the providers that `connect` accepts, against the fake server.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Members, sqlite } from 'rollcall-client';
import { FakeServer } from 'rollcall-client/testing';
import { openDatabase, store } from './login-store.js';

test('a customer who sends files gets a link and members', async () => {
  const fake = new FakeServer();
  const members = new Members({
    ...fake.options,
    database: sqlite(openDatabase()),
    logins: store,
    roles: ['member'],
  });
  await members.migrate();
  assert.match(await members.connect(42, { provider: 'file' }), /\/setup/);
  const maple = fake.customer(42);
  maple.verify('maple.example');
  maple.goLive();
  await members.catchUp();
  maple.join({ email: 'ann@maple.example', key: '101' });
  await fake.deliver(members.receive);
  assert.deepEqual(Object.keys(await members.profiles(42)), ['1']);
});
