// Stories of an HR administrator who must see, and decide, what a file does. tests/e2e/api/console_files_test.py runs the main ones.

import assert from 'node:assert/strict';
import {setTimeout as sleep} from 'node:timers/promises';
import {at, button, dialog, get, has, lacks, open, openLink, send} from './browser.js';
import {isForCustomers, speaksToCustomers} from './connection.js';
import {highlighted, openStep} from './steps.js';
import {
  ACME, activeUsers, APPLY, apply, column, CONFIRMATIONS, customerWithSample, isPreviewed, list, meaning, newCustomer, newLink, preview,
  setting, STEP, totals, without, writeTokens,
} from './uploads.js';

const TICK = /^This file is complete and current/;
const DEPARTMENT = 'urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:department';

const csv = (...rows) => `${rows.join('\n')}\n`;
const inDays = days => new Date(Date.now() + days * 86400e3).toISOString().slice(0, 10);
const choose = (select, label) => select.selectOption({label});
/** Returns a file with the IDs from 1. `rest` returns the cells that follow a person's email. */
const staffOf = (size, header, rest) => csv(`Staff ID,Name,Email,${header}`,
  ...Array.from({length: size}, (_, i) => `${i + 1},Person ${i + 1},p${i + 1}@acme.test,${rest(i + 1)}`));

async function until(condition) {
  for (const deadline = Date.now() + 90000; !await condition(); await sleep(200))
    assert.ok(Date.now() < deadline, `${condition}`);
}

/** Returns a function that sends a file as the nightly job does, and returns the answer. */
async function newJob() {
  const {token} = await send('POST', '/tokens', {name: 'file', role: 'write', directory: 'acme'});
  return async body => (await fetch(`${at}${ACME}/source/file`, {method: 'PUT', body, headers: {Authorization: `Bearer ${token}`, 'Content-Type': 'text/csv'}})).json();
}

/** The status is the only notice, and the drop zone's button is on the first screen. */
async function hasOneNotice(page) {
  assert.deepEqual(await page.locator('#page :is(.warning, .marked, .notice:not(:empty)):visible').allTextContents(), []);
  assert.doesNotMatch(await page.locator('#page').innerText(), /set-up page|release-keys|external ID/i);
  for (const width of [400, 1280]) {
    await page.setViewportSize({width, height: 900});
    const bottom = await button(page, 'Choose a file').evaluate(element => element.getBoundingClientRect().bottom + scrollY);
    assert.ok(bottom <= 900, `At ${width} pixels, the drop zone's button ends at ${bottom}.`);
  }
}

export async function reloadDuringRun() {
  const page = await newCustomer(), text = staffOf(30, 'Groups', () => 'Staff');
  await preview(page, text);
  // A fast machine would finish the run before the reload. So the page's request is held back, and sent again afterwards.
  await page.route(CONFIRMATIONS, () => {});
  const confirmed = page.waitForRequest(CONFIRMATIONS);
  await button(page, APPLY).click();
  const request = await confirmed;
  await page.reload();
  await button(page, 'Choose a file').waitFor();
  const answer = await fetch(request.url(), {method: 'PUT', body: text, headers: {Authorization: request.headers().authorization, 'Content-Type': 'text/csv'}});
  assert.equal((await answer.json()).state, 'done');
  await has(page.locator('#headline'), 'Connected: 30 users, 1 group');
  await until(async () => (await writeTokens()).length === 0);

  // A broken connection does not end a run either.
  await page.unrouteAll({behavior: 'ignoreErrors'});
  await preview(page, text);
  await page.route(CONFIRMATIONS, route => route.abort());
  await button(page, APPLY).click();
  await has(page, 'It is not known how much of the file was applied');
  await isPreviewed(page);
  assert.deepEqual(await writeTokens(), ['file-upload']);
}

