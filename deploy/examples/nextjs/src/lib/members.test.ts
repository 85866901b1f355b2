// Tests the store. It leaves rows behind, so set DATABASE_URL to a test database.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, test } from 'node:test';
import { checkLogins } from 'rollcall-client/testing';
import { db, pool } from './db';
import { logins, members } from './members';

const HOUR_MS = 60 * 60 * 1000;

after(() => pool.end());

test('the store does what the library relies on', async () => {
  const customers = [randomUUID(), randomUUID()];
  await db.customer.createMany({ data: customers.map((id) => ({ id, name: 'Test' })) });
  await checkLogins(members, {
    customers,
    // This application has no passwords, so a session stands for one.
    async signUp(email) {
      const session = { sessionToken: randomUUID(), expires: new Date(Date.now() + HOUR_MS) };
      const data = { email: email.toLowerCase(), sessions: { create: session } };
      return (await db.user.create({ data })).id;
    },
    signsIn: async (userId) => (await db.session.count({ where: { userId } })) > 0,
  });
});

test('the store hides a login whose email is retired', async () => {
  const { id } = await db.user.create({ data: { email: `${randomUUID()}@former.invalid` } });
  assert.equal(await logins.login(db, 'birch', id), null);
});
