// An application of 0.8.0 that uses every export. It must compile and run unchanged.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { ApiError, BadSignature, Refused, Rollcall, Unavailable } from 'rollcall-client';
import { POSTGRES_SCHEMA, PROVISION_SCHEMA, SCHEMA } from 'rollcall-client';
import { fromBroker, fromSaml, postgres, prisma, sqlite } from 'rollcall-client';
import type { Account, AdmitOptions, Claims, ConnectOptions, Database } from 'rollcall-client';
import type { Detail, Details, Group, MemberReason, Options, Profile } from 'rollcall-client';
import type { PrismaTransaction, Provider, Reason, Resource, Role } from 'rollcall-client';
import type { SamlProfile, SignIn, WarningKind } from 'rollcall-client';
import { FakeServer } from 'rollcall-client/testing';
import type { FakeCustomer, FakeGroup, FakePerson } from 'rollcall-client/testing';
import type { PersonDetails, Receiver } from 'rollcall-client/testing';

type Client = {
  query<Row>(sql: string, values?: unknown[]): Promise<{ rows: Row[] }>;
  release(error?: Error): void;
};
type PrismaClient = {
  $transaction: unknown;
  $queryRawUnsafe(sql: string): Promise<unknown>;
  $executeRawUnsafe(sql: string): Promise<number>;
};

export const onPrisma: (client: PrismaClient) => Database<PrismaTransaction<PrismaClient>> = prisma;
export const onSqlite = (db: { exec(sql: string): void; all(): unknown[] }) => sqlite(db);
export const ofSaml = (profile: SamlProfile): Claims => fromSaml(profile);
export const ofBroker: (...given: Parameters<typeof fromBroker>) => Claims = fromBroker;
export const statusOf = (error: ApiError): number => error.status;

const { Pool } = createRequire(import.meta.url)('pg');
const pool = new Pool();
const fake = new FakeServer();
const teams = new Map<string, string>();
const warnings = new Map<WarningKind, string | null>();
const options: Options<Client> = {
  ...fake.options,
  database: postgres<Client>(pool),
  tickets: true,
  provision: true,
  create: (_, account: Account) => account.email,
  group: (_, group: Group) => teams.set(group.id, group.name),
  profile: (resource: Resource): Profile => ({ title: resource.title }),
  warning: (_, __, kind, message) => warnings.set(kind, message),
  failed: (error) => assert.ifError(error),
};
const rollcall = new Rollcall(options);
const receive: Receiver = (body, headers) => rollcall.receive(body, headers);
for (const sql of [SCHEMA, POSTGRES_SCHEMA, PROVISION_SCHEMA].flat()) await pool.query(sql);

const signIn: SignIn = fake.signIn;
const provider: Provider = signIn.provider;
const connection: ConnectOptions = { issuer: [signIn.issuer].flat(), provider, release: false };
const details: Details = { email: 'ann@acme.example' };
const role: Role = { name: '_editor', display_name: null };
await rollcall.add('acme', 1, details);
assert.deepEqual(await rollcall.connect('acme', connection), {});

await rollcall.declareRoles('acme', [role]);
const acme: FakeCustomer = fake.customer('acme');
const person: PersonDetails = { email: 'ann@acme.example', attributes: { title: 'Chief' } };
const ann: FakePerson = acme.join(person);
const sales: FakeGroup = acme.addGroup('Sales');
sales.add(ann);
sales.setRoles([role.name]);
acme.goLive();
await fake.deliver(receive);
await rollcall.catchUp('acme');

const { id, roles, groups, profile, ticket } = await rollcall.admit('acme', ann.claims);
assert.deepEqual([id, roles, profile], ['1', ['_editor'], { title: 'Chief' }]);
assert.deepEqual(groups?.map((group) => teams.get(group)), ['Sales']);

const offline: AdmitOptions = { local: true };
fake.down = true;
await assert.rejects(rollcall.check('acme', 1), Unavailable);
assert.equal((await rollcall.check('acme', 1, offline)).open, true);
fake.down = false;

ann.leave();
await assert.rejects(rollcall.receive('{}', {}), BadSignature);
await fake.deliver(receive);
assert.equal(await rollcall.valid(ticket), null);
const refusal: unknown = await rollcall.admit('acme', ann.claims).catch((error) => error);
assert.ok(refusal instanceof Refused);
const why: [Reason | MemberReason, Detail | null | undefined] = [refusal.reason, refusal.detail];
assert.equal(why[0], 'inactive');
await pool.end();
