// Tests verified domains against the fake server.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Members, sqlite } from 'rollcall-client';
import { FakeServer } from 'rollcall-client/testing';
import { openDatabase, store } from './login-store.js';

/**
 * Connects a customer and makes its directory live. Set the returned `lists.status` to make each
 * request for domains fail with that HTTP status.
 */
async function start() {
  const fake = new FakeServer();
  const db = openDatabase();
  const emails = () => store.members(db, 'acme').map(({ email }) => email);
  const failures = [];
  const lists = { requests: 0, status: 0 };
  const members = new Members({
    ...fake.options,
    database: sqlite(db),
    logins: store,
    roles: ['member'],
    async fetch(url, init) {
      if (url.endsWith('/domains')) {
        lists.requests += 1;
        if (lists.status) return Response.json({}, { status: lists.status });
      }
      return fake.options.fetch(url, init);
    },
    failed: (error) => failures.push(error),
  });
  await members.migrate();
  const link = await members.connect('acme', { provider: 'okta' });
  const acme = fake.customer('acme');
  acme.verify('bank.example');
  acme.goLive();
  await members.catchUp();
  const ann = acme.join({ email: 'ann@bank.example' });
  const deliver = () => fake.deliver(members.receive);
  await deliver();
  return { fake, members, link, acme, ann, deliver, emails, failures, lists };
}

test('a domain is the text after the first @, and only ASCII is folded', async () => {
  const { acme, deliver, emails } = await start();
  const others = ['a@ban\u212a.example', 'a@b@bank.example', 'a@x.bank.example', 'bank.example'];
  for (const email of [...others, 'Bob@BANK.example']) acme.join({ email });
  await deliver();
  assert.deepEqual(emails(), ['ann@bank.example', 'bob@bank.example']);
});

test('a new domain retries declined people and skipped renames', async () => {
  const { members, link, acme, ann, deliver, emails, failures } = await start();
  assert.match(link, /\?domains#/);
  ann.change({ email: 'ann@new.example' });
  acme.join({ email: 'bob@new.example' });
  acme.join({ email: 'guest@other.example' });
  await deliver();
  assert.deepEqual(emails(), ['ann@bank.example']);
  acme.verify('new.example');
  await members.catchUp('acme');
  assert.deepEqual(emails(), ['ann@new.example', 'bob@new.example']);
  assert.deepEqual(failures, []);
});

test('a failed fetch holds up neither leavers nor joiners', async () => {
  const { members, acme, ann, deliver, emails, failures, lists } = await start();
  Object.assign(lists, { requests: 0, status: 500 });
  ann.leave();
  await members.catchUp();
  assert.deepEqual(emails(), []);
  acme.join({ email: 'bob@bank.example' });
  await deliver();
  assert.deepEqual(emails(), ['bob@bank.example']);
  assert.deepEqual([lists.requests, failures.length], [1, 1]);
});

test('the fake refuses a name that Rollcall would', async () => {
  const { acme } = await start();
  for (const name of ['Acme.example', '@acme.example', 'acme', 'acme.example.']) {
    assert.throws(() => acme.verify(name), /lower-case/);
  }
});

test('an international domain covers both spellings, unless one is unsafe', async () => {
  const { fake, members, acme, emails } = await start();
  for (const [number, domain] of ['bäcker', 'xn--bcker-gra', '\u212Aacme', 'kacme'].entries()) {
    acme.join({ email: `${number}@${domain}.example` });
  }
  await fake.deliver(members.receive);
  // The second name encodes a Kelvin sign, and the third is no Punycode.
  for (const domain of ['xn--bcker-gra', 'xn--acme-ue8a', 'xn--9'])
    acme.verify(`${domain}.example`);
  await members.catchUp('acme');
  const admitted = ['0@bäcker.example', '1@xn--bcker-gra.example', 'ann@bank.example'];
  assert.deepEqual(emails().sort(), admitted);
});
