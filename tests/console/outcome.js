// Stories in which the set-up page must report neither more nor less than has happened.

import assert from 'node:assert/strict';
import {once} from 'node:events';
import {createServer} from 'node:http';
import {at, button, dialog, field, get, has, lacks, link, lookUp, openLink, provider, replace, send, shell, visit} from './browser.js';
import {isForCustomers, speaksToCustomers} from './connection.js';
import {askToGoLive, choose, highlighted, isAt, isDone, openStep} from './steps.js';

const ACME = '/directories/acme';
const emailOf = name => `${name.toLowerCase()}@acme.example`;
const person = name => ({userName: emailOf(name), displayName: name, externalId: `00u-${name}`});
const signIn = (name, externalId = `00u-${name}`) => lookUp('acme', {externalId, hint: emailOf(name)});
const newCustomer = more => send('POST', '/directories', {name: 'acme', display_name: 'Acme Mills', match: 'externalId', ...more});
const newLink = more => send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme', may_map: true, ...more});

export async function mendedSignIn() {
  await newCustomer({live: false, provider: 'okta', leavers_lose_groups: true});
  for (const name of ['Ann', 'Bob', 'Cy'])
    await send('POST', `${ACME}/users`, {name, email: emailOf(name)});
  const scim = await provider('acme');
  await scim('GET', '/Users');
  const page = await openLink((await newLink({return_url: 'https://app.example/', contact: 'help@app.example'})).url);
  await page.setViewportSize({width: 400, height: 800});
  await has(page, 'Nobody has arrived yet');
  assert.equal(await page.locator('#headline').textContent(), 'Connected');
  await isForCustomers(page, 'outcome-nobody');
  assert.ok((await page.locator('#panel').boundingBox()).y < 320);

  await scim('POST', '/Users', person('Ann'));
  await has(page, 'Connected: 1 user,');
  await has(page, 'Until you go live, the application may let you in');
  await signIn('Ann', 'wrong');
  await has(page, 'signed in with the external ID “wrong”');
  assert.deepEqual(await highlighted(page), ['Sign in again']);
  assert.equal(await link(page, 'Sign in again').getAttribute('href'), 'https://app.example/');
  await speaksToCustomers(page);
  await openStep(page, 'Go live');
  await has(page, '1 sign-in did not find a person');
  assert.deepEqual(await highlighted(page), ['Sign in again']);
  await signIn('Ann');
  await isDone(page, 'Sign in once');
  await askToGoLive(page);
  await has(dialog(page), 'cannot tell whether theirs have matched since');
  assert.doesNotMatch(await dialog(page).innerText(), /matched nobody/);
  await speaksToCustomers(page);
  await button(dialog(page), 'Cancel').click();

  // Bob's sign-in is mended by provisioning him.
  await signIn('Bob');
  await has(page, '2 sign-ins did not find a person');
  await scim('POST', '/Users', person('Bob'));
  await has(page, '1 sign-in did not find a person');
  await namesWhoMayBeLockedOut(page, scim);
}

// Ann's success says nothing about the IDs of the others.
async function namesWhoMayBeLockedOut(page, scim) {
  const others = ['Dee', 'Eve', 'Fay', 'Gus'];
  for (const name of others) {
    await scim('POST', '/Users', person(name));
    await signIn(name, `wrong-${name}`);
  }
  await has(page, '5 sign-ins did not find a person');
  await signIn('Ann');
  await openStep(page, 'Sign in once');
  await page.locator('#evidence .good').waitFor();
  await askToGoLive(page);
  const text = await dialog(page).innerText();
  assert.deepEqual(others.filter(name => text.includes(name)), others);
  assert.doesNotMatch(text, /matched nobody|Bob/);
  await isForCustomers(page, 'outcome-dialog');
}

