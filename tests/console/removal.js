// Stories of the removal that a customer tests during a rehearsal.

import assert from 'node:assert/strict';
import {button, dialog, get, has, isAccessible, lacks, open, openLink, provider, replace, send, shell} from './browser.js';
import {isForCustomers, speaksToCustomers} from './connection.js';
import {askToGoLive, choose, openStep} from './steps.js';

const ACME = '/directories/acme';
const AWAITED = 'No removal has been seen to arrive.';
const person = name => ({userName: `${name}@acme.example`, externalId: `00u-${name}`, emails: [{value: `${name}@acme.example`}]});
const newToken = (name, role, directory) => send('POST', '/tokens', {name, role, directory});
const newLink = async more => openLink((await send('POST', '/tokens', {name: 'link', role: 'setup', directory: 'acme', may_map: true, ...more})).url);
const rehearse = more => send('POST', '/directories', {name: 'acme', match: 'externalId', live: false, checks_sign_ins: false, ...more});
const amber = place => place.locator('.marked');

async function sender(name) {
  const {id, token} = await newToken(name, 'write', 'acme');
  return Object.assign((method, path, body) => send(method, `${ACME}/scim/v2${path}`, body, token), {id});
}

/** Workers report requests with a delay. */
async function isProvider(page, name) {
  for (const end = Date.now() + 60e3; (await get(`${ACME}/connection`)).token !== name; await page.waitForTimeout(100))
    assert.ok(Date.now() < end, name);
}

/** The dialog searches anew each time, so it cannot show an outdated answer. */
async function isAwaited(page) {
  await askToGoLive(page);
  await has(amber(dialog(page)), AWAITED);
  await button(dialog(page), 'Cancel').click();
  await has(amber(page.locator('#end')), AWAITED);
}

export async function testRemoval() {
  await rehearse({provider: 'okta', leavers_lose_groups: true});
  const scim = await sender('okta');
  const tess = await scim('POST', '/Users', {...person('tess'), displayName: 'Tess <b>Test</b>'});
  const bob = await scim('POST', '/Users', person('bob'));
  const page = await newLink(), step = page.locator('#end');
  await isAwaited(page);
  await step.getByText('How to test a removal').click();
  await has(step, 'In Okta, deactivate or unassign the person.');
  await isForCustomers(page, 'removal-awaited');
  await askToGoLive(page);
  await has(dialog(page), AWAITED);
  await speaksToCustomers(page);
  await button(dialog(page), 'Cancel').click();

  await scim('PATCH', `/Users/${tess.id}`, replace('active', false));
  const arrived = 'A removal has arrived: the provider deactivated Tess <b>Test</b> on';
  await has(step, arrived);
  await lacks(step, AWAITED);
  await speaksToCustomers(page);

  // The person returns, the token is rotated, and staff's removals fill several pages of events.
  await scim('PATCH', `/Users/${tess.id}`, replace('active', true));
  await sender('okta');
  await send('DELETE', `/tokens/${scim.id}`);
  const staff = await newToken('staff', 'write');
  await send('PATCH', `${ACME}/scim/v2/Users/${bob.id}`, replace('title', 'x'.repeat(1000)), staff.token);
  for (let i = 0; i < 200; i++)
    await send('PATCH', `${ACME}/scim/v2/Users/${bob.id}`, replace('active', i % 2 === 1), staff.token);
  assert.ok((await get(`${ACME}/events?order=desc&limit=1000&type=user.deactivated`)).more);
  await page.reload();
  await askToGoLive(page);
  await has(dialog(page), arrived);
  await has(step, arrived);
  await button(dialog(page), 'Go live').click();
  await has(page.locator('#done'), 'The connection is live.');

  // A new rehearsal may have another provider.
  await send('PATCH', ACME, {live: false});
  await page.reload();
  await isAwaited(page);
}

