// Stories in which a manager must be right or visibly missing. The tests that tell them declare the attributes.

import assert from 'node:assert/strict';
import {
  button, copy, dialog, field, get, has, isAccessible, lacks, open, openLink, provider, replace, send, showMoreActions,
} from './browser.js';
import {askToGoLive, choose, highlighted, isAt, isDone, openStep, ticks} from './steps.js';

const ACME = '/directories/acme', STEP = 'Send these attributes';
const ENTERPRISE = 'urn:ietf:params:scim:schemas:extension:enterprise:2.0:User';
/** Each person's manager. */
const STAFF = {
  'Ann Lee': null, 'Bo Ross': 'Ann Lee', 'Cy Dunn': 'Ann Lee', 'Di Park': 'Bo Ross', 'Ed Shaw': 'Bo Ross', 'Flo Nash': 'Bo Ross', 'Gus Hart': 'Cy Dunn',
};
const NAMES = Object.keys(STAFF);

const emailOf = name => `${name.split(' ')[0].toLowerCase()}@acme.test`;
const userOf = (name, externalId, enterprise) =>
  ({userName: emailOf(name), displayName: name, externalId, emails: [{value: emailOf(name)}], [ENTERPRISE]: enterprise});
const createAcme = more => send('POST', '/directories',
  {name: 'acme', display_name: 'Acme Mills', match: 'externalId', live: false, checks_sign_ins: false, ...more});
