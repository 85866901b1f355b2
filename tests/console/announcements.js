// A customer corrects the list of who loses access, as the set-up page advises. The application uses `Members`.

import assert from 'node:assert/strict';
import {button, dialog, has, lacks, link, open, openLink, provider} from './browser.js';
import {speaksToCustomers} from './connection.js';
import {askToGoLive, openStep} from './steps.js';

const JOB_MS = 500, WAIT = 'wait until the name has gone from the list', KEPT = 'This list may not change when you correct an email';
const NAMES = {ann: 'Ann Lee', liz: 'Liz Moss', bob: 'Bob Ray', gus: 'Gus Diaz', max: null, old: 'Old Timer'};
const emailOf = id => `${id}@acme.example`;
const person = (id, key = id) => ({userName: emailOf(id), externalId: `00u-${key}`, emails: [{value: emailOf(id)}]});

/** Repeats the reconciliation job until the promise is fulfilled. */
async function runJobUntil(members, promise) {
  const ended = promise.then(() => true);
  do
    await members.catchUp();
  while (!await Promise.race([ended, new Promise(resolve => { setTimeout(resolve, JOB_MS); })]));
}

async function staffSeeWithdrawals() {
  const page = await open({hash: 'directories/acme/history?type=user.deleted'});
  await has(page, 'Gus Diaz was withdrawn from the list of existing members by app');
  assert.doesNotMatch(await page.locator('#view').innerText(), /was deleted|erased/i);
  await link(page, 'Liz Moss').click();
  await has(page.locator('h1'), 'withdrawn');
  await has(page, 'Withdrawn from the list of existing members');
}

export async function corrections() {
  // The other stories need neither SAML nor the compiled library.
  const {startMembers} = await import('./vendor.js');
  const table = new Map(Object.entries(NAMES).map(([id, name]) => [id, {name, email: emailOf(id)}]));
  const members = await startMembers(table), url = await members.connect('acme', {provider: 'okta'});
  const scim = await provider('acme'), liz = await scim('POST', '/Users', person('elizabeth'));
  await scim('POST', '/Users', person('robert'));
  const page = await openLink(url), list = page.locator('#unclaimed');
  await openStep(page, 'Go live');
  await has(list, KEPT);
  await list.getByText('If one of them should stay').click();
  for (const text of ['6 existing accounts', 'assign the person', 'correct it in your provider or in the application', 'shared login: do not assign it'])
    await has(list, text);
  await lacks(list, WAIT);   // The application has not reported yet, so it may never withdraw anything.

  // Liz's announcement gives up its userName, and stays listed until the job runs.
  await scim('PUT', `/Users/${liz.id}`, person('liz', 'elizabeth'));
  await scim('POST', '/Users', person('ann'));
  await has(list, /^5 accounts$/);
  await has(list, 'Liz Moss liz@acme.example');
  await speaksToCustomers(page);

  table.get('bob').email = emailOf('robert');
  table.get('gus').role = 'guest';
  table.delete('max');
  await runJobUntil(members, has(list, /^1 account$/));
  await askToGoLive(page);
  await has(dialog(page), WAIT);
  await speaksToCustomers(page);
  await dialog(page).getByLabel('Deactivate 1 account').check();
  await button(dialog(page), 'Go live').click();
  await runJobUntil(members, has(page, 'It has 1 member whom your provider does not manage'));
  assert.deepEqual([...table.keys()], ['ann', 'liz', 'bob', 'gus']);

  const leavers = page.getByRole('list', {name: 'Recent leavers'});
  await has(leavers, 'Old Timer was deactivated');
  assert.equal(await leavers.locator('li').count(), 1);
  await lacks(page, WAIT);
  await button(page, 'Show more changes').click();
  for (const name of ['Gus Diaz', 'An account'])
    await has(page, `${name} was taken off the list of accounts to deactivate`);
  await speaksToCustomers(page);
  await members.disconnect('acme');
  await has(page, 'Switched off in the application');
  await page.close();
  await staffSeeWithdrawals();
}
