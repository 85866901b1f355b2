// Plays ../../logins.json against the fake server. ../../README.md describes the format.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { Members, sqlite } from 'rollcall-client';
import { FakeServer } from 'rollcall-client/testing';
import { ANONYMOUS, openDatabase, readRow, signUp, store } from './login-store.js';

const FILE = JSON.parse(readFileSync(new URL('../../logins.json', import.meta.url), 'utf8'));
const DAY_MS = 86_400_000;
const RACES = {
  promotion: `UPDATE memberships SET roles = '["owner"]'`,
  new_email: "UPDATE logins SET email = 'ceo@maple.example', verified = false",
};

class Injected extends Error {}

function snakeCase(name) {
  return name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
}

/** Has a method for each step. It stands between the library and both the store and Rollcall. */
class Player {
  fake = new FakeServer();
  errors = [];
  #people = new Map();
  #made = new Set();
  /** Maps a method's name to what happens just before it is called. */
  #before = new Map();
  #seats = Infinity;
  #isRunning = false;
  #hasWebhooks;
  /** The fields that the fake's directory gains, because it cannot be restored or frozen. */
  #added = null;

  constructor({ ignores_accents, without = [], options = {} } = {}, hasWebhooks = true) {
    const { public_members: publicMembers, ...others } = options;
    this.#hasWebhooks = hasWebhooks;
    this.db = openDatabase({ ignoresAccents: ignores_accents });
    const hasSeat = (db, org) => store.members(db, org).length < this.#seats;
    const logins = {};
    for (const [name, method] of Object.entries({ ...store, hasSeat, synced() {} })) {
      if (!without.includes(snakeCase(name))) logins[name] = this.#watch(snakeCase(name), method);
    }
    this.options = {
      ...this.fake.options,
      fetch: (url, init) => this.#fetch(url, init),
      database: sqlite(this.db),
      logins,
      roles: ['admin', 'member'],
      failed: (error) => this.errors.push(error),
      publicMembers,
      ...others,
    };
    if (!hasWebhooks) delete this.options.secret;
  }

