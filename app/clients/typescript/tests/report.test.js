// Tests the option `report` of `Members` against the fake server.
import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { Members, sqlite } from 'rollcall-client';
import { FakeServer } from 'rollcall-client/testing';

/** Each report takes so many seconds. Returns the number of reports that the first run sends. */
async function reportSlowly(t, seconds) {
  const fake = new FakeServer();
  const reported = [];
  const now = performance.now.bind(performance);
  const clock = t.mock.method(performance, 'now', () => now() + 1000 * seconds * reported.length);
  const members = new Members({
    ...fake.options,
    database: sqlite(new DatabaseSync(':memory:')),
    report: true,
    fetch(url, init) {
      if (init.method === 'PUT' && url.endsWith('/report')) reported.push(url);
      return fake.options.fetch(url, init);
    },
    list: () => [],
    create: () => null,
    changed() {},
  });
  await members.migrate();
  for (const name of ['acme', 'birch', 'cedar']) {
    await members.connect(name, { provider: 'okta' });
    fake.customer(name).goLive();
  }
  await fake.deliver(members.receive);
  reported.length = 0;

  await members.catchUp();
  const sent = reported.length;
  await members.catchUp();
  await members.catchUp();
  assert.deepEqual([reported.length, new Set(reported).size], [3, 3]);
  clock.mock.restore();
  return sent;
}

test('a run reports for a minute, and leaves the rest to the next', async (t) => {
  assert.equal(await reportSlowly(t, 55), 2);
  assert.equal(await reportSlowly(t, 61), 1);
});
