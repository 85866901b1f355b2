// Stories of support, which looks for a person and has to say what happened to them.
//
//     P=port D=folder node tests/console/persons.js STORY

import assert from 'node:assert/strict';
import {readFileSync} from 'node:fs';
import {
  act, at, button, dialog, field, get, has, isAccessible, lacks, link, open, provider, replace, rows, run, search, send, shell, titled,
} from './browser.js';

const ACME = '/directories/acme';
const show = (page, path) => page.goto(`${at}/console/#${ACME}/${path}`);

async function acme(settings) {
  await send('POST', '/directories', {name: 'acme', display_name: 'Acme Mills', ...settings});
  return provider('acme');
}

async function deletedPerson() {
  const scim = await acme();
  await scim('POST', '/Users', {userName: 'dted', displayName: 'Dele Ted', emails: [{value: 'dele@acme.example'}]});
  await scim('POST', '/Users', {userName: 'ann', externalId: 'hr-5', displayName: 'Ann Lee', emails: [{value: 'ann.old@acme.example'}]});
  await scim('POST', '/Users', {userName: 'pat', displayName: 'Pat O\'Brien'});
  await scim('POST', '/Users', {userName: 'sam', displayName: 'Sam D’Arcy'});
  await scim('POST', '/Groups', {displayName: 'Night shift'});
  await scim('PATCH', '/Users/2', replace('emails', [{value: 'ann@acme.example'}]));
  await scim('DELETE', '/Groups/g1');
  const page = await open({hash: 'directories/acme/users?q=Dele+Ted'});
  await has(page, '1 found');
  await scim('DELETE', '/Users/1');
  await has(page, 'Nothing is found.');
  await has(page, /Dele Ted \(dele@acme.example\) was deleted on \d+ \w+ \d{4}, \d\d:\d\d by idp\./);
  await isAccessible(page, 'deleted-person');
  await link(page, 'See the history').click();
  await has(page, 'Deleted by idp');

  await show(page, 'users?show=active&q=dele@acme.example');
  await has(page, /Dele Ted .* was deleted on/);
  await search(page, 'ann.old@acme.example');
  await has(page, /Ann Lee .* had this email, user name or external ID\. It was changed on .* by idp/);
  for (const [text, name] of [['hr-5', 'Ann Lee'], ['O’Brien', 'Pat O\'Brien'], ['Lee, Ann', 'Ann Lee'], ['d\'arcy', 'Sam D’Arcy']]) {
    await search(page, text);
    await link(rows(page), name).waitFor();
    await has(page, /^1 found/);
  }
  await lacks(page, 'See the history');
  await show(page, 'groups?q=night');
  await has(page, /Night shift was deleted on .* by idp/);
}

async function beforeAndAfterGoingLive() {
  await send('POST', '/roles', {name: 'member', display_name: 'Member'});
  const scim = await acme({live: false, default_role: 'member'});
  await scim('POST', '/Users', {userName: 'ann'});
  await send('POST', `${ACME}/users`, {name: 'Old Timer', email: 'old@acme.example'});
  const page = await open({hash: 'directories/acme/users/1'});
  await has(page, 'Roles after going live');
  await has(page, 'Member, by default');
  await show(page, 'users/2');
  await has(page, 'Going live will deactivate this account.');
  await send('PATCH', ACME, {live: true});
  await has(page, 'Because the directory went live, and the provider had not sent this person.');
  await lacks(page, 'Going live will deactivate');
  await show(page, 'history');
  await has(page, 'ann was given the role Member');
  await has(page, 'Because the directory went live.');
}

async function keptOut() {
  const scim = await acme();
  for (const userName of ['ann', 'bob', 'cy'])
    await scim('POST', '/Users', {userName});
  await scim('PATCH', '/Users/3', replace('active', false));
  const {token} = await send('POST', '/tokens', {name: 'app', role: 'support'});
  const report = async people => send('PUT', `${ACME}/report`, {connected: true, sequence: (await get(`${ACME}/report`)).newest,
    remaining: 1, unmanaged: 0, people, totals: Object.fromEntries(people.map(({reason}) => [reason, 1]))}, token);
  await report([{user: '3', reason: 'still_member'}, {user: '1', reason: 'seat'}]);
  const page = await open({hash: 'directories/acme/users/3'});
  await has(page, 'This person still has access to the application.');
  await show(page, 'users/1');
  await has(page, 'All seats in the application are taken.');

  await assert.rejects(scim('PATCH', '/Users/1', {Operations: [{op: 'replace', path: 'active', value: false}, {op: 'remove', path: 'userName'}]}));
  await has(page, 'The provider tried to remove this person, but its request failed.');
  await has(page, '1 more notice');
  await isAccessible(page, 'user-kept-out');
  await show(page, 'users/2');
  await has(page, 'Created by idp');
  await lacks(page, 'This person');
  await show(page, 'users/1');
  await link(page, 'See the failed requests').click();
  await has(page, /^1 found/);
  await show(page, 'users/1');
  await has(page, 'The provider tried to remove');
  await act(page, 'Deactivate', {}, 'Deactivate the user');
  await lacks(page, 'The provider tried to remove');
}

