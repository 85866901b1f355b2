// Stories of keys that no sign-in finds.

import assert from 'node:assert/strict';
import {
  act, button, copy, dialog, field, get, has, isAccessible, lacks, link, lookUp, openLink, provider, send, shell, showMoreActions,
} from './browser.js';
import {isForCustomers, speaksToCustomers} from './connection.js';
import {askToGoLive, choose, highlighted, isDone, openStep, stages, ticks} from './steps.js';
import {openAs} from './warnings.js';

const ACME = '/directories/acme', NAMES = ['ann', 'bob', 'cy'];
const objectId = name => `6f1c2a9e-41d7-4b0a-9c35-00000000000${NAMES.indexOf(name)}`;
const signIn = name => lookUp('acme', {externalId: objectId(name), hint: `${name}@acme.example`});

async function newCustomer(settings = {}) {
  await send('POST', '/directories', {name: 'acme', display_name: 'Acme Mills', match: 'externalId', live: false, ...settings});
  return openLink((await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme', may_map: true})).url);
}

// Creates a token on the page, and sends everybody and a group with it.
async function provision(page, keyOf) {
  await button(page, 'Create a token').click();
  const token = await copy(page, 'Secret Token');
  const post = (path, body) => send('POST', `${ACME}/scim/v2${path}`, body, token);
  for (const name of NAMES)
    await post('/Users', {userName: `${name}@acme.example`, externalId: keyOf(name)});
  await post('/Groups', {displayName: 'Owners', externalId: '0b7e', members: [{value: '1'}]});
  await openStep(page, 'Provision people');
  await has(page, '3 people have arrived');
  return token;
}

export async function wrongKeys() {
  await send('POST', '/roles', {name: 'admin'});
  const page = await newCustomer();
  await choose(page, 'Entra ID');
  const old = await provision(page, mailNickname => mailNickname);
  await send('PUT', `${ACME}/mappings/g1`, {roles: ['admin']});
  await openStep(page, 'People and roles');
  await field(page, 'User name or email').fill('ann@acme.example');
  await button(page, 'Check').click();
  await has(page.locator('#person'), 'no sign-in has shown');
  assert.equal((await signIn('ann')).reason, 'no_user');
  await lacks(page.locator('#person'), 'has arrived.');
  await openStep(page, 'Sign in once');
  await has(page, `signed in with the external ID “${objectId('ann')}”, but the provider has sent “ann”`);
  await has(page.locator('#warnings'), 'in place of mailNickname');
  await isDone(page, 'Give roles');
  await openStep(page, 'Go live');
  await has(page, 'wrong external IDs would lock everybody out');
  assert.deepEqual(await ticks(page), ['Choose your provider', 'Connect', 'Provision people', 'Give roles']);
  await speaksToCustomers(page);
  await askToGoLive(page);
  await has(dialog(page), 'You cannot go live yet');
  await button(page, 'Show what to do').click();

  await button(page, 'Start again').click();
  await has(dialog(page), 'revokes its tokens');
  await isForCustomers(page, 'dialog-keys-again');
  await button(dialog(page), 'Start again').click();
  await has(page.locator('#resend'), 'Restart provisioning');
  await lacks(page, old);
  assert.deepEqual(await ticks(page), ['Choose your provider']);
  await provision(page, objectId);
  await askToGoLive(page);
  await button(dialog(page), 'Go live').click();
  await has(dialog(page), 'Sign in once first');
  await speaksToCustomers(page);
  await button(page, 'Cancel').click();

  await signIn('ann');
  await has(page, 'No account would be deactivated.');
  await button(page, 'Check people').click();
  await has(page.locator('#person'), 'has arrived.');
  await askToGoLive(page);
  await button(dialog(page), 'Go live').click();
  await has(page, 'You are done');
  await openStep(page, 'Sign in once');
  await has(page, 'A sign-in found its person');
  assert.equal(await button(page, 'Start again').count(), 0);
  const {allowed, user, roles} = await signIn('ann');
  assert.deepEqual([allowed, user.id, roles], [true, '1', ['admin']]);
}

async function asksForNoSignIn(place) {
  assert.doesNotMatch(await place.innerText(), /sign-in|sign in (once|now|by)|cannot sign in|for SAML/i);
}

async function hasNoStepForSignIn(page) {
  assert.deepEqual(await stages(page), ['Choose your provider', 'Connect', 'Provision people', 'Give roles', 'Go live']);
  for (const name of ['Okta', 'authentik', 'JumpCloud', 'OneLogin', 'PingOne', 'Pocket ID', 'Active Directory or LDAP', 'Entra ID']) {
    await choose(page, name);
    await has(page, `Steps for ${name}`);
    await asksForNoSignIn(page.locator('#steps'));
    await asksForNoSignIn(page.locator('#provisioning'));
  }
}

export async function uncheckedSignIns() {
  await send('POST', '/roles', {name: 'admin'});
  const page = await newCustomer({checks_sign_ins: false}), body = page.locator('body');
  await has(page, 'Give roles');
  await hasNoStepForSignIn(page);
  await provision(page, mailNickname => mailNickname);
  await has(page.locator('#warnings'), 'in place of mailNickname');
  await openStep(page, 'People and roles');
  await field(page, 'User name or email').fill('ann@acme.example');
  await button(page, 'Check').click();
  await has(page.locator('#person'), 'has arrived, but the external IDs look wrong');
  await openStep(page, 'Go live');
  assert.deepEqual(await highlighted(page), ['Check the mapping']);
  await speaksToCustomers(page);
  await askToGoLive(page);
  await has(dialog(page), 'You cannot go live yet');
  await asksForNoSignIn(body);
  await button(page, 'Show what to do').click();

  const admin = await openAs('admin');
  await link(admin, 'Acme Mills').click();
  await button(admin, 'Go live').click();
  await button(dialog(admin), 'Go live').click();
  await has(dialog(admin), 'Correct the external IDs first');
  await asksForNoSignIn(dialog(admin));
  await asksForNoSignIn(admin.locator('.warning:visible'));
  await lacks(admin, 'Last good sign-in');
  await admin.close();

  await button(page, 'Start again').click();
  await button(dialog(page), 'Start again').click();
  await has(page.locator('#resend'), 'Restart provisioning');
  await provision(page, objectId);
  await askToGoLive(page);
  await has(dialog(page), 'Nobody is deactivated');
  await asksForNoSignIn(body);
  await button(dialog(page), 'Go live').click();
  await has(page, 'the step “Give roles” is still open');
  await send('PUT', `${ACME}/mappings/g1`, {roles: ['admin']});
  await has(page, 'You are done');
  await asksForNoSignIn(body);

  await send('PATCH', ACME, {checks_sign_ins: true});
  await has(page, 'Sign in now');
}

export async function importedKeys() {
  const page = await newCustomer();
  const lines = ['name,email,externalId', ...NAMES.map((name, i) => `${name},${name}@acme.example,old-${i}`)];
  shell(`echo '${lines.join('\n')}' >$D/users.csv &&
    "$ROLLCALL_BIN/rollcallctl" import $D/users.csv --directory acme --socket $D/node-1/raft.sock`);
  const scim = await provider('acme');
  await scim('GET', '/Users');
  await has(page, '3 accounts were added in another way');
  assert.ok(!(await ticks(page)).includes('Provision people'));
  await page.close();

  for (const name of NAMES)
    await signIn(name);
  const support = await openAs('support');
  await link(support, 'Acme Mills').click();
  await has(support.getByRole('list', {name: 'Missed sign-ins'}), `ann was looked up as “${objectId('ann')}”`);
  await has(support, 'The warning “wrong external IDs” began');
  await isAccessible(support, 'support-keys');
  await link(support.getByRole('list', {name: 'Missed sign-ins'}), 'ann').click();
  await has(support, 'old-0');
  await support.goBack();
  await showMoreActions(support);
  await button(support, 'Release external IDs').waitFor();
  assert.equal((await get(ACME)).sign_ins.last_found, null);
  await act(support, 'Release external IDs', {}, 'Release external IDs');
  await has(support, 'The warning “wrong external IDs” ended');
  await lacks(support, 'Missed sign-ins');
  assert.equal((await get(ACME)).unclaimed_users, 3);
  await assert.rejects(scim('GET', '/Users'), /revoked/);
}
