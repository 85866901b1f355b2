// Stories of the set-up page's tokens, and of the ticks of its steps. tests/e2e/api/console_setup_test.py runs the main ones.

import assert from 'node:assert/strict';
import {button, copy, dialog, get, has, lacks, openLink, replace, run, send, titled} from './browser.js';
import {isForCustomers, speaksToCustomers} from './connection.js';
import {choose, isAt, isDone, openStep, ticks} from './steps.js';

const ACME = '/directories/acme';
const newCustomer = more => send('POST', '/directories', {name: 'acme', display_name: 'Acme Mills', match: 'externalId', live: false, ...more});
const newLink = async more => openLink((await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme', may_map: true, ...more})).url);
const scim = (token, method, path, body) => send(method, `${ACME}/scim/v2${path}`, body, token);
const provision = (token, name) => scim(token, 'POST', '/Users', {userName: `${name}@acme.example`, externalId: `id-${name.length}${name[0]}`});
const writers = async () => (await get('/tokens')).filter(({role}) => role === 'write');
const writerNames = async () => (await writers()).map(({name}) => name);
const action = (page, verb, {id}) => page.getByRole('button', {name: `${verb} token ${id},`});

async function correctedProvider() {
  await newCustomer({match: 'userName'});
  const page = await newLink();
  await choose(page, 'Okta');
  await button(page, 'Create a token').click();
  const first = await copy(page, 'Authorization');

  // A mere glance at the other providers costs no token.
  await button(page, 'Back').click();
  await page.getByRole('radio', {name: 'authentik'}).check();
  await choose(page, 'Okta');
  assert.equal(await copy(page, 'Authorization'), first);

  await choose(page, 'Entra ID');
  const second = await copy(page, 'Secret Token');
  await provision(second, 'ann');
  await isDone(page, 'Provision people');
  await page.reload();
  await openStep(page, 'Connect');
  assert.match(await page.locator('#steps').innerText(), /^Steps for Entra ID/);
  await lacks(page, 'already provisioned people');
  await openStep(page, 'Choose your provider');
  await has(page, 'That is right for Entra ID');
  assert.deepEqual(await writerNames(), ['entra-id']);
  await assert.rejects(scim(first, 'GET', '/Users'), /revoked/);
}

async function usedTokenStays() {
  await newCustomer();
  const page = await newLink();
  await choose(page, 'OneLogin');
  await button(page, 'Create a token').click();
  await copy(page, 'SCIM Bearer Token');
  await page.reload();
  await choose(page, 'Entra ID');
  await page.reload();
  await has(page, 'Steps for Entra ID');
  await button(page, 'Create a token').click();
  const token = await copy(page, 'Secret Token');
  assert.deepEqual(await writerNames(), ['entra-id']);

  await provision(token, 'ann');
  await choose(page, 'Okta');
  await has(page, 'already provisioned people');
  await button(page, 'Create a token').waitFor();
  await provision(token, 'bob');
}

/** Returns the page and the token of a customer whose provider has sent two people. */
async function connected() {
  await newCustomer({provider: 'okta'});
  const page = await newLink();
  await button(page, 'Create a token').click();
  const token = await copy(page, 'Authorization');
  for (const name of ['ann', 'bob'])
    await provision(token, name);
  await isDone(page, 'Provision people');
  await openStep(page, 'Tokens');
  return {page, token, old: (await writers())[0]};
}

async function rotationSteps() {
  const {page, token, old} = await connected(), steps = page.locator('#rotation');
  await has(page, /last used .* or up to five minutes later/);
  await action(page, 'Revoke', old).click();
  await has(dialog(page), /only token.* keeps access.* 2 active people/);
  await isForCustomers(page, 'dialog-tokens-only');
  await button(page, 'Cancel').click();

  await action(page, 'Rotate', old).click();
  await has(steps, 'In Okta, replace the old token');
  await isAt(page, 'Tokens');
  const fresh = await copy(page, 'Authorization');
  await has(page.locator('#token-list li').last(), 'old');
  await button(page, 'Revoke the old token').click();
  await has(dialog(page), `Revoke token ${old.id}?`);
  await has(dialog(page), 'has not used another token yet');
  await button(page, 'Cancel').click();
  await isForCustomers(page, 'tokens-rotation');

  await scim(fresh, 'GET', '/Users');
  await has(steps, 'The new token works. A test does not save it');
  await button(page, 'Revoke the old token').click();
  await has(dialog(page), 'make sure that your provider has saved another token');
  await button(page, 'Revoke the token').click();
  await has(steps, 'The old token is revoked.');
  await has(page.locator('#status'), 'Connected: 2 users');
  assert.deepEqual(await ticks(page), ['Choose your provider', 'Connect', 'Provision people']);
  await openStep(page, 'Provision people');
  await has(page, '2 people have arrived');
  await assert.rejects(scim(token, 'GET', '/Users'), /revoked/);
}

async function expiredToken() {
  await newCustomer();
  const page = await newLink();
  const old = await send('POST', '/tokens', {name: 'okta', role: 'write', directory: 'acme', expires: new Date(Date.now() + 15e3)});
  await provision(old.token, 'ann');
  await openStep(page, 'Tokens');
  await has(page.locator('#token-list .badge'), 'expired');
  await lacks(page, 'valid until');
  await assert.rejects(scim(old.token, 'GET', '/Users'), /expired/);
  await has(page.locator('#status'), 'Replace the token under “Tokens”');
  await action(page, 'Rotate', old).click();
  await has(page.locator('#rotation'), 'A mistyped token leaves no trace');
  await scim(await copy(page, 'Authorization'), 'GET', '/Users');
  await has(page, 'The new token works.');
  await speaksToCustomers(page);

  // The provider cannot fall back on the expired token.
  await action(page, 'Revoke', (await writers()).at(-1)).click();
  await has(dialog(page), 'This is your provider’s only valid token.');
  await button(page, 'Cancel').click();
  await action(page, 'Revoke', old).click();
  await has(dialog(page), 'This token has expired');
}

async function onlyPersonLeaves() {
  await newCustomer();
  const {token} = await send('POST', '/tokens', {name: 'okta', role: 'write', directory: 'acme'});
  await scim(token, 'PATCH', `/Users/${(await provision(token, 'tess')).id}`, replace('active', false));
  const page = await newLink();
  for (const step of ['Provision people', 'Go live']) {
    await openStep(page, step);
    await has(page.locator('#panel'), 'Nobody who has arrived is active.');
    await lacks(page, 'Nobody has arrived');
  }
}

async function staffAreNoProvider() {
  await newCustomer({live: true});
  const {token: staff} = await send('POST', '/tokens', {name: 'sam', role: 'admin'});
  await provision(staff, 'ann');
  const page = await newLink();
  await page.locator('#stages').waitFor();
  assert.deepEqual(await ticks(page), []);
  await isAt(page, 'Choose your provider');
  await choose(page, 'Okta');
  await button(page, 'Create a token').click();
  const token = await copy(page, 'Authorization');
  await scim(token, 'GET', '/Users');
  await isAt(page, 'Provision people');
  await has(page, 'Nobody has arrived from your provider yet. 1 account was added in another way.');
  assert.deepEqual(await ticks(page), ['Choose your provider', 'Connect']);
  await provision(token, 'bob');
  await isDone(page, 'Provision people');
}

async function browsersBack() {
  await newCustomer();
  const page = await newLink();
  await choose(page, 'Okta');
  await button(page, 'Create a token').click();
  await has(page, 'Copy it now');
  await button(page, 'Continue').click();
  for (const title of ['Connect', 'Choose your provider']) {
    await page.goBack();
    await isAt(page, title);
  }

  // Before the first step, Back would leave the page and lose the secret.
  const asked = page.waitForEvent('dialog');
  await page.evaluate(() => setTimeout(() => history.back()));
  assert.equal((await asked).type(), 'beforeunload');
  await (await asked).dismiss();
  await page.goForward();
  await isAt(page, 'Connect');
  await scim(await copy(page, 'Authorization'), 'GET', '/Users');
}

async function expiringLink() {
  await newCustomer();
  const page = await newLink({expires: new Date(Date.now() + 20e3)});
  await has(page.getByRole('banner'), 'Acme Mills');
  // The step for roles has its own poll, which may be the first to learn of the end.
  await page.route('**/rules', route => route.fulfill({status: 401}), {times: 1});
  await titled(page, 'This link has expired');
  assert.doesNotMatch(`${await page.title()} ${await page.locator('body').textContent()}`, /Acme/);
}

await run({correctedProvider, usedTokenStays, rotationSteps, expiredToken, onlyPersonLeaves, staffAreNoProvider,
  browsersBack, expiringLink}[process.argv[2]]);
