// Stories of the help desk: what the console says about a connection, finding a person, and ending a customer.

import assert from 'node:assert/strict';
import {
  act, at, button, dialog, field, get, go, has, isAccessible, lacks, link, open, provider, replace, rows, run, search, send, showMoreActions, titled,
} from './browser.js';
import {openAs} from './warnings.js';

/** @typedef {import('playwright-core').Page} Page */

const ALDER = '/directories/alder';

/** @param {Page} page @param {string} name */
const row = (page, name) => rows(page).getByRole('row', {name});
/** @param {string} token */
const statusWith = async token => (await fetch(`${at}${ALDER}/scim/v2/Users`, {headers: {Authorization: `Bearer ${token}`}})).status;

/** Creates Alder Mills, whose Okta has sent Ann, and returns Okta's token. */
async function alder() {
  await send('POST', '/directories', {name: 'alder', display_name: 'Alder Mills'});
  const okta = await send('POST', '/tokens', {name: 'okta', role: 'write', directory: 'alder'});
  await send('POST', `${ALDER}/scim/v2/Users`, {userName: 'ann@alder.example', displayName: 'Ann Lee', externalId: '00u1'}, okta.token);
  return okta;
}

// Staff add and edit a user before the customer has done anything.
async function staffIsNoProvider() {
  await send('POST', '/directories', {name: 'alder', display_name: 'Alder Mills'});
  const page = await openAs('admin');
  await link(page, 'Alder Mills').click();
  await go(page, 'Users');
  await act(page, 'Add user', {'User name': 'bob'}, 'Save');
  await titled(page, 'bob');
  await act(page, 'Edit', {Title: 'Baker'}, 'Save');
  await has(page, 'Baker');

  // Requests are noted in order. Once this later one shows, those of the staff would show too.
  await send('POST', '/directories', {name: 'birch'});
  await (await provider('birch'))('GET', '/Users');
  await go(page, 'Directories');
  await has(row(page, 'birch'), 'SCIM');
  assert.deepEqual(await row(page, 'Alder Mills').getByText(/^(none yet|never)$/).allTextContents(), ['none yet', 'never']);
  await has(row(page, 'Alder Mills'), 'no request yet');
  await link(page, 'Alder Mills').click();
  await has(page.locator('.health.waiting'), 'Last request from the provider: never');
}

async function coloursOfStates() {
  const okta = await alder();
  await send('POST', '/tokens', {name: 'entra', role: 'write', directory: 'alder'});
  for (const name of ['birch', 'cedar', 'dune'])
    await send('POST', '/directories', {name});
  await (await provider('cedar'))('POST', '/Users', {userName: 'cy'});
  await assert.rejects((await provider('dune'))('POST', '/Users', {}));
  const page = await open({hash: 'directories'});
  await has(row(page, 'Alder Mills'), 'Okta');   // A newer token that nobody uses does not name the provider.
  await send('DELETE', `/tokens/${okta.id}`);
  assert.equal(await statusWith(okta.token), 401);
  const colours = new Set();
  for (const [name, state] of [['Alder Mills', 'Failing'], ['birch', 'Waiting'], ['cedar', 'Connected'], ['dune', 'Needs attention']]) {
    const badge = row(page, name).locator('.badge', {hasText: state});
    colours.add(await badge.evaluate(element => getComputedStyle(element).backgroundColor));
  }
  assert.equal(colours.size, 4);
  await search(page, 'provider cannot connect');
  await has(page, /^1 found/);
  await link(page, 'Alder Mills').click();
  await has(page.locator('.health.bad'), 'revoked token');
  await isAccessible(page, 'state-failing');

  await page.route('**/connection', route => route.abort());
  await has(page, 'No answer came.');
  await lacks(page, 'Last request from the provider');
}

async function findsAPerson() {
  await alder();
  await send('POST', '/directories', {name: 'birch', display_name: 'Birch Health'});
  const scim = await provider('birch'), long = `${'dele'.repeat(15)}@birch.example`;
  await scim('POST', '/Users', {userName: 'alee', displayName: 'Ann <b>Lee</b>', externalId: 'hr-5', emails: [{value: 'ann@alder.example'}]});
  await scim('PATCH', '/Users/1', replace('active', false));
  await scim('POST', '/Users', {userName: long, displayName: 'Dele Ted'});
  await scim('DELETE', '/Users/2');
  const page = await openAs('support'), people = page.getByRole('region', {name: 'People'});
  for (const [text, said] of [['hr-5', 'Birch Health'], ['00u1', 'Alder Mills'], ['ALEE', 'deactivated'], [long, /Deleted on .* by idp/],
    ['Ann Lee <Ann@Alder.example>', 'at 2 customers']]) {
    await search(page, text);
    await has(people, said);
  }
  await has(people, 'Ann <b>Lee</b>');
  await lacks(page, 'No customer');
  await isAccessible(page, 'found-people');
  await link(people, 'Ann Lee').click();
  await titled(page, 'Ann Lee');
  await page.goBack();
  await has(people, 'at 2 customers');
  await search(page, long);
  await link(people, 'Dele Ted').click();
  await has(page.getByRole('heading', {level: 1}), 'deleted');
  await page.goBack();
  await search(page, 'nobody@alder.example');
  await has(page, 'No customer and no person was found.');

  await Promise.all(Array.from({length: 26}, async (_, i) => {
    await send('POST', '/directories', {name: `c${i}`});
    await send('POST', `/directories/c${i}/users`, {name: 'Cy Ray', email: 'cy@consult.example'});
  }));
  await search(page, 'cy@consult.example');
  await button(people, 'Show more of the 26 customers').click();
  await people.getByRole('listitem').nth(25).waitFor();
}

