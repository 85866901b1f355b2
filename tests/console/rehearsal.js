// Stories of a rehearsal, and of going live.

import assert from 'node:assert/strict';
import {readFileSync} from 'node:fs';
import {
  act, button, copy, dialog, field, get, go, has, isAccessible, lacks, link, lookUp, open, openLink, provider,
  replace, rows, search, send, shell, showMoreActions, titled,
} from './browser.js';
import {isForCustomers, speaksToCustomers} from './connection.js';
import {manage, play, signInAs, startExample} from './example.js';
import {askToGoLive, choose, isAt, openStep, stages} from './steps.js';

const ACME = '/directories/acme';
const newLink = async (more, directory = 'acme') => openLink((await send('POST', '/tokens', {name: 'link', role: 'setup', directory, ...more})).url);
const rehearse = () => send('POST', '/directories', {name: 'acme', display_name: 'Acme Mills', match: 'externalId', live: false});
const emailOf = name => `${name.split(' ')[0].toLowerCase()}@acme.example`;
const account = name => send('POST', `${ACME}/users`, {name, email: emailOf(name)});
const person = (name, userName = emailOf(name)) => ({userName, displayName: name, externalId: `00u-${name.slice(0, 3)}`, emails: [{value: emailOf(name)}]});
const settings = async () => (({match, live, leavers_lose_groups}) => [match, live, leavers_lose_groups])(await get(ACME));

async function check(page, name, ...expected) {
  await openStep(page, 'People and roles');
  await field(page, 'User name or email').fill(name);
  await button(page, 'Check').click();
  for (const text of expected)
    await has(page.locator('#person'), text);
}

async function giveRole(page, group, role) {
  await openStep(page, 'Give roles');
  await button(page, `Choose roles of ${group}`).click();
  await has(dialog(page), 'Roles take effect once the connection has gone live.');
  await dialog(page).getByRole('checkbox', {name: role}).check();
  await button(page, 'Save').click();
  await dialog(page).waitFor({state: 'hidden'});   // Until then, no key reaches the page behind it.
}

async function confirm(page, accounts, {hasSignedIn = true} = {}) {
  await dialog(page).getByLabel(`Deactivate ${accounts}`).check();
  if (!hasSignedIn) {
    await button(dialog(page), 'Go live').click();
    await has(dialog(page), 'Sign in once first');
    await dialog(page).getByLabel('Go live without a successful sign-in').check();
  }
  await button(dialog(page), 'Go live').click();
  await has(page.locator('#done'), 'The connection is live.');
}

export async function path() {
  await rehearse();
  for (const display_name of ['Admin', 'Billing', 'Member'])
    await send('POST', '/roles', {name: display_name.toLowerCase(), display_name});
  await send('PATCH', ACME, {default_role: 'member'});
  for (const name of ['Ann Lee', 'Bob+it Ray', 'Cy <b>Fox</b>', 'Dee Moss'])
    await account(name);
  const page = await newLink({may_map: true}), unclaimed = page.locator('#unclaimed');
  await isAt(page, 'Choose your provider');
  assert.deepEqual(await stages(page), ['Choose your provider', 'Connect', 'Provision people', 'Sign in once', 'Give roles', 'Go live']);

  await page.getByLabel('Okta').click();
  await askToGoLive(page);
  for (const text of ['This deactivates 4 accounts', 'nobody would be active', /No group with active members has the roles “.Admin.”, “.Billing.”\./])
    await has(dialog(page), text);
  await lacks(dialog(page), 'would regain old roles');
  await button(page, 'Cancel').click();
  assert.deepEqual(await settings(), ['externalId', false, false]);
  await has(unclaimed, 'Ann Lee');
  await openStep(page, 'Choose your provider');
  await lacks(page, 'When people leave');
  await speaksToCustomers(page);
  await openStep(page, 'Connect');
  await button(page, 'Create a token').click();
  const url = await copy(page, 'SCIM connector base URL'), token = await copy(page, 'Authorization');
  const scim = (method, where, body) => send(method, url + where, body, token);
  await scim('GET', '/Users');
  await isAt(page, 'Provision people');
  await has(page, 'Nobody has arrived yet');
  await has(page, 'push the groups again');

  await scim('POST', '/Users', person('Ann Lee'));
  await scim('POST', '/Users', person('Bob+it Ray', 'e1041'));
  await scim('POST', '/Groups', {displayName: 'Owners', members: [{value: '1'}]});
  await has(page, '2 people have arrived, and there is 1 group');
  await button(page, 'Continue').click();
  await isAt(page, 'Sign in once');
  await lookUp('acme', {externalId: '00u-Ann'});
  await isAt(page, 'Give roles');
  await giveRole(page, 'Owners', 'Admin');
  await has(page, /No group with active members has the role “.Billing.”\./);
  await check(page, 'zoe&id=1', 'Nobody with this user name or email');
  await check(page, 'bob+it@acme.example', 'e1041', /^Member: .default role.$/);
  await check(page, ' ANN@acme.example ', 'Ann Lee has arrived.',
    /^Admin: .group “Owners”.$/, 'Owners');
  await isForCustomers(page, 'path-rehearsal');
  await button(page, 'Continue').click();
  await has(unclaimed, 'Cy <b>Fox</b>');
  await lacks(unclaimed, 'Ann Lee');

  await check(page, 'cy@acme.example', 'would be deactivated');
  await askToGoLive(page);
  await has(dialog(page), 'Dee Moss');
  await speaksToCustomers(page);
  await button(dialog(page), 'Go live').click();
  await has(dialog(page), 'Tick the box');
  assert.deepEqual(await settings(), ['externalId', false, false]);
  await confirm(page, '2 accounts');
  await has(page, 'You are done');
  await has(page.locator('#person'), 'is deactivated.');
  assert.deepEqual((await get(`${ACME}/users?active=false`)).map(({id}) => id), [3, 4]);
  await speaksToCustomers(page);

  await assert.rejects(scim('POST', '/Users', {userName: 'eve', externalId: undefined}));
  await assert.rejects(scim('PATCH', '/Users/1', replace('externalId', 'other')));
  await has(page, /eve.” could not be added: the external ID is missing/);
  await has(page, 'could not be changed: the external ID has changed');
  await assert.rejects(scim('PATCH', '/Users/4', replace('externalId', 'dee')));
  await has(page, 'If it is the same person, ask support to reactivate the account');
}

