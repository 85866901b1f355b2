// Stories of what the set-up page says about the application, before and after going live.

import assert from 'node:assert/strict';
import {readFileSync} from 'node:fs';
import {button, dialog, field, get, has, lacks, openLink, provider, replace, send} from './browser.js';
import {speaksToCustomers} from './connection.js';
import {askToGoLive, choose, isAt, openStep} from './steps.js';

const ACME = '/directories/acme';
const person = (name, domain = 'acme.test') =>
  ({userName: `${name}@${domain}`, externalId: `00u-${name}`, emails: [{value: `${name}@${domain}`}]});
const newLink = async () =>
  openLink((await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme', may_map: true, contact: 'help@notes.example'})).url);

async function newCustomer(settings) {
  await send('POST', '/roles', {name: 'member'});
  await send('POST', '/directories',
    {name: 'acme', match: 'externalId', live: false, checks_sign_ins: false, default_role: 'member', leavers_lose_groups: true, ...settings});
}

async function report(unmanaged, remaining = 0) {
  const {newest} = await get(`${ACME}/report`);
  await send('PUT', `${ACME}/report`, {connected: true, sequence: newest, remaining, unmanaged});
}

export async function unremovableMembers() {
  await newCustomer({provider: 'okta'});
  const scim = await provider('acme'), ann = await scim('POST', '/Users', person('ann'));
  await scim('POST', '/Users', person('bob'));
  await send('POST', `${ACME}/users`, {name: 'Old Timer', email: 'old@acme.test'});
  const page = await newLink(), step = page.locator('#end');
  await openStep(page, 'Go live');
  await has(step, 'This page does not know whether the application has members whom your provider cannot remove');
  await report(1);
  await has(step, 'No member is known');

  await report(5);
  const finding = /Your provider cannot remove 4 members\. They may be owners, contractors .* Ask help@notes\.example who they are/;
  await has(step.locator('.marked'), finding);
  await has(step, 'No removal has been seen');
  const text = await page.locator('#panel').innerText();
  const order = ['Who loses access', 'Old Timer', 'What needs attention', 'No removal', 'cannot remove', 'demoted', 'Review and go live'];
  assert.deepEqual(order.toSorted((a, b) => text.indexOf(a) - text.indexOf(b)), order);
  assert.doesNotMatch(text, /This is a rehearsal|shared login|In Okta/i);
  await speaksToCustomers(page);

  // The provider sends a renamed person as a new one.
  await assert.rejects(scim('POST', '/Users', {...person('bob'), userName: 'robert@acme.test'}));
  await scim('POST', '/Users', person('cy'));
  await has(step, 'before the latest changes');
  await askToGoLive(page);
  await has(dialog(page).locator('.marked'), /may be unable to remove 4 members\. They may be owners, .* Ask help@notes\.example/);
  await has(dialog(page).locator('.marked'), /bob@acme\.test is still active and unchanged/);
  await speaksToCustomers(page);
  await dialog(page).getByLabel('Deactivate 1 account').check();
  await button(dialog(page), 'Go live').click();
  await isAt(page, 'People and roles');

  // Ann's member was never matched, so the application has nobody to remove.
  await scim('PATCH', `/Users/${ann.id}`, replace('active', false));
  await report(4);
  await has(page.locator('#report.marked'), 'They keep their access when they leave.');
  await field(page, 'User name or email').fill('ann@acme.test');
  await button(page, 'Check').click();
  await has(page.locator('#person'), 'This person may still have access');
  assert.equal(await page.locator('.result.good:visible').count(), 0);
  await speaksToCustomers(page);
  await report(0);
  await lacks(page, 'This person may still have access');
}

export async function rehearsedRemoval() {
  await newCustomer({provider: 'okta'});
  await send('POST', `${ACME}/users`, {name: 'Ann Lee', email: 'ann@acme.test'});
  await send('POST', `${ACME}/users`, {name: 'Bob Ray', email: 'bob@acme.test'});
  const scim = await provider('acme'), test = await scim('POST', '/Users', person('test'));
  const page = await newLink(), step = page.locator('#end');
  await openStep(page, 'Go live');
  await has(step, 'Bob Ray');
  assert.doesNotMatch(await step.textContent(), /do not lose access|Leavers are removed/);

  // The application has counted Ann and Bob, and the provider then provisions both.
  await report(2);
  for (const name of ['ann', 'bob'])
    await scim('POST', '/Users', person(name));
  await has(step.locator('.marked'), /may be unable to remove 2 members.* people who have just arrived/);
  await report(0);
  await has(step, 'No member is known');

  await scim('PATCH', `/Users/${test.id}`, replace('active', false));
  await has(step, 'A removal has arrived');
  await has(step.locator('.marked'), 'has not yet confirmed the latest removals');
  await report(0, 1);
  await has(step.locator('.marked'), '1 person who had left still had access');
  await speaksToCustomers(page);
  await askToGoLive(page);
  await has(dialog(page).locator('.marked'), '1 person who had left still had access');
  await button(dialog(page), 'Cancel').click();
  await report(0);
  await lacks(step, /still had access|not yet confirmed/);
  await scim('POST', '/Users', person('cy'));
  for (const id of [1, 2])
    await scim('PATCH', `/Users/${id}`, replace('active', false));
  await has(step, /deactivated test@acme\.test on .* also removed bob@acme\.test, ann@acme\.test\./i);

  await send('PUT', `${ACME}/report`, {connected: false});
  await has(step.locator('.marked'), 'stopped following your provider');
  await button(page, 'Check people').click();
  await field(page, 'User name or email').fill('test@acme.test');
  await button(page, 'Check').click();
  await has(page.locator('#person'), 'This person may still have access');
}

/** Returns the column `in_effect` by email. */
async function downloadEffects(page, omissions) {
  await button(page, 'Download access review').click();
  await has(dialog(page), 'describes the directory, and not the application');
  await has(dialog(page), omissions);
  await speaksToCustomers(page);
  await page.getByLabel('Separator').selectOption(';');
  const [file] = await Promise.all([page.waitForEvent('download'), button(page, 'Download').click()]);
  const rows = readFileSync(await file.path(), 'utf8').trim().split('\r\n').map(line => line.replaceAll('"', '').split(';'));
  assert.equal(rows[0].join(), 'id,name,userName,email,externalId,role,role_title,given_by,in_effect');
  return Object.fromEntries(rows.slice(1).map(row => [row[3], row[8]]));
}

export async function reviewOfTheDirectory() {
  await newCustomer({live: true});
  const scim = await provider('acme');
  await scim('POST', '/Users', person('ann'));
  await scim('POST', '/Users', person('gus', 'elsewhere.test'));
  const page = await newLink();
  await openStep(page, 'People and roles');
  assert.deepEqual(await downloadEffects(page, 'Their number is not known here'), {'ann@acme.test': 'yes', 'gus@elsewhere.test': 'yes'});

  await send('POST', `${ACME}/domains`, {name: 'acme.test'});
  await send('PATCH', `${ACME}/domains/acme.test`, {verified: true});
  await report(0);
  await button(page, 'Download access review').click();
  await has(dialog(page), 'No such member is known');
  await button(dialog(page), 'Cancel').click();
  await report(2);
  assert.deepEqual(await downloadEffects(page, 'It omits 2 members'),
    {'ann@acme.test': 'yes', 'gus@elsewhere.test': 'yes, but the email is in no verified domain, so the person may have no login'});
}

export async function otherProviderChosen() {
  await newCustomer({provider: 'okta'});
  const page = await newLink(), advice = /knows this connection as “Okta”.* keep choosing “Okta”/;
  await openStep(page, 'Choose your provider');
  await lacks(page, advice);
  await choose(page, 'Entra ID');
  await button(page, 'Create a token').click();
  await has(page, 'Copy it now');
  assert.equal((await get(ACME)).provider, 'okta');

  const later = await newLink();
  await openStep(later, 'Choose your provider');
  await has(later, advice);
  await speaksToCustomers(later);
  await later.getByRole('radio', {name: 'Okta', exact: true}).check();
  await lacks(later, advice);
}
