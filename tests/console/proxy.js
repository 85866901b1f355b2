// Stories behind an ordinary nginx, which serves Rollcall under /people/ and an empty page at /page.

import assert from 'node:assert/strict';
import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {writeFileSync} from 'node:fs';
import {
  act, add, at, button, dialog, field, get, go, has, lacks, link, menu, open, openLink, rows, search, send, shell, titled, visit,
} from './browser.js';
import {choose, openStep} from './steps.js';

const port = Number(process.env.P) + 50, proxy = `http://127.0.0.1:${port}`;
const UP = '"$ROOT/deploy/local" up --nodes 1 --dir $D --port $P 2>&1';

/**
 * Runs a story while the proxy runs.
 * @param {string} directives what the proxy has besides proxy_pass
 * @param {() => Promise<void>} story
 */
async function behindProxy(directives, story) {
  const dir = `${process.env.D}/proxy`;
  shell(`mkdir ${dir}`);
  writeFileSync(`${dir}/nginx.conf`, `daemon off; master_process off; pid nginx.pid; events {}
    http {
      access_log off;
      ${['client_body', 'fastcgi', 'proxy', 'scgi', 'uwsgi'].map(kind => `${kind}_temp_path ${kind};`).join(' ')}
      server {
        listen 127.0.0.1:${port};
        location /people/ { proxy_pass ${at}/; ${directives} }
        location = /page { default_type text/html; return 200 "<title>Page</title>"; }
      }
    }`);
  const nginx = spawn('nginx', ['-p', dir, '-c', 'nginx.conf', '-e', 'error.log'],
    {stdio: 'inherit', env: {PATH: `${process.env.PATH}:/usr/sbin`}});
  const ended = once(nginx, 'exit');
  try {
    shell(`timeout 20 sh -c 'until curl -so /dev/null ${proxy}/page; do sleep 0.05; done'`);
    await story();
  } finally {
    nginx.kill();
    await ended;
  }
}

/**
 * Adds 26 users, and uses the console to page, find, add, edit, deactivate, reactivate and delete.
 * @param {string} base @param {boolean} hasScim is false where the console can get no token.
 */
async function useConsole(base, hasScim) {
  for (let i = 1; i <= 26; i++)
    await add({name: i === 26 ? '2nd floor' : `User ${i}`});
  const page = await open({base});
  await has(page, /^Running$/);
  await button(page, 'Last').click();
  await has(page, '26 to 26 of 26');
  await has(rows(page), '2nd floor');
  assert.equal((await menu(page)).join(), hasScim
    ? 'Directories,Shared roles,Tokens,Webhooks,Audit,Cluster,Overview,Users,Groups,Roles,History' : 'Directory,Cluster,Overview,Users,History');
  await page.getByLabel('Which users').selectOption('Deactivated users');
  await has(page, 'Nothing is found with this filter');
  await page.getByLabel('Which users').selectOption('All users');
  await search(page, '2nd f');
  await has(page, '1 found');

  await button(page, 'Add user').click();
  await field(page, hasScim ? 'User name' : 'Name').fill('Ann');
  await field(page, 'Email').fill(' ann@example.org\u00a0');
  assert.ok((await dialog(page).locator('code').textContent()).includes(`'${base}/${hasScim ? 'scim/v2/Users' : 'users'}'`));
  await page.keyboard.press('Enter');
  await titled(page, 'Ann');
  assert.equal((await get('/users/27')).email, 'ann@example.org');
  await act(page, 'Edit', {Email: ''}, 'Save');
  await lacks(page.locator('dl'), 'ann@example.org');
  await act(page, 'Deactivate', {}, 'Deactivate the user');
  await has(page.locator('h1'), 'deactivated');
  await act(page, 'Reactivate', {}, 'Reactivate the user');
  await lacks(page.locator('h1'), 'deactivated');
  assert.deepEqual(await get('/users/27'), {id: 27, name: 'Ann'});
  await act(page, 'Delete', {}, 'Delete the user');
  await has(page, 'of 26 users');
  await go(page, 'History');
  await link(page, 'Ann').click();
  await has(page, /ann@example.org.* → none/);
  await act(page, 'Erase', {'Type “erase” to confirm': 'erase'}, 'Erase the user');
  await titled(page, 'User 27');
  await go(page, 'Users');

  await page.route(/users\?/i, route => route.fulfill({status: 404}));
  await search(page, 'Bob');
  await has(page, 'is not found. Check the proxy.');
  await lacks(page, 'Nothing is found.');
  await page.close();
}

/** Stops a part of the node and waits for its end. @param {string} pidFile */
const stop = pidFile => shell(`p=$(cat $N/${pidFile}); kill $p; while grep -qs . /proc/$p/cmdline; do sleep 0.05; done`);

/** The other pages of the proxy's origin could read a stored token. */
async function storesNoToken() {
  const {token} = await send('POST', '/tokens', {name: 'sam', role: 'support'}), page = await open({base: `${proxy}/people`});
  await titled(page, 'Users');
  await button(page, 'Sign in').click();
  await field(page, 'Token').fill(token);
  await page.keyboard.press('Enter');
  await has(page, 'Signed in as sam');
  assert.equal(await page.evaluate(() => sessionStorage.length), 0);
  await page.close();
}