async function closesACustomer() {
  const okta = await alder(), page = await openAs('support');
  await assert.rejects(send('PATCH', `${ALDER}/scim/v2/Users/1`,
    {Operations: [{op: 'replace', path: 'active', value: false}, {op: 'remove', path: 'userName'}]}, okta.token));
  await link(page, 'Alder Mills').click();
  await has(page, 'ann@alder.example is still active');
  await showMoreActions(page);
  await button(page, 'Close').click();
  await has(dialog(page), 'Close the directory of Alder Mills?');
  await has(dialog(page), 'To reopen it');
  await has(dialog(page), 'ann@alder.example is still active, because the deactivation or deletion failed.');
  await isAccessible(page, 'dialog-close');
  await button(dialog(page), 'Close the directory').click();
  await has(page.locator('.health'), 'closed');
  assert.equal(await statusWith(okta.token), 401);
  assert.equal((await get(ALDER)).active_users, 1);
  assert.equal(await button(page, 'Close').count(), 0);
  await isAccessible(page, 'closed');
  await go(page, 'Directories');
  await has(row(page, 'Alder Mills'), 'Closed');

  const invitation = await send('POST', '/tokens', {name: 'it', role: 'setup', directory: 'alder'});
  await send('POST', '/tokens', {name: 'okta', role: 'write', directory: 'alder'}, invitation.token);
  await has(row(page, 'Alder Mills'), 'Live');
}

async function saysWhatRevokingLoses() {
  await alder();
  const page = await openAs('admin');
  async function expectOf(name, text) {
    await button(page, name).click();
    await has(dialog(page), text);
    await button(dialog(page), 'Cancel').click();
  }
  await go(page, 'Tokens');
  await expectOf('Revoke token 1, okta', /only token that the provider of Alder Mills can use.*people who leave will keep their access/);
  const next = await send('POST', '/tokens', {name: 'next', role: 'write', directory: 'alder'});
  await expectOf('Revoke token 1, okta', 'The provider of Alder Mills has not used another token yet.');
  await expectOf(`Revoke token ${next.id}, next`, 'If the provider of Alder Mills still uses it');
  await button(page, 'Revoke token 2, sam').click();
  await has(dialog(page), 'you will be signed out');
  await isAccessible(page, 'dialog-revoke');
  await button(dialog(page), 'Revoke the token').click();
  await has(dialog(page), 'That token is wrong, has expired, or was revoked.');
}

async function goesByTheServersClock() {
  await alder();
  const page = await openAs('admin'), DAY_MS = 86400e3;
  await page.clock.setSystemTime(Date.now() + 40 * DAY_MS);
  await go(page, 'Tokens');
  await has(rows(page), 'okta');
  await button(page, 'Create token').click();
  await field(page, 'Name').fill('monthly');
  await page.getByLabel('Expires').selectOption('In 30 days');
  await button(page, 'Create the token').click();
  await button(page, 'Done').click();
  const [{expires}] = await get('/tokens?search=monthly');
  assert.equal(Math.round((Date.parse(expires) - Date.now()) / DAY_MS), 30);
  await has(rows(page), 'monthly');
  assert.equal(await rows(page).locator('.badge').count(), 0);

  // A token expires while the list is open. Revoking it then takes nothing from its customer.
  await send('POST', '/directories', {name: 'birch'});
  const {id} = await send('POST', '/tokens', {name: 'brief', role: 'write', directory: 'birch', expires: new Date(Date.now() + 8000)});
  await has(row(page, 'brief'), /^expired$/);
  await button(page, `Revoke token ${id}, brief`).click();
  await has(dialog(page), 'This cannot be undone.');
  assert.equal(await dialog(page).getByText('the only token').count(), 0);
}

async function speaksOfFields() {
  const page = await open({hash: 'directories/alder'});
  for (const tab of ['', '/users', '/groups']) {
    await page.goto(`${at}/console/#/directories/alder${tab}`);
    await titled(page, 'There is no such directory');
    assert.equal(await page.locator('main button:visible, #tabs a:visible').count(), 0);
  }
  await isAccessible(page, 'no-directory');
  await alder();
  await titled(page, 'Groups');
  await go(page, 'Overview');
  await act(page, 'Create set-up link', {'Return URL': 'notes.example'}, 'Create the link');
  await has(dialog(page), 'Check “Return URL”. Enter a whole address');
  assert.ok(await field(page, 'Return URL').evaluate(input => input === document.activeElement && input.ariaInvalid === 'true'));
  await isAccessible(page, 'dialog-field');
  await button(dialog(page), 'Cancel').click();
  await go(page, 'Directories');
  await act(page, 'Create directory', {Name: 'alder'}, 'Create the directory');
  await has(dialog(page), 'Check “Name”. Another directory has this name.');
}

await run({staffIsNoProvider, coloursOfStates, findsAPerson, closesACustomer, saysWhatRevokingLoses, goesByTheServersClock, speaksOfFields}[process.argv[2]]);
