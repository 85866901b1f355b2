// Stories of how the set-up page leads, and of what both pages show first once a directory is live.

import assert from 'node:assert/strict';
import {
  button, copy, dialog, get, has, lacks, link, lookUp, open, openLink, picture, provider, send,
} from './browser.js';
import {isForCustomers, speaksToCustomers} from './connection.js';
import {choose, entry, isAt, isDone} from './steps.js';

const ACME = '/directories/acme', SCREEN = {width: 1280, height: 800}, TABS_MAX = 60;
const NAMES = ['Ann Lee', 'Bob Ray', 'Cy Fox', 'Dee Moss', 'Eve Park', 'Finn Berg', 'Gus Diaz'];
const nickname = name => name.split(' ')[0].toLowerCase();
const emailOf = name => `${nickname(name)}@acme.example`;
const objectId = name => `6f1c2a9e-41d7-4b0a-9c35-00000000000${NAMES.indexOf(name)}`;
const signIn = (name, externalId = objectId(name)) => lookUp('acme', {externalId, hint: emailOf(name)});
const people = page => page.getByRole('list', {name: 'People', exact: true});

async function newCustomer(settings) {
  for (const display_name of ['Admin', 'Editor'])
    await send('POST', '/roles', {name: display_name.toLowerCase(), display_name});
  await send('POST', '/directories', {name: 'acme', display_name: 'Acme Mills', match: 'externalId', live: false, ...settings});
}

async function newLink(may_map = true) {
  const {url} = await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme', may_map, return_url: 'https://app.example/'});
  const page = await openLink(url);
  await page.setViewportSize(SCREEN);
  return page;
}

// Goes to a control with the Tab key, and presses a key there.
async function press(control, key = 'Enter') {
  const {keyboard} = control.page();
  await control.waitFor();
  for (let tabs = 0; !await control.evaluate(element => element === document.activeElement); tabs++) {
    assert.ok(tabs < TABS_MAX, `Tab does not reach ${control}`);
    await keyboard.press('Tab');
  }
  await keyboard.press(key);
}

const hasFocusOn = (page, title) => has(page.locator('h2:focus'), title);

// Only this step is open. It has one main action, and fits the screen.
async function leadsTo(page, title, name) {
  await isAt(page, title);
  await page.locator('.primary:visible').waitFor();
  assert.deepEqual(await page.locator('#panel h2:visible').allTextContents(), [title]);
  const {height} = await page.locator('#panel').boundingBox();
  console.log(`${name}: the step is ${Math.round(height)} px high`);
  assert.ok(height <= SCREEN.height, `${name} is ${height} px high`);
}

async function shows(page, title, name) {
  await leadsTo(page, title, name);
  await isForCustomers(page, `guide-${name}`);
}

async function connectAndProvision(page, keyOf) {
  await press(button(page, 'Create a token'));
  await press(button(page, 'Copy Secret Token'));
  const token = await page.evaluate(() => navigator.clipboard.readText());
  const scim = (method, path, body) => send(method, `${ACME}/scim/v2${path}`, body, token);
  await assert.rejects(scim('GET', '/scim/v2/Users'));
  await has(page, 'Check the URL in your provider');
  await scim('GET', '/Users');
  await hasFocusOn(page, 'Provision people');
  for (const name of NAMES)
    await scim('POST', '/Users', {userName: emailOf(name), displayName: name, externalId: keyOf(name)});
  await has(page, '7 people have arrived');
  return scim;
}

async function repairMapping(page) {
  await connectAndProvision(page, nickname);
  await press(button(page, 'Continue'));
  await signIn('Ann Lee');
  await has(page, 'but the provider has sent “ann”');
  await page.reload();
  await has(page.locator('#warnings'), 'in place of mailNickname');
  await shows(page, 'Sign in once', 'wrong-ids');
  await press(button(page, 'Start again'));
  await press(button(dialog(page), 'Start again'));
  await hasFocusOn(page, 'Connect');
  await page.reload();
  await has(page, 'Restart provisioning');
  await shows(page, 'Connect', 'again');
  return connectAndProvision(page, objectId);
}

