// An application of 0.13.0. With the earlier ones it uses every export. It must compile and run unchanged.
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { Members, postgres } from 'rollcall-client';
import type { Acceptance, AcceptOptions, LoginRow, LoginStore, MemberProfile, MembersOptionsWithLogins, Refusal } from 'rollcall-client';
import { FakeServer, checkLogins, type CheckLoginsOptions } from 'rollcall-client/testing';

const require = createRequire(import.meta.url);
const { Pool } = require('pg');
const ENTERPRISE = 'urn:ietf:params:scim:schemas:extension:enterprise:2.0:User';

const rows: Record<string, LoginRow> = {};
const passwords = new Set<string>();
const people: Record<string, string | null> = {};
let isFull = false;

function addLogin(email: string, name: string, verified: boolean): string {
  const id = String(Object.keys(rows).length + 1);
  rows[id] = { id, email, name, verified, staff: false, roles: {} };
  return id;
}

function signUp(email: string): string {
  const id = addLogin(email, '', false);
  passwords.add(id);
  return id;
}

function change(id: string, fields: Partial<LoginRow>): void {
  rows[id] = { ...rows[id], ...fields };
}

const logins: LoginStore<unknown> = {
  members: (_, org) => Object.values(rows).filter(({ roles }) => org in roles),
  login: async (_, org, id) => rows[id],
  holders: (_, org, email) => Object.keys(rows).filter((id) => rows[id].email?.toLowerCase() === email),
  addLogin: (_, org, email, name) => addLogin(email, name, true),
  setEmail: (_, org, id, email) => change(id, { email, verified: true }),
  endCredentials: (_, org, id) => passwords.delete(id),
  addMember: (_, org, id, roles) => change(id, { roles: { ...rows[id].roles, [org]: roles } }),
  setRoles(db, org, id, old, wanted) {
    if (rows[id].roles[org]?.join() === old.join()) logins.addMember(db, org, id, wanted);
  },
  removeMember(_, org, id) {
    const { [org]: removed, ...roles } = rows[id].roles;
    change(id, { roles });
  },
  hasSeat: () => !isFull,
  setName: (_, org, id, name) => change(id, { name }),
  synced: (_, org, id, person) => (people[id] = person && person.email),
};

const pool = new Pool();
const fake = new FakeServer({ attributes: ['costCenter', 'manager'] });
const failures: unknown[] = [];
const options: MembersOptionsWithLogins<unknown> = {
  ...fake.options,
  database: postgres(pool),
  logins,
  roles: ['admin', 'member'],
  guest: 'visitor',
  failed: (error) => failures.push(error),
};
const members = new Members(options);

await members.migrate();
await members.connect('acme', { provider: 'okta' });
const acme = fake.customer('acme');
acme.verify('acme.example');
acme.goLive();
await members.catchUp();
const attributes = { [ENTERPRISE]: { costCenter: '4711', manager: { value: 'key-of-bob' } } };
acme.join({ email: 'ann@acme.example', name: 'Ann', attributes });
const bob = acme.join({ email: 'bob@acme.example', key: 'key-of-bob' });
acme.join({ email: 'cy@agency.example' });
await fake.deliver(members.receive);
assert.deepEqual([rows[1].name, rows[1].roles], ['Ann', { acme: ['member'] }]);
assert.deepEqual({ ...people }, { 1: 'ann@acme.example', 2: 'bob@acme.example' });
const profiles: Record<string, MemberProfile> = await members.profiles('acme');
assert.deepEqual(profiles, {
  1: { attributes: { costCenter: '4711' }, manager: '2' },
  2: { attributes: { costCenter: null }, manager: null },
});

// A person outside the verified domains needs an invitation, which ends the login's old password.
function accept(email: string, given: Partial<AcceptOptions> = {}): Promise<Acceptance> {
  return members.accept('acme', email, { expires: new Date(Date.now() + 86_400_000), ...given });
}

const refused = (refusal: Refusal): Acceptance => ({ login: null, refusal });
assert.deepEqual(await members.due('acme'), ['cy@agency.example']);
const cy = signUp('cy@agency.example');
assert.deepEqual(await accept('cy@agency.example', { expires: new Date(0) }), refused('expired'));
assert.deepEqual(await accept('cy@agency.example', { confirmed: true }), { login: cy, refusal: null });
assert.ok(!passwords.has(cy));
assert.deepEqual(await accept('dee@agency.example'), refused('unassigned'));
const dee = await accept('dee@agency.example', { guest: true });
assert.deepEqual(dee.refusal === null && rows[dee.login].roles, { acme: ['visitor'] });
isFull = true;
assert.deepEqual(await accept('eve@agency.example', { guest: true }), refused('full'));
isFull = false;

bob.leave();
await fake.deliver(members.receive);
assert.deepEqual([rows[2].roles, people[2]], [{}, null]);
const checked: CheckLoginsOptions = { customers: ['first', 2], signUp, signsIn: async (id) => passwords.has(id) };
await checkLogins(members, checked);
assert.deepEqual(failures, []);
await pool.end();
