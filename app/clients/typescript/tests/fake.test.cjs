// An application's unit tests in CommonJS. Both Jest and Node.js run them.
const assert = require('node:assert/strict');
const { format } = require('node:util');
const { DatabaseSync } = require('node:sqlite');
const { Members, Refused, Rollcall, Unavailable, sqlite } = require('rollcall-client');
const { FakeServer } = require('rollcall-client/testing');

const test = globalThis.test ?? require('node:test').test;

async function start() {
  const fake = new FakeServer();
  let lastId = 0;
  const rollcall = new Rollcall({
    ...fake.options,
    database: sqlite(new DatabaseSync(':memory:')),
    tickets: true,
    provision: true,
    create: () => ++lastId,
    group: () => {},
    failed: assert.ifError,
  });
  await rollcall.migrate();
  await rollcall.add('acme', 'older', { email: 'ann@acme.example' });
  await rollcall.connect('acme', fake.signIn);
  const acme = fake.customer('acme');
  const ann = acme.join({ email: 'ann@acme.example' });
  acme.goLive();
  const deliver = () => fake.deliver((body, headers) => rollcall.receive(body, headers));
  return { fake, rollcall, acme, ann, deliver };
}

test('a colleague is provisioned and erased', async () => {
  const { rollcall, acme, deliver } = await start();
  await rollcall.declareRoles('acme', [{ name: '_lead' }]);
  const bob = acme.join({ email: 'bob@acme.example', attributes: { title: 'Nurse' } });
  const team = acme.addGroup('Ward');
  team.add(bob);
  team.setRoles(['_lead']);
  await deliver();
  const { roles, groups, profile } = await rollcall.get('acme', 1);
  assert.deepEqual([...roles, ...groups, profile.title], ['_lead', team.id, 'Nurse']);
  await rollcall.erase('acme', 1);
  await assert.rejects(rollcall.admit('acme', bob.claims), Refused);
});

test('a webhook outlasts an outage and a failure', async () => {
  const { fake, rollcall, ann, deliver } = await start();
  await deliver();
  const { ticket } = await rollcall.admit('acme', ann.claims);
  ann.leave();
  fake.down = true;
  await assert.rejects(rollcall.admit('acme', ann.claims), Unavailable);
  await deliver();
  fake.down = false;
  await assert.rejects(
    fake.deliver(() => assert.fail('broken')),
    /broken/,
  );
  assert.ok(await rollcall.valid(ticket));
  await deliver();
  assert.equal(await rollcall.valid(ticket), null);
  ann.rejoin();
  assert.equal((await rollcall.admit('acme', ann.claims)).id, 'older');
});

for (const provision of [false, true]) {
  test(`a failing callback keeps no later leaver signed in (provision: ${provision})`, async () => {
    const fake = new FakeServer();
    const broken = new Set();
    const emails = {};
    const rollcall = new Rollcall({
      ...fake.options,
      database: sqlite(new DatabaseSync(':memory:')),
      tickets: true,
      provision,
      create: (_, { email }) => email.split('@')[0],
      changed(_, { id, email }) {
        if (broken.has(id)) throw new Error('broken');
        emails[id] = email;
      },
    });
    await rollcall.migrate();
    await rollcall.connect('acme', fake.signIn);
    const acme = fake.customer('acme');
    const ann = acme.join({ email: 'ann@acme.example' });
    const bob = acme.join({ email: 'bob@acme.example' });
    acme.goLive();
    await rollcall.admit('acme', ann.claims);
    const { ticket } = await rollcall.admit('acme', bob.claims);
    broken.add('ann');
    ann.change({ email: 'anna@acme.example' });
    bob.leave();
    const logged = [];
    const { error } = console;
    console.error = (...parts) => logged.push(format(...parts));
    try {
      await fake.deliver((body, headers) => rollcall.receive(body, headers));
    } finally {
      console.error = error;
    }
    assert.match(logged[0], /acme ann.*catchUp.*Error: broken/);
    assert.equal(await rollcall.valid(ticket), null);
    broken.clear();
    await rollcall.catchUp('acme');
    assert.equal(emails.ann, 'anna@acme.example');
  });
}