async function giveRoles(page) {
  for (const [group, role] of [['Owners', 'Admin'], ['Writers', 'Editor']]) {
    await press(button(page, `Choose roles of ${group}`));
    await press(dialog(page).getByRole('checkbox', {name: role}), 'Space');
    await press(button(dialog(page), 'Save'));
    await button(page, `Change roles of ${group}`).waitFor();
  }
  await isDone(page, 'Give roles');
  await shows(page, 'Give roles', 'roles');
}

async function goLive(page) {
  for (const text of ['Going live deactivates 1 existing account', 'Old Timer', '2 sign-ins did not find a person'])
    await has(page, text);
  await shows(page, 'Go live', 'go-live');
  await press(page.locator('#end .more-notices > summary'));
  await has(page, '4 people of 7 will have no role');
  await press(button(page, 'Review and go live'));
  await has(dialog(page), /4 people will have no role: .Dee Moss/);
  await has(dialog(page), /2 recent sign-ins matched nobody.* by Gus Diaz/);
  await isForCustomers(page, 'guide-dialog');
  await press(dialog(page).getByLabel('Deactivate 1 account'), 'Space');
  await press(button(dialog(page), 'Go live'));
  await hasFocusOn(page, 'People and roles');
}

export async function keyboard() {
  await newCustomer();
  await send('POST', `${ACME}/users`, {name: 'Old Timer', email: 'old@acme.example'});
  await signIn('Ann Lee');
  const page = await newLink();
  await shows(page, 'Choose your provider', 'first');
  assert.equal(await page.locator(':is(.marked, .warning, #status):visible').count(), 0);
  await press(page.getByRole('radio', {name: 'Okta'}), 'ArrowRight');
  assert.ok(await page.getByRole('radio', {name: 'Entra ID'}).isChecked());
  await press(button(page, 'Continue'));
  await page.reload();
  await shows(page, 'Connect', 'connect');

  const scim = await repairMapping(page);
  const groups = {Owners: ['2'], Writers: ['3', '4'], Sales: ['5'], Legal: [], Finance: [], Berlin: [], Paris: []};
  for (const [displayName, ids] of Object.entries(groups))
    await scim('POST', '/Groups', {displayName, members: ids.map(value => ({value}))});
  await shows(page, 'Provision people', 'arrived');
  await press(button(page, 'Continue'));
  await shows(page, 'Sign in once', 'sign-in');
  await signIn('Ann Lee');
  await hasFocusOn(page, 'Give roles');
  for (const key of ['second-account', 'third-account'])
    await signIn('Gus Diaz', key);
  await giveRoles(page);
  await page.reload();
  await goLive(page);

  await page.reload();
  await has(page, 'A recent sign-in failed');
  await signIn('Gus Diaz');
  await has(page, 'You are done');
  await has(people(page), /Ann Lee.*Admin/);
  await shows(page, 'People and roles', 'live');
  await press(button(page, 'No role · 4'));
  assert.deepEqual(await people(page).getByRole('button').allTextContents(), NAMES.slice(3));
  await press(button(page, 'Dee Moss'));
  await has(page.locator('#person dl'), 'Sales');
  await press(entry(page, 'Tokens'));
  await hasFocusOn(page, 'Tokens');
  await isForCustomers(page, 'guide-tokens');
  assert.deepEqual((await signIn('Ann Lee')).roles, ['admin']);
}

