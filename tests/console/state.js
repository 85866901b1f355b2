// Stories in which the pages must tell the truth about a connection. tests/e2e/api/console_state_test.py runs the main ones.

import assert from 'node:assert/strict';
import {button, dialog, field, get, has, isAccessible, lacks, link, open, openLink, replace, rows, run, send, withKey} from './browser.js';
import {isForCustomers, speaksToCustomers} from './connection.js';
import {openStep, ticks} from './steps.js';

const ACME = '/directories/acme', SCIM = `${ACME}/scim/v2`;
const status = (page, kind = '') => page.locator(`#status${kind && `.${kind}`}`);
const newLink = async (may_map = true) => openLink((await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme', may_map})).url);
const person = name => withKey({userName: `${name}@acme.example`});

/** Returns a function that sends SCIM requests with a new token. */
async function sender(name, settings = {role: 'write', directory: 'acme'}) {
  const {id, token} = await send('POST', '/tokens', {name, ...settings});
  return Object.assign((method, path, body) => send(method, `${SCIM}${path}`, body, token), {revoke: () => send('DELETE', `/tokens/${id}`)});
}

/** Creates a customer whose provider has sent Ann and Bob. */
async function newCustomer(name, live) {
  await send('POST', '/directories', {name: 'acme', match: 'externalId', checks_sign_ins: false, provider: name, live, leavers_lose_groups: name === 'okta'});
  const scim = await sender(name);
  for (const who of ['ann', 'bob'])
    await scim('POST', '/Users', person(who));
  return scim;
}

/** Workers report requests with a delay. */
async function until(isDone) {
  for (const end = Date.now() + 60e3; !await isDone(); await new Promise(done => setTimeout(done, 100)))
    assert.ok(Date.now() < end, `${isDone}`);
}

// The new token is only tested, and never saved in the provider.
async function revokedToken() {
  const old = await newCustomer('entra-id', false), page = await newLink();
  const fresh = await sender('entra-id');
  await fresh('GET', '/Users');
  await old('POST', '/Users', person('cy'));
  await has(status(page, 'good'), 'Connected: 3 users');
  await old.revoke();
  await assert.rejects(old('GET', '/Users/1'), /revoked/);
  await has(status(page, 'bad'), 'Your provider uses a revoked token');
  assert.ok(!(await ticks(page)).includes('Connect'));
  await assert.rejects(old('PATCH', '/Users/1', replace('active', false)), /revoked/);
  await has(page.getByRole('list', {name: 'People to check'}), /ann@acme.example is still active, because the deactivation or deletion failed/);
  await isForCustomers(page, 'state-revoked');

  const staff = await open({hash: 'directories/acme'});
  await has(staff.locator('.health.bad'), 'The provider uses a revoked token');
  await staff.close();

  // Another test of the new token ends the block, but does not remove Ann.
  await fresh('GET', '/Users');
  await has(status(page, 'warn'), /Nothing has arrived since for “.ann@acme.example.”/);
  await fresh('PATCH', '/Users/1', replace('active', false));
  await has(status(page, 'good'), 'Connected: 2 of 3 users active');
  await lacks(page, 'is still active');
}

// Okta reads a person before it deactivates, so the deactivation itself is never sent during an outage.
async function missedLeaver() {
  const old = await newCustomer('okta', true), page = await newLink();
  await old.revoke();
  await assert.rejects(old('GET', '/Users/1'), /revoked/);
  await until(async () => (await get(`${ACME}/refusals`)).length > 0);
  const fresh = await sender('okta');
  await fresh('GET', '/Users');
  await has(status(page, 'warn'), /Nothing has arrived since for “.ann@acme.example.”/);
  const notice = page.getByRole('region', {name: 'Check these people'});
  await has(notice, 'ann@acme.example is still active, and may have left');
  await lacks(page, 'You are done');
  await field(page, 'User name or email').fill('ann@acme.example');
  await button(page, 'Check').click();
  await has(page.locator('#person'), 'This person is still active, and may have left');
  await speaksToCustomers(page);

  const plain = await newLink(false);
  await has(plain, 'A failed request concerns 1 person');
  assert.equal(await button(plain, 'Dismiss').count(), 0);
  await plain.close();

  await button(notice, 'Dismiss').click();
  await has(dialog(page), 'ann@acme.example is still active, and may have left');
  await assert.rejects(old('GET', '/Users/2'), /revoked/);
  await has(dialog(page), 'bob@acme.example is still active, and may have left');
  await fresh('GET', '/Users');
  await isForCustomers(page, 'dialog-state-dismiss');
  await button(dialog(page), 'Dismiss them').click();
  await has(status(page, 'good'), 'Connected: 2 users');
  await has(status(page), 'A mistyped token leaves no trace');
  await lacks(page, 'Check these people');
  await has(page, 'You are done');
}

/** Sends a group whose member is unknown, and waits until that is listed. Workers have then had time to report earlier requests. */
async function sendEarlyGroup(scim) {
  await scim('POST', '/Groups', {displayName: 'Early', members: [{value: '99'}]});
  await until(async () => (await get(`${ACME}/refusals`)).some(({subject}) => subject === 'Early'));
}

async function staffDeletesGroup() {
  const scim = await newCustomer('okta', true), admin = await sender('sam', {role: 'admin'});
  await send('POST', '/roles', {name: 'admin', display_name: 'Administrator'});
  await scim('POST', '/Groups', {displayName: 'Admins', members: [{value: '1'}]});
  await send('PUT', `${ACME}/mappings/g1`, {roles: ['admin']});
  await admin('DELETE', '/Groups/g1');
  for (const page of [await open({hash: 'directories/acme'}), await newLink()]) {
    const notice = page.getByRole('region', {name: 'Roles were lost'});
    await has(notice, 'No group is left');
    assert.doesNotMatch(await notice.innerText(), /provider has/);
  }
}

async function solvedFailures() {
  await send('POST', '/directories', {name: 'acme', match: 'externalId', checks_sign_ins: false, provider: 'entra-id', live: false});
  const scim = await sender('entra-id'), page = await newLink();
  const [current, earlier] = ['#open-failures', '#earlier-failures'].map(id => page.locator(id));
  await has(status(page, 'waiting'), 'A mistyped token leaves no trace');
  await speaksToCustomers(page);
  await scim('POST', '/Users', person('ann'));
  await sendEarlyGroup(scim);
  await has(status(page, 'good'), 'Connected: 1 user, 1 group');
  await has(earlier, 'Earlier failed requests');
  assert.doesNotMatch(await page.locator('main').innerText(), /some of its members/);

  for (const name of ['bob', 'cy'])
    await assert.rejects(scim('POST', '/Users', {userName: `${name}@acme.example`}));
  await has(current, '2 failed requests need attention');
  await has(current, 'In Entra ID, that is objectId');
  await scim('POST', '/Users', person('bob'));
  await has(current, '1 failed request needs attention');
  await earlier.getByText('Earlier failed requests').click();
  await has(earlier.getByRole('listitem').filter({hasText: 'bob@'}), 'solved or outdated');
  await openStep(page, 'People and roles');
  await field(page, 'User name or email').fill('Cy@acme.example');
  await button(page, 'Check').click();
  await has(page.locator('#person'), 'could not be added: the external ID is missing');
  await isForCustomers(page, 'state-failures');

  await scim('PATCH', '/Users/1', replace('active', false));
  await has(page.getByRole('list', {name: 'Recent leavers'}), 'ann@acme.example was deactivated');
  await button(current, 'Dismiss').click();
  await button(dialog(page), 'Dismiss them').click();
  await has(status(page, 'good'), 'Connected');

  await assert.rejects(scim('POST', '/Users', {userName: 'dee@acme.example'}));
  const staff = await open({hash: 'directories/acme'});
  await has(rows(staff).getByRole('row').filter({hasText: 'dee@'}), 'needs attention');
  await has(rows(staff).getByRole('row').filter({hasText: 'cy@'}), 'solved or outdated');
  await button(staff, 'Dismiss failed requests').click();
  await button(dialog(staff), 'Dismiss them').click();
  await has(staff.locator('.health.good'), 'Connected');
}

async function waitingPeople() {
  const scim = await newCustomer('okta', false), {newest} = await get(`${ACME}/report`);
  await scim('POST', '/Users', person('<b>cy</b>'));
  await scim('PATCH', '/Users/2', replace('active', false));
  const report = more => send('PUT', `${ACME}/report`, {connected: true, sequence: newest + 2, remaining: 0, unmanaged: 0, ...more});
  await report({remaining: 1, people: [{user: '2', reason: 'still_member'}, {user: '3', reason: 'seat'}], totals: {still_member: 1, seat: 2}});

  const page = await newLink();
  await openStep(page, 'People and roles');
  for (const [name, text] of [['ann', 'this person may be waiting too'], ['bob', 'This person still has access to the application.'],
    ['<b>cy</b>', /waiting to get into the application. All seats in the application are taken. Add a seat/]]) {
    await field(page, 'User name or email').fill(`${name}@acme.example`);
    await button(page, 'Check').click();
    await has(page.locator('#person'), text);
  }
  await speaksToCustomers(page);

  const staff = await open({hash: 'directories/acme'}), card = staff.locator('#report');
  await has(card, /Left, but still has access: 1 person.*bob@acme.example.*No free seat: 2 people.*<b>cy<.b>@acme.example and 1 more/);
  await isAccessible(staff, 'state-report-console');
  assert.match(await link(card, 'bob@acme.example').getAttribute('href'), /users\/2$/);
  await report();
  await lacks(page.locator('#person'), 'is waiting');

  await report({connected: false});
  await has(status(page), 'keeps arriving here');
  await has(staff.locator('.health'), 'the provider’s data keeps arriving');
  await speaksToCustomers(page);
  await send('POST', `${ACME}/close`);
  await has(staff.locator('.health'), 'This connection is closed');
  await lacks(staff, 'keeps arriving');
}

await run({revokedToken, missedLeaver, staffDeletesGroup, solvedFailures, waitingPeople}[process.argv[2]]);
