// Tests the option `report` of `Members` against the fake server.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ApiError } from 'rollcall-client';
import { Shop } from './shop.js';

const OTHER_APPLICATION = {
  type: 'https://rollcall.invalid/other-application',
  detail: 'Switch off.',
};

/** Each report takes so many seconds. Returns the number of reports that the first run sends. */
async function reportSlowly(t, seconds) {
  const shop = await Shop.open();
  for (const name of ['acme', 'birch', 'cedar']) (await shop.connect(name)).goLive();
  const reported = [];
  shop.edit = (method, path) => void (method === 'PUT' && reported.push(path));
  const clock = t.mock.method(performance, 'now', () => 1000 * seconds * reported.length);

  await shop.run();
  const sent = reported.length;
  await shop.run();
  await shop.run();
  assert.deepEqual([reported.length, new Set(reported).size], [3, 3]);
  clock.mock.restore();
  return sent;
}

test('a run reports for a minute, and leaves the rest to the next', async (t) => {
  assert.equal(await reportSlowly(t, 55), 2);
  assert.equal(await reportSlowly(t, 61), 1);
});

test('the job reports its counts, and `disconnect` ends them', async () => {
  const shop = await Shop.open();
  for (const name of ['ann', 'bob']) shop.invite('acme', name);
  (await shop.connect('acme')).join({ email: 'ann@acme.example' }).leave();
  await shop.run();
  const { newest, received, ...report } = await shop.ask('GET', '/directories/acme/report');
  assert.ok(Date.parse(received) <= Date.now());
  assert.deepEqual(report, {
    connected: true,
    sequence: newest,
    remaining: 0,
    unmanaged: 1,
    people: [],
    totals: {},
  });
  await shop.members.disconnect('acme');
  assert.equal((await shop.ask('GET', '/directories/acme/report')).connected, false);
});

test("another application's report is an error, but no other conflict", async () => {
  const shop = await Shop.open();
  const acme = await shop.connect('acme');
  acme.goLive();
  shop.edit = (method) => method === 'PUT' && [409, { type: '/conflict' }];
  await shop.run();
  acme.addGroup('Bakers');
  shop.edit = (method) => method === 'PUT' && [409, OTHER_APPLICATION];
  await shop.members.catchUp();
  assert.equal(shop.failures.length, 1);
  assert.ok(shop.failures[0] instanceof ApiError);
  assert.match(shop.failures[0].message, /Switch off/);
});

test('a disconnection is not repeated if another application reports', async () => {
  const shop = await Shop.open();
  await shop.connect('acme');
  shop.edit = (method) => method === 'PUT' && [409, OTHER_APPLICATION];
  await shop.members.disconnect('acme');
  assert.equal(shop.requests.at(-1), 'PUT /directories/acme/report');
  await shop.run();
  assert.deepEqual(shop.requests, []);
});