export async function preselected() {
  await newCustomer({provider: 'unheard-of'});
  const page = await newLink();
  await isAt(page, 'Choose your provider');
  for (const [name, title] of [['entra', 'Entra ID'], ['openldap', 'Active Directory or LDAP'], ['okta', 'Okta']]) {
    await send('PATCH', ACME, {provider: name});
    await page.reload();
    await has(page, `Steps for ${title}`);
  }
  await button(page, 'Create a token').click();
  await has(page, 'Copy it now');
  await entry(page, 'Choose your provider').click();
  await lacks(page, 'When people leave');
  assert.equal((await get(ACME)).leavers_lose_groups, false);

  for (const name of await page.locator('#providers label').allTextContents()) {
    await choose(page, name);
    for (const title of name === 'A CSV file' ? ['Send a file'] : ['Connect', 'Provision people']) {
      await leadsTo(page, title, `${name}, ${title}`);
      if (process.env.CONSOLE_PICTURES !== 'no')
        await picture(page, `provider-${nickname(name)}-${nickname(title)}`);
      await button(page, 'Continue').click();
    }
  }
}

async function dismissesWarningsOnRoles(page, scim) {
  const addRole = value => scim('PATCH', '/Users/1',
    {Operations: [{op: 'add', path: 'roles', value: [{type: 'WindowsAzureActiveDirectoryRole', value}]}]});
  await send('PUT', `${ACME}/rules`, {rules: [{attribute: 'roles.value', value: 'Writer', roles: ['editor']}]});
  await addRole('Writer');
  await addRole('Reader');
  await scim('DELETE', '/Groups/g1');
  const plain = await newLink(false), titles = ['Roles were lost', 'App roles are never taken away'];
  await plain.getByText('1 more notice').click();
  for (const title of titles)
    await has(plain.locator('#warnings'), title);
  assert.equal(await button(plain, 'Dismiss').count(), 0);
  await speaksToCustomers(plain);
  await plain.close();
  for (const name of titles) {
    await button(page.getByRole('region', {name}), 'Dismiss').click();
    await button(page, 'Dismiss the notice').click();
    await lacks(page, name);
  }
  assert.deepEqual((await get(ACME)).warnings, []);
}

async function consoleBeginsWithHealth() {
  const page = await open({hash: 'directories/acme'});
  await page.setViewportSize({width: 400, height: 700});
  await has(page.locator('.health'), 'Entra ID · Live');
  assert.deepEqual((await page.locator('#view h2:visible').allTextContents()).slice(0, 2), ['Connected', 'People']);
  assert.ok((await link(page, '7 users').boundingBox()).y < 500);
  await lacks(page, 'Steps for Okta');
  await page.getByText('Connect a provider').click();
  await has(page, 'Steps for Okta');
  return page;
}

export async function cutOff() {
  await newCustomer({live: true, provider: 'entra'});
  const scim = await provider('acme'), [{id}] = await get('/tokens');
  for (const name of NAMES)
    await scim('POST', '/Users', {userName: emailOf(name), displayName: name, externalId: objectId(name)});
  await scim('POST', '/Groups', {displayName: 'Owners', members: [{value: '2'}]});
  await send('PUT', `${ACME}/mappings/g1`, {roles: ['admin']});
  await signIn('Ann Lee');
  const page = await newLink();
  await has(page, 'You are done');
  await dismissesWarningsOnRoles(page, scim);
  const support = await consoleBeginsWithHealth();

  await send('DELETE', `/tokens/${id}`);
  await assert.rejects(scim('GET', '/Users'), /revoked/);
  for (const it of [page, support])
    await has(it.getByRole('region', {name: 'The provider is cut off'}), 'uses a token that was revoked');
  await support.close();
  await lacks(page, 'You are done');
  await speaksToCustomers(page);
  await button(page, 'Connect again').click();
  await button(page, 'Create a token').click();
  await send('DELETE', `${ACME}/scim/v2/Users/7`, undefined, await copy(page, 'Secret Token'));
  await has(page.locator('#status'), 'Connected: 6 users');

  // The former token is superseded, so its requests alarm nobody.
  await assert.rejects(scim('GET', '/Users'), /revoked/);
  await page.getByText('Earlier failed requests').click();
  await has(page.locator('#failures'), '2 times');
  await has(page.locator('#status'), 'Connected: 6 users');
}