export async function fileMeanings() {
  const page = await newCustomer();
  const text = csv('Staff ID,Name,Email,Situation,Start Date,Finished', '1,Ann Lee,ann@acme.test,In post,2020-01-06,', '2,Bo Ross,bo@acme.test,,2020-01-06,',
    '3,Cy Dunn,cy@acme.test,"Urlaub, unbezahlt",2020-01-06,', `4,Di Park,di@acme.test,Resigned - working notice,2020-01-06,${inDays(40)}`,
    '5,Ed Fox,ed@acme.test,In post,2020-01-06,2024-12-14', `6,Flo Gil,flo@acme.test,In post,${inDays(30)},`);
  const status = setting(page, 'Column with the status'), lastDay = setting(page, 'Column with the last day');
  await preview(page, text);
  await has(page.getByRole('alert'), 'Say which columns show that somebody has left');
  await speaksToCustomers(page);
  await choose(status, 'The file has no status');
  await choose(lastDay, 'The file has no last day');
  await has(page, 'only people who are missing from the file lose access');

  await choose(status, 'Situation');
  await choose(lastDay, 'Finished');
  await choose(meaning(page, 'In post'), 'Has access');
  await has(page.locator('#plan:not(.busy) #cautions'), '2 statuses are not understood');
  assert.equal(await meaning(page, 'Resigned - working notice').inputValue(), 'leaving');
  await isForCustomers(page, 'file-meanings');
  await choose(meaning(page, '(empty)'), 'Has no access');
  await choose(meaning(page, 'Urlaub, unbezahlt'), 'Has access');
  await totals(page, /^Lose access 0Get access 3Change 0$/);
  await has(list(page, 'without_access'), /Ed Fox.*2024-12-14.*status and date disagree.*Bo Ross.*Flo Gil/);
  assert.match(await list(page, 'last_days').textContent(), new RegExp(`Di Park.*${inDays(40)}`));
  await speaksToCustomers(page);
  await choose(meaning(page, 'Resigned - working notice'), 'Has no access');
  await totals(page, 'Get access 2');
  await apply(page, '2 people joined');

  // The answers are shown for the next file, and a new one does not lose the others.
  await preview(page, text);
  await choose(meaning(page, 'Resigned - working notice'), 'Has access until the last day');
  await totals(page, /^Lose access 0Get access 1Change 0$/);
  assert.equal(await meaning(page, 'Urlaub, unbezahlt').inputValue(), 'active');

  await choose(lastDay, 'The file has no last day');
  await isPreviewed(page);
  await apply(page, '1 person joined');
  await preview(page, text.replace('Finished', 'Last day'));
  await totals(page, 'Lose access 1');
  await has(list(page, 'leave'), 'Ed Fox');
}

export async function fileAfterSample() {
  const page = await customerWithSample({live: false});
  const real = csv('Staff ID,Name,Email,Status', '1001,Ann Lee,ann@acme.test,Active', '1002,Bo Ross,bo@acme.test,Active');
  await has(page, 'invented people are still here');
  await page.reload();
  await has(page, 'invented people are still here');
  await preview(page, real);
  await totals(page, 'Questions 2');
  assert.equal(await column(page, 'Name').inputValue(), 'name');
  await speaksToCustomers(page);
  await button(page, 'Remove them').click();
  await isForCustomers(page, 'file-sample-dialog');
  await button(dialog(page), 'Remove the sample').click();
  await totals(page, /^Lose access 0Get access 2Change 0$/);
  await apply(page, '2 people joined');
  await has(page.locator('#headline'), 'Connected: 2 users, 0 groups');
  await lacks(page, 'invented people are still here');
  assert.deepEqual((await get(`${ACME}/users`)).map(({name}) => name), ['Ann Lee', 'Bo Ross']);
  assert.deepEqual(await writeTokens(), []);

  await preview(page, real.replace('Name', 'Full Name'));
  await totals(page, /^Lose access 0Get access 0Change 0$/);
  await choose(column(page, 'Full Name'), 'Not used');
  await has(page, 'No column is used for names');
}

