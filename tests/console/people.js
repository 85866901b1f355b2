// Stories of users and groups.

import assert from 'node:assert/strict';
import {readFileSync, writeFileSync} from 'node:fs';
import {
  act, add, button, dialog, field, get, go, goInto, has, isAccessible, lacks, link, open, provider, replace, rows, search, send, shell, titled,
} from './browser.js';

const MARKUP = '<img src=x onerror=alert(1)> "\\ &amp;';
const ENTERPRISE = 'urn:ietf:params:scim:schemas:extension:enterprise:2.0:User';
const ctl = command => shell(`"$ROLLCALL_BIN/rollcallctl" ${command} --socket $D/node-1/raft.sock 2>&1`);

async function finds(page, text, ...names) {
  await search(page, text);
  await page.waitForFunction(([text, names]) => decodeURIComponent(document.querySelector('#view footer code')?.textContent)
    .includes(JSON.stringify(text.split(' ')[0])) &&
    [...document.querySelectorAll('.list td a')].map(a => a.textContent).join() === names, [text, names.join()]);
}

async function download(page, format) {
  const [file] = await Promise.all([page.waitForEvent('download'), act(page, 'Export', {}, format)]);
  return file.path();
}

export async function users() {
  const scim = await provider(), page = await open();
  await button(page, 'Add user').focus();
  await page.keyboard.press('Enter');
  await page.keyboard.press('Enter');
  await has(dialog(page), 'User name must not be empty.');
  for (const text of ['ann', 'ann@example.org', 'Ann', 'Lee', '', 'Baker', 'Bakery']) {
    await page.keyboard.type(text);
    await page.keyboard.press('Tab');
  }
  await isAccessible(page, 'dialog-add');
  await field(page, 'Title').press('Enter');
  await titled(page, 'Ann Lee');
  assert.equal(await page.evaluate(() => document.activeElement.textContent), 'Ann Lee');
  assert.deepEqual((await scim('GET', '/Users/1'))[ENTERPRISE], {department: 'Bakery'});

  // New users arrive by the feed, and any part of a name, user name or email finds them.
  await go(page, 'Users');
  await scim('POST', '/Users', {
    userName: 'ez', displayName: 'Émile\nZola', phoneNumbers: [{value: '555-0100', type: 'work'}], 'urn:x:badge': {[MARKUP]: 7},
    emails: [{value: 'writer@home.example', type: 'home'}, {value: 'zola@work.example', type: 'work', primary: true}],
    addresses: [{streetAddress: '21 rue de Bruxelles', locality: 'Paris', type: 'home'}],
  });
  await add({name: '4711'});
  await add({name: MARKUP});
  await scim('POST', '/Groups', {displayName: MARKUP, members: [{value: '2'}]});
  await has(rows(page), MARKUP);
  await finds(page, 'Lee', 'Ann Lee');
  await finds(page, 'lee ann', 'Ann Lee');
  await finds(page, 'émile', 'Émile\nZola');
  await finds(page, 'r@home', 'Émile\nZola');
  await finds(page, '4711', '4711');
  await finds(page, '"\\', MARKUP);
  await finds(page, 'Nobody');
  await has(page, 'Nothing is found.');

  // An edit changes its fields and nothing else.
  await finds(page, 'ez', 'Émile\nZola');
  await rows(page).getByRole('link').click();
  for (const text of ['555-0100', 'writer@home.example', 'Paris', 'urn:x:badge'])
    await has(page, text);
  await link(page, MARKUP).waitFor();
  await page.getByText('Raw JSON').click();
  await has(page, '"userName": "ez"');
  await isAccessible(page, 'user');
  assert.equal(await page.locator('main img').count(), 0);
  const before = await scim('GET', '/Users/2');
  await act(page, 'Edit', {'User name': 'ANN'}, 'Save');
  await has(dialog(page), 'Check “User name”. The user 1 has it already');
  await field(page, 'User name').fill('ez');
  await field(page, 'Email').fill('emile');
  await page.keyboard.press('Enter');
  await has(dialog(page), 'An email looks like');
  await field(page, 'Email').fill('emile@work.example');
  await page.keyboard.press('Enter');
  await has(page.locator('dl'), 'emile@work.example');
  await act(page, 'Deactivate', {}, 'Deactivate the user');
  await has(page.locator('h1'), 'deactivated');
  before.emails[1].value = 'emile@work.example';
  assert.deepEqual({...await scim('GET', '/Users/2'), meta: null}, {...before, active: false, meta: null});

  // The command that a dialog shows does the same.
  await button(page, 'Edit').click();
  await field(page, 'Title').fill("O'Neill's $HOME");
  const {token} = await send('POST', '/tokens', {name: 'shell', role: 'write'});
  shell(`TOKEN=${token}; ${await dialog(page).locator('code').textContent()} -s`);
  await button(page, 'Cancel').click();
  await has(page.locator('dl'), "O'Neill's $HOME");

  // Neither a double click nor Enter deletes.
  const other = await open();
  await has(rows(other), 'Zola');
  await button(page, 'Delete').dblclick();
  await button(page, 'Delete the user').dispatchEvent('click', {detail: 2});
  await button(page, 'Cancel').click();
  await button(page, 'Delete').press('Enter');
  await page.keyboard.press('Enter');
  await dialog(page).waitFor({state: 'detached'});
  assert.equal((await get('/users/2')).id, 2);
  await act(page, 'Delete', {}, 'Delete the user');
  await has(page, '3 users');
  await lacks(rows(other), 'Zola');
}

