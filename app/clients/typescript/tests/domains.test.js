// Tests the option `domains` of `Members` against the fake server.
import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { Members, sqlite } from 'rollcall-client';
import { FakeServer } from 'rollcall-client/testing';

/**
 * Connects a customer and makes its directory live. Set the returned `lists.status` to make each
 * request for domains fail with that HTTP status.
 */
async function start(options = {}) {
  const fake = new FakeServer();
  const rows = new Map();
  const failures = [];
  const lists = { requests: 0, status: 0 };
  const members = new Members({
    ...fake.options,
    database: sqlite(new DatabaseSync(':memory:')),
    domains: true,
    async fetch(url, init) {
      if (url.endsWith('/domains')) {
        lists.requests += 1;
        if (lists.status) return Response.json({}, { status: lists.status });
      }
      return fake.options.fetch(url, init);
    },
    list: () => [...rows].map(([id, email]) => ({ id, email })),
    create: (db, { email }, owns) => (owns(email) ? email : null),
    changed(db, { id, open, email }, owns) {
      if (!open) rows.delete(id);
      else if (owns(email)) rows.set(id, email);
    },
    failed: (error) => failures.push(error),
    ...options,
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
  return { fake, members, link, acme, ann, deliver, rows, failures, lists };
}

test('`owns` compares the text after the first @, and folds only ASCII', async (t) => {
  const create = t.mock.fn(() => null);
  await start({ create });
  const [, , owns] = create.mock.calls[0].arguments;
  assert.equal(owns('Ann@BANK.example'), true);
  const others = ['a@ban\u212a.example', 'a@b@bank.example', 'a@x.bank.example', 'bank.example'];
  for (const email of [...others, '', null, undefined]) assert.equal(owns(email), false, email);
});

test('a new domain retries declined people and skipped renames', async () => {
  const { members, link, acme, ann, deliver, rows, failures } = await start();
  assert.match(link, /\?domains#/);
  ann.change({ email: 'ann@new.example' });
  acme.join({ email: 'bob@new.example' });
  acme.join({ email: 'guest@other.example' });
  await deliver();
  assert.deepEqual([...rows.values()], ['ann@bank.example']);
  acme.verify('new.example');
  await members.catchUp('acme');
  assert.deepEqual([...rows.values()], ['ann@new.example', 'bob@new.example']);
  assert.deepEqual(failures, []);
});

test('a failed fetch holds up neither leavers nor joiners', async () => {
  const { members, acme, ann, deliver, rows, failures, lists } = await start();
  Object.assign(lists, { requests: 0, status: 500 });
  ann.leave();
  await members.catchUp();
  assert.equal(rows.size, 0);
  acme.join({ email: 'bob@bank.example' });
  await deliver();
  assert.deepEqual([...rows.values()], ['bob@bank.example']);
  assert.deepEqual([lists.requests, failures.length], [1, 1]);
});

for (const domains of [undefined, false]) {
  test(`nothing changes if \`domains\` is ${domains}`, async (t) => {
    const callback = t.mock.fn(() => 'ann');
    const { link, lists } = await start({ domains, create: callback, changed: callback });
    const counts = callback.mock.calls.map((call) => call.arguments.length);
    assert.deepEqual([counts, lists.requests, link.includes('?')], [[2, 2], 0, false]);
  });
}

test('the fake refuses a name that Rollcall would', async () => {
  const { acme } = await start();
  for (const name of ['Acme.example', '@acme.example', 'acme', 'acme.example.']) {
    assert.throws(() => acme.verify(name), /lower-case/);
  }
});

test('an international domain covers both spellings, unless one is unsafe', async () => {
  const { fake, members, acme, rows } = await start();
  for (const [number, domain] of ['bäcker', 'xn--bcker-gra', '\u212Aacme', 'kacme'].entries()) {
    acme.join({ email: `${number}@${domain}.example` });
  }
  await fake.deliver(members.receive);
  // The second name encodes a Kelvin sign, and the third is no Punycode.
  for (const domain of ['xn--bcker-gra', 'xn--acme-ue8a', 'xn--9'])
    acme.verify(`${domain}.example`);
  await members.catchUp('acme');
  const admitted = ['0@bäcker.example', '1@xn--bcker-gra.example', 'ann@bank.example'];
  assert.deepEqual([...rows.keys()].sort(), admitted);
});