// The server raises no warning for one person in a directory whose sign-ins have worked.
export async function lockedOut() {
  await newCustomer();
  const scim = await provider('acme');
  for (const name of ['Ann', 'Bob', 'Cy'])
    await scim('POST', '/Users', person(name));
  await signIn('Ann');
  const page = await openLink((await newLink()).url);
  await has(page, 'You are done');
  await page.route('**/sign-ins', route => route.fulfill({status: 503}));
  await signIn('Bob', 'wrong');
  await has(page, 'has not yet read');
  await page.unroute('**/sign-ins');
  await has(page, 'A recent sign-in failed');
  await openStep(page, 'Sign in once');
  await has(page, 'Bob signed in with the external ID “wrong”');
  await speaksToCustomers(page);

  await openStep(page, 'People and roles');
  await scim('PATCH', '/Users/2', replace('active', false));
  await has(page, 'You are done');
  await lookUp('acme', {missed: 'no_claim', hint: emailOf('Cy')});
  await has(page, 'A recent sign-in failed');
  await scim('PATCH', '/Users/3', replace('active', false));
  await has(page, 'You are done');

  await page.route('**/delivery', route => route.fulfill({status: 403}));
  await page.reload();
  await has(page, '1 of 1');
  await has(page, 'has not yet read');
}

async function staysHeldUpAfterARefusal(page) {
  await page.route('**/delivery', route => route.fulfill({status: 403}));
  await page.waitForRequest('**/refusals');
  await page.waitForRequest('**/refusals');   // The page has shown the first poll's result.
  assert.match(await page.locator('#headline').textContent(), /held up/);
  await page.unroute('**/delivery');
}

// A real change is on its way for a minute at most, which a busy machine may miss.
async function isNotDoneDuringADelivery(page) {
  await page.route('**/delivery', route => route.fulfill({json: {oldest_waiting: new Date().toISOString(), failing: false}}));
  await has(page, 'on their way to the application');
  await speaksToCustomers(page);
  await page.unroute('**/delivery');
  await has(page, 'You are done');
}

// The page learns of a change before it has read the people again. The older list must decide nothing.
async function awaitsThePeople(page, scim) {
  let release;
  const released = new Promise(resolve => { release = resolve; });
  await page.route('**/access-list?*', route => released.then(() => route.continue()));
  await scim('PATCH', '/Users/4', replace('active', false));
  await has(page, 'People 3');
  assert.match(await page.locator('#verdict').textContent(), /has not yet read/);
  release();
  await has(page, 'You are done');
  await scim('PATCH', '/Users/4', replace('active', true));
}

async function linksReadOnlyTheirOwn() {
  const [mapping, plain] = [await newLink(), await newLink({may_map: false})];
  for (const [{token}, path, status] of [
    [plain, `${ACME}/delivery`, 200], [plain, `${ACME}/events?order=desc`, 403], [mapping, `${ACME}/events`, 403],
    [mapping, '/delivery', 404], [mapping, '/events?order=desc', 404], [mapping, '/directories/-/events?order=desc', 403],
    [mapping, '/webhooks?backlog_of=acme', 403],
  ])
    assert.equal((await fetch(at + path, {headers: {Authorization: `Bearer ${token}`}})).status, status, path);
}

async function givesRoles(page) {
  await has(page, 'the step “Give roles” is still open');
  assert.deepEqual(await highlighted(page), ['Continue']);
  await has(page, 'No recent leavers');
  await speaksToCustomers(page);
  await button(page, 'Continue').click();
  await isAt(page, 'Give roles');
  await send('PUT', `${ACME}/mappings/g1`, {roles: ['admin']});
  await openStep(page, 'People and roles');
  await has(page, 'You are done');
}

