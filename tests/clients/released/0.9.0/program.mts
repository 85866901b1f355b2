// An application of 0.9.0. With that of 0.8.0 it uses every export. It must compile and run unchanged.
import assert from 'node:assert/strict';
import type { RequestListener } from 'node:http';
import { createRequire } from 'node:module';
import { Members, fromPolis, postgres } from 'rollcall-client';
import type { Account, Claims, PolisOptions, PolisProfile, Rollcall } from 'rollcall-client';
import type { MembersConnectOptions, MembersOptions, MembersStatus } from 'rollcall-client';
import type { Row, Waiting } from 'rollcall-client';
import { FakeServer } from 'rollcall-client/testing';

type Client = {
  query<Result>(sql: string, values?: unknown[]): Promise<{ rows: Result[] }>;
  release(error?: Error): void;
};

export const ofPolis: (profile: PolisProfile, options: PolisOptions) => Claims = fromPolis;

const { Pool } = createRequire(import.meta.url)('pg');
const pool = new Pool();
const fake = new FakeServer();
const failures: [unknown, string, string | undefined][] = [];
const owner: Row = { id: 'owner', email: 'owner@acme.example', name: 'Owner', keep: true };
const rows = new Map<string, Row>([['owner', owner]]);
const options: MembersOptions<Client> = {
  ...fake.options,
  database: postgres<Client>(pool),
  list: (_, customer: string, ids: string[] | null) => [...rows.values()],
  create: (_, { email }: Account) => (email?.endsWith('@acme.example') ? email : null),
  changed: (_, { id, email, open }) => (open ? rows.set(id, { id, email }) : rows.delete(id)),
  failed: (error, { customer, id }) => failures.push([error, customer, id]),
};
const members = new Members(options);
export const full: Rollcall<Client> = members.rollcall;
export const listener: RequestListener = members.nodeWebhook;
export const route: (request: Request) => Promise<Response> = members.webhook;
export const timer: () => Promise<void> = members.catchUp;

const connection: MembersConnectOptions = { provider: 'okta', name: 'Acme', settings: {} };
await members.migrate();
const link: string = await members.connect('acme', connection);
assert.match(link, /setup/);

const acme = fake.customer('acme');
const ann = acme.join({ email: 'ann@acme.example' });
acme.join({ email: 'kim@agency.example', name: 'Kim' });
acme.goLive();
await fake.deliver(members.receive);
await members.catchUp();
assert.deepEqual([...rows.keys()], ['owner', 'ann@acme.example']);

const kim: Waiting = { name: 'Kim', email: 'kim@agency.example', former: null, removed: false };
const expected: MembersStatus = {
  state: 'live',
  provider: 'okta',
  warnings: [],
  waiting: [kim],
  pending: [],
  unmanaged: ['owner'],
  failing: [],
};
export const stub: Pick<Members<Client>, 'status'> = { status: async () => expected };
for (const down of [false, true]) {
  fake.down = down;
  const status = await members.status('acme');
  assert.deepEqual(status, { ...status, ...expected });
}
fake.down = false;

ann.leave();
await fake.deliver(members.receive);
await members.catchUp('acme');
await members.disconnect('acme');
assert.equal((await members.status('acme')).state, 'off');
export const isDeleted: boolean = await members.forget('acme');
assert.deepEqual([[...rows.keys()], failures], [['owner'], []]);
await pool.end();
