// Stories in which going live must apply to what the customer saw. tests/e2e/api/console_setup_test.py runs the main ones.

import assert from 'node:assert/strict';
import {button, dialog, get, has, lacks, open, openLink, provider, replace, run, send} from './browser.js';
import {isForCustomers, speaksToCustomers} from './connection.js';
import {askToGoLive, isAt, openStep} from './steps.js';

const ACME = '/directories/acme';
const emailOf = name => `${name.toLowerCase()}@acme.example`;
const person = name => ({userName: emailOf(name), displayName: name, externalId: `id-${name}`, emails: [{value: emailOf(name)}]});
const announce = name => send('POST', `${ACME}/users`, {name, email: emailOf(name)});
const newLink = async () => openLink((await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme', may_map: true})).url);
const deactivated = async () => (await get(`${ACME}/users?active=false`)).map(({name}) => name);

async function newCustomer() {
  await send('POST', '/directories', {name: 'acme', display_name: 'Acme Mills', match: 'externalId', live: false, checks_sign_ins: false, provider: 'entra'});
  return provider('acme');
}

async function confirm(page, accounts) {
  await dialog(page).getByLabel(`Deactivate ${accounts}`).check();
  const answered = page.waitForResponse(answer => answer.request().method() === 'PATCH');
  await button(dialog(page), 'Go live').click();
  await answered;
}

async function refusedCreation() {
  const scim = await newCustomer(), ann = await announce('Ann');
  await assert.rejects(scim('POST', '/Users', {...person('Ann'), externalId: undefined}));
  await scim('POST', '/Users', person('Bob'));
  const page = await newLink();
  await has(page, 'could not be added');
  await askToGoLive(page);
  assert.match(await dialog(page).innerText(), /Provisioning failed for .ann@acme\.example/);
  assert.equal(await button(dialog(page), 'Go live').count(), 0);
  await isForCustomers(page, 'dialog-decisions-refused');
  await button(dialog(page), 'Close').click();
  await has(page.locator('#attention'), /Provisioning failed for .ann@acme\.example/);
  await speaksToCustomers(page);

  // The corrected retry finds Ann's account. Cy's creation fails while the dialog is open, and he is to lose his access.
  assert.equal((await scim('POST', '/Users', person('Ann'))).id, `${ann.id}`);
  await announce('Cy');
  await askToGoLive(page);
  await has(dialog(page), 'This deactivates 1 account');
  await assert.rejects(scim('POST', '/Users', {...person('Cy'), externalId: undefined}));
  await has(page, /Provisioning failed for .cy@/);
  await confirm(page, '1 account');
  await has(dialog(page), /Provisioning failed for .cy@/);
  assert.deepEqual(await deactivated(), []);
  await dialog(page).getByText('If they should lose their access').click();
  await button(dialog(page), 'Dismiss the failed requests').click();
  await button(dialog(page), 'Dismiss them').click();
  await confirm(page, '1 account');
  assert.deepEqual(await deactivated(), ['Cy']);
}

async function deactivatedAdministrator() {
  const scim = await newCustomer();
  for (const display_name of ['Administrator', 'Editor']) {
    const name = display_name.toLowerCase(), user = await scim('POST', '/Users', person(name === 'editor' ? 'Bob' : 'Ann'));
    const group = await scim('POST', '/Groups', {displayName: `${display_name}s`, externalId: name, members: [{value: user.id}]});
    await send('POST', '/roles', {name, display_name});
    await send('PUT', `${ACME}/mappings/${group.id}`, {roles: [name]});
  }
  await scim('PATCH', '/Users/1', replace('active', false));
  const page = await newLink();
  await askToGoLive(page);
  assert.match(await dialog(page).innerText(), /No group with .*members has the role “.Administrator.”/);
  await has(page.locator('#attention'), /Nobody will have the role “.Administrator.”/);
  await button(dialog(page), 'Go live').click();
  await has(page.locator('#verdict'), /nobody has the role “.Administrator.”/);
  await speaksToCustomers(page);
  await scim('PATCH', '/Users/1', replace('active', true));
  await has(page.locator('#verdict.good'), 'You are done');
}

async function growingList() {
  const scim = await newCustomer();
  await scim('POST', '/Users', person('Ann'));
  await announce('Bob');
  await announce('Cy');
  const page = await newLink();
  await askToGoLive(page);
  await has(dialog(page), 'This deactivates 2 accounts');
  await announce('Dee');
  await confirm(page, '2 accounts');
  assert.deepEqual(await deactivated(), []);
  for (const text of ['The list of accounts has changed', 'This deactivates 3 accounts', 'Dee'])
    await has(dialog(page), text);
  assert.ok(!await dialog(page).getByLabel('Deactivate 3 accounts').isChecked());
  await speaksToCustomers(page);
  await page.close();

  const staff = await open({hash: 'directories/acme'});
  await button(staff, 'Go live').click();
  await has(dialog(staff), 'This deactivates 3 accounts');
  await announce('Eve');
  await confirm(staff, '3 accounts');
  await has(dialog(staff), 'This deactivates 4 accounts');
  await scim('POST', '/Users', person('Bob'));   // A list that only shrinks needs no new review.
  await confirm(staff, '4 accounts');
  assert.deepEqual(await deactivated(), ['Cy', 'Dee', 'Eve']);
}

async function manyDoubts() {
  const scim = await newCustomer(), [{id: token}] = await get('/tokens');
  await send('POST', '/roles', {name: 'admin'});
  await announce('Old');
  const ann = await scim('POST', '/Users', person('Ann')), bob = await scim('POST', '/Users', person('Bob'));
  const {newest} = await get(`${ACME}/report`);
  await send('PUT', `${ACME}/report`,
    {connected: true, sequence: newest, remaining: 0, unmanaged: 3, people: [{user: bob.id, reason: 'seat'}], totals: {seat: 1}});
  const page = await newLink(), step = page.locator('#end');
  await openStep(page, 'Go live', {unfolds: false});
  await has(step, '1 person is waiting to get into the application');
  await has(step, '4 more notices');
  assert.equal(await step.locator('.marked:visible').count(), 1);
  await step.getByText('Who is waiting, and why').click();
  await has(step, 'bob@acme.example');
  await speaksToCustomers(page);
  await step.getByText('4 more notices').click();
  for (const text of ['No removal has been seen', '2 people of 2 will have no role', 'cannot remove 2 members', 'may be demoted'])
    await has(step, text);
  await isForCustomers(page, 'decisions-unfolded');

  await send('DELETE', `/tokens/${token}`);
  await assert.rejects(scim('PATCH', `/Users/${ann.id}`, replace('active', false)), /revoked/);
  await has(page.locator('#warnings'), 'ann@acme.example');
  await askToGoLive(page);
  for (const text of ['The connection does not work.', /ann@acme\.example is still active/, '1 person is waiting', 'may be demoted'])
    await has(dialog(page), text);
  await isForCustomers(page, 'dialog-decisions-blocked');
  await confirm(page, '1 account');
  await isAt(page, 'People and roles');
  await lacks(page, 'You are done');
}

await run({refusedCreation, deactivatedAdministrator, growingList, manyDoubts}[process.argv[2]]);
