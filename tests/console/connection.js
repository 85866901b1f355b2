// Stories of a customer's connection: the set-up page, and a support engineer in the console.

import assert from 'node:assert/strict';
import {
  act, at, button, copy, dialog, field, get, go, has, isAccessible, isIn, lacks, link, open, openLink, provider, rows, search, send, shell, showMoreActions, titled,
  withKey,
} from './browser.js';
import {choose, isAt, openStep} from './steps.js';

const status = page => page.locator('#status');
const inSeconds = seconds => new Date(Date.now() + seconds * 1000);

// Sends a request that must be refused.
async function refused(expected, url, body, token) {
  const answer = await fetch(url, {
    method: 'POST', headers: {'Content-Type': 'application/scim+json', Authorization: `Bearer ${token}`}, body: JSON.stringify(body)});
  assert.equal(answer.status, expected, await answer.text());
}

// Creates a token that is used once and then expires. A slow machine gets a longer life at the next try.
async function expiredToken(directory, url, admin, seconds = 2) {
  const {token} = await send('POST', '/tokens', {name: 'old', role: 'write', directory, expires: inSeconds(seconds)}, admin).catch(() => ({}));
  const works = async () => (await fetch(`${url}/Users`, {headers: {Authorization: `Bearer ${token}`}})).ok;
  if (!token || !await works())
    return seconds < 60 ? expiredToken(directory, url, admin, seconds * 4) : assert.fail('no token could be used');
  while (await works())
    await new Promise(done => setTimeout(done, 100));
  return token;
}

export async function speaksToCustomers(page) {
  assert.doesNotMatch(`${await page.title()} ${await page.locator('body').innerText()}`, /rollcall|cluster|\bnode|worker|raft|undefined|null/i);
  // Only the application knows whom it admits.
  assert.doesNotMatch(await page.locator('body').innerText(), /and can(not)? sign in|who may sign in|would lose access|take effect as/);
}

// Accessibility is costly to check. So one story calls this for each step or dialog, and the others check only the words.
export async function isForCustomers(page, name) {
  await isAccessible(page, name);
  await speaksToCustomers(page);
}

