// Stories of directories and tokens, and of what each token is offered.

import assert from 'node:assert/strict';
import {
  act, at, button, copy, dialog, field, get, go, has, isAccessible, lacks, link, menu, open, provider, rows, send, shell, showMoreActions, titled,
} from './browser.js';

const statusWith = async (token, url) => (await fetch(`${url}/Users`, {headers: {Authorization: `Bearer ${token}`}})).status;

export async function empty() {
  const page = await open();
  await titled(page, 'Users');
  const pages = {
    Users: 'The directory default has no users yet.', Groups: 'no groups yet.', History: 'There are no events yet.',
    Directories: '1 directory', Tokens: 'console-session', Webhooks: 'There are no endpoints yet.', Cluster: 'leader',
  };
  for (const [name, text] of Object.entries(pages)) {
    await go(page, name);
    await has(page, text);
    await has(page.getByRole('banner'), 'Running');
    await isAccessible(page, `empty-${name.toLowerCase()}`);
  }
  await page.goBack();
  await page.reload();
  await titled(page, 'Webhooks');

  // The page's own token went with the reload.
  await go(page, 'Tokens');
  while ((await get('/tokens')).length > 0)
    await page.waitForTimeout(50);
  for (const [hash, text] of [['nowhere', 'There is no such page'], ['directories/none/users', 'There is no such directory'],
    ['directories/default/users/7', /There is no .*user/i]]) {
    await page.goto(`${at}/console/#/${hash}`);
    await has(page, text);
  }
}

export async function connect() {
  const page = await open({hash: 'directories'});
  await act(page, 'Create directory', {Name: 'Acme Inc'}, 'Create the directory');
  await has(dialog(page), 'lower-case letters');
  await field(page, 'Name').fill('acme');
  await page.keyboard.press('Enter');
  await has(page, 'cannot be shown again');
  const url = await copy(page, 'the SCIM URL'), token = await copy(page, 'the token');
  assert.equal(url, `${at}/directories/acme/scim/v2`);
  await page.getByText('Steps for Okta').click();
  await has(page, 'Push Groups');

  await has(page, '0 users');
  await send('POST', `${url}/Users`, {userName: 'ann@acme.example', displayName: 'Ann Lee', externalId: '00u1'}, token);
  await send('POST', `${url}/Groups`, {displayName: 'Sales', members: [{value: '1'}]}, token);
  for (const text of ['1 user', '1 group', 'Ann Lee was created by provider', 'Ann Lee was added to Sales'])
    await has(page, text);
  await isAccessible(page, 'connect');
  await go(page, 'History');
  await has(page, 'The group Sales was created');
  await page.goBack();
  await has(page.locator('.health'), 'Connected');
  assert.ok(!(await page.content()).includes(token));
  await page.reload();
  await page.getByText('Connect a provider').click();
  await has(page, 'A token is shown only when it is created.');

  await act(page, 'Rotate token 1, provider', {}, 'Create the new token');
  await has(page, 'The new token “provider”');
  const next = await copy(page, 'the token');
  await isAccessible(page, 'dialog-rotated');
  assert.deepEqual([await statusWith(token, url), await statusWith(next, url)], [200, 200]);
  await button(page, 'Revoke the old token').click();
  await button(page, 'Revoke the token').click();
  await has(page, 'Revoked token 1');
  assert.deepEqual([await statusWith(token, url), await statusWith(next, url)], [401, 200]);
  await button(page, 'Done').click();

  await go(page, 'Tokens');
  await button(page, 'Create token').click();
  await field(page, 'Name').fill('my app');
  await page.getByLabel('Expires').selectOption('In 30 days');
  await page.keyboard.press('Enter');
  await has(dialog(page), 'Check “Name”. Use up to 64 letters');
  await field(page, 'Name').fill('app');
  await page.keyboard.press('Enter');
  await button(page, 'Done').click();
  await has(rows(page), 'read in all directories');
  await isAccessible(page, 'tokens');
  await act(page, 'Revoke token 2, provider', {}, 'Revoke the token');
  await lacks(rows(page), 'provider');
  assert.equal(await statusWith(next, url), 401);

  await go(page, 'Directories');
  await link(page, 'acme').click();
  await has(page, '1 user');
  await showMoreActions(page);
  await act(page, 'Freeze', {}, 'Freeze the directory');
  await has(page, 'until it is thawed');
  await has(page.locator('summary:focus'), 'More actions');
  await link(page, '1 user').click();
  await act(page, 'Add user', {'User name': 'bob'}, 'Save');
  await has(dialog(page), 'This directory is frozen, so nothing was changed.');
  await button(dialog(page), 'Cancel').click();
  await go(page, 'Directories');
  await has(rows(page), 'frozen');
  await link(page, 'acme').click();
  await act(page, 'Thaw', {}, 'Thaw the directory');
  await lacks(page, 'until it is thawed');
  assert.equal((await get('/directories/acme')).frozen, false);

  shell('"$ROLLCALL_BIN/rollcallctl" backup $D/acme.backup --directory acme --socket $D/node-1/raft.sock');
  await showMoreActions(page);
  await act(page, 'Delete', {}, 'Delete the directory');
  await has(dialog(page), /deletes 1 user and 1 group.*Only a backup brings them back/);
  await has(dialog(page), /If your application receives webhooks.*removes this customer’s provisioned members/);
  await has(dialog(page), 'The name does not match.');
  await field(page, 'Type “acme” to confirm').fill('acme');
  await page.keyboard.press('Enter');
  await titled(page, 'Directories');
  await has(page, '1 directory');
  assert.deepEqual((await get('/directories')).map(({name}) => name), ['default']);
  shell('"$ROLLCALL_BIN/rollcallctl" directory load acme $D/acme.backup --socket $D/node-1/raft.sock');
  await link(page, 'acme').click();
  await has(page, 'The directory was loaded from a backup by rollcallctl');
}

