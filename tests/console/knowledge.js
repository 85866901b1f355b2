// Stories in which the pages must state only what the server knows, and only to those whom it concerns.

import assert from 'node:assert/strict';
import {once} from 'node:events';
import {createServer} from 'node:http';
import {
  button, dialog, get, go, has, isAccessible, lacks, lookUp, open, openLink, provider, replace, send, showMoreActions,
} from './browser.js';
import {isForCustomers, speaksToCustomers} from './connection.js';
import {askToGoLive, openStep, ticks} from './steps.js';

/** @typedef {import('playwright-core').Page} Page */

const ACME = '/directories/acme';

/** Provisions Ann and Bob, and opens the set-up page. @param {object} settings are those of the directory. */
async function newCustomer(settings) {
  await send('POST', '/directories', {name: 'acme', display_name: 'Acme Mills', match: 'externalId', ...settings});
  const scim = await provider('acme');
  for (const name of ['Ann', 'Bob'])
    await scim('POST', '/Users', {userName: `${name.toLowerCase()}@acme.example`, displayName: name, externalId: `00u-${name}`});
  const {url} = await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme', may_map: true});
  return {scim, page: await openLink(url)};
}

/** @param {Page} page */
async function offersTheGroups(page) {
  await openStep(page, 'Give roles');
  await has(page, 'There are 12 groups. Search for that of your administrators first.');
  await has(page, 'Team 7');
  assert.doesNotMatch(await page.locator('#roles').innerText(), /ID here|Other groups|live before|has been live/);
  await speaksToCustomers(page);
}

/** @param {Page} page */
async function warnsOfDemotions(page) {
  await openStep(page, 'Go live');
  await has(page, 'Existing administrators may be demoted.');
  await speaksToCustomers(page);
  await askToGoLive(page);
  await has(dialog(page), /may be replaced.*Everybody gets the role “.Member.”/);
  await speaksToCustomers(page);
  await button(page, 'Cancel').click();
  await send('PUT', `${ACME}/mappings/g1`, {roles: ['admin']});
  await askToGoLive(page);
  await has(dialog(page), /may be replaced.*Everybody without a role from a group or rule gets/);
}

/** @param {Page} page */
async function foldsWhatIsRare(page) {
  assert.doesNotMatch(await page.locator('#panel').innerText(), /by mistake|guests|commas/i);
  await page.getByText('If somebody is missing').click();
  for (const text of ['by mistake', 'owners or guests', 'may also decline'])
    await has(page, text);
  await speaksToCustomers(page);
  await button(page, 'Download access review').click();
  await has(dialog(page), 'Separator');
  await isForCustomers(page, 'knowledge-dialog-review');
  await button(page, 'Cancel').click();
}

export async function replacedRoles() {
  await send('POST', '/roles', {name: 'admin', display_name: 'Administrator'});
  await send('POST', '/roles', {name: 'member', display_name: 'Member'});
  const {scim, page} = await newCustomer({live: false, checks_sign_ins: false, default_role: 'member', leavers_lose_groups: true});
  for (const displayName of ['IT', 'Sales', 'Finance', ...Array.from({length: 9}, (_, i) => `Team ${i + 1}`)])
    await scim('POST', '/Groups', {displayName, members: [{value: displayName === 'IT' ? '1' : '2'}]});
  await offersTheGroups(page);
  await warnsOfDemotions(page);
  await button(dialog(page), 'Go live').click();
  await has(page, /Ann was given the role “.Administrator.”/);
  await button(page, 'Bob').click();
  await has(page, /^Bob has arrived\.$/);

  // The only administrator leaves.
  await scim('PATCH', '/Users/1', replace('active', false));
  await has(page, /nobody has the role “.Administrator.”/);
  await has(page, 'Ann was left without a role');
  assert.ok((await ticks(page)).includes('Give roles'));
  await foldsWhatIsRare(page);

  await send('PATCH', ACME, {live: false});
  await openStep(page, 'Give roles');
  await has(page, 'a change of roles takes effect at once');
}

export async function pausedEndpoint() {
  const {scim, page} = await newCustomer({checks_sign_ins: false});
  const receiver = createServer((_request, response) => response.writeHead(500, {Connection: 'close'}).end());
  await once(receiver.listen(0, '127.0.0.1').unref(), 'listening');
  await send('POST', '/webhooks', {url: `http://127.0.0.1:${receiver.address().port}/`, sync: false});
  await scim('PATCH', '/Users/2', replace('active', false));
  await has(page, 'changes are held up');

  const staff = await open({hash: 'directories/acme'});
  await has(staff.locator('.health.warn'), 'changes are held up');
  assert.doesNotMatch(await staff.locator('#view').innerText(), /Matching|Rehearse|Release external IDs|Freeze|reactivate|about \d/);
  await showMoreActions(staff);
  await isAccessible(staff, 'knowledge-more-actions');

  await send('PATCH', '/webhooks/1', {paused: true});
  await page.reload();
  await has(page, 'changes are held up');
  await has(page, 'may not be in the application');
  await lacks(page, 'You are done');

  await send('POST', '/webhooks', {url: `http://127.0.0.1:${receiver.address().port}/second`, sync: false});
  assert.deepEqual(await get(`${ACME}/delivery`), {oldest_waiting: null, failing: false});
  await has(page, 'You are done');
  await lacks(page, 'may not be in the application');
  await speaksToCustomers(page);
  await go(staff, 'Directories');
  await has(staff, 'Endpoint 1 is paused');

  await send('PATCH', '/webhooks/1', {paused: false});
  await lacks(staff, 'is paused');
  await has(page, 'changes are held up');
}

export async function missOfAnother() {
  const {page} = await newCustomer({live: false});
  await lookUp('acme', {externalId: 'wrong', hint: 'bob@acme.example'});
  await has(page, 'Bob signed in with the external ID “wrong”');
  await openStep(page, 'Go live');
  await lookUp('acme', {externalId: '00u-Ann', hint: 'ann@acme.example'});
  await has(page, 'No account would be deactivated.');
  await openStep(page, 'Sign in once');
  await has(page, 'Check these people');
  await isForCustomers(page, 'knowledge-miss');
  await askToGoLive(page);
  await has(page, '1 sign-in did not find a person');
  await has(dialog(page).getByRole('list', {name: 'Missed sign-ins'}), 'Bob');
  await speaksToCustomers(page);
  await button(dialog(page), 'Go live').click();
  await has(page, 'But check the people under “Sign in once”');
  await speaksToCustomers(page);
}
