// A vendor's application in this process: the library on SQLite, with its webhook. `make example` compiles it.

import assert from 'node:assert/strict';
import {once} from 'node:events';
import {createServer} from 'node:http';
import {DatabaseSync} from 'node:sqlite';
import {buffer} from 'node:stream/consumers';
import {SAML} from '@node-saml/node-saml';
import {fromSaml, Members, Rollcall, sqlite} from '../../deploy/examples/app/dist/rollcall-client/index.js';
import {at, send} from './stack.js';

/** Returns the library's object. New accounts get the ids `new-1`, `new-2` and so on. */
export function startVendor() {
  let created = 0;
  return start(Rollcall, {tickets: true, create: () => `new-${++created}`});
}

/**
 * Returns `Members` for the customer `acme`, whose domains are not verified, so nobody joins.
 * @param {Map<string, {name: string | null, email: string, role?: string}>} table has its members by id.
 */
export function startMembers(table) {
  function rowOf(id) {
    const {name, email, role = 'member'} = table.get(id);
    return {id, name, email, verified: true, staff: false, roles: {acme: [role]}};
  }
  const unexpected = () => assert.fail('No login is added or changed.');
  const logins = {
    members: () => [...table.keys()].map(rowOf),
    login: (_database, _org, id) => table.has(id) ? rowOf(id) : null,
    holders: (_database, _org, email) => [...table.keys()].filter(id => table.get(id).email === email),
    removeMember: (_database, _org, id) => table.delete(id),
    addLogin: unexpected, setEmail: unexpected, endCredentials: unexpected, addMember: unexpected, setRoles: unexpected,
  };
  return start(Members, {logins, roles: ['member']});
}

async function start(Library, settings) {
  const server = createServer().listen(0, '127.0.0.1').unref();
  await once(server, 'listening');
  const {token} = await send('POST', '/tokens', {name: 'app', role: 'support'});
  const hook = {url: `http://127.0.0.1:${server.address().port}`, sync: true, paused: true};
  const {id, secret} = await send('POST', '/webhooks', hook);
  const rollcall = new Library({
    url: at, token, secret, timeoutMs: 60_000, database: sqlite(new DatabaseSync(':memory:')), ...settings,
    // The library soon gives a report up, which would lose it on a busy machine.
    fetch: (url, options) => fetch(url, {...options, signal: null}),
  });
  await rollcall.migrate();
  server.on('request', async (request, response) => {
    await rollcall.receive(await buffer(request), request.headers);
    response.writeHead(204, {Connection: 'close'}).end();
  });
  await send('PATCH', `/webhooks/${id}`, {paused: false});
  return rollcall;
}

/**
 * Signs a person in through node-saml, and returns the account.
 * @param {any} rollcall @param {string} customer
 * @param {import('./saml.js').IdentityProvider} idp @param {import('./saml.js').Person} person
 */
export async function signInBySaml(rollcall, customer, idp, person) {
  const saml = new SAML({
    issuer: 'https://app.example',
    callbackUrl: `https://app.example/saml/${customer}`,
    entryPoint: idp.url,
    idpCert: idp.certificate,
    idpIssuer: idp.issuer,
    rejectReplayedAssertions: true,
    identifierFormat: null,
    validateInResponseTo: 'always',
  });
  const {form} = idp.respond(await saml.getAuthorizeUrlAsync('', {}), person);
  const {profile} = await saml.validatePostResponseAsync(form);
  return rollcall.admit(customer, fromSaml(profile));
}
