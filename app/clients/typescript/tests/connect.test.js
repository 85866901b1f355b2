// Tests connecting without a provider, and connecting again, against the fake server.
import assert from 'node:assert/strict';
import { mock, test } from 'node:test';
import { Members, sqlite } from 'rollcall-client';
import { FakeServer } from 'rollcall-client/testing';
import { openDatabase, signUp, store } from './login-store.js';

const NAMES = ['ann', 'bob', 'cy', 'dee'];
const ASKS_TO_DELETE = { name: 'ConnectRefused', message: /directory remove maple/ };

mock.method(console, 'warn', () => {}); // The customer has no owner.

/** A customer with the assigned members Ann, Bob, Cy and Dee, whose email is unverified. */
class Maple {
  fake = new FakeServer();
  db = openDatabase();
  members = new Members({
    ...this.fake.options,
    fetch: (url, init) => this.fake.options.fetch(url, init),
    database: sqlite(this.db),
    logins: store,
    roles: ['member'],
    tickets: true,
  });
  people = {};

  static async start({ isLive = true, provider } = {}) {
    const maple = new Maple();
    await maple.members.migrate();
    for (const name of NAMES) {
      const login = signUp(maple.db, { email: `${name}@maple.example`, verified: name !== 'dee' });
      store.addMember(maple.db, 'maple', login, ['member']);
    }
    await maple.connect({ provider });
    for (const name of NAMES) maple.people[name] = maple.join(name, `key-${name}`);
    if (isLive) maple.goLive();
    await maple.run();
    return maple;
  }

  connect = (options) => this.members.connect('maple', options);
  disconnect = () => this.members.disconnect('maple');
  status = () => this.members.status('maple');
  join = (name, key) => this.fake.customer('maple').join({ email: `${name}@maple.example`, key });
  ask = (method) =>
    this.fake.options.fetch(`${this.fake.options.url}/directories/maple`, { method });
  names = () => store.members(this.db, 'maple').map(({ email }) => email.split('@')[0]);

  goLive() {
    this.fake.customer('maple').verify('maple.example');
    this.fake.customer('maple').goLive();
  }

  async run() {
    await this.members.catchUp('maple');
    await this.fake.deliver(this.members.receive);
  }

  /** Returns the provider that the library has stored, and the directory's. */
  async providers() {
    const directory = JSON.parse(await (await this.ask('GET')).text());
    return [(await this.status()).provider, directory.provider];
  }
}

test('a provider is optional, and naming it later changes no member', async () => {
  const maple = await Maple.start();
  assert.deepEqual(await maple.providers(), [null, undefined]);
  await maple.connect({ provider: 'okta' });
  assert.deepEqual(await maple.providers(), ['okta', 'okta']);
  await maple.connect();
  assert.deepEqual(await maple.providers(), ['okta', 'okta']);
  maple.people.ann.leave();
  await maple.run();
  assert.deepEqual(maple.names(), ['bob', 'cy', 'dee']);
});

test('a change of provider is refused in a live directory', async () => {
  const maple = await Maple.start({ provider: 'okta' });
  const refusal = { name: 'ConnectRefused', message: /release-keys maple/ };
  await assert.rejects(maple.connect({ provider: 'entra' }), refusal);
});

test('an issuer needs a provider only when it is named', async () => {
  const maple = await Maple.start();
  await assert.rejects(maple.connect({ issuer: maple.fake.signIn.issuer }), /`provider`/);
  await maple.connect(maple.fake.signIn);
  await maple.connect();
  const account = await maple.members.rollcall.admit('maple', maple.people.ann.claims);
  assert.equal(account.id, '1');
});

for (const provider of [undefined, 'entra']) {
  test(`a disconnected live customer loses its leavers, and is refused with the provider ${provider}`, async () => {
    const maple = await Maple.start({ provider: 'okta' });
    await maple.disconnect();
    maple.people.ann.delete();
    maple.people.dee.leave();
    for (let attempt = 0; attempt < 2; attempt++) {
      await assert.rejects(maple.connect({ provider }), ASKS_TO_DELETE);
      assert.deepEqual(maple.names(), ['bob', 'cy']);
    }
    assert.equal((await maple.status()).state, 'off');
  });

  test(`over half of the members are not removed with the provider ${provider}`, async () => {
    for (const third of ['cy', 'dee']) {
      const maple = await Maple.start({ provider: 'okta' });
      await maple.disconnect();
      for (const name of ['ann', 'bob', third]) maple.people[name].leave();
      await assert.rejects(maple.connect({ provider }), ASKS_TO_DELETE);
      assert.deepEqual(maple.names(), NAMES);
    }
  });
}

test('a rehearsal resumes', async () => {
  const maple = await Maple.start({ isLive: false });
  await maple.disconnect();
  maple.people.ann.leave();
  await maple.connect();
  await maple.run();
  assert.equal((await maple.status()).state, 'rehearsal');
  assert.deepEqual(maple.names(), ['bob', 'cy', 'dee']);
});

test('a new directory of an unnamed provider inherits no external ID', async () => {
  for (const provider of [undefined, 'file']) {
    const maple = await Maple.start({ provider });
    maple.people.ann.leave();
    await maple.run();
    await maple.disconnect();
    await maple.ask('DELETE');
    await maple.connect();
    maple.join('eve', 'key-ann');
    maple.goLive();
    await maple.run();
    const logins = store.members(maple.db, 'maple').map(({ id, email }) => `${id} ${email}`);
    assert.deepEqual(logins, ['4 dee@maple.example', '5 eve@maple.example']);
  }
});

test('a release by staff clears the external IDs of an unnamed provider', async () => {
  const maple = await Maple.start();
  const { directory } = maple.fake.customer('maple');
  directory.live = false;
  directory.releaseKeys();
  const { fetch } = maple.fake.options;
  maple.fake.options.fetch = async (url, init) => {
    const answer = await fetch(url, init);
    const text = async () => (await answer.text()).replace('"was_live":false', '"was_live":true');
    return { ...answer, text };
  };
  const storedKey = async () => (await maple.members.rollcall.get('maple', '1')).user_key;
  assert.equal(await storedKey(), 'key-ann');
  await maple.connect();
  assert.equal(await storedKey(), null);
});
