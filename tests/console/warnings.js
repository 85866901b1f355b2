// Stories of warnings, and of the role `support`.

import assert from 'node:assert/strict';
import {
  act, at, button, copy, field, get, go, has, isAccessible, lacks, link, menu, open, openLink, provider, replace, rows, send, shell, titled,
} from './browser.js';
import {isForCustomers, speaksToCustomers} from './connection.js';
import {choose, openStep} from './steps.js';

const ZETA = '/directories/zeta';
const offered = async page => (await page.locator('#view button:visible').allTextContents()).filter(text => text !== 'Copy');

async function zeta() {
  await send('POST', '/directories', {name: 'zeta', display_name: 'Zeta Works'});
  const scim = await provider('zeta');
  for (const name of ['Ann', 'Bob'])
    await scim('POST', '/Users', {userName: name, externalId: `00u-${name}`, displayName: `${name} Lee`,
      emails: [{value: `${name.toLowerCase()}@zeta.example`}]});
  return scim;
}

// Opens the first page with a new token. From then on, a request that the token may not make fails the story.
export async function openAs(role, base) {
  const {token} = await send('POST', '/tokens', {name: 'sam', role}), page = await open({base, hash: 'nowhere'});
  await page.locator('#view h1').waitFor();   // Showing a page closes every dialog.
  // A host that demands a token opens the dialog itself, which then covers the button.
  await page.locator('#token-open').dispatchEvent('click');
  await field(page, 'Token').fill(token);
  await page.keyboard.press('Enter');
  await has(page.locator('#who'), new RegExp(`sam\\W+${role}`));   // During an upgrade, the last release may word this.
  await link(page, 'Go to the start').click();
  await titled(page, 'Directories');
  page.on('response', response => /\/(cluster|metrics)$/.test(response.url()) || assert.notEqual(response.status(), 403, response.url()));
  return page;
}

export async function rolesLost() {
  const scim = await zeta(), push = externalId => scim('POST', '/Groups', {displayName: 'Admins', externalId, members: [{value: '1'}]});
  await send('PATCH', ZETA, {match: 'externalId'});
  await send('POST', '/directories', {name: 'acme'});
  await send('POST', '/webhooks', {url: `${at}/hook`, directory: 'acme', sync: true, paused: true});
  await send('POST', '/roles', {name: 'admin', display_name: 'Administrator'});
  await push('00g-old');
  await send('PUT', `${ZETA}/mappings/g1`, {roles: ['admin']});
  await scim('DELETE', '/Groups/g1');
  await push('00g-berlin');
  await push('00g-paris');

  const support = await openAs('support');
  await has(rows(support).getByRole('row').first(), 'roles lost');
  assert.deepEqual(await menu(support), ['Directories', 'Shared roles', 'Tokens', 'Webhooks']);
  await link(support, 'Zeta Works').click();
  await has(support, /No group is left that gives anybody “.Administrator.”/);
  await has(support, 'write in zeta');
  assert.deepEqual(await offered(support), ['Create set-up link', 'Dismiss']);
  await isAccessible(support, 'support-roles-lost');
  await link(support, 'See deleted groups').click();
  await titled(support, 'History');
  await has(support, 'The group Admins was deleted by idp');
  await support.goBack();
  await button(support, 'Create set-up link').click();
  await field(support, 'Return URL').fill('https://app.example/settings');
  await field(support, 'Support contact').fill('help@app.example');
  await support.getByLabel('give them roles').check();
  await button(support, 'Create the link').click();
  await button(support, 'Done').click();
  await support.getByRole('button', {name: /^Rotate link/}).click();
  await button(support, 'Create the new link').click();

  const page = await openLink(await copy(support, 'the link'));
  await has(page, 'Connected, but roles were lost');
  await lacks(page, 'You are done');
  assert.equal(await link(page, 'Back to the application').getAttribute('href'), 'https://app.example/settings');
  assert.equal(await link(page, 'help@app.example').getAttribute('href'), 'mailto:help@app.example');
  await choose(page, 'Okta');
  await has(page.locator('#warnings'), 'Push now');
  await has(page.locator('#steps'), 'two providers may remove each other’s people');
  await openStep(page, 'Give roles');
  await isForCustomers(page, 'setup-roles-lost');
  await button(page.getByRole('listitem').filter({hasText: '00g-paris'}), 'Choose roles of Admins').click();
  await page.getByRole('checkbox', {name: 'Administrator'}).check();
  await button(page, 'Save').click();
  await lacks(page, 'Roles were lost');
  await has(page.getByRole('list', {name: 'Deleted groups'}), '00g-old');
  await button(page, 'Forget roles of Admins').click();
  await button(page, 'Forget the roles').click();
  await lacks(page, '00g-old');
  assert.deepEqual(await get(`${ZETA}/mappings?waiting=true`), []);
  assert.equal((await get(ZETA)).leavers_lose_groups, false, 'a look at Okta’s steps changes no working connection');

  await button(support, 'Done').click();
  await go(support, 'Roles');
  await has(support.getByRole('list', {name: 'Groups with roles'}), 'Administrator');
  assert.deepEqual(await offered(support), ['Download access review', 'Create role']);
  await scim('DELETE', '/Groups/g3');
  await go(support, 'Webhooks');
  await has(support, 'Endpoint 1');
  assert.deepEqual(await offered(support), ['Sync']);
  await go(support, 'Directories');
  await link(support, 'Zeta Works').click();
  await act(support, 'Dismiss', {}, 'Dismiss the notice');
  await lacks(support.locator('.warning'), 'Roles were lost');
  await go(support, 'Directories');
  await act(support, 'Create directory', {Name: 'new'}, 'Create the directory');
  await has(support, 'Now create a set-up link.');
  const audit = await open({hash: 'audit'});
  for (const text of ['The warning “roles lost” was dismissed in zeta by sam.', 'The group Admins (g1) was left without roles in zeta by idp.', '00g-old'])
    await has(audit, text);
}

