// Tests that a wrong set-up names itself: a webhook's in each answer, and once in the log.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { test } from 'node:test';
import { Members, sqlite } from 'rollcall-client';
import { FakeServer } from 'rollcall-client/testing';
import { openDatabase, store } from './login-store.js';

/** Each handler gets a request, whose body a parser has read if `parses` is set. */
const HANDLERS = {
  async webhook(members, init, parses) {
    const request = new Request('http://127.0.0.1', init);
    if (parses) await request.json();
    return members.webhook(request);
  },
  async nodeWebhook(members, init, parses) {
    const server = createServer(async (request, response) => {
      if (parses) request.body = await json(request);
      response.setHeader('Connection', 'close');
      await members.nodeWebhook(request, response);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return fetch(`http://127.0.0.1:${server.address().port}`, init).finally(() => server.close());
  },
};

const MISTAKES = [
  ['a wrong secret', { secret: 'whsec_d3Jvbmc=' }, false, 401, /endpoint's secret/],
  ['a missing secret', { secret: undefined }, false, 503, /secret. It is missing/],
  ['a parsed body', {}, true, 503, /already parsed/],
];

/** Returns an application with these options, and a signed webhook for it. */
async function start(options) {
  const fake = new FakeServer();
  const members = new Members({
    ...fake.options,
    database: sqlite(openDatabase()),
    logins: store,
    roles: ['member'],
    ...options,
  });
  await members.migrate();
  await members.connect('acme', { provider: 'okta' });
  fake.customer('acme').goLive();
  let init;
  await fake.deliver((body, headers) => (init = { method: 'POST', body, headers }));
  return { members, init };
}

for (const [handler, post] of Object.entries(HANDLERS)) {
  for (const [mistake, options, parses, status, message] of MISTAKES) {
    test(`${handler} names ${mistake}`, async (context) => {
      const log = context.mock.method(console, 'error', () => {});
      const { members, init } = await start(options);
      for (let attempt = 0; attempt < 3; attempt++) {
        const answer = await post(members, init, parses);
        const text = await answer.text();
        assert.equal(answer.status, status);
        assert.match(text, message);
        assert.ok(text.length <= 256);
      }
      assert.equal(log.mock.calls.length, 1);
      assert.match(log.mock.calls[0].arguments.join(' '), message);
    });
  }
}

test('`receive` names a parsed body', async () => {
  const { members, init } = await start({});
  await assert.rejects(members.receive(JSON.parse(init.body), init.headers), /already parsed/);
});

test("no answer shows the application's own error", async (context) => {
  context.mock.method(console, 'error', () => {});
  const { init } = await start({});
  const unmigrated = new Members({
    ...new FakeServer().options,
    database: sqlite(openDatabase()),
    logins: store,
    roles: ['member'],
  });
  const answer = await HANDLERS.webhook(unmigrated, init, false);
  assert.deepEqual([answer.status, await answer.text()], [503, '']);
});

test('a callback is refused with the guide', () => {
  for (const name of ['list', 'create', 'changed', 'app', 'domains']) {
    const guide = '"Write the store" in docs/guides/provisioning.md';
    const message = new RegExp(`Remove \`${name}\`.*\`logins\`.*${guide}`);
    for (const options of [{}, { logins: store, roles: ['member'] }]) {
      assert.throws(() => new Members({ ...options, [name]() {} }), { name: 'TypeError', message });
    }
  }
});
