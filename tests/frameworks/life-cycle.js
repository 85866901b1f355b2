// The people of one customer come and go. Each way of signing in must give them the same accounts.

import assert from 'node:assert/strict';
import {setTimeout as sleep} from 'node:timers/promises';
import {provider, replace, send} from '../console/stack.js';

/**
 * @typedef {{email: string, key: string}} Person
 * @typedef {object} Way
 * @property {(customer: string) => Promise<unknown>} connect
 * @property {(customer: string, person: Person) => Promise<{id: string, ticket: string}>} signIn
 */

export const ANN = {email: 'ann@acme.example', key: '1041'};
const BOB = {email: 'bob@acme.example', key: '1042'};
const NEW_BOB = {...BOB, key: '1043'};

/** @param {any} rollcall @param {{ticket: string}} session */
export async function waitForEnd(rollcall, {ticket}) {
  const deadline = Date.now() + 90_000;
  while (await rollcall.valid(ticket)) {
    assert.ok(Date.now() < deadline, 'the session has not ended');
    await sleep(50);
  }
}

/** @param {Person} person */
const resourceOf = ({email, key}) => ({userName: email, externalId: key, emails: [{value: email, primary: true}]});

/**
 * Runs the steps as subtests. They leave two live customers, `customer` and `customer-other`, each with Ann's key.
 * @param {import('node:test').TestContext} t @param {any} rollcall @param {string} customer @param {Way} way
 */
export async function lifeCycle(t, rollcall, customer, {connect, signIn}) {
  await rollcall.add(customer, 'older', {email: ANN.email});
  await connect(customer);
  const scim = await provider(customer);
  let bob, session;
  const setActive = active => scim('PATCH', `/Users/${bob.id}`, replace('active', active));

  await t.test('an older account stays with its owner', async () => {
    assert.equal((await signIn(customer, ANN)).id, 'older');
    await scim('POST', '/Users', resourceOf(ANN));
    await send('PATCH', `/directories/${customer}`, {live: true});
    assert.equal((await signIn(customer, ANN)).id, 'older');
  });
  await t.test('a joiner gets one account, once provisioned', async () => {
    await assert.rejects(signIn(customer, BOB), {reason: 'no_user'});
    bob = await scim('POST', '/Users', resourceOf(BOB));
    session = await signIn(customer, BOB);
    assert.notEqual(session.id, 'older');
    assert.equal((await signIn(customer, BOB)).id, session.id);
    assert.ok(await rollcall.valid(session.ticket));
  });
  await t.test('a leaver loses the session and stays out', async () => {
    await setActive(false);
    await waitForEnd(rollcall, session);
    await assert.rejects(signIn(customer, BOB), {reason: 'inactive'});
  });
  await t.test('a person who returns gets the account back, but not the session', async () => {
    await setActive(true);
    assert.equal((await signIn(customer, BOB)).id, session.id);
    assert.equal(await rollcall.valid(session.ticket), null);
  });
  await t.test('a new person with a leaver’s email gets a new account', async () => {
    await setActive(false);
    await assert.rejects(signIn(customer, NEW_BOB), {name: 'Refused'});
    await scim('POST', '/Users', resourceOf(NEW_BOB));
    const {id} = await signIn(customer, NEW_BOB);
    assert.ok(!['older', session.id].includes(id), id);
    await assert.rejects(signIn(customer, BOB), {name: 'Refused'});
    assert.equal((await rollcall.get(customer, session.id)).open, false);
  });
  await t.test('the same key and email at another customer are another person', async () => {
    const other = `${customer}-other`;
    await connect(other);
    await send('PATCH', `/directories/${other}`, {live: true});
    await assert.rejects(signIn(other, ANN), {reason: 'no_user'});
    const otherScim = await provider(other);
    await otherScim('POST', '/Users', resourceOf(ANN));
    assert.notEqual((await signIn(other, ANN)).id, 'older');
  });
}
