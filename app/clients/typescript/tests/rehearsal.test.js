// Tests how `Members` deletes placeholder users, against the fake server. `Members` creates those
// users for existing members before the directory goes live.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Shop } from './shop.js';

/** Connects a customer that has these members. Its directory is not yet live. */
async function start(names) {
  const shop = await Shop.open();
  const logins = names.map((name) => shop.invite('acme', name));
  return { shop, acme: await shop.connect('acme'), logins };
}

test('a person who is renamed to a listed email keeps that member', async () => {
  const { shop, acme } = await start(['liz', 'forgotten']);
  acme.join({ email: 'elizabeth@acme.example' }).change({ email: 'liz@acme.example' });
  await shop.run();
  acme.goLive();
  await shop.run();
  assert.deepEqual(shop.names('acme'), ['liz']);
});

test('one run withdraws more announcements than a page has', async (t) => {
  // On a busy machine, the run would otherwise use up its time.
  t.mock.method(performance, 'now', () => 0);
  const names = Array.from({ length: 1002 }, (_, index) => `m${index}`);
  const { shop, logins } = await start(names);
  for (const login of logins.slice(1)) shop.makeOwner('acme', login);
  await shop.run();
  const listed = await shop.ask('GET', '/directories/acme/announcements');
  await shop.run();
  assert.deepEqual(
    listed.map(({ email }) => email),
    ['m0@acme.example'],
  );
  assert.equal(shop.names('acme').length, names.length);
});
