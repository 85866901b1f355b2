// Tests how `Members` sends reports and deletes placeholder users, against the fake server.
// `Members` creates those users for existing members before the directory goes live.
import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { Members, sqlite } from 'rollcall-client';
import { FakeServer } from 'rollcall-client/testing';

/** Connects a customer that has these members. Its directory is not yet live. */
async function start(names, options = {}) {
  const fake = new FakeServer();
  const rows = new Map(names.map((id) => [id, { id, email: `${id}@acme.example` }]));
  const failures = [];
  const members = new Members({
    ...fake.options,
    database: sqlite(new DatabaseSync(':memory:')),
    list: () => [...rows.values()],
    create: () => null,
    changed: (db, { id, open }) => open || rows.delete(id),
    failed: (error) => failures.push(error),
    ...options,
  });
  await members.migrate();
  await members.connect('acme', { provider: 'okta' });
  async function run() {
    await fake.deliver(members.receive);
    await members.catchUp();
    assert.deepEqual(failures, []);
  }
  async function get(path) {
    const { url, fetch } = fake.options;
    const response = await fetch(`${url}/directories/acme/${path}`, { method: 'GET' });
    return JSON.parse(await response.text());
  }
  return { members, acme: fake.customer('acme'), rows, run, get };
}

test('a person who is renamed to a listed email keeps that member', async () => {
  const { acme, rows, run } = await start(['liz', 'forgotten'], { report: true });
  acme.join({ email: 'elizabeth@acme.example' }).change({ email: 'liz@acme.example' });
  await run();
  acme.goLive();
  await run();
  assert.deepEqual([...rows.keys()], ['liz']);
});

test('one run withdraws more announcements than a page has', async () => {
  const names = Array.from({ length: 1002 }, (_, index) => `m${index}`);
  const { rows, run, get } = await start(names, { report: true });
  for (const name of names.slice(1)) rows.get(name).keep = true;
  await run();
  const listed = (await get('announcements')).map(({ email }) => email);
  await run();
  assert.deepEqual([listed, rows.size], [['m0@acme.example'], names.length]);
});

test('the job reports its counts, and `disconnect` ends them', async () => {
  const { members, acme, run, get } = await start(['ann', 'bob'], { report: true });
  acme.join({ email: 'ann@acme.example' }).leave();
  await run();
  const { newest, received, ...report } = await get('report');
  assert.ok(Date.parse(received) <= Date.now());
  assert.deepEqual(report, { connected: true, sequence: newest, remaining: 0, unmanaged: 1 });
  await members.disconnect('acme');
  assert.equal((await get('report')).connected, false);
});