export async function sampleInLiveDirectory() {
  const page = await customerWithSample({live: true});
  await button(page, 'Remove them').click();
  await button(dialog(page), 'Remove the sample').click();
  await has(page.locator('#headline'), 'Nobody is here');
  await hasOneNotice(page);
  assert.deepEqual(await highlighted(page), ['Choose a file']);

  // The application has no roles, so a link that cannot see them needs no tick for a lost group.
  const plain = await openLink((await send('POST', '/tokens', {name: 'plain', role: 'setup', directory: 'acme'})).url);
  await preview(plain, staffOf(10, 'Groups,Status', id => `Staff,${id === 5 ? 'Terminated' : 'Active'}`));
  await apply(plain, '9 people joined');
  await has(page.locator('#headline'), 'Connected: 9 users');
  await preview(plain, staffOf(10, 'Groups,Status', id => `${id === 1 ? '' : 'Staff'},${[5, 6].includes(id) ? 'Terminated' : 'Active'}`));
  await apply(plain, '1 person was deactivated and groups were updated');

  // A leaver who is back under another ID is named.
  await (await newJob())(staffOf(10, 'Groups,Status', id => `Staff,${id === 5 ? 'Terminated' : 'Active'}`).replace('\n6,', '\n66,'));
  await has(page.locator('.held'), /The ID has changed.*Person 6/);
}

export async function fileRoles() {
  await send('POST', '/roles', {name: 'editor', display_name: 'Editor'});
  const page = await newCustomer({live: true}), groupsOf = id => id <= 4 ? 'Editors|Staff' : 'Staff';
  await preview(page, staffOf(40, 'Groups', groupsOf));
  await apply(page, '40 people joined');
  await openStep(page, 'Give roles');
  await button(page, 'Choose roles of Editors').click();
  await dialog(page).getByLabel('Editor').check();
  await button(dialog(page), 'Save').click();
  await button(page, 'Change roles of Editors').waitFor();
  await lacks(page, 'file:');
  await openStep(page, STEP, {unfolds: false});

  await preview(page, staffOf(40, 'Groups', id => id === 40 ? '' : groupsOf(id)));
  await has(list(page, 'members_remove'), 'Leave a group');
  await lacks(page, TICK);
  await preview(page, staffOf(40, 'Groups', id => id === 1 ? 'Staff' : groupsOf(id)));
  await has(page, /1 person loses a group that gives a role: “.Editors.”/);
  await has(page, TICK);
  await preview(page, staffOf(40, 'Groups', () => ''));
  await totals(page, 'Lose roles 4');
  await button(page, APPLY).click();
  await has(page.getByRole('alert'), 'Tick the box');
  await isForCustomers(page, 'file-roles');

  // A link that cannot see the roles needs the tick too.
  const plain = await openLink((await send('POST', '/tokens', {name: 'plain', role: 'setup', directory: 'acme'})).url);
  await preview(plain, staffOf(40, 'Groups', () => ''));
  await has(plain, 'People lose the roles that these groups give');
  await has(plain, TICK);
  await preview(plain, staffOf(40, 'Groups', id => id === 1 ? 'Staff' : groupsOf(id)));
  await has(plain, 'Up to 1 person may lose a role');
  await button(plain, APPLY).click();
  await has(plain.getByRole('alert'), 'Tick the box');
  await preview(plain, staffOf(41, 'Groups', groupsOf));
  await totals(plain, 'Get access 1');
  await lacks(plain, TICK);
  await plain.close();
  assert.equal((await (await newJob())(staffOf(40, 'Groups', () => ''))).state, 'held');
  await has(page.locator('.held'), /Groups that are no longer in the file: .Editors/);
  assert.equal((await get(ACME)).groups, 2);
  await page.getByLabel(TICK).check();
  await apply(page, 'groups were updated');

  // A rule gives a role by the department, so a file that changes it may take that role away.
  await preview(page, staffOf(40, 'Groups,Department', () => ',Sales'));
  await page.locator('#columns summary').click();
  await choose(column(page, 'Department'), 'Department');
  await totals(page, 'Change 40');
  await apply(page, '40 people got new details');
  await send('PUT', `${ACME}/rules`, {rules: [{attribute: DEPARTMENT, value: 'Sales', roles: ['editor']}]});
  await preview(page, staffOf(40, 'Groups,Department', id => id <= 2 ? ',Desk' : ',Sales'));
  await has(page, 'Up to 2 people may lose a role');
  await has(page, TICK);
}

