// Runs the README's code, while Ann joins and leaves.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { runInNewContext } from 'node:vm';
import express from 'express';
import pg from 'pg';
import { Members, postgres } from 'rollcall-client';

const [root, url] = process.argv.slice(2);
const [, code] = readFileSync(`${root}/README.md`, 'utf8').match(/```js\n(.*?)```/s);

/** @type {(method: string, path: string, body: object, token?: string) => Promise<any>} */
async function send(method, path, body, token) {
    const headers = { 'Content-Type': 'application/json' };
    if (token) headers.Authorization = `Bearer ${token}`;
    const response = await fetch(url + path, { method, headers, body: JSON.stringify(body) });
    assert(response.ok, `${method} ${path}: ${response.status}`);
    return response.json();
}

/** @type {(condition: () => unknown) => Promise<void>} */
async function waitUntil(condition) {
    const deadline = Date.now() + 120_000;
    while (!(await condition())) {
        assert(Date.now() < deadline, `Still false: ${condition}`);
        await sleep(50);
    }
}

const app = express();
const server = app.listen(0, '127.0.0.1');
await once(server, 'listening');
const endpoint = await send('POST', '/webhooks', {
    url: `http://127.0.0.1:${server.address().port}/webhook`,
    sync: true,
    paused: true,
});
const { token } = await send('POST', '/tokens', { name: 'app', role: 'support' });

const rows = new Map();
const timers = [];
const link = await runInNewContext(`(async () => { ${code} return link; })()`, {
    Members,
    postgres,
    app,
    url,
    token,
    secret: endpoint.secret,
    pool: new pg.Pool(),
    list: () => [...rows.values()],
    create: () => 'ann',
    changed: (db, { id, email, open }) => (open ? rows.set(id, { id, email }) : rows.delete(id)),
    setInterval: timer => timers.push(timer),
});
await send('PATCH', `/webhooks/${endpoint.id}`, { paused: false });

const [, administrator] = link.split('#');
const okta = await send('POST', '/tokens', { name: 'okta', role: 'write', directory: 'acme' }, administrator);
const scim = (method, path, body) => send(method, `/directories/acme/scim/v2${path}`, body, okta.token);
const ann = await scim('POST', '/Users', { userName: 'ann@acme.example', externalId: '00u1' });
await send('PATCH', '/directories/acme', { live: true }, administrator);
await waitUntil(() => rows.has('ann'));

await scim('PATCH', `/Users/${ann.id}`, { Operations: [{ op: 'replace', path: 'active', value: false }] });
await waitUntil(() => !rows.has('ann'));

// The application invites the leaver again.
rows.set('ann', { id: 'ann', email: ann.userName });
await waitUntil(async () => {
    await timers[0]();
    return !rows.has('ann');
});
process.exit(0);
