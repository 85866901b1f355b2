// Stories of what happened before.

import assert from 'node:assert/strict';
import {writeFileSync} from 'node:fs';
import {
  act, add, at, button, dialog, field, get, go, has, isAccessible, lacks, link, open, provider, replace, search, send, shell, showMoreActions, titled,
} from './browser.js';

const MARKUP = '<img src=x onerror=alert(1)>';
const ENTERPRISE = 'urn:ietf:params:scim:schemas:extension:enterprise:2.0:User';
const CONFIRM = 'Type “erase” to confirm';

// Waits until the list has exactly these lines.
const tells = (page, lines) => page.waitForFunction(lines => lines.join('\n') ===
  [...document.querySelectorAll('.events li :is(span, p:not(:empty))')].map(line => line.textContent).join('\n'), lines);

export async function bob() {
  const scim = await provider();
  await scim('POST', '/Users', {
    userName: 'bberg', externalId: '00uB0B', displayName: 'Bob Berg', title: 'Cook', emails: [{value: 'bob@acme.example', type: 'work'}]});
  await scim('POST', '/Users', {userName: 'ann', displayName: MARKUP});
  await scim('POST', '/Groups', {displayName: 'Sales', members: [{value: '1'}]});
  const page = await open({hash: 'users/1'});
  await tells(page, ['Added to Sales by idp', 'Created by idp']);
  await scim('PATCH', '/Users/1', replace('active', false));
  await scim('PATCH', '/Users/1', {Operations: [{op: 'replace', value: {title: 'Chef', [ENTERPRISE]: {department: MARKUP}}}]});
  await scim('PATCH', '/Groups/g1', {Operations: [{op: 'remove', path: 'members[value eq "1"]'}]});
  await scim('PATCH', '/Users/1', replace('active', true));
  const story = ['Reactivated by idp', 'Removed from Sales by idp', 'Changed by idp', 'Title: Cook → Chef', `Department: none → ${MARKUP}`,
    'Deactivated by idp', 'Added to Sales by idp', 'Created by idp'];
  await tells(page, story);
  await isAccessible(page, 'bob');

  // A deleted group and a deleted user keep their pages.
  await link(page, 'Sales').click();
  await titled(page, 'Sales');
  await scim('PATCH', '/Groups/g1', replace('displayName', 'Export'));
  await scim('DELETE', '/Groups/g1');
  await has(page.locator('h1'), 'deleted');
  await tells(page, ['Deleted by idp', 'Changed by idp', 'Display name: Sales → Export', 'Bob Berg was removed from Sales by idp',
    'Bob Berg was added to Sales by idp', 'Created by idp']);
  await scim('DELETE', '/Users/1');
  await go(page, 'History');
  await has(page, `${MARKUP} was created by idp`);
  assert.equal(await page.locator('main img').count(), 0);
  await isAccessible(page, 'history');
  for (const text of ['berg bob', 'BOB@acme', 'bberg', '00ub0b']) {
    await search(page, 'ann');
    await has(page, 'Nothing is found.');
    await search(page, text);
    await tells(page, ['Bob Berg was deleted by idp', 'bberg · bob@acme.example · 00uB0B']);
  }
  await link(page, 'Bob Berg').click();
  await has(page.locator('h1'), 'deleted');
  await tells(page, ['Deleted by idp', ...story]);
  await isAccessible(page, 'bob-deleted');

  await act(page, 'Erase', {}, 'Erase the user');
  await has(dialog(page), 'The word does not match.');
  await isAccessible(page, 'dialog-erase');
  assert.match(JSON.stringify(await get('/events?user=1')), /Berg/);
  await field(page, CONFIRM).fill('erase');
  await lacks(dialog(page), 'Checking');
  await page.keyboard.press('Enter');
  await has(page.locator('h1'), 'erased');
  await tells(page, ['Erased by console-session', 'Deleted by idp', ...story.filter(line => !line.includes('→'))]);
  assert.doesNotMatch(await page.content() + JSON.stringify(await get('/events')), /berg|bob@|00uB0B|Chef/i);

  // A user who is still there is erased too, and a history that is open forgets the name.
  const other = await open({hash: 'history?type=user.created'});
  await tells(other, [`${MARKUP} was created by idp`, 'Erased user 1 was created by idp']);
  await page.goto(`${at}/console/#/users/2`);
  await titled(page, MARKUP);
  await act(page, 'Erase', {[CONFIRM]: 'erase'}, 'Erase the user');
  await has(page.locator('h1'), 'erased');
  await tells(other, ['Erased user 2 was created by idp', 'Erased user 1 was created by idp']);
  assert.deepEqual(await get('/users'), []);
}

export async function past() {
  const file = `${process.env.D}/users.csv`, numbers = (from, to) => Array.from({length: from - to + 1}, (_, i) => from - i);
  writeFileSync(file, `name\n${numbers(120, 1).reverse().map(id => `User ${id}\n`).join('')}`);
  shell(`"$ROLLCALL_BIN/rollcallctl" import ${file} --socket $D/node-1/raft.sock 2>&1`);
  const page = await open({hash: 'directories/default/history'});
  const lists = (from, to) => page.waitForFunction(names => [...document.querySelectorAll('.events a')].map(a => a.textContent).join() === names,
    numbers(from, to).map(id => `User ${id}`).join());
  await titled(page, 'History');
  await lists(120, 71);
  await add({name: 'User 121'});
  await lists(121, 72);
  for (const [step, from, to] of [['Older', 71, 22], ['Older', 21, 1], ['Newer', 71, 22], ['Newest', 121, 72]]) {
    await button(page, step).click();
    await lists(from, to);
  }

  // A filter and a search have pages too, and are part of the URL.
  await page.getByLabel('Type of event').selectOption('Users deleted');
  await has(page, 'Nothing is found.');
  for (let id = 1; id <= 60; id++)
    await send('DELETE', `/users/${id}`);
  await lists(60, 11);
  await search(page, 'user');
  await page.waitForURL(/type=user.deleted&q=user/);
  await page.reload();
  await lists(60, 11);
  await button(page, 'Older').click();
  await lists(10, 1);

  await send('POST', '/directories', {name: 'acme'});
  await send('DELETE', '/directories/acme?confirm=acme');
  await page.goto(`${at}/console/#/directories/-/history`);
  await has(page, 'The directory was deleted');

  await page.goto(`${at}/console/#/directories/default`);
  await has(page, 'kept for 30 days');
  await showMoreActions(page);
  await act(page, 'Limits', {'Quota in MiB': '4', 'Days of history': '401'}, 'Save');
  await has(dialog(page), '1 to 400 days');
  await isAccessible(page, 'dialog-limits');
  await field(page, 'Days of history').fill('90');
  await page.keyboard.press('Enter');
  await has(page, 'kept for 90 days');
  await has(page, 'of 4 MiB');

  // While the page is paused, more than the 1 MiB that this history may take is written.
  const scim = await provider();
  await go(page, 'History');
  await has(page, 'The warning “mass removal” began');
  await lists(60, 12);
  await lacks(page, 'Nothing is kept');
  await page.route('**/events?*', route => route.abort());
  await button(page, 'Pause auto-refresh').click();
  for (let i = 0; i < 200; i++)
    await scim('PATCH', '/Users/61', replace('urn:x:notes:text', `${i}`.padEnd(10000, 'x')));
  await page.unroute('**/events?*');
  await button(page, 'Pause auto-refresh').click();
  await has(page, /Events [\d,]+ to [\d,]+ of default expired before this page could show them/);
  await page.getByLabel('Type of event').selectOption('Users created');
  await has(page, 'Nothing is kept from before');
}