const openSetup = async () => openLink((await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme', may_map: true})).url);
const managers = async () => (await get(`${ACME}/profiles`)).users.map(({manager}) => manager?.name ?? null);

async function provisionAsEntra() {
  const scim = await provider('acme'), ids = {};
  for (const [i, name] of NAMES.entries()) {
    const enterprise = {costCenter: `CC-${410 + i % 2}`, ...STAFF[name] && {manager: {value: ids[STAFF[name]]}}};
    ids[name] = (await scim('POST', '/Users', userOf(name, crypto.randomUUID(), enterprise))).id;
  }
}

async function pressMain(page, name) {
  await has(page.locator('#moves .primary'), name);
  assert.deepEqual(await highlighted(page), [name]);
  await button(page, name).click();
}

async function check(page, name) {
  await field(page, 'User name or email').fill(emailOf(name));
  await button(page, 'Check').click();
  return page.locator('#person dl');
}

export async function entraSkipsTheStep() {
  await createAcme({provider: 'entra'});
  await provisionAsEntra();
  const page = await openSetup();
  await isAt(page, 'Go live');
  await has(page.locator('#attention .marked'), '7 of 7 people have no manager.');
  assert.deepEqual(await highlighted(page), ['Find managers by SCIM ID']);
  await askToGoLive(page);
  await has(dialog(page).locator('.marked'), '7 of 7 people have no manager.');
  await button(dialog(page), 'Go live').click();
  await has(page.locator('#verdict:not(.good)'), /^The connection is live\.$/);
  await has(page.locator('#people .marked'), '7 of 7 people have no manager.');
  await pressMain(page, 'Find managers by SCIM ID');
  await has(page, 'You are done');
  assert.deepEqual(await managers(), Object.values(STAFF));
}

export async function chooseTheDefaultAgain() {
  await createAcme({provider: 'okta', manager_by: 'id'});
  await send('POST', `${ACME}/release-keys`, {});
  const scim = await provider('acme');
  for (const name of NAMES)
    await scim('POST', '/Users', userOf(name, `k ${name}`, {costCenter: 'CC-410', ...STAFF[name] && {manager: {value: `k ${STAFF[name]}`}}}));
  const page = await openSetup();
  await openStep(page, STEP);
  await has(page, 'nobody has a manager until you choose again');
  assert.deepEqual((await managers()).filter(Boolean), []);
  await pressMain(page, 'Find managers by external ID');
  await isDone(page, STEP);
  assert.deepEqual(await managers(), Object.values(STAFF));
}

// The employee numbers are the SCIM IDs of other people, and Cy Dunn is not assigned in Okta.
export async function moveToOkta() {
  await createAcme({provider: 'entra', manager_by: 'id'});
  await provisionAsEntra();
  await send('PATCH', ACME, {live: true});
  await send('POST', `${ACME}/release-keys`, {});
  await send('PATCH', ACME, {provider: 'okta', leavers_lose_groups: true});
  const page = await openSetup();
  await openStep(page, STEP);
  await has(page, 'Not received yet');
  assert.ok(!(await ticks(page)).includes(STEP));

  const scim = await provider('acme'), numberOf = name => `${[5, 7, 6, 1, 2, 3, 4][NAMES.indexOf(name)]}`;
  for (const name of NAMES.filter(name => name !== 'Cy Dunn')) {
    const enterprise = {costCenter: 'CC-410', employeeNumber: numberOf(name), ...STAFF[name] && {manager: {value: numberOf(STAFF[name])}}};
    await scim('POST', '/Users', userOf(name, `00u1a2b3c4d5e6f7g8h${numberOf(name)}`, enterprise));
  }
  for (const text of ['By SCIM ID 5 of 5 found', 'By employee number 4 of 5 found', 'Who is the manager of Bo Ross?',
    'Bo Ross would report to Ann Lee', 'Bo Ross would report to Ed Shaw'])
    await has(page, text);
  assert.deepEqual((await managers()).filter(Boolean), []);
  assert.deepEqual(await highlighted(page), ['Continue']);
  assert.ok(!(await ticks(page)).includes(STEP));
  await isAccessible(page, 'managers-conflict');

  await button(page, 'Use this: by employee number').click();
  await isDone(page, STEP);
  await lacks(page, 'Ed Shaw');
  await has(page, 'Gus Hart “6” was not found');
  await has(page, 'Ann Lee none was sent');
  assert.deepEqual(await highlighted(page), ['Continue']);
  await send('PATCH', ACME, {live: true});
  assert.deepEqual(await managers(), [null, 'Ann Lee', 'Bo Ross', 'Bo Ross', 'Bo Ross', null]);

  await send('PATCH', ACME, {manager_by: 'id'});   // as a move before format 13 has left it
  await has(page, 'Your provider normally sends no SCIM IDs.');
  await page.reload();
  await has(page.locator('#people .marked'), 'People may have the wrong manager.');
}

export async function placeholderManages() {
  await createAcme({match: 'userName', manager_by: 'email'});
  const scim = await provider('acme');
  for (const name of NAMES)
    await scim('POST', '/Users', userOf(name, name === 'Bo Ross' ? undefined : crypto.randomUUID(),
      STAFF[name] ? {manager: {value: emailOf(STAFF[name])}} : {costCenter: 'CC-410'}));
  const page = await openSetup();
  await openStep(page, STEP);
  await has(page, 'Received for 6 of 7 people, and found for 6.');
  await send('PATCH', ACME, {match: 'externalId'});
  await has(page, 'Received for 5 of 6 people, and found for 2.');
  await has(page, 'Di Park “bo@acme.test” was not found');
  await has(page, 'email passes to another person');
  await openStep(page, 'Go live');
  await has(page, /4 of 6 people have no manager\. Most people lack the attribute “.Cost center.”/);
  await openStep(page, 'People and roles');
  const person = await check(page, 'Di Park');
  await has(person, 'is not the email of exactly one other provisioned person');
  await scim('PATCH', '/Users/2', replace('externalId', crypto.randomUUID()));
  await has(person, 'Bo Ross');
}

export async function consoleChangesManagerBy() {
  await createAcme();
  await provisionAsEntra();
  const page = await open({hash: 'directories/acme'});
  await has(page, 'found by external ID');
  await button(page, 'Go live').click();
  await has(dialog(page), '7 of 7 people have no manager.');
  await lacks(dialog(page), 'By SCIM ID');   // The provider is unknown, so that choice is never proposed.
  await button(dialog(page), 'Cancel').click();
  await showMoreActions(page);
  await button(page, 'Managers').click();
  await page.getByRole('radio', {name: /By SCIM ID 6 of 6 found\. Bo Ross would report to Ann Lee/}).check();
  await isAccessible(page, 'managers-dialog');
  await button(dialog(page), 'Save').click();
  await has(page, 'found by SCIM ID');
  assert.deepEqual(await managers(), Object.values(STAFF));
}

export async function instructionsAreTrue() {
  await createAcme();
  const page = await openSetup(), step = page.locator('#attributes');
  await openStep(page, STEP);
  await step.getByText('How to send it').last().click();
  for (const [name, ...texts] of [
    ['Entra ID', 'Restart provisioning', 'never sends a cleared value', 'must not be able to edit their own manager'],
    ['authentik', 'Replace it instead of clearing it'],
    ['Active Directory or LDAP', 'User Self service', 'This connection cannot copy it.'],
    ['Pocket ID', 'Pocket ID cannot send it.'],
    ['OneLogin', 'SCIM JSON Template'],
  ]) {
    await choose(page, name);
    await openStep(page, STEP);
    for (const text of texts)
      await has(step, text);
    assert.equal(await step.getByText('How to send it').last().isVisible(), name !== 'Pocket ID');
  }
  await isAccessible(page, 'managers-onelogin');

  const lines = await copy(page, 'the lines of Manager'), scim = await provider('acme');
  for (const [externalId, manager] of [['88120345', ''], ['88120346', '88120345']]) {
    const filled = lines.replace('{$parameters.costCenter}', 'CC-410').replace('{$parameters.external_manager_id}', manager);
    await scim('POST', '/Users', JSON.parse(`{${filled} "externalId": "${externalId}", "userName": "u${externalId}"}`));
  }
  await isDone(page, STEP);
}