  #watch(name, method) {
    return async (...values) => {
      const isLeaver = name === 'synced' && values.at(-1) === null;
      this.#made.add(isLeaver ? 'synced_leaver' : name);
      this.#before.get(name)?.();
      return method(...values);
    };
  }

  async #fetch(url, init) {
    const response = await this.fake.options.fetch(url, init);
    if (!this.#added || !url.endsWith('/directories/maple')) return response;
    return Response.json({ ...JSON.parse(await response.text()), ...this.#added });
  }

  async play(steps) {
    this.members = new Members(this.options);
    await this.members.migrate();
    for (const step of steps) {
      await this[step.do](step);
      if (!this.#isRunning || step.do === 'accept') continue;
      if (this.#hasWebhooks) await this.fake.deliver(this.members.receive);
      await this.run();
    }
  }

  run() {
    return this.members.catchUp('maple');
  }

  login({ verified = true, roles = {}, ...columns }) {
    const id = signUp(this.db, { verified, ...columns });
    for (const [org, names] of Object.entries(roles)) store.addMember(this.db, org, id, names);
  }

  async connect({ domain = 'maple.example' }) {
    await this.members.connect('maple');
    this.maple = this.fake.customer('maple');
    this.maple.verify(domain);
    this.#isRunning = true;
  }

  live({ late }) {
    this.maple.goLive();
    if (late) this.#isRunning = false;
  }

  pause() {
    this.#isRunning = false;
  }

  resume() {
    this.#isRunning = true;
  }

  freeze() {
    this.#added = { frozen: true };
  }

  disconnect() {
    return this.members.disconnect('maple');
  }

  join({ person, email }) {
    this.#people.set(person, this.maple.join({ email, name: person }));
  }

  leave({ person }) {
    this.#people.get(person).leave();
  }

  rejoin({ person }) {
    this.#people.get(person).rejoin();
  }

  delete({ person }) {
    this.#people.get(person).delete();
  }

  erase({ person }) {
    this.maple.directory.eraseUser(this.#people.get(person).id);
  }

  recreate({ person, email }) {
    const key = this.#people.get(person).claims.sub;
    this.#people.set(person, this.maple.join({ email, name: person, key }));
  }

  mail({ person, email, user_name = email }) {
    const { directory, id } = this.#people.get(person);
    directory.updateUser(id, { email, userName: user_name });
  }

  rename({ person, name }) {
    this.#people.get(person).change({ name });
  }

  grant({ person, roles }) {
    const group = this.maple.addGroup(roles.join(' '));
    group.setRoles(roles);
    group.add(this.#people.get(person));
  }

  remove({ login }) {
    store.removeMember(this.db, 'maple', login);
  }

  promote({ login, roles }) {
    this.remove({ login });
    store.addMember(this.db, 'maple', login, roles);
  }

  edit({ login, email, verified = false }) {
    const statement = 'UPDATE logins SET email = ?, verified = ? WHERE id = ?';
    this.db.run(statement, [email, Number(verified), login]);
  }

  anonymise({ login }) {
    this.edit({ login, email: ANONYMOUS });
  }

  seats({ count }) {
    this.#seats = count;
  }

  fail({ method }) {
    this.#before.set(method, () => {
      throw new Injected(method);
    });
  }

  race({ before, event }) {
    this.#before.set(before, () => {
      this.#before.delete(before);
      if (event === 'outage') this.down();
      else this.db.run(RACES[event]);
    });
  }

  down() {
    this.fake.down = true;
    this.#isRunning = false;
  }

  restore() {
    this.#added = { warnings: [{ kind: 'restored', message: 'Rollcall was restored.' }] };
    this.#isRunning = false;
  }

  async accept({ email, result, expired, guest, confirmed }) {
    const expires = new Date(Date.now() + (expired ? -DAY_MS : DAY_MS));
    const accepting = this.members.accept('maple', email, { expires, guest, confirmed });
    if (result === 'error') return assert.rejects(accepting, Injected);
    const { login, refusal } = await accepting;
    assert.equal(refusal ?? 'ok', result);
    if (result === 'ok') assert.equal(readRow(this.db, login).email, email.trim().toLowerCase());
    else assert.equal(login, null);
  }

  async due({ emails }) {
    assert.deepEqual(await this.members.due('maple'), emails);
  }

  async differing({ logins }) {
    const { differing } = await this.members.status('maple');
    assert.deepEqual(Object.keys(differing).sort(), logins);
  }

  async waiting({ reasons }) {
    const { waiting } = await this.members.status('maple');
    const found = waiting.map(({ email, reason }) => [email.toLowerCase(), reason]);
    assert.deepEqual(Object.fromEntries(found), reasons);
  }

  async unmanaged({ logins }) {
    const { unmanaged } = await this.members.status('maple');
    assert.deepEqual(unmanaged.toSorted(), logins);
  }

  async failing({ logins }) {
    const { failing } = await this.members.status('maple');
    assert.deepEqual(failing.toSorted(), logins);
  }

  async warned({ words }) {
    const { warnings } = await this.members.status('maple');
    assert.ok(warnings.some((warning) => warning.includes(words)));
  }

  remaining({ count }) {
    assert.equal(this.maple.directory.report.remaining, count);
  }

  reported({ people, totals }) {
    const { report } = this.maple.directory;
    const listed = people.map(([person, reason]) => ({
      user: this.#people.get(person).id,
      reason,
    }));
    assert.deepEqual([report.people, report.totals], [listed, totals]);
  }

  calls({ made, not_made }) {
    for (const name of made) assert.ok(this.#made.has(name), `${name} was not called`);
    for (const name of not_made) assert.ok(!this.#made.has(name), `${name} was called`);
    this.#made.clear();
  }

  /** Returns the logins, with the fields that the expected logins have. */
  readLogins(expected) {
    return this.db.all('SELECT id FROM logins ORDER BY id').map(({ id }, index) => {
      const row = readRow(this.db, id);
      const login = { ...row, old_password: row.password === 'old' };
      const fields = Object.keys(expected[index] ?? login);
      return Object.fromEntries(fields.map((field) => [field, login[field]]));
    });
  }
}

for (const given of FILE.cases.filter(({ only }) => only !== 'mirror')) {
  for (const hasWebhooks of [true, false]) {
    test(`${given.name} (${hasWebhooks ? 'webhooks' : 'job alone'})`, async () => {
      const player = new Player(given, hasWebhooks);
      await player.play(given.steps);
      assert.deepEqual(player.readLogins(given.logins), given.logins);
      if (!given.may_report_errors) assert.deepEqual(player.errors, []);
    });
  }
}

for (const mistake of FILE.mistakes) {
  test(`the mistake "${mistake.name}" is named when the client is made`, () => {
    const { options } = new Player(mistake);
    if (mistake.callbacks) Object.assign(options, { list() {}, create() {}, changed() {} });
    const message = new RegExp(mistake.error, 'i');
    assert.throws(() => new Members(options), { name: 'TypeError', message });
  });
}

test('a program with only the callbacks is sent to the guide', () => {
  const options = { ...new Player().options, logins: undefined, roles: undefined };
  const callbacks = { list: () => [], create: () => null, changed() {} };
  assert.throws(() => new Members({ ...options, ...callbacks }), /docs\/guides\/provisioning.md/);
});

test('`accept` needs a valid date', async () => {
  const members = new Members(new Player().options);
  for (const expires of [undefined, null, '2100-01-01', new Date(NaN)]) {
    await assert.rejects(members.accept('maple', 'ann@maple.example', { expires }), /`expires`/);
  }
});

test('an error of the read after an acceptance is reported, and leaves the result', async () => {
  const player = new Player();
  await player.play([
    { do: 'connect' },
    { do: 'fail', method: 'login' },
    { do: 'accept', email: 'eve@other.example', result: 'ok' },
  ]);
  assert.ok(player.errors.at(-1) instanceof Injected);
});

test('a customer may have the name of a property of every object', async () => {
  const player = new Player();
  await player.play([{ do: 'login', email: 'eve@other.example' }]);
  await player.members.connect('constructor', { provider: 'okta' });
  const expires = new Date(Date.now() + DAY_MS);
  const acceptance = await player.members.accept('constructor', 'eve@other.example', { expires });
  assert.deepEqual(acceptance, { login: '1', refusal: null });
});
