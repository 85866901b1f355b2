// An application of 0.12.0. With the earlier ones it uses every export. It must compile and run unchanged.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { Members, kysely, postgres, prisma } from 'rollcall-client';
import type { MembersOptions, Options, PoolOptions, Row } from 'rollcall-client';
import { FakeServer } from 'rollcall-client/testing';

const require = createRequire(import.meta.url);
const { Pool } = require('pg');

// An adapter listens to the pool that it gets, before it uses the ORM.
for (const adapt of [(given: PoolOptions) => kysely({} as any, given), (given: PoolOptions) => prisma({} as any, given)]) {
  const unused = new Pool();
  adapt({ pool: unused });
  assert.ok(unused.listenerCount('error') > 0);
  assert.throws(() => adapt({ pool: {} as any }), TypeError);
}

const pool = new Pool();
const fake = new FakeServer();
const failures: unknown[] = [];
const changes: string[] = [];
const rows = new Map<string, Row>();
const options: MembersOptions<unknown> = {
  ...fake.options,
  database: postgres(pool),
  list: () => [...rows.values()],
  create: (_, { email }) => email,
  changed(_, { id, email }) {
    changes.push(id);
    rows.set(id, { id, email });
  },
  failed: (error) => failures.push(error),
};
const members = new Members({ ...options, report: true });
const { url, fetch } = fake.options;

async function get(path: string): Promise<any> {
  return JSON.parse(await (await fetch(`${url}/directories/acme/${path}`, { method: 'GET' } as any)).text());
}

await members.migrate();
await members.connect('acme', { provider: 'okta' });
const acme = fake.customer('acme');
acme.join({ email: 'ann@acme.example' });
acme.goLive();
await fake.deliver(members.receive);
await members.catchUp();
assert.deepEqual([...rows.keys()], ['ann@acme.example']);

// A full sync repeats a callback only with the option.
for (const repeatCallbacks of [false, true] satisfies Options<unknown>['repeatCallbacks'][]) {
  changes.length = 0;
  await fetch(`${url}/webhooks/1/sync`, { method: 'POST', body: '{"directory":"acme"}' } as any);
  await fake.deliver(new Members({ ...options, repeatCallbacks }).receive);
  assert.deepEqual(changes, repeatCallbacks ? ['ann@acme.example'] : []);
}

// The answer names a mistake in the set-up.
const answer = await members.webhook(new Request('http://127.0.0.1/', { method: 'POST', body: '{}' }));
assert.deepEqual([answer.status, Boolean(await answer.text()), failures], [401, true, []]);

// The job repeats a lost `disconnect`.
fake.down = true;
await members.disconnect('acme');
fake.down = false;
assert.equal((await get('report')).connected, true);
await members.catchUp();
assert.deepEqual([(await get('report')).connected, await members.customers()], [false, []]);
await pool.end();