export async function otherLinks() {
  await rehearse();
  await account('Ann Lee');
  await send('PATCH', ACME, {leavers_lose_groups: true});
  const page = await newLink();
  await openStep(page, 'Go live');
  await has(page, /deactivates 1 existing account.* for the names/);
  await has(page, 'ask whoever sent you the link to go live');
  assert.deepEqual(await stages(page), ['Choose your provider', 'Connect', 'Provision people', 'Sign in once', 'Go live']);
  assert.equal(await button(page, 'Review and go live').count(), 0);
  await isForCustomers(page, 'path-plain-link');
  const saved = page.waitForResponse(answer => answer.request().method() === 'PATCH');
  await choose(page, 'Entra ID');
  await saved;
  await button(page, 'Back').click();
  await lacks(page, 'When people leave');
  assert.deepEqual(await settings(), ['externalId', false, false]);
  await send('PATCH', ACME, {live: true});
  await openStep(page, 'Go live');
  await has(page, 'The connection is already live');
  await account('Bob Ray');
  await has(page, 'It cannot deactivate such accounts');
  assert.equal(await page.locator('.warning').count(), 0);
  await (await provider('acme'))('GET', '/Users');
  await has(page.locator('#warnings'), 'In Entra ID, assign the people');

  await send('POST', '/directories', {name: 'named', match: 'userName', live: false});
  await (await provider('named'))('POST', '/Users', {userName: 'cy'});
  const named = await newLink({may_map: true}, 'named');
  await check(named, 'cy', 'cy has arrived');
  assert.ok(!(await stages(named)).includes('Sign in once'));
  await askToGoLive(named);
  await has(dialog(named), 'Nobody is deactivated.');
  await button(dialog(named), 'Go live').click();
  await has(named, 'You are done');
  await has(named, 'cy has arrived.');
}

export async function leaversSetting() {
  await send('POST', '/directories', {name: 'acme', match: 'userName', live: false, provider: 'okta'});
  const page = await newLink({may_map: true});
  await button(page, 'Create a token').click();
  await has(page, 'Copy it now');
  await openStep(page, 'Choose your provider');
  await has(page, 'That is right for Okta');
  await button(page, 'Let leavers keep their groups').click();
  await has(page, 'Please change this');
  await askToGoLive(page);
  await has(dialog(page), 'would regain old roles');
  await button(page, 'Cancel').click();
  await openStep(page, 'Choose your provider');
  await button(page, 'Remove leavers from groups').click();
  await has(page, 'That is right for Okta');
  assert.deepEqual(await settings(), ['userName', false, true]);

  await send('PATCH', ACME, {match: 'externalId'});
  await button(page, 'Let leavers keep their groups').click();
  await lacks(page, 'When people leave');
  assert.deepEqual(await settings(), ['externalId', false, false]);
}

// The download reads pages of 1,000 accounts.
export async function manyUnclaimed() {
  await rehearse();
  await account(`Long ${'w'.repeat(200)}`);
  shell(`{ echo name,email; seq 2 1100 | sed 's/.*/User &,user&@acme.example/'; } >$D/users.csv &&
    "$ROLLCALL_BIN/rollcallctl" import $D/users.csv --directory acme --socket $D/node-1/raft.sock`);
  const page = await newLink({may_map: true});
  await openStep(page, 'Go live');
  await has(page, /^10 of 1,100/);
  await isForCustomers(page, 'path-many');
  await button(page, 'Show more accounts').click();
  await has(page, '60 of 1,100');
  await askToGoLive(page);
  await has(dialog(page), 'and 1,095 more');
  await isForCustomers(page, 'dialog-path-many');
  const [file] = await Promise.all([page.waitForEvent('download'), button(dialog(page), 'Download the list').click()]);
  assert.equal(readFileSync(await file.path(), 'utf8').match(/@acme/g).length, 1100);
  await confirm(page, '1,100 accounts', {hasSignedIn: false});
  assert.equal((await get(ACME)).active_users, 0);
  await has(page, 'The connection is already live');
}

