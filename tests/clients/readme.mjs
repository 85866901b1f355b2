// Runs the README's code, while Ann joins and leaves. There is no webhook endpoint.
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import pg from 'pg';

const [root, url] = process.argv.slice(2);
const [, code] = readFileSync(`${root}/README.md`, 'utf8').match(/```js\n(.*?)```/s);

/** @type {(method: string, path: string, body?: object, token?: string) => Promise<any>} */
async function send(method, path, body, token) {
    const headers = { 'Content-Type': 'application/json' };
    if (token) headers.Authorization = `Bearer ${token}`;
    const response = await fetch(url + path, { method, headers, body: JSON.stringify(body) });
    assert(response.ok, `${method} ${path}: ${response.status}`);
    return response.json();
}

// The README sends its reader to provisioning.md for the roles and the token.
await send('POST', '/roles', { name: 'admin' });
const { token } = await send('POST', '/tokens', { name: 'app', role: 'support' });
Object.assign(process.env, { ROLLCALL_URL: url, ROLLCALL_TOKEN: token });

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

// The code runs as a module, with its own imports. Only its timer is replaced, so that no step waits a minute.
const timers = [];
globalThis.application = { logins, pool: new pg.Pool(), setInterval: timer => timers.push(timer) };
const [store, main] = ['store.js', 'main.js'].map(name => new URL(name, import.meta.url));
writeFileSync(store, 'export const { logins, pool } = application;');
writeFileSync(main, `const { setInterval } = application;\n${code}\nexport { link };`);
const { link } = await import(main.href);
const [runJob] = timers;

await send('POST', '/directories/acme/domains', { name: 'acme.example' });
await send('PATCH', '/directories/acme/domains/acme.example', { verified: true });

const [, administrator] = link.split('#');
const okta = await send('POST', '/tokens', { name: 'okta', role: 'write', directory: 'acme' }, administrator);
const scim = (method, path, body) => send(method, `/directories/acme/scim/v2${path}`, body, okta.token);
const ann = await scim('POST', '/Users', { userName: email, externalId: '00u1' });
await send('PATCH', '/directories/acme', { live: true }, administrator);
await runJob();
assert(rows.has('ann'));

await scim('PATCH', `/Users/${ann.id}`, { Operations: [{ op: 'replace', path: 'active', value: false }] });
await runJob();
assert(!rows.has('ann'));
const report = await send('GET', '/directories/acme/report');
assert.deepEqual([report.connected, report.remaining, report.unconfirmed_since], [true, 0, null]);

// The application invites the leaver again.
rows.set('ann', ['member']);
await runJob();
assert(!rows.has('ann'));
process.exit(0);
