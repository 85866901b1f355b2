// An application of 0.10.0. With the earlier ones it uses every export. It must compile and run unchanged.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { Members, drizzle, knex, kysely, postgres } from 'rollcall-client';
import type { MembersStatus, Row } from 'rollcall-client';
import { FakeServer } from 'rollcall-client/testing';

const require = createRequire(import.meta.url);
const { Pool } = require('pg');
export const adapters = { drizzle, knex, kysely };

const pool = new Pool();
const fake = new FakeServer();
const failures: unknown[] = [];
const domains = ['acme.example'];
const rows = new Map<string, Row>();
const members = new Members({
  ...fake.options,
  database: postgres(pool),
  list: () => [...rows.values()],
  create: (_, { email }) => (domains.some((domain) => email?.endsWith(domain)) ? email : null),
  changed: (_, { id, open }) => (open ? rows.set(id, { id, email: id }) : rows.delete(id)),
  failed: (error) => failures.push(error),
});

await members.migrate();
await members.connect(7, { provider: 'okta' });
const acme = fake.customer('7');
const ann = acme.join({ email: 'ann@acme.example' });
acme.join({ email: 'kim@agency.example' });
acme.goLive();
await fake.deliver(members.receive);
await members.catchUp();
assert.deepEqual([...rows.keys()], ['ann@acme.example']);

// Beside the timer, the call after an invitation does not ask about declined people.
domains.push('agency.example');
await members.catchUp(7);
assert.deepEqual([...rows.keys()], ['ann@acme.example']);

// No webhook tells of this leaver.
ann.leave();
const status: MembersStatus = await members.status(7n);
const differing: Record<string, string | null> | undefined = status.differing;
const checked: boolean | undefined = status.checked;
assert.deepEqual([status.failing, differing, checked], [['ann@acme.example'], {}, true]);
await members.catchUp(new Date()); // Schedulers pass arguments of their own.
assert.deepEqual([...rows.keys()], ['kim@agency.example']);

fake.down = true;
assert.equal((await members.status(7)).checked, false);
fake.down = false;
await members.disconnect(7);
await members.forget(7);
assert.deepEqual([[...rows.keys()], failures], [['kim@agency.example'], []]);
await pool.end();
