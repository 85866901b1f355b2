// Stories of what the pages say about senders that have run against the server.

import assert from 'node:assert/strict';
import {act, button, copy, get, has, lacks, open, openLink, provider, replace, send} from './browser.js';
import {isForCustomers, speaksToCustomers} from './connection.js';
import {choose, isAt, openStep, ticks} from './steps.js';

const ACME = '/directories/acme';
const newLink = async () => openLink((await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme', may_map: true})).url);
const nameOf = async token => (await send('GET', '/whoami', undefined, token)).name;

export async function triedSettings() {
  await send('POST', '/directories', {name: 'acme', match: 'externalId', live: false});
  const page = await newLink(), steps = page.locator('#steps');
  await has(page, 'Pocket ID');
  for (const name of await page.locator('#providers label', {hasNotText: 'A CSV file'}).allTextContents()) {
    await choose(page, name);
    await has(steps.locator('li').first(), 'cannot edit their own user name or any of their emails');
  }
  await choose(page, 'authentik');
  assert.match(await page.locator('#provisioning').textContent(), /keeps access for up to four hours/);
  await choose(page, 'Pocket ID');
  await has(steps, 'Enable Self-Account Editing');
  await has(steps, 'An empty choice removes everybody.');
  await speaksToCustomers(page);

  await choose(page, 'Other');
  await has(steps, /not supported: .*keycloak-scim2-storage/);
  const settings = {Canaille: 'TRUSTED_DOMAINS', Keycloak: 'CREATE_LOCAL', 'Apache Syncope': 'updateGroupMethod',
    Rauthy: 'Groups Filter Prefix', Univention: 'self-service/udm_attributes'};
  for (const name of Object.keys(settings))
    await steps.getByText(`Settings for ${name}`).click();
  await button(page, 'Create a token').click();
  await has(steps, 'Copy it now');
  for (const setting of Object.values(settings))
    await has(steps, setting);
  await isForCustomers(page, 'senders-other');
}

export async function pocketIdToken() {
  await send('POST', '/directories', {name: 'acme', match: 'externalId', live: false, provider: 'okta'});
  const page = await newLink();
  await button(page, 'Create a token').click();
  const okta = await copy(page, 'Authorization');
  await choose(page, 'Pocket ID');
  await has(page, 'Steps for Pocket ID');
  await has(page, 'was replaced');
  assert.ok(!(await page.locator('#steps').textContent()).includes(okta));
  const created = await copy(page, 'SCIM Token');
  assert.equal(await nameOf(created), 'pocket-id');

  await send('POST', '/tokens', {name: 'okta', role: 'write', directory: 'acme'});
  await openStep(page, 'Tokens');
  await page.getByRole('button', {name: /^Rotate token \d+, okta/}).click();
  await has(page, 'In Pocket ID, replace the old token');
  const rotated = await copy(page, 'SCIM Token');
  assert.notEqual(rotated, created);
  assert.equal(await nameOf(rotated), 'pocket-id');

  const staff = await open({hash: 'directories'});
  await act(staff, 'Create directory', {Name: 'birch'}, 'Create the directory');
  await staff.getByText('Steps for Pocket ID').click();
  await has(staff, 'From a token with the role write and the name pocket-id.');
}

export async function unnamedProvider() {
  await send('POST', '/directories', {name: 'acme', match: 'externalId', live: false, provider: 'okta'});
  const page = await newLink(), steps = page.locator('#steps');
  await has(page, 'Steps for Okta');
  for (const name of ['scim', 'other']) {
    await send('PATCH', ACME, {provider: name});
    await page.reload();
    await has(page.locator('#position'), 'Step');
    assert.deepEqual(await ticks(page), []);
    await isAt(page, 'Choose your provider');
    assert.equal(await page.getByRole('radio', {checked: true}).count(), 0);
  }

  await choose(page, 'Other');
  await page.reload();
  await isAt(page, 'Connect');
  await has(steps, 'If you use Pocket ID, choose it as your provider');

  await choose(page, 'Pocket ID');
  await has(steps, 'Enable User Signups');
  await button(page, 'Create a token').click();
  const token = await copy(page, 'SCIM Token'), users = `${ACME}/scim/v2/Users`;
  await openStep(page, 'Provision people');
  await has(page, 'sends none of that person’s groups');
  await send('POST', users, {userName: 'ann', externalId: 'ann'}, token);
  const {Resources: [ann]} = await send('GET', users, undefined, token);
  assert.equal(ann.meta.lastModified, undefined);
  assert.equal((await get(ACME)).provider, 'other');

  // A customer whose provider already sends requests is not asked.
  await send('POST', '/directories', {name: 'birch', provider: 'other'});
  const {token: own} = await send('POST', '/tokens', {name: 'sync', role: 'write', directory: 'birch'});
  await send('POST', '/directories/birch/scim/v2/Users', {userName: 'bob', externalId: '00u2'}, own);
  const connected = await openLink((await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'birch'})).url);
  await openStep(connected, 'Choose your provider');
  await connected.getByRole('radio', {name: 'Other', checked: true}).waitFor();
}

export async function clues() {
  await send('POST', '/directories', {name: 'acme', match: 'externalId', checks_sign_ins: false});
  const scim = await provider('acme'), userName = '<i>ann</i>@acme.example';
  const ann = await scim('POST', '/Users', {userName, externalId: 'leaver'});
  await scim('POST', '/Users', {userName: 'bob@acme.example', externalId: 'bob'});
  await assert.rejects(scim('POST', '/Users', {userName, externalId: 'newcomer'}));
  await assert.rejects(scim('POST', '/Users', {userName: 'robert@acme.example', externalId: 'bob'}));
  for (const name of ['cy', 'dee', 'eve', 'fay'])
    await assert.rejects(scim('POST', '/Users', {userName: name, externalId: undefined}));
  assert.ok((await get(ACME)).live);

  const page = await newLink(), failures = page.locator('#failures');
  const lost = /<i>ann<\/i>@acme.example.” could not be added: the name is taken, so a removal may have been lost/;
  await has(failures, 'Show all 6');
  await has(failures, lost);
  await has(failures, 'Ask support to delete that user');
  await has(failures, /robert@acme.example.” could not be added: an active person has this external ID/);
  await has(failures, 'may have stopped its sync');
  await has(page.locator('#warnings'), 'Some changes failed');
  await speaksToCustomers(page);

  const staff = await open({hash: 'directories/acme'});
  await has(staff, lost);
  await has(staff, 'Ask support to delete that user');

  await scim('PATCH', `/Users/${ann.id}`, replace('active', false));
  await lacks(staff, 'may have been lost');
  await lacks(failures, 'may have been lost');
}
