// The story of own roles, rules and the access review.

import assert from 'node:assert/strict';
import {readFileSync} from 'node:fs';
import {
  act, button, dialog, field, get, go, has, isAccessible, lacks, link, open, openLink, provider, rows, search, send,
} from './browser.js';
import {isForCustomers, speaksToCustomers} from './connection.js';
import {askToGoLive, openStep} from './steps.js';

const ACME = '/directories/acme', REVIEW = 'Download access review', NURSES = 'Title is “Nurse”';
const tick = page => page.locator('#stages li', {hasText: 'Give roles'}).getByRole('img');

async function populate() {
  await send('POST', '/directories', {name: 'acme', display_name: 'Acme Clinics', live: false, checks_sign_ins: false});
  for (let i = 0; i < 64; i++)
    await Promise.all([send('POST', '/roles', {name: i ? `app:task-${i}` : 'member'}),
      ...['Editor', 'Viewer', 'Owner', 'Guest'].slice(0, i ? 4 : 3).map(title =>
        send('POST', `${ACME}/roles`, {name: `_ward-${i}:${title.toLowerCase()}`, display_name: title}))]);
  const scim = await provider('acme');
  for (const [userName, externalId, displayName, title] of [['ann', '00u1', 'Ann Lee', 'Nurse'], ['@bob', '00u2', '=SUM(1,"2")', 'ＮURSE'],
    ['cy', '00u3', 'Cy Fox', 'Doctor']])
    await scim('POST', '/Users', {userName, externalId, displayName, title});
  await scim('POST', '/Users', {userName: 'gone', title: 'Nurse', active: false});
  await scim('POST', '/Groups', {displayName: 'Night shift', members: [{value: '1'}]});
}

async function review(page) {
  await button(page, REVIEW).click();
  const [file] = await Promise.all([page.waitForEvent('download'), button(page, 'Download').click()]);
  return readFileSync(await file.path(), 'utf8').split('\r\n').slice(1, -1);
}

const expectedReview = effect => [
  `"1","Ann Lee","ann","","00u1","_ward-17:editor","Editor","group “Night shift”, rule ${NURSES}","${effect}"`,
  `"2","'=SUM(1,""2"")","'@bob","","00u2","_ward-17:editor","Editor","rule ${NURSES}","${effect}"`,
  `"3","Cy Fox","cy","","00u3","member","","default role","${effect}"`];

async function addRule(page) {
  await page.getByText('Give roles by an attribute').click();
  await button(page, 'Add a rule').click();
  await has(dialog(page), 'Whoever can edit the attribute in the provider gives the role');
  await dialog(page).getByRole('combobox').selectOption('App role');
  await has(dialog(page), 'AssertiveAppRoleAssignmentsComplex');
  await dialog(page).getByRole('combobox').selectOption('Title');
  await button(dialog(page), 'Nurse (2)').click();
  await has(dialog(page), '320 of 320 roles shown');
  await page.getByLabel('Find a role').fill('ward-17');
  await page.getByRole('group', {name: 'ward-17'}).getByLabel('Editor').check();
  await page.getByLabel('Find a role').fill('ward 7:');
  await has(dialog(page), '24 of 320 roles shown, 1 chosen');
  await isForCustomers(page, 'dialog-setup-rule');
  await page.getByLabel('Find a role').fill('member');

  // Another tab adds a rule that applies to nobody. It ticks nothing, and is not undone.
  const other = {attribute: 'userType', value: 'Intern', roles: ['member']};
  await send('PUT', `${ACME}/rules`, {rules: [other]});
  await has(page.locator('#roles'), 'No active person has this value');
  assert.equal(await tick(page).count(), 0);
  await button(dialog(page), 'Save').click();
  await has(dialog(page), 'changed other rules meanwhile');
  await button(dialog(page), 'Save').click();
  await tick(page).waitFor();
  assert.deepEqual((await get(`${ACME}/rules`)).rules,
    [other, {attribute: 'title', value: 'Nurse', roles: ['_ward-17:editor']}]);
  await askToGoLive(page);
  await has(dialog(page), 'and with which roles');
  await has(dialog(page), /No group or rule gives anybody the roles .* and 311 more/);
  await button(dialog(page), 'Cancel').click();
}

// Pages have one user. The second is held back until the progress shows, and is then refused once.
async function reviewInPages(page) {
  let requests = 0;
  await page.route('**/access-list?limit=1000*', async route => {
    if (++requests !== 2)
      return route.continue({url: route.request().url().replace('limit=1000', 'limit=1')});
    await has(dialog(page), 'Read 1 of 3 people');
    await route.fulfill({status: 429});
  });
  assert.deepEqual(await review(page), expectedReview('after going live'));
}

async function useConsole(support) {
  await go(support, 'Users');
  await has(rows(support), 'Editor (ward-17)');
  await isAccessible(support, 'users-with-roles');
  await support.getByLabel('Which users').selectOption('Editor (ward-17)');
  await has(support, /^2 found/);
  await send('PATCH', ACME, {live: true});
  await support.reload();
  await has(support, /^2 found/);
  await search(support, 'lee');
  await has(support, /^1 found/);
  assert.deepEqual(await review(support), expectedReview('yes'));
  await link(support, 'Ann Lee').click();
  await has(support, `Editor (ward-17), through Night shift, and by the rule ${NURSES}`);
  await go(support, 'Audit');
  await has(support, `The rule ${NURSES} was created in acme`);

  await support.evaluate('location.hash = "#/directories/acme/roles?q=ward-17"');
  await has(support, '4 found');
  await isAccessible(support, 'own-roles');
  await act(support, 'Delete the rule User type is “Intern”', {}, 'Delete the rule');
  await lacks(support, 'Intern');
  await act(support, 'Delete _ward-17:editor', {}, 'Delete the role');
  await has(dialog(support), 'Not done');
  await support.getByLabel('Also take it from all groups and rules').check();
  await button(dialog(support), 'Delete the role').click();
  await has(support, '3 found');
  assert.deepEqual((await get(`${ACME}/rules`)).rules, []);
}

export async function rules() {
  await populate();
  const support = await open({hash: 'directories/acme/roles'});
  await act(support, 'Create role', {Name: '_auditor'}, 'Create the role');
  await has(support, '256 roles');
  const {url} = await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme', may_map: true});
  const page = await openLink(url);
  await addRule(page);

  await send('PUT', `${ACME}/mappings/g1`, {roles: ['_ward-17:editor']});
  await send('PATCH', ACME, {default_role: 'member'});
  await openStep(page, 'People and roles');
  await field(page, 'User name or email').fill('ann');
  await button(page, 'Check').click();
  await has(page.locator('#person'), /Editor \(ward-17\): .group “Night shift”., .rule Title is “Nurse”/);
  await reviewInPages(page);
  await speaksToCustomers(page);
  await useConsole(support);
}