async function exportCsv(page, separator) {
  await button(page, 'Export').click();
  await page.getByLabel('Separator').selectOption(separator);
  const [file] = await Promise.all([page.waitForEvent('download'), button(page, 'CSV').click()]);
  await file.saveAs(`${process.env.D}/users.csv`);
  return readFileSync(`${process.env.D}/users.csv`, 'utf8').split('\r\n').slice(0, -1);
}

async function spreadsheetOfUsers() {
  await send('POST', '/roles', {name: 'member'});
  const scim = await acme({default_role: 'member'});
  for (const user of [{userName: '004711'}, {userName: 'm@acme.example', displayName: 'March 1'}, {userName: 'e12345', displayName: 'True', active: false}])
    await scim('POST', '/Users', user);
  const all = ['"1","\'004711","","yes","\'004711"', '"2","\'March 1","m@acme.example","yes","m@acme.example"', '"3","\'True","","no","e12345"'];
  const page = await open({hash: 'directories/acme/users'});
  await has(page, '3 users');
  assert.deepEqual(await exportCsv(page, ','), ['\ufeff"id","name","email","active","userName"', ...all]);

  // An import of the file does not bring the leaver back.
  await send('POST', '/directories', {name: 'copy'});
  shell('"$ROLLCALL_BIN/rollcallctl" import $D/users.csv --directory copy --socket $D/node-1/raft.sock 2>&1');
  assert.equal((await get('/directories/copy')).active_users, 2);
  for (const [id, name, userName] of [[1, '004711', '004711'], [3, 'True', 'e12345']]) {
    const {user} = await get(`/directories/copy/access?id=${id}`);
    assert.deepEqual([user.name, user.userName], [name, userName]);
  }

  await page.getByLabel('Which users').selectOption('Deactivated users');
  assert.deepEqual((await exportCsv(page, ';')).slice(1), [all[2].replaceAll(',', ';')]);
  await page.getByLabel('Which users').selectOption('member');
  await search(page, 'march');
  assert.deepEqual((await exportCsv(page, ',')).slice(1), [all[1]]);
  await button(page, 'Export').click();
  await has(dialog(page), 'with the filter “member” and the search “march”');
  await isAccessible(page, 'dialog-export');
}

async function newName() {
  const scim = await acme(), parts = {givenName: 'Maria', familyName: 'Old'};
  await scim('POST', '/Users', {userName: 'maria', name: {...parts, formatted: 'Maria Old'}});
  await scim('POST', '/Users', {userName: 'hr', displayName: 'Old, Maria (Oldham)', name: parts});
  await scim('POST', '/Users', {userName: 'mia', displayName: 'Mia', name: parts});
  const page = await open({hash: 'directories/acme/users/1'});
  for (const [id, before, after] of [[1, 'Maria Old', 'Maria Married'], [2, 'Old, Maria (Oldham)', 'Married, Maria (Oldham)']]) {
    await show(page, `users/${id}`);
    await titled(page, before);
    await act(page, 'Edit', {'Family name': 'Married'}, 'Save');
    await titled(page, after);
    assert.equal((await get(`${ACME}/users/${id}`)).name, after);
  }
  await show(page, 'users/3');
  await titled(page, 'Mia');
  await button(page, 'Edit').click();
  await field(page, 'Family name').fill('Married');
  await has(dialog(page), 'The user is still shown as “Mia”.');
  await isAccessible(page, 'dialog-name');
  await field(page, 'Display name').fill('Mia M.');
  await field(page, 'Given name').fill('Marie');
  await lacks(dialog(page), 'still shown');
  await button(page, 'Save').click();
  await titled(page, 'Mia M.');
}

await run({beforeAndAfterGoingLive, deletedPerson, keptOut, newName, spreadsheetOfUsers}[process.argv[2]]);