export async function groups() {
  const scim = await provider();
  for (const name of ['Ann Lee', 'Bob Berg', '=Cid'])
    await add({name});
  const page = await open({hash: 'groups'});
  await act(page, 'Add group', {Name: 'Sales'}, 'Save');
  await has(page, 'No user is a member.');
  for (const name of ['lee', 'berg']) {
    await button(page, 'Add member').click();
    await dialog(page).getByRole('searchbox').fill(name);
    await dialog(page).getByRole('radio', {checked: true}).waitFor();
    await page.keyboard.press('Enter');
    await has(rows(page), name);
  }
  await scim('POST', '/Groups', {displayName: 'Inner'});
  await scim('PATCH', '/Groups/g1', {Operations: [{op: 'add', path: 'members', value: [{value: 'g2'}]}]});
  await link(page, 'Inner').waitFor();
  await isAccessible(page, 'group');
  await act(page, 'Remove Ann Lee', {}, 'Remove the member');
  await lacks(rows(page), 'Ann Lee');
  await page.reload();
  await act(page, 'Edit', {Name: 'Export'}, 'Save');
  await titled(page, 'Export');
  assert.deepEqual((await scim('GET', '/Groups/g1')).members.map(({value}) => value).sort(), ['2', 'g2']);

  await go(page, 'Groups');
  await rows(page).getByRole('row', {name: 'Export 1 g1'}).waitFor();
  await isAccessible(page, 'groups');
  assert.match(readFileSync(await download(page, 'CSV'), 'utf8'), /^\ufeff"id","name","email",.*\r\n"1","Ann Lee","","yes",.*\r\n.*\r\n"3","'=Cid/);
  await send('POST', '/directories', {name: 'copy'});
  ctl(`import ${await download(page, 'NDJSON')} --directory copy`);
  const copied = await (await provider('copy'))('GET', '/Groups?filter=displayName eq "Export"');
  assert.deepEqual(copied.Resources[0].members.map(({type}) => type).sort(), ['Group', 'User']);
  assert.equal((await get('/directories/copy')).users, 3);

  await link(page, 'Inner').click();
  await act(page, 'Delete', {}, 'Delete the group');
  await titled(page, 'Groups');
  await has(page, '1 group');
}

// The page reads a group of up to 1,000 members whole. USERS may ask for more than 2,000, in a multiple of 1,000.
export async function many() {
  const number = Number(process.env.USERS ?? 2000), shown = number.toLocaleString('en'), scim = await provider();
  const ids = Array.from({length: number}, (_, i) => `${i + 1}`), file = `${process.env.D}/users.csv`;
  writeFileSync(file, `name,email\n${ids.map(id => `Maximiliane Vandenberghe ${id},maximiliane.vandenberghe.${id}@example.org\n`).join('')}`);
  ctl(`import ${file}`);
  await scim('POST', '/Groups?excludedAttributes=members', {displayName: 'Everybody', members: ids.map(value => ({value}))});

  const page = await open();
  async function pages(name) {
    const began = Date.now();
    await has(page, `1 to 25 of ${shown} ${name}`);
    console.log(`${name}: the first page after ${Date.now() - began} ms`);
    await button(page, 'Last').click();
    await has(page, `to ${shown} of ${shown}`);
    await button(page, 'Previous').click();
    await has(page, `to ${(number - 25).toLocaleString('en')} of`);
    await page.reload();
    await has(page, `to ${(number - 25).toLocaleString('en')} of`);
    assert.equal(await rows(page).getByRole('row').count(), 25);
    await isAccessible(page, `many-${name}`);
    await page.setViewportSize({width: 400, height: 900});
    assert.ok(await rows(page).locator('.number').last().evaluate(cell => {
      const range = new Range();
      range.selectNodeContents(cell);
      return range.getClientRects().length === 1;
    }), 'an id breaks across lines');
    await page.setViewportSize({width: 1280, height: 900});
    await search(page, `berghe.${number - 1}@`);
    await has(page, '1 found');
  }
  await has(rows(page), 'Vandenberghe');
  assert.ok((await rows(page).boundingBox()).y < 300, 'the users begin too far down');
  await pages('users');
  await go(page, 'Groups');
  await has(rows(page), shown);
  await link(page, 'Everybody').click();
  await titled(page, 'Everybody');
  await pages('members');
  await button(page, 'Look for groups among the members').click();
  await has(page, 'No group is a member.');
  await go(page, 'Directories');
  await has(rows(page), shown);

  // The page History holds one page of a flood, and goes on.
  await goInto(page, 'default', 'History');
  await has(page, 'was added to Everybody');
  await scim('PATCH', '/Groups/g1', {Operations: [{op: 'remove', path: 'members'}]});
  await has(page, 'was removed from Everybody');
  await add({name: 'Zoë'});
  await has(page, 'Zoë was created');
  assert.equal(await page.locator('.events li').count(), 50);
}

// Two tabs change the same user. The second is told, and neither change is lost.
export async function conflict() {
  const scim = await provider();
  await scim('POST', '/Users', {userName: 'ann', displayName: 'Ann'});
  const one = await open({hash: 'users/1'}), two = await open({hash: 'users/1'});
  await button(two, 'Edit').click();
  await field(two, 'Display name').fill('Anne');
  await act(one, 'Edit', {'Display name': 'Anna', 'Title': 'Baker'}, 'Save');
  await titled(one, 'Anna');
  await button(two, 'Save').click();
  await has(dialog(two), 'Nothing of yours was saved.');
  await dialog(two).getByRole('row', {name: 'Display name Anne Anna'}).waitFor();
  await isAccessible(two, 'dialog-conflict');
  await button(two, 'Save my changes').click();
  await titled(one, 'Anne');
  assert.equal((await scim('GET', '/Users/1')).title, 'Baker');

  await titled(two, 'Anne');
  await button(one, 'Edit').click();
  await button(two, 'Delete').click();
  await scim('PATCH', '/Users/1', replace('displayName', 'Ann Lee'));
  await field(one, 'Title').fill('Chef');
  await button(one, 'Save').click();
  await button(one, 'Take what is stored').click();
  assert.deepEqual([await field(one, 'Display name').inputValue(), await field(one, 'Title').inputValue()], ['Ann Lee', 'Baker']);

  await button(two, 'Delete the user').click();
  await has(dialog(two), 'so nothing was deleted');
  await button(two, 'Delete the user').click();
  await has(two, 'has no users yet.');
  await field(one, 'Title').fill('Chef');
  await button(one, 'Save').click();
  await has(dialog(one), /There is no .*user/i);
  await has(one, 'Somebody deleted this meanwhile.');
}
