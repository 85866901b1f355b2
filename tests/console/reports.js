// Stories of signed SAML sign-ins that the library reports, because it cannot look them up.

import assert from 'node:assert/strict';
import {button, copy, dialog, has, lacks, link, openLink, send} from './browser.js';
import {speaksToCustomers} from './connection.js';
import {askToGoLive, choose, isDone, openStep} from './steps.js';
import {openAs} from './warnings.js';

const ACME = '/directories/acme', ISSUER = 'http://www.okta.com/exk1', NAMES = ['ann', 'bob', 'cy'];
const withoutKey = name => ({nameId: `${name}@acme.example`});
const withKey = name => ({...withoutKey(name), attributes: {externalId: `00u-${name}`}});

// Connects a customer of Okta, at which Ann has an older account, and provisions everybody.
async function newCustomer() {
  // The other stories need neither SAML nor the compiled library.
  const {IdentityProvider} = await import('./saml.js');
  const {signInBySaml, startVendor} = await import('./vendor.js');
  const rollcall = await startVendor(), idp = new IdentityProvider(ISSUER);
  await rollcall.add('acme', 'older', {email: 'ann@acme.example'});
  await rollcall.connect('acme', {provider: 'okta', issuer: ISSUER});
  const page = await openLink(await rollcall.link('acme'));
  await choose(page, 'Okta');
  await button(page, 'Create a token').click();
  const token = await copy(page, 'Authorization');
  const provision = name => send('POST', `${ACME}/scim/v2/Users`,
    {userName: `${name}@acme.example`, externalId: `00u-${name}`, displayName: name}, token);
  for (const name of NAMES)
    await provision(name);
  await isDone(page, 'Provision people');
  await openStep(page, 'Sign in once');
  return {rollcall, idp, page, provision, signIn: person => signInBySaml(rollcall, 'acme', idp, person)};
}

const advisesNoNewStart = async page => assert.doesNotMatch(await page.locator('body').innerText(), /start again/i);

export async function missingAttribute() {
  const {rollcall, page, provision, signIn} = await newCustomer(), stage = page.locator('#sign-in');
  assert.equal((await signIn(withoutKey('ann'))).id, 'older');
  await has(stage, 'lacked the claim or SAML attribute');
  await has(stage.getByRole('list'), /^ann/);
  await has(stage, 'attribute statement named externalId with the value user.getInternalProperty("id")');
  await advisesNoNewStart(page);
  await speaksToCustomers(page);
  await choose(page, 'authentik');
  await openStep(page, 'Sign in once');
  await has(stage, 'persistent NameID');
  await choose(page, 'Okta');
  await askToGoLive(page);
  await has(dialog(page), 'lacked the claim or SAML attribute');
  await button(dialog(page), 'Go live').click();
  await has(dialog(page), 'Sign in once first');
  await button(page, 'Cancel').click();

  const restricted = await openLink(await rollcall.link('acme', {may_map: false}));
  await has(restricted, 'ask support for the cause');
  await advisesNoNewStart(restricted);
  await restricted.close();

  await signIn(withKey('ann'));
  await isDone(page, 'Sign in once');
  await openStep(page, 'Sign in once');
  await has(stage, 'A sign-in found its person');
  await lacks(stage, 'lacked the claim');
  await askToGoLive(page);
  await button(dialog(page), 'Go live').click();
  await has(page, 'You are done');
  assert.equal((await signIn(withKey('ann'))).id, 'older');
  await provision('dee');
  assert.equal((await signIn(withKey('dee'))).id, 'new-1');
}

export async function otherIssuer() {
  const {rollcall, idp, page, provision, signIn} = await newCustomer(), warnings = page.locator('#warnings');
  await signIn(withKey('ann'));
  await send('PATCH', ACME, {live: true});
  await openStep(page, 'People and roles');
  await has(page, 'You are done');

  idp.issuer = 'http://www.okta.com/exk2';
  for (const name of [...NAMES, 'stranger'])
    await assert.rejects(signIn(withKey(name)), {reason: 'other_issuer'});
  await has(warnings, 'The application has refused 3 people');
  await has(warnings, 'In Okta, copy the app’s Issuer');
  await lacks(page, 'You are done');
  await openStep(page, 'Sign in once');
  await has(page.locator('#sign-in'), 'An unknown person');
  await advisesNoNewStart(page);
  await speaksToCustomers(page);

  const support = await openAs('support');
  await link(support, 'acme').click();
  await has(support.getByRole('region', {name: 'People cannot sign in'}), 'In Okta, copy');
  for (const who of ['ann', 'An unknown person'])
    await has(support.getByRole('list', {name: 'Missed sign-ins'}), `${who} could not be looked up: unknown issuer`);
  await support.close();

  await button(warnings, 'Dismiss').click();
  await button(page, 'Dismiss the notice').click();
  await lacks(warnings, 'People cannot sign in');
  await openStep(page, 'People and roles');
  await has(page, 'A recent sign-in failed');
  await rollcall.connect('acme', {provider: 'okta', issuer: [ISSUER, idp.issuer]});
  assert.equal((await signIn(withKey('ann'))).id, 'older');
  await provision('dee');
  await has(page, 'You are done');
}