/** Without any setting, and with proxy_pass alone. @type {() => Promise<void>} */
export const subPath = () => behindProxy('', async () => {
  await useConsole(`${proxy}/people`, true);
  await storesNoToken();

  const {token} = await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'default'});
  const setup = await openLink(`${proxy}/people/setup#${token}`);
  await choose(setup, 'authentik');
  await openStep(setup, 'Provision people');
  await has(setup, 'Backchannel providers');
  await setup.close();

  const page = await visit(`${proxy}/page`);
  await page.evaluate(() => {
    Object.assign(window, {source: new EventSource('/people/changes?since=now'), names: [], ends: 0});
    window.source.onmessage = ({data}) => window.names.push(JSON.parse(data).user.name);
    window.source.onerror = () => window.ends++;
  });
  await page.waitForFunction('source.readyState === EventSource.OPEN');
  await add({name: 'Before'});
  await page.waitForFunction('names.length === 1');

  stop('raft.pid');   // the worker answers 503
  const statuses = [{'Cache-Control': 'no-cache'}, {}].map(async headers =>
    (await fetch(`${at}/changes`, {headers: {Accept: 'text/event-stream', ...headers}})).status);
  assert.deepEqual(await Promise.all(statuses), [200, 503]);
  stop('app-master.pid');   // nginx answers 503
  await page.evaluate('ends = 0');
  await page.waitForFunction('ends >= 2');
  shell(UP);
  await add({name: 'After'});
  await page.waitForFunction('names.length === 2');
  assert.deepEqual(await page.evaluate('names'), ['Before', 'After']);
});

/**
 * Returns what a page can read of an answer, or null if the browser withholds it.
 * @param {import('playwright-core').Page} page @param {string} url @param {RequestInit} [request]
 */
const fetchIn = (page, url, request) => page.evaluate(([url, request]) => fetch(url, request).then(
  async answer => ({status: answer.status, ...Object.fromEntries(answer.headers), body: await answer.json()}),
  () => null), [url, request]);

/** With both settings, and a proxy that passes the host name on. @type {() => Promise<void>} */
export const publicUrl = () => behindProxy('proxy_set_header Host $host;', async () => {
  const base = `http://directory.localhost:${port}/people`, origin = `http://localhost:${port}`;
  process.env.ROLLCALL_PUBLIC_URL = `${base}/`;
  process.env.ROLLCALL_ORIGINS = `https://${'long.'.repeat(30)}example.org ${origin} ${origin}`;
  assert.match(shell(`! ROLLCALL_ORIGINS='*' ${UP}`), /ROLLCALL_ORIGINS: \* is not an origin/);
  assert.match(shell(`! ROLLCALL_PUBLIC_URL=example.org ${UP}`), /example.org is not a URL/);
  shell(`ROLLCALL_OPEN_ACCESS=yes ${UP}`);
  await useConsole(base, false);
  assert.ok(shell(`curl -s ${at}/problems`).includes(`href="${base}/problems/not-found"`));
  const document = await get('/openapi.json');
  assert.deepEqual(document.servers, [{url: base}]);
  assert.ok('/problems/{type}' in document.paths && JSON.stringify(document).includes(`"${base}/problems/not-found"`));

  const token = shell('"$ROLLCALL_BIN/rollcallctl" token page --role admin 2>/dev/null').trim().split('\n');
  writeFileSync(`${process.env.D}/tokens`, `${token.at(-1)}\n`);
  shell(UP);
  const headers = {Authorization: `Bearer ${token[0]}`, 'Content-Type': 'application/json'};
  await send('POST', '/directories', {name: 'acme'}, token[0]);
  const setup = await openLink((await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme'}, token[0])).url);
  await choose(setup, 'Other');
  await has(setup, `${base}/directories/acme/scim/v2`);
  await setup.close();

  const page = await visit(`${origin}/page`);
  const added = await fetchIn(page, `${base}/users`,
    {method: 'POST', headers: {...headers, 'Idempotency-Key': '"one"'}, body: '{"name":"Bob"}'});
  assert.equal(added.location, `${base}/users/28`);
  const patched = await fetchIn(page, added.location, {method: 'PATCH', body: '{"name":"Rob"}',
    headers: {...headers, 'Content-Type': 'application/merge-patch+json', 'If-Match': added.etag}});
  assert.equal(patched.body.name, 'Rob');
  assert.equal((await fetchIn(page, `${base}/users?limit=1`, {headers})).link, `<${base}/users?limit=1&after=1>; rel="next"`);
  assert.equal((await fetchIn(page, `${base}/users`)).body.type, `${base}/problems/unauthorized`);

  assert.equal(await fetchIn(await visit(`${proxy}/page`), `${base}/livez`), null);
  for (const [Origin, policy] of [[origin, 'cross-origin'], [proxy, 'same-origin']]) {
    const answer = await fetch(`${at}/users`, {headers: {...headers, Origin}});
    assert.equal(answer.headers.get('Vary'), 'Accept, Accept-Encoding, Origin');
    assert.equal(answer.headers.get('Cross-Origin-Resource-Policy'), policy);
  }

  stop('app-master.pid');
  const refused = await fetchIn(page, `${base}/users`, {headers});
  assert.deepEqual([refused.body.type, refused['retry-after']], [`${base}/problems/unavailable`, '1']);
});
