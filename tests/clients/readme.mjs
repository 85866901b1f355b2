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

// The store knows only Ann, whose roles at Acme are in `rows` while she is a member.
const rows = new Map();
const email = 'ann@acme.example';
const readAnn = () => {
    const roles = rows.has('ann') ? { acme: rows.get('ann') } : {};
    return { id: 'ann', email, name: null, verified: true, staff: false, roles };
};
const logins = {
    members: () => (rows.has('ann') ? [readAnn()] : []),
    login: readAnn,
    holders: () => ['ann'],
    addLogin: () => assert.fail('Ann has a login.'),
    setEmail: () => assert.fail('Ann keeps her email.'),
    endCredentials() {},
    addMember: (db, org, id, roles) => rows.set(id, roles),
    setRoles: (db, org, id, old, wanted) => rows.set(id, wanted),
    removeMember: (db, org, id) => rows.delete(id),
};
const timers = [];
const link = await runInNewContext(`(async () => { ${code} return link; })()`, {
    Members,
    postgres,
    app,
    url,
    token,
    secret: endpoint.secret,
    pool: new pg.Pool(),
    logins,
    setInterval: timer => timers.push(timer),
});
await send('PATCH', `/webhooks/${endpoint.id}`, { paused: false });

await send('POST', '/directories/acme/domains', { name: 'acme.example' });
await send('PATCH', '/directories/acme/domains/acme.example', { verified: true });
await timers[0]();

const [, administrator] = link.split('#');
const okta = await send('POST', '/tokens', { name: 'okta', role: 'write', directory: 'acme' }, administrator);
const scim = (method, path, body) => send(method, `/directories/acme/scim/v2${path}`, body, okta.token);
const ann = await scim('POST', '/Users', { userName: email, externalId: '00u1' });
await send('PATCH', '/directories/acme', { live: true }, administrator);
await waitUntil(() => rows.has('ann'));

await scim('PATCH', `/Users/${ann.id}`, { Operations: [{ op: 'replace', path: 'active', value: false }] });
await waitUntil(() => !rows.has('ann'));

// The application invites the leaver again.
rows.set('ann', ['member']);
await waitUntil(async () => {
    await timers[0]();
    return !rows.has('ann');
});
process.exit(0);
