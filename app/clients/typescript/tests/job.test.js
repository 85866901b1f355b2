// Tests the reconciliation job of `Members` with the fake server. test_job.py is its twin.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Shop } from './shop.js';

const numbers = (count) => Array.from({ length: count }, (_, number) => number);

/** Each user whom the library copies takes 80 ms, so a run has time for three batches. */
async function openSlowShop(t) {
  const copied = [];
  t.mock.method(performance, 'now', () => 80 * copied.length);
  const shop = await Shop.open({ profile: (resource) => ({ number: copied.push(resource) }) });
  return Object.assign(shop, { copied });
}

async function begin(shop, name, ...people) {
  const customer = await shop.connect(name);
  const joined = people.map((one) => customer.join({ email: `${one}@${name}.example` }));
  customer.goLive();
  await shop.members.catchUp(name);
  return [customer, ...joined];
}

/** Only every 50th person is in the verified domain, because the tests' store is slow. */
function joinMany(customer, name, count) {
  const domainOf = (one) => (one % 50 ? 'other.example' : `${name}.example`);
  return numbers(count).map((one) => customer.join({ email: `p${one}@${domainOf(one)}` }));
}

/** Connects a directory that already has users, and takes it live. */
async function fill(shop, name, count) {
  await shop.ask('POST', '/directories', { name });
  const customer = shop.fake.customer(name);
  customer.verify(`${name}.example`);
  const people = joinMany(customer, name, count);
  await shop.members.connect(name);
  customer.goLive();
  return [customer, people];
}

/** Adds customers, so that the next three runs do not reach those whose names begin with z. */
async function crowd(shop) {
  for (const one of numbers(420)) await shop.members.connect(`c${String(one).padStart(3, '0')}`);
  await shop.run();
}

async function stateOf(shop, name) {
  return [shop.names(name), await shop.isConfirmed(name)];
}

async function progressOf(shop, name) {
  return [shop.copied.length, await shop.isConfirmed(name)];
}

test('the end of an overtaken sync removes nobody', async () => {
  const shop = await Shop.open();
  const [acme, , bob] = await begin(shop, 'acme', 'ann', 'bob');
  acme.addGroup('Earlier');
  const { users } = await shop.ask('GET', '/directories/acme/access-list');
  const from = users[0].sequence;
  acme.addGroup('Later');
  await shop.run();
  await shop.receive('acme', 'sync.page', from, { users });
  await shop.receive('acme', 'sync.finished', from + 1, { from, live: true });
  assert.deepEqual(shop.names('acme'), ['ann', 'bob']);

  bob.leave();
  await shop.run();
  assert.ok(shop.requests.includes('GET /directories/acme/changes?view=scim'));
  assert.deepEqual(await stateOf(shop, 'acme'), [['ann'], true]);
});

test('nothing is confirmed if a copy is wanted during the run', async () => {
  const shop = await Shop.open();
  const [, ann] = await begin(shop, 'acme', 'ann');
  ann.leave();
  shop.edit = (method, path) =>
    path.endsWith('/domains') && shop.receive('acme', 'sync.page', 1, { users: [] });
  await shop.run();
  assert.deepEqual(await stateOf(shop, 'acme'), [[], false]);
});

test('a backlog takes several runs, and delays no leaver', async (t) => {
  const shop = await openSlowShop(t);
  const [acme, ann] = await begin(shop, 'acme', 'ann');
  const [birch, bob] = await begin(shop, 'birch', 'bob');
  joinMany(acme, 'acme', 700);
  ann.leave();
  bob.leave();
  birch.join({ email: 'cy@birch.example' });
  shop.copied.length = 0;
  await shop.run();
  assert.ok(!shop.names('acme').includes('ann'));
  assert.deepEqual(await progressOf(shop, 'acme'), [2 + 300, false]);
  assert.deepEqual(await stateOf(shop, 'birch'), [['cy'], true]);
  await shop.run();
  await shop.run();
  assert.deepEqual([shop.names('acme').length, await shop.isConfirmed('acme')], [14, true]);
});

test('a large copy continues although the directory changes between runs', async (t) => {
  const shop = await openSlowShop(t);
  const [acme, people] = await fill(shop, 'acme', 700);
  await shop.run();
  assert.deepEqual(await progressOf(shop, 'acme'), [300, false]);
  people[0].delete();
  people[650].delete();
  await shop.run();
  assert.deepEqual(await progressOf(shop, 'acme'), [600, false]);
  acme.join({ email: 'ann@acme.example' });
  await shop.run();
  const staying = numbers(12).map((one) => 50 * (one + 1));
  const expected = ['ann', ...staying.map((one) => `p${one}`)].sort();
  assert.deepEqual(await stateOf(shop, 'acme'), [expected, true]);
  assert.equal(shop.copied.length, 701); // Only Ann has come twice, by her event and in the copy.
});