export async function forgotten() {
  const page = await open({hash: 'directories'});
  await button(page, 'Create directory').click();
  await field(page, 'Name').fill('acme');
  await lacks(dialog(page), 'Leavers lose their groups');
  await isAccessible(page, 'dialog-create-directory');
  await button(page, 'Create the directory').click();
  await titled(page, 'Overview');
  assert.deepEqual(await settings(), ['externalId', false, false]);
  await send('PATCH', ACME, {leavers_lose_groups: true});
  await has(page.locator('dl'), 'lose their groups');
  await showMoreActions(page);
  await button(page, 'Matching').click();
  await page.getByLabel('Leavers lose their groups').uncheck();
  await button(page, 'Save').click();
  await has(page.locator('dl'), 'lose the groups that have no external ID');
  assert.deepEqual(await settings(), ['externalId', false, false]);

  const scim = await provider('acme');
  for (const name of ['Ann Lee', 'Bob Ray'])
    await account(name);
  await scim('POST', '/Users', person('Ann Lee'));
  await scim('POST', '/Users', {...person('Cy Fox'), active: false});
  await scim('POST', '/Groups', {displayName: 'Owners', members: [{value: '1'}]});
  await send('POST', '/roles', {name: 'admin'});
  await send('PUT', `${ACME}/mappings/g1`, {roles: ['admin']});
  await has(page, '1 account');
  await link(page, '1 account').click();
  await has(page, '1 found');
  await has(rows(page), 'Bob Ray');
  await page.getByLabel('Which users').selectOption('All users');
  await link(page, 'Ann Lee').click();
  await has(page, 'Roles after going live');
  await has(page, 'admin, through Owners');
  await go(page, 'Directories');
  await search(page, 'rehearsal');
  await has(page, '1 found');
  await link(page, 'acme').click();

  await button(page, 'Go live').click();
  await has(dialog(page), 'Bob Ray');
  await confirm(page, '1 account', {hasSignedIn: false});
  await has(page, 'The directory was taken live');
  await showMoreActions(page);
  await link(page, 'Find a user to reactivate').click();
  await has(page, '1 found');
  await link(page, 'Bob Ray').click();
  await act(page, 'Reactivate', {}, 'Reactivate the user');
  await has(page, 'Reactivated Bob Ray');
  assert.equal((await scim('POST', '/Users', person('Bob Ray'))).id, '2');
  await go(page, 'Overview');
  await showMoreActions(page);
  await act(page, 'Rehearse', {}, 'Go back');
  await has(page, 'The directory was taken back to a rehearsal');
  assert.deepEqual(await settings(), ['externalId', false, false]);

  await go(page, 'History');
  await has(page, 'Bob Ray');
  await page.getByRole('combobox').filter({hasText: 'Going live'}).selectOption('directory.live');
  await lacks(page, 'Bob Ray');
  await has(page, 'The directory was taken live');
}

export async function signIn() {
  await startExample();
  for (const name of ['Ann Lee', 'Bob Ray'])
    manage(`account acme ${emailOf(name)} '${name}' ${name === 'Bob Ray' ? 'admin' : 'member'}`);
  manage('connect acme sub');
  const page = await openLink(manage('link acme'));
  async function enters(name, ...expected) {
    const app = await signInAs(name);
    await titled(app, `Signed in as ${name}`);
    assert.deepEqual(await app.locator('#account, #roles').allTextContents(), expected);
    return app;
  }
  await choose(page, 'Okta');
  await button(page, 'Create a token').click();
  process.env.SCIM_TOKEN = await copy(page, 'Authorization');
  play(`init okta ${await copy(page, 'SCIM connector base URL')}`);
  play('join ann ann@acme.example --name "Ann Lee" --groups Admins');
  await giveRole(page, 'Admins', /^admin/i);
  await check(page, 'ann@acme.example', 'no sign-in has shown');
  await enters('Ann Lee', '1', 'member');
  await has(page.locator('#person'), 'has arrived.');

  await askToGoLive(page);
  await has(dialog(page), 'Bob Ray');
  await confirm(page, '1 account');
  const ann = await enters('Ann Lee', '1', 'admin');
  play('join novak bob@acme.example --name "Bob Novak"');
  await enters('Bob Novak', '3', 'member');
  play('leave ann');
  await has(ann, 'Your session has ended');
  await titled(await signInAs('Ann Lee'), 'Access denied');
}