export async function offboarding() {
  await newCustomer({checks_sign_ins: false});
  await linksReadOnlyTheirOwn();
  await send('POST', '/roles', {name: 'admin'});
  const scim = await provider('acme');
  for (const name of ['Ann', 'Bob', 'Cy', 'Dee'])
    await scim('POST', '/Users', person(name));
  await scim('POST', '/Groups', {displayName: '<b>Owners</b>', externalId: 'owners', members: [{value: '1'}]});
  const page = await openLink((await newLink()).url), leavers = page.getByRole('list', {name: 'Recent leavers'});
  await givesRoles(page);
  await awaitsThePeople(page, scim);
  await scim('PATCH', '/Users/1', replace('active', false));
  await has(page, 'nobody has a role');
  await speaksToCustomers(page);
  await scim('PATCH', '/Users/1', replace('active', true));
  await has(page, 'You are done');
  await isNotDoneDuringADelivery(page);

  let status = 500;
  const receiver = createServer((_request, response) => response.writeHead(status, {Connection: 'close'}).end());
  await once(receiver.listen(0, '127.0.0.1').unref(), 'listening');
  await scim('DELETE', '/Users/3');
  await has(leavers, 'Cy was deleted');
  const {id} = await send('POST', '/webhooks', {url: `http://127.0.0.1:${receiver.address().port}/`, sync: false});
  await scim('PATCH', '/Users/2', replace('active', false));
  await has(leavers, /Bob was deactivated.*may not be in the application/);
  await has(page, 'People 2');
  assert.doesNotMatch(await page.locator('#verdict').textContent(), /done/);
  await field(page, 'User name or email').fill(emailOf('Bob'));
  await button(page, 'Check').click();
  await has(page, 'Bob is deactivated, but the application may not know');
  await has(page, 'Connected, but changes are held up');
  await lacks(page, 'You are done');
  assert.equal(await leavers.locator('.badge').count(), 1);
  assert.deepEqual((await get(ACME)).warnings, []);
  assert.deepEqual(await get('/delivery'), {oldest_waiting: null, failing: false});
  await isForCustomers(page, 'outcome-stuck');
  await staysHeldUpAfterARefusal(page);

  status = 204;
  await send('PATCH', `/webhooks/${id}`, {paused: false});
  await has(page, 'You are done');
  await lacks(page, 'may not be in the application');
  await has(page, 'Bob is deactivated.');
  await speaksToCustomers(page);
  await scim('PATCH', '/Users/2', replace('active', true));
  await has(page, 'Bob was reactivated');
  await lacks(leavers, 'Bob');
  await button(page, 'Show more changes').click();
  await has(page, 'Ann joined <b>Owners</b>');
  await has(page, 'Only the newest changes are listed');

  // A frozen directory refuses deactivations, and has no warning.
  await has(page, 'You are done');
  await send('PATCH', ACME, {frozen: true});
  await lacks(page, 'You are done');
}

export async function logo() {
  // The stack's port does not speak TLS, so the logo loads only once the browser answers for it.
  const url = `${at.replace('http', 'https')}/logo@2x.svg?v=1`;
  shell(`ROLLCALL_BRAND='Example Notes' ROLLCALL_LOGO='${url}' "$ROOT/deploy/local" up --nodes 1 --dir $D --port $P`);
  await newCustomer({live: false});
  const page = await visit('about:blank');
  page.setDefaultTimeout(90000);
  await Promise.all([page.waitForEvent('requestfailed'), page.goto((await newLink({contact: 'help@app.example'})).url)]);
  assert.equal(await page.locator('#logo').getAttribute('src'), 'setup.svg');
  const body = '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 6 2"><path d="M0 2 1 0 2 2 3 0 4 2 5 0 6 2"/></svg>';
  await page.route(({href}) => href === url, route => route.fulfill({contentType: 'image/svg+xml', body}));
  await page.reload();
  await page.locator(`#logo[src="${url}"]`).waitFor();
  assert.doesNotMatch((await fetch(`${at}/console/`)).headers.get('Content-Security-Policy'), /https:/);
  await choose(page, 'Active Directory or LDAP');
  await link(page.locator('#steps'), 'help@app.example').waitFor();
  await isForCustomers(page, 'outcome-logo');
}