export async function otherRemovals() {
  await rehearse();
  const scim = await provider('acme'), users = `${ACME}/scim/v2/Users`;
  const [ann, bob, cy, dee] = await Promise.all(['ann', 'bob', 'cy', 'dee'].map(name => scim('POST', '/Users', person(name))));
  const member = name => send('POST', `${ACME}/users`, {name, email: `${name}@acme.example`});

  // Going live is not blocked, and deactivates a member, here by a link that has the name of the provider's token.
  await member('old');
  const page = await newLink({name: 'idp'});
  await askToGoLive(page);
  await has(amber(dialog(page)), AWAITED);
  await dialog(page).getByLabel('Deactivate 1 account').check();
  await button(dialog(page), 'Go live').click();
  await has(page.locator('#done'), 'The connection is live.');
  await lacks(page, AWAITED);
  await send('PATCH', ACME, {live: false});
  await page.reload();

  await send('PATCH', `${users}/${ann.id}`, replace('active', false), (await newToken('console-session', 'write')).token);
  await send('DELETE', `${users}/${bob.id}`, undefined, (await newToken('staff', 'admin')).token);
  await send('DELETE', `${ACME}/users/${cy.id}`);
  shell(`printf 'name,email,active\\nimported,imported@acme.example,false\\n' >$D/users.csv &&
    "$ROLLCALL_BIN/rollcallctl" import $D/users.csv --directory acme --socket $D/node-1/raft.sock`);
  const inactive = await scim('POST', '/Users', {...person('eve'), active: false});
  await scim('DELETE', `/Users/${inactive.id}`);
  await member('fay');
  await scim('POST', '/Users', {...person('fay'), active: false});
  const jumpcloud = await sender('jumpcloud'), probe = await jumpcloud('POST', '/Users', person('probe'));
  await jumpcloud('DELETE', `/Users/${probe.id}`);
  await isAwaited(page);
  await send('DELETE', `/tokens/${jumpcloud.id}`);
  await page.reload();
  await isAwaited(page);

  const staff = await open({hash: 'directories/acme'});
  await button(staff, 'Go live').click();
  await has(amber(dialog(staff)), AWAITED);
  await isAccessible(staff, 'dialog-removal-console');
  await button(dialog(staff), 'Cancel').click();
  await scim('DELETE', `/Users/${dee.id}`);
  await isProvider(page, 'idp');
  await button(staff, 'Go live').click();
  await has(dialog(staff), 'the provider deleted dee@acme.example on');
  await has(page.locator('#end'), 'the provider deleted dee@acme.example on');

  await Promise.all([page.close(), staff.close()]);
  await send('DELETE', `${ACME}?confirm=acme`);
  await earlierRemovals();
}

/** A directory without a token of its own may have a provider too. */
export async function unboundRemoval() {
  await rehearse({match: 'userName'});
  const {token} = await newToken('shared', 'write'), users = `${ACME}/scim/v2/Users`;
  const ann = await send('POST', users, person('ann'), token), page = await newLink();
  await isAwaited(page);
  await send('PATCH', `${users}/${ann.id}`, replace('active', false), token);
  await has(page.locator('#end'), 'the provider deactivated ann@acme.example on');
}

/** A removal counts only if the present provider has sent it. */
async function earlierRemovals() {
  await rehearse({provider: 'jumpcloud'});
  const disable = async (scim, name) => scim('PATCH', `/Users/${(await scim('POST', '/Users', person(name))).id}`, replace('active', false));
  const page = await newLink();
  async function showsRemovalOf(name) {
    await askToGoLive(page);
    await has(dialog(page), `the provider deactivated ${name}@acme.example on`);
    await button(dialog(page), 'Cancel').click();
  }

  // Staff have named the token, so only the directory says whose test of the connection this is.
  const named = await sender('production');
  await named('DELETE', `/Users/${(await named('POST', '/Users', person('probe'))).id}`);
  await isAwaited(page);
  await page.getByText('How to test a removal').click();
  await has(page.locator('#end'), 'In JumpCloud, wait two minutes');

  await disable(await sender('okta'), 'ann');
  await isProvider(page, 'okta');
  await showsRemovalOf('ann');

  // Another provider takes over, and the first one's token is not revoked.
  const next = await sender('scim');
  await next('POST', '/Users', person('bob'));
  await isProvider(page, 'scim');
  await isAwaited(page);
  await disable(next, 'cy');
  await showsRemovalOf('cy');

  // After a new start, a token of the same name may belong to another product.
  await send('POST', `${ACME}/release-keys`);
  const last = await sender('scim');
  await last('POST', '/Users', person('dee'));
  await isAwaited(page);
  await disable(last, 'eve');
  await showsRemovalOf('eve');
}

/** The notice is empty only after its search has ended. */
async function asksForNoRemoval(page) {
  await openStep(page, 'Go live');
  await page.locator('#removal:empty').waitFor({state: 'attached'});
  await button(page, 'Review and go live').click();
  await has(dialog(page), 'Nobody is deactivated.');
  await lacks(dialog(page), /removal/);
  await button(dialog(page), 'Cancel').click();
}

export async function removalsUnseen() {
  await rehearse();
  const page = await newLink();
  await choose(page, 'Active Directory or LDAP');
  await asksForNoRemoval(page);

  await choose(page, 'Okta');
  await page.route('**/events?*', route => route.fulfill({status: 500}));
  await openStep(page, 'Go live');
  await has(amber(page), 'Removals cannot be checked at the moment.');
  await page.unroute('**/events?*');
  await isAwaited(page);

  const plain = await newLink({may_map: false});
  await openStep(plain, 'Go live');
  await has(amber(plain), 'This link cannot show whether a removal has arrived.');

  await send('POST', `${ACME}/source/runs`, {type: 'ldap'}, (await newToken('connector', 'write', 'acme')).token);
  await page.reload();
  await asksForNoRemoval(page);
}
