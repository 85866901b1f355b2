// What Node.js applications hand to `Members`: parsed bodies, ids that are no strings, and timers' arguments.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { after, test } from 'node:test';
import express from 'express';
import { Members } from 'rollcall-client';
import { FakeServer } from 'rollcall-client/testing';
import { pool } from './db.js';
import { store } from './members.js';

const fake = new FakeServer();
const open = options => new Members({ ...fake.options, ...store, ...options });
const members = open();
const count = async org => (await pool.query('SELECT FROM memberships WHERE org = $1', [org])).rowCount;
after(() => pool.end());

/** Takes a customer live, and returns its only member. @param {string | number | bigint} org */
async function start(org) {
    await members.connect(org, { provider: 'okta' });
    fake.customer(org).verify(`${org}.example`);
    fake.customer(org).goLive();
    await members.catchUp(org);
    const ann = fake.customer(org).join({ email: `ann@${org}.example` });
    await fake.deliver(members.receive);
    assert.equal(await count(org), 1);
    return ann;
}

test('while no customer has a number, a number serves all customers', async () => {
    (await start('named')).leave();
    await members.catchUp(Date.now());
    assert.equal(await count('named'), 0);
});

for (const org of [0, 7, 2n ** 60n, randomUUID()]) {
    test(`every call takes the customer ${org}`, async () => {
        const other = `beside-${org}`;
        for (const person of [await start(org), await start(other)]) person.leave();
        assert.equal((await members.status(org)).failing.length, 1);
        await members.catchUp(org);
        assert.deepEqual([await count(org), await count(other)], [0, 1]);
        assert.ok((await members.customers()).includes(String(org)));
        await members.disconnect(org);
        assert.ok(!(await members.customers()).includes(String(org)));
        assert.equal((await members.status(String(org))).state, 'off');
        assert.equal(await members.forget(org), true);
    });
}

test('`changed` only reads if nothing differs', async context => {
    const ann = await start('same');
    const methods = Object.keys(store.logins).map(name => [name, context.mock.fn(store.logins[name])]);
    ann.change({ email: 'ANN@SAME.EXAMPLE', name: 'Ann Other' });
    await fake.deliver(open({ logins: Object.fromEntries(methods) }).receive);
    const calls = methods.flatMap(([name, method]) => method.mock.calls.map(() => name));
    assert.deepEqual(calls.filter(name => name !== 'members'), ['login']);
});

test('`connect` names an unset URL and an unknown provider', async () => {
    const unset = open({ url: undefined, fetch: undefined });
    await assert.rejects(unset.connect('unset', { provider: 'okta' }), /URL is not set/);
    await assert.rejects(members.connect('unset', { provider: 'octa' }), /must be one of/);
});

test("a timer's count names no customer", async () => {
    for (const person of [await start(1), await start(2)]) person.leave();
    const timer = { tick: members.catchUp };
    await timer.tick(1);
    assert.deepEqual([await count(1), await count(2)], [0, 0]);
});

for (const [org, keep, status] of [
    ['bytes', bytes => bytes, 204],
    ['text', String, 204],
    ['altered', bytes => `${bytes} `, 401],
    ['oversized', () => Buffer.alloc(5 << 20), 413],
    ['missing', () => undefined, 503],
]) {
    test(`after a parser, a rawBody that is ${org} gets ${status}`, async context => {
        const parser = express.json({ verify: (request, response, bytes) => (request.rawBody = keep(bytes)) });
        const server = express().use(parser, open({ failed() {} }).nodeWebhook).listen(0, '127.0.0.1');
        context.after(() => server.close());
        await once(server, 'listening');
        (await start(org)).leave();
        await fake.deliver(async (body, headers) => {
            const answer = await fetch(`http://127.0.0.1:${server.address().port}`, { method: 'POST', body, headers });
            assert.equal(answer.status, status);
        });
        assert.equal(await count(org), status === 204 ? 0 : 1);
    });
}