export async function whoWaits() {
  const page = await newCustomer({live: true}), all = staffOf(20, 'Status', () => 'Active'), held = page.locator('.held');
  await preview(page, all);
  await apply(page, '20 people joined');
  const job = await newJob();
  assert.equal((await job(staffOf(20, 'Status', id => id <= 3 ? 'Terminated' : 'Active'))).state, 'done');
  assert.equal((await job(without(all, 10, 11, 12, 13, 14).replace('Person 5,p5', 'Zoe Quinn,zoe'))).state, 'held');
  await has(held, /Missing, but still active: .Person 10.*2 others/);
  await has(held, /may have passed to somebody else: .Person 5/);
  await lacks(page, 'The file is applied');
  await hasOneNotice(page);
  await isForCustomers(page, 'file-who-waits');

  await button(page, 'Review removals').click();
  await has(dialog(page), 'Person 14');
  await isForCustomers(page, 'file-removals-dialog');
  await dialog(page).getByLabel('Deactivate 5 people').check();
  await button(dialog(page), 'Approve').click();
  await lacks(held, 'Missing');
  assert.equal(await activeUsers(), 12);
  await button(page, 'Give access to Person 1').click();
  await lacks(held, 'Person 1');
  const staff = await open({hash: 'directories/acme'});
  await has(staff.locator('.held'), 'Person 3');
  await button(staff, 'Give access to Person 2').click();
  await lacks(held, 'Person 2');
  assert.equal(await activeUsers(), 14);
  await staff.close();

  await preview(page, without(all, 10, 11, 12, 13, 14));
  await page.getByLabel(TICK).check();
  await apply(page, '1 person returned');
  await lacks(page, 'Had left');
  assert.equal((await job(csv('Badge,Name', '1,Ann'))).status, 422);
  await has(page.locator('#headline'), 'A file is needed');
  await lacks(page, 'The file is applied');
  await hasOneNotice(page);
  await speaksToCustomers(page);
}

export async function fileIds() {
  const page = await newCustomer({live: true}), text = staffOf(4, 'Badge,Status,Start Date,Last Day', id => `B${id},Active,2020-01-06,`);
  await preview(page, text);
  await apply(page, '4 people joined');
  await preview(page, text);
  await page.locator('#columns summary').click();
  await choose(column(page, 'Badge'), 'Permanent ID');
  await has(page.getByRole('alert'), /is now “.Badge.”, and the last file had “.Staff ID.”/);
  assert.deepEqual([await column(page, 'Badge').inputValue(), await column(page, 'Staff ID').inputValue()], ['externalId', '']);
  await speaksToCustomers(page);
  await choose(column(page, 'Staff ID'), 'Permanent ID');
  await totals(page, /^Lose access 0Get access 0Change 0$/);

  // A number passes to a second person, and then to a third, who starts later.
  const question = page.getByRole('group', {name: 'ID 4', exact: true});
  const successor = text.replace('B4,Active,2020-01-06,', 'B4,Terminated,2020-01-06,2024-01-31') + csv('4,Zoe Quinn,zoe@acme.test,B5,Active,2024-06-03,');
  await preview(page, successor);
  await has(question, 'The file also says that Person 4 has left');
  await speaksToCustomers(page);
  await question.getByLabel('Another person').check();
  await totals(page, 'Lose access 1Get access 1');
  await apply(page);
  await preview(page, without(text, 4) + csv(`4,Yan Ott,yan@acme.test,B6,Active,${inDays(30)},`));
  await has(question, 'created once the start date has come');
  await button(page, 'Cancel').click();

  await send('DELETE', `${ACME}/source`);
  const later = await openLink(await newLink());
  await has(later.locator('#status'), 'must be cleared before a file is accepted');
}