// TOKENS has an `admin` token, and ROLLCALL_BRAND is set.
export async function setupLink() {
  const admin = process.env.TOKENS;
  await send('POST', '/directories', {name: 'acme', display_name: 'Acme <Mills> & Co'}, admin);
  const newLink = more => send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme', ...more}, admin);
  const made = await newLink(), short = await newLink({expires: inSeconds(15)});
  const page = await openLink(made.url.replace('/setup/', '/setup'));
  await has(page.getByRole('banner'), 'Café "Notes"');
  await has(page.getByRole('banner'), 'Acme <Mills> & Co');
  await isAt(page, 'Choose your provider');
  await lacks(page, 'Google Workspace');
  await speaksToCustomers(page);

  await send('GET', '/directories/acme/scim/v2/Users', undefined, admin);
  for (const [name, ...texts] of [['Entra ID', 'for users, map objectId to externalId', 'AssertiveAppRoleAssignmentsComplex', 'cleared title'],
    ['authentik', 'all users', 'Group filters', 'hashed id as externalId'], ['Other', 'Map externalId', 'SBS'],
    ['JumpCloud', 'an email that nobody has'], ['OneLogin', '{$user.id}'], ['PingOne', 'User ID to externalId'],
    ['Pocket ID', 'writes every user and group again', 'release the external IDs'], ['Okta', 'support', 'getInternalProperty', 'in Okta sends nothing']]) {
    await choose(page, name);
    const steps = (await page.locator('#steps, #provisioning').allTextContents()).join();
    for (const text of texts)
      assert.ok(steps.includes(text), text);
  }
  await button(page, 'Create a token').click();
  const url = await copy(page, 'SCIM connector base URL'), token = await copy(page, 'Authorization');
  await has(status(page), 'Waiting for your provider');
  await isForCustomers(page, 'setup-okta');
  await openStep(page, 'Tokens');
  await has(page, 'not used yet');
  assert.equal((await send('GET', '/directories/acme', undefined, admin)).last_request, null);
  await refused(404, `${url}/Users/Users`, {userName: 'bob@acme.example'}, token);
  await has(status(page), 'Check the URL in your provider');
  await has(page, 'Copy the URL from the steps again');
  await send('POST', `${url}/Users`, withKey({userName: 'bob@acme.example'}), token);
  await send('POST', `${url}/Groups`, {displayName: 'Sales', members: [{value: '1'}, {value: '99'}]}, token);
  await has(status(page), 'Connected: 1 user, 1 group');
  await page.getByText('Earlier failed requests').click();
  await has(page, /The group “.Sales.” arrived before some of its members/);

  await refused(400, `${url}/Users`, {displayName: 'Ann Lee'}, token);
  await refused(400, `${url}/Users`, {userName: 'cy@acme.example', active: 'perhaps'}, token);
  await has(status(page), 'a change failed');
  await has(page, /Ann Lee.” could not be added: the user name is missing/);
  await has(page, /cy@acme.example.” could not be added: an attribute is mapped wrongly/);
  await has(page, 'active must be true or false');
  await isForCustomers(page, 'setup-mapping');
  await send('POST', `${url}/Users`, withKey({userName: 'ann@acme.example', displayName: 'Ann Lee'}), token);
  await has(status(page), /2 users, 1 group. Nothing has arrived since for “.cy@acme.example.”\./);
  await send('POST', `${url}/Users`, withKey({userName: 'cy@acme.example'}), token);
  await has(status(page), 'Connected: 3 users, 1 group');

  await send('PATCH', '/directories/acme', {frozen: true}, admin);
  await refused(429, `${url}/Users`, {userName: 'eve@acme.example'}, token);
  await has(status(page), 'Paused for maintenance');
  await has(page, 'could not be added: changes were paused for maintenance');
  await page.getByRole('button', {name: /^Rotate token \d+, okta/}).click();
  await has(page, 'Changes are paused for maintenance. Please try again later.');
  await send('PATCH', '/directories/acme', {frozen: false}, admin);
  await send('POST', `${url}/Users`, withKey({userName: 'eve@acme.example'}), token);
  await has(status(page), 'Connected: 4 users, 1 group');

  await page.getByRole('button', {name: /^Revoke token \d+, okta/}).click();
  await speaksToCustomers(page);
  await button(page, 'Revoke the token').click();
  await has(status(page), 'Not connected');
  assert.ok(!(await page.content()).includes(token));
  await refused(401, `${url}/Users`, {userName: 'dee'}, token);

  const old = await expiredToken('acme', url, admin);
  await has(status(page), 'Your provider uses an expired token');
  await page.getByText(/failed requests? needs? attention/).click();
  await has(page, 'The token “old” has expired');
  await lacks(page, 'token must be replaced');
  await speaksToCustomers(page);
  await choose(page, 'Entra ID');
  assert.equal(await copy(page, 'Tenant URL'), `${url}?aadOptscim062020`);
  await page.getByText('Use OAuth instead').click();
  const endpoint = await copy(page, 'Token endpoint');
  await openStep(page, 'Tokens');
  await page.getByRole('button', {name: /^Rotate token \d+, old/}).click();
  await has(status(page), 'Your provider uses an expired token');
  await page.locator('#tokens').getByText('Use OAuth instead').click();
  const body = new URLSearchParams({
    grant_type: 'client_credentials', client_id: await copy(page, 'Client ID'), client_secret: await copy(page, 'Client secret')});
  const {access_token} = await (await fetch(endpoint, {method: 'POST', body})).json();
  await send('POST', `${url}/Users`, withKey({userName: 'dee'}), access_token);
  await has(status(page), /the token expires soon.*5 users, 1 group/);
  await isForCustomers(page, 'setup-entra');

  await page.route('**/refusals', route => route.abort());
  await has(page, 'cannot be reached at the moment');
  await page.unroute('**/refusals');
  await lacks(page, 'cannot be reached');
  await send('DELETE', `/tokens/${made.id}`, undefined, admin);
  await titled(page, 'This link does not work');
  await lacks(page, body.get('client_secret'));

  await page.goto(short.url);
  await titled(page, 'This link has expired');
  await has(page, 'Please ask Café "Notes" for a new one.');
  await isForCustomers(page, 'setup-expired-link');
  for (const secret of ['', admin])
    await titled(await openLink(`${at}/setup/#${secret}`), 'This link does not work');
  const logs = shell('find $D -name "*.log" -exec cat {} +');
  assert.ok(logs.includes('"path":"/brand"') && ![made.token, short.token, token, old].some(secret => logs.includes(secret)));
}