test('a password finds its user before the webhook', async () => {
  const { rollcall, acme } = await start();
  await rollcall.add('acme', 'invited', { email: 'bob@acme.example' });
  const bob = acme.join({ email: 'bob@acme.example' });
  assert.equal((await rollcall.check('acme', 'invited')).user_id, bob.id);
});

/** A store whose logins are emails. It has only what these tests need. */
function storeOf(emails) {
  const logins = new Map([...emails].map((email) => [email, email]));
  const row = (id) => ({
    id,
    email: logins.get(id),
    name: null,
    verified: true,
    staff: false,
    roles: emails.has(id) ? { acme: ['member'] } : {},
  });
  return {
    members: () => [...emails].map(row),
    login: (db, org, id) => (logins.has(id) ? row(id) : null),
    holders: (db, org, email) => [...logins.keys()].filter((id) => logins.get(id) === email),
    addLogin: (db, org, email) => logins.set(email, email) && email,
    setEmail: (db, org, id, email) => logins.set(id, email),
    endCredentials() {},
    addMember: (db, org, id) => emails.add(id),
    setRoles() {},
    removeMember: (db, org, id) => emails.delete(id),
  };
}

async function startMembers() {
  const fake = new FakeServer();
  const emails = new Set(['forgotten@acme.example']);
  const members = new Members({
    ...fake.options,
    database: sqlite(new DatabaseSync(':memory:')),
    logins: storeOf(emails),
    roles: ['member'],
  });
  await members.migrate();
  await members.connect('acme');
  fake.customer('acme').verify('acme.example');
  await members.catchUp();
  const ann = fake.customer('acme').join({ email: 'ann@acme.example' });
  fake.customer('acme').goLive();
  await fake.deliver(members.receive);
  return { fake, members, emails, ann };
}

test('members come and go', async () => {
  const { fake, members, emails, ann } = await startMembers();
  assert.deepEqual([...emails], ['ann@acme.example']);
  ann.leave();
  await fake.deliver(members.receive);
  assert.equal(emails.size, 0);
  assert.ok(await members.forget('acme'));
});

test('status and the job need no webhook', async () => {
  const { fake, members, emails, ann } = await startMembers();
  ann.change({ email: 'anna@acme.example' });
  fake.customer('acme').join({ email: 'bob@acme.example' });
  const { checked, failing, differing, pending } = await members.status('acme');
  assert.deepEqual([checked, ...failing], [true]);
  assert.deepEqual({ ...differing }, { 'ann@acme.example': 'anna@acme.example' });
  assert.deepEqual(
    [...pending].map((one) => one.email),
    ['bob@acme.example'],
  );
  ann.leave();
  assert.deepEqual([...(await members.status('acme')).failing], ['ann@acme.example']);
  await members.catchUp();
  assert.deepEqual([...emails], ['bob@acme.example']);
  fake.down = true;
  assert.equal((await members.status('acme')).checked, false);
});

test('connecting again empties no customer', async () => {
  const { members, emails, ann } = await startMembers();
  await members.disconnect('acme');
  ann.leave();
  await assert.rejects(members.connect('acme', { provider: 'okta' }), /directory remove acme/);
  assert.deepEqual([...emails], ['ann@acme.example']);
});

test('the fake explains what it cannot do', async () => {
  const { fake, rollcall } = await start();
  assert.match(await rollcall.link('acme'), /^https:\/\/rollcall.invalid\//);
  assert.throws(() => fake.customer('other'), /`connect` first/);
  const response = await fake.options.fetch(`${fake.options.url}/audit`, { method: 'GET' });
  assert.equal(response.status, 400);
  assert.match(await response.text(), /does not support GET \/audit/);
});