test('a large customer that goes live gets its members over several runs', async (t) => {
  const shop = await Shop.open();
  const acme = await shop.connect('acme');
  for (const one of numbers(100)) acme.join({ email: `p${one}@acme.example` });
  await shop.run();
  acme.goLive();
  // Adding a member takes a second.
  const count = () => shop.db.get('SELECT count(*) AS count FROM memberships').count;
  t.mock.method(performance, 'now', () => 1000 * count());
  await shop.run();
  assert.ok(20 <= count() && count() <= 25);
  for (let run = 0; run < 4; run++) await shop.run();
  assert.equal(count(), 100);
});

for (const [route, field] of [['/changes', 'changes'], ['/access-list', 'users'], ['/users']]) {
  test(`a copy with an incomplete ${route} is refused`, async () => {
    const shop = await Shop.open();
    const [, people] = await fill(shop, 'acme', 3);
    people[2].leave();
    const shorten = (body) => (field ? { ...body, [field]: body[field].slice(1) } : body.slice(1));
    shop.edit = (method, path, status, body) =>
      path.includes(`${route}?`) && [status, shorten(body)];
    await shop.members.catchUp();
    assert.deepEqual(
      shop.failures.map(({ name }) => name),
      ['Unavailable'],
    );
    assert.deepEqual(await stateOf(shop, 'acme'), [[], false]);
  });
}

test('while a restore is reviewed, the job only removes leavers', async () => {
  const shop = await Shop.open();
  shop.invite('acme', 'tied', { verified: false });
  const [acme, ann, tied] = await begin(shop, 'acme', 'ann', 'tied', 'bob');
  const warnings = [{ kind: 'restored', message: 'Restored.' }];
  shop.edit = (method, path, status, body) =>
    path === '/directories/acme' && [status, { ...body, warnings }];
  ann.leave();
  tied.leave();
  acme.join({ email: 'cy@acme.example' });
  await shop.run();
  assert.deepEqual(await stateOf(shop, 'acme'), [['bob'], false]);
  shop.edit = () => null;
  await shop.run();
  assert.deepEqual(await stateOf(shop, 'acme'), [['bob', 'cy'], true]);
});

test('a customer that is behind does not wait for its turn', async (t) => {
  const shop = await openSlowShop(t);
  const [zeta, ann] = await begin(shop, 'zeta', 'ann');
  await crowd(shop);
  ann.leave();
  joinMany(zeta, 'zeta', 400);
  shop.copied.length = 0;
  await shop.run();
  assert.ok(!shop.names('zeta').includes('ann') && shop.copied.length < 400);
  await shop.run();
  assert.equal(shop.names('zeta').length, 8);
  await shop.run();
  assert.ok(!shop.requests.some((one) => one.includes('zeta')));
});

test('a wanted copy does not wait for its turn', async () => {
  const shop = await Shop.open();
  await fill(shop, 'zeta', 2);
  await crowd(shop);
  assert.deepEqual(shop.names('zeta'), ['p0']);
});

test('a changed customer is looked up again after a failure', async () => {
  const shop = await Shop.open();
  const [, ann] = await begin(shop, 'zeta', 'ann');
  await crowd(shop);
  ann.leave();
  shop.edit = (method, path) => path.includes('zeta') && [500, {}];
  await shop.members.catchUp();
  assert.deepEqual([shop.names('zeta'), shop.failures.splice(0).length], [['ann'], 1]);
  shop.edit = () => null;
  await shop.run();
  assert.deepEqual(shop.names('zeta'), []);
});

test('a tie follows a person who was created again in lost events', async () => {
  const shop = await Shop.open();
  for (const name of ['ann', 'bob']) shop.invite('acme', name, { verified: false });
  const [acme, ann, bob] = await begin(shop, 'acme', 'ann', 'bob');
  ann.delete();
  bob.delete();
  const again = acme.join({ email: 'ann@acme.example', key: ann.claims.sub });
  shop.edit = (method, path) => path.includes('/events') && [200, { events: [], more: false }];
  await shop.run();
  assert.deepEqual(await stateOf(shop, 'acme'), [['ann'], true]);
  again.leave();
  await shop.run();
  assert.deepEqual(shop.names('acme'), []);
});