const grant = (client_id, client_secret) => fetch(`${at}/directories/acme/oauth/token`, {
  method: 'POST', body: new URLSearchParams({grant_type: 'client_credentials', client_id, client_secret})});

// Restarts the cluster, with the node's clock so many hours behind.
const restart = hours => shell(`"$ROOT/deploy/local" down --dir $D; mkdir -p $D/bin && cd $D/bin &&
  ln -sf "$ROLLCALL_BIN"/rollcall{-app,-sender,ctl} . &&
  printf '#!/bin/bash\\nASAN_OPTIONS+=:verify_asan_link_order=0 LD_PRELOAD=%q FAKETIME=-${hours}h FAKETIME_DONT_FAKE_MONOTONIC=1 exec %q "$@"' \
    /usr/lib/*/faketime/libfaketimeMT.so.1 "$ROLLCALL_BIN/rollcall-node" >rollcall-node && chmod +x rollcall-node &&
  ${hours ? 'ROLLCALL_BIN=$D/bin' : ''} "$ROOT/deploy/local" up --nodes 1 --dir $D --port $P`);

export async function credentials() {
  const url = `${at}/directories/acme/scim/v2`, accessBy = async (...client) => (await (await grant(...client)).json()).access_token;
  restart(2);
  await send('POST', '/directories', {name: 'acme'});
  const old = await send('POST', '/tokens', {name: 'entra-id', role: 'write', directory: 'acme', expires: inSeconds(100 * 86400)});
  const ended = await accessBy(old.id, old.token);
  restart(0);
  const support = await open({hash: 'directories/acme'});
  await button(support, 'Create set-up link').click();
  await support.getByLabel('Its tokens last').selectOption('A year');
  await button(support, 'Create the link').click();
  const page = await openLink(await copy(support, 'the link'));
  assert.ok((await get('/tokens')).some(token => token.token_days === 366));
  await refused(401, `${url}/Users`, {userName: 'ann'}, ended);
  await send('POST', `${url}/Users`, withKey({userName: 'ann'}), await accessBy(old.id, old.token));
  await has(status(page), 'Connected: 1 user');
  assert.ok(await page.locator('#failures').isHidden());

  await openStep(page, 'Tokens');
  await page.getByRole('button', {name: /^Rotate token/}).click();
  const secret = await copy(page, 'Secret Token'), fresh = (await get('/tokens')).findLast(({name}) => name === old.name);
  assert.equal(Math.round((Date.parse(fresh.expires) - Date.now()) / 86400e3), 100);
  assert.equal((await grant(old.id, secret)).status, 401);
  await has(status(page), 'Check the client ID');
  await page.getByText('1 failed request needs attention').click();
  await has(page, 'The secret of the token “entra-id” came with a wrong client ID');
  await openStep(page, 'Tokens');
  await has(page, new RegExp(`Client ID ${fresh.id} .* not used yet`));
  await speaksToCustomers(page);
  const access = await accessBy(fresh.id, secret);
  await send('GET', `${url}/Users`, undefined, access);
  await has(status(page), 'Connected: 1 user');

  await send('DELETE', `/tokens/${old.id}`);
  await assert.rejects(send('DELETE', `${url}/Users/1`, undefined, old.token), /revoked/);
  await has(status(page), 'Your provider uses a revoked token');
  assert.match(await page.locator('#open-failures').textContent(), /The token “entra-id” was revoked/);
  await has(support.locator('.health'), 'The provider uses a revoked token');
  await send('POST', `${url}/Users`, withKey({userName: 'bob'}), access);
  await has(status(page), /Nothing has arrived since for “.ann.”/);
  await speaksToCustomers(page);
  await send('DELETE', `${url}/Users/1`, undefined, access);
  await has(status(page), 'Connected: 1 user');
  assert.equal((await get('/directories/acme/refusals')).length, 2);
}