// TOKENS has a `read` and an `admin` token of the token file.
export async function token() {
  const [read, admin] = process.env.TOKENS.split(' ');
  await send('POST', '/directories', {name: 'acme'}, admin);
  const scim = await provider('acme', admin);
  await scim('POST', '/Users', {userName: 'ann'});
  await scim('POST', '/Groups', {displayName: 'Sales', members: [{value: '1'}]});
  const bound = role => send('POST', '/tokens', {name: `acme-${role}`, role, directory: 'acme'}, admin);
  const page = await open(), offered = () => page.locator('#view button:visible').allTextContents();
  const type = async (text, opens = true) => {
    if (opens)
      await button(page, 'Sign out').click();
    await field(page, 'Token').fill(text);
    await page.keyboard.press('Enter');
  };
  async function onlyReads() {
    await has(rows(page), 'ann');
    assert.deepEqual(await offered(), ['Download access review', 'Export']);
    await button(page, 'Download access review').click();
    await button(page, 'Download').click();
    await has(page, 'Saved the roles of 1 person');
    await page.locator('#done').evaluate(toast => toast.replaceChildren());
    await link(page, 'ann').click();
    await link(page, 'Sales').waitFor();
    assert.deepEqual(await offered(), []);
    await link(page, 'Sales').click();
    await has(rows(page), 'ann');
    assert.deepEqual(await offered(), []);
    await go(page, 'Groups');
    assert.deepEqual(await offered(), ['Export']);
    await go(page, 'History');
    await has(page, 'ann was added to Sales by idp');
    await has(page.getByRole('banner'), 'Running');
    await page.goto(`${at}/console/#/tokens`);
    await titled(page, 'This page needs another token');
  }

  await has(dialog(page), 'Enter your token to continue.');
  await isAccessible(page, 'dialog-token');
  await type('rc_wrong', false);
  await has(dialog(page), 'That token is wrong, has expired, or was revoked.');
  await type(read, false);
  await titled(page, 'Directories');
  assert.deepEqual(await menu(page), ['Directories']);
  await link(page, 'acme').click();
  await titled(page, 'Overview');
  await go(page, 'Users');
  await onlyReads();

  await type((await bound('read')).token);
  await has(page, 'Signed in as acme-read (read in acme)');
  await onlyReads();
  await link(page, 'Directory').click();
  await titled(page, 'Users');
  assert.deepEqual(await menu(page), ['Directory', 'Overview', 'Users', 'Groups', 'History']);

  const writer = await bound('write');
  await type(writer.token);
  await has(page, 'Signed in as acme-write');
  await act(page, 'Add user', {'User name': 'bob'}, 'Save');
  await has(dialog(page), /external ?ID/i);   // Rollcall takes this token for a provider's.
  await send('PATCH', '/directories/acme', {match: 'userName'}, admin);
  await button(dialog(page), 'Save').click();
  await titled(page, 'bob');
  assert.equal((await scim('GET', '/Users/2')).userName, 'bob');
  await page.goto(`${at}/console/#/directories/default/users`);
  await titled(page, 'This page needs another token');
  await send('DELETE', `/tokens/${writer.id}`, undefined, admin);
  await has(dialog(page), 'That token is wrong, has expired, or was revoked.');
  assert.equal(await page.evaluate(() => sessionStorage.length), 0);
  await has(page.getByRole('banner', {includeHidden: true}), 'Not signed in');

  await type(admin, false);
  await has(page, 'Signed in as admin');
  assert.equal((await menu(page)).length, 11);
  const stored = () => page.evaluate(() => [document.cookie, localStorage.length, sessionStorage.length]);
  assert.deepEqual(await stored(), ['', 0, 0]);
  await page.reload();
  await has(dialog(page), 'Enter your token to continue.');
  await page.getByLabel('Stay signed in').check();
  await type(admin, false);
  await has(page, 'Signed in as admin');
  await page.reload();
  await has(page, 'Signed in as admin');
  await button(page, 'Sign out').click();
  await has(dialog(page), 'Enter your token to continue.');
  assert.deepEqual(await stored(), ['', 0, 0]);
}