export async function groupReplaced() {
  const scim = await zeta();
  await send('PATCH', ZETA, {match: 'externalId', checks_sign_ins: false});
  for (const [displayName, name, display_name] of [['<b>IT</b>', 'admin', 'Administrator'], ['Writers', 'editor', 'Editor']]) {
    await send('POST', '/roles', {name, display_name});
    const {id} = await scim('POST', '/Groups', {displayName, externalId: `00g-${name}`, members: [{value: '1'}]});
    await send('PUT', `${ZETA}/mappings/${id}`, {roles: [name]});
  }
  const newLink = async may_map => openLink((await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'zeta', may_map})).url);
  const {token: vendor} = await send('POST', '/tokens', {name: 'vendor', role: 'write'});
  await send('PATCH', `${ZETA}/scim/v2/Groups/g1`, replace('externalId', '00g-paris'), vendor);
  const plain = await newLink(false);
  await has(plain, 'Connected, but a group with roles was sent with another ID');
  assert.equal(await button(plain, 'Dismiss').count(), 0);
  await speaksToCustomers(plain);
  await plain.close();

  const page = await newLink(true), support = await openAs('support');
  await has(rows(support), 'group replaced');
  await link(support, 'Zeta Works').click();
  for (const it of [page, support])
    await has(it.locator('.warning'), /the group “.<b>IT<.b>.”. It gives the role “.Administrator.”/);
  await lacks(page, 'You are done');
  await support.close();

  await assert.rejects(scim('PATCH', '/Groups/g2', replace('externalId', '00g-berlin')));
  await has(page, 'Some changes failed');
  await page.locator('#warnings').getByText('1 more notice').click();
  await has(page, /and for 1 other group. They give the roles “.Administrator.”, “.Editor.”/);
  await has(page, 'it gives roles, so it keeps its external ID');
  await openStep(page, 'Give roles');
  await has(page.locator('#roles li'), /Writers.*sent with another ID/);
  await speaksToCustomers(page);
  await button(page.locator('.warning').filter({hasText: 'with another ID'}), 'Dismiss').click();
  await button(page, 'Dismiss the notice').click();
  await lacks(page, 'with another ID');
  assert.ok(!(await get(ZETA)).warnings.some(({kind}) => kind === 'group_replaced'));
}

export async function restored() {
  await zeta();
  shell('"$ROLLCALL_BIN/rollcallctl" backup $D/zeta.backup --directory zeta --socket $D/node-1/raft.sock');
  await send('DELETE', `${ZETA}?confirm=zeta`);
  shell('"$ROLLCALL_BIN/rollcallctl" directory load zeta $D/zeta.backup --socket $D/node-1/raft.sock');
  const {token} = await send('POST', '/tokens', {name: 'entra-id', role: 'write', directory: 'zeta'});
  await send('PATCH', `${ZETA}/scim/v2/Users/1`, replace('active', true), token);
  const {bytes, warnings: [{backup}]} = await get(ZETA);
  await send('PATCH', ZETA, {quota_bytes: bytes + 1});

  const page = await openLink((await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'zeta', may_map: true, contact: '<b>Call</b> 555'})).url);
  await page.locator('#warnings').getByText('1 more notice').click();
  for (const text of ['Connected, but recent changes may be lost', 'Restart provisioning', 'Bob Lee', 'Room is running out', 'Support: <b>Call</b> 555'])
    await has(page, text);
  await has(page, 'log for removals since the backup');
  await lacks(page.locator('#warnings'), 'Ann Lee');
  assert.equal(await page.locator('#warnings time').nth(1).getAttribute('datetime'), backup);
  await isForCustomers(page, 'setup-restored');

  const reader = await openAs('read');
  await has(rows(reader), 'restored');
  await has(rows(reader), /Needs attention.*restored from a backup.*nearly full/);
  await link(reader, 'Zeta Works').click();
  await has(reader.locator('.warning'), 'Bob Lee');
  await reader.locator('.health time').waitFor();
  assert.deepEqual(await offered(reader), ['Download the list']);
}