export async function annIsMissing() {
  const page = await open({hash: 'directories'}), row = name => rows(page).getByRole('row').filter({hasText: name});
  await act(page, 'Create directory', {Name: 'acme', 'Display name': 'Acme Mills', 'Customer ID': 'org_17'}, 'Create the directory');
  await isIn(page, 'Acme Mills');
  const url = await copy(page, 'the SCIM URL'), token = await copy(page, 'the token');
  await act(page, 'Create set-up link', {}, 'Create the link');
  await has(await openLink(await copy(page, 'the link')), 'Acme Mills');
  await page.bringToFront();
  await button(page, 'Done').click();

  await send('POST', '/directories', {name: 'idle', customer_id: 'org_18'});
  await send('POST', '/directories', {name: 'calm'});
  await (await provider('calm'))('GET', '/Users');
  await send('POST', '/directories', {name: 'late'});
  const late = await send('POST', '/tokens', {name: 'idp', role: 'write', directory: 'late', expires: inSeconds(86400)});
  await send('GET', '/directories/late/scim/v2/Users', undefined, late.token);
  await showMoreActions(page);
  await act(page, 'Edit', {'Customer ID': 'org_18'}, 'Save');
  await has(dialog(page), 'the directory idle has it already');
  await field(page, 'Customer ID').fill('org_19');
  await page.keyboard.press('Enter');
  await has(page.locator('dl'), 'org_19');
  assert.equal((await get('/directories/acme')).display_name, 'Acme Mills');

  await send('POST', `${url}/Users`, {userName: 'a.lee@acme.example', displayName: 'Adam Lee', externalId: '00u1'}, token);
  await refused(409, `${url}/Users`, {userName: 'A.Lee@acme.example', displayName: 'Ann Lee', externalId: '00u2'}, token);
  await refused(400, `${url}/Users`, {displayName: 'Ann Berg', externalId: '00u3'}, token);
  await refused(400, `${url}/Users`, {userName: 'bob@acme.example', active: 'perhaps'}, token);
  await has(page, '3 failed requests');
  await lacks(row('write in acme').getByRole('cell').nth(2), 'never');
  await isAccessible(page, 'refusals');

  await go(page, 'Directories');
  await has(row('Acme Mills'), 'failed request');
  await has(row('idle'), 'never connected');
  await has(row('late'), 'token expires soon');
  await has(row('calm').locator('.badge.good'), 'Connected');
  await search(page, 'org_19');
  await has(page, '1 found');
  await link(rows(page), '1').click();

  await titled(page, 'Users');
  await search(page, 'Ann Berg');
  await link(page, 'Search the failed requests').click();
  await has(page, /Ann Berg.” could not be added: the user name is missing/);
  await has(page, '1 found');
  await has(page, 'write in acme');
  await search(page, 'Zoe');
  await has(page, 'may not be assigned in the provider, or may have been deleted');
  await search(page, 'lee');
  await has(page, /A.Lee@acme.example.” could not be added: the name is taken/);
  await link(page, 'Open Adam Lee').click();
  await titled(page, 'Adam Lee');
}
