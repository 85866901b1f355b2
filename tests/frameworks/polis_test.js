// Signed SAML behind Ory Polis, which has one issuer for all customers, and here the email as its subject.

import assert from 'node:assert/strict';
import {randomUUID} from 'node:crypto';
import {after, test} from 'node:test';
import {fromPolis} from '../../deploy/examples/app/dist/rollcall-client/index.js';
import {IdentityProvider} from '../console/saml.js';
import {send} from '../console/stack.js';
import {startVendor} from '../console/vendor.js';
import {ANN, lifeCycle} from './life-cycle.js';
import {authorize, clickTile, ENTRA_KEY, PRODUCT, startPolis} from './polis.js';

/** @typedef {import('./life-cycle.js').Person} Person */

const CALLBACK = 'https://app.example/callback';
const client = {client_id: 'dummy', redirect_uri: CALLBACK};
const polis = await startPolis();
const rollcall = await startVendor();
const idps = {};
const connections = {};
after(polis.stop);

/** @param {string} customer */
async function connect(customer) {
  idps[customer] = new IdentityProvider(`https://idp.example/${customer}`);
  connections[customer] = await polis.connect(customer, idps[customer], CALLBACK);
  await rollcall.connect(customer, {provider: 'okta', issuer: `polis#${customer}`});
}

/**
 * Signs in at the tenant's identity provider, and returns Polis's profile.
 * @param {string} tenant @param {Partial<Person>} person @param {object} [changes] alter the authorization URL.
 */
async function profileOf(tenant, {email, key}, changes) {
  const query = new URLSearchParams({
    ...client, tenant, product: PRODUCT, response_type: 'code', state: randomUUID(), ...changes,
  });
  const person = {nameId: email, attributes: key ? {email, externalId: key} : {email}};
  return redeem(await authorize(`${polis.url}/api/oauth/authorize?${query}`, idps[tenant], person));
}

/** Returns the profile for a code. @param {URL} callback */
async function redeem({searchParams}) {
  assert.equal(searchParams.get('error_description'), null);
  const body = new URLSearchParams({...client, client_secret: polis.secret, code: searchParams.get('code')});
  const response = await fetch(`${polis.url}/api/oauth/token`, {method: 'POST', body});
  const {access_token: token} = await response.json();
  return send('GET', `${polis.url}/api/oauth/userinfo`, undefined, token);
}

/** @param {string} tenant @param {Partial<Person>} person @param {object} [changes] */
async function signIn(tenant, person, changes) {
  const profile = await profileOf(tenant, person, changes);
  return rollcall.admit(profile.requested.tenant, fromPolis(profile));
}

test('Polis admits the right people', async t => {
  await lifeCycle(t, rollcall, 'acme', {connect, signIn});
  await t.test('another customer’s person stays out, even if the application names the wrong customer', async () => {
    const claims = fromPolis(await profileOf('acme-other', ANN));
    await assert.rejects(rollcall.admit('acme', claims), {reason: 'other_issuer'});
  });
  await t.test('another customer’s connection does not serve this tenant', async () => {
    await assert.rejects(signIn('acme-other', ANN, {tenant: 'acme'}), {actual: 403});
  });
  for (const parameter of ['idp_hint', 'client_id']) {
    await t.test(`another customer’s person stays out, if ${parameter} selects that connection`, async () => {
      const changes = {tenant: 'acme', [parameter]: connections['acme-other'].clientID};
      await assert.rejects(signIn('acme-other', ANN, changes), {reason: 'other_issuer'});
    });
  }
  await t.test('an email does not replace a missing key', async () => {
    await assert.rejects(signIn('acme', {email: ANN.email}), {reason: 'no_claim'});
  });
  await t.test('a sign-in from the tile of Okta or Entra ID is admitted at its own tenant', async () => {
    for (const attribute of ['externalId', ENTRA_KEY]) {
      const person = {nameId: ANN.email, attributes: {email: ANN.email, [attribute]: ANN.key}};
      const claims = fromPolis(await redeem(await clickTile(polis.url, idps.acme, person)));
      assert.equal((await rollcall.admit('acme', claims)).id, 'older');
      await assert.rejects(rollcall.admit('acme-other', claims), {reason: 'other_issuer'});
    }
  });
  await t.test('a tenant with two connections chooses one', async () => {
    const second = await polis.connect('acme', new IdentityProvider('https://idp.example/second'), CALLBACK);
    const own = [connections.acme.clientID, second.clientID];
    const profile = await profileOf('acme', ANN, {idp_hint: own[0]});
    assert.equal((await rollcall.admit('acme', fromPolis(profile, {connections: own}))).id, 'older');
  });
});
