// Ory Polis in memory, on loopback, at the paths of its own service. It sends no analytics, metrics or traces.

import assert from 'node:assert/strict';
import {createHook} from 'node:async_hooks';
import {randomUUID} from 'node:crypto';
import {once} from 'node:events';
import {createServer} from 'node:http';
import {text} from 'node:stream/consumers';
import {newKeys} from '../console/saml.js';

/** @typedef {import('../console/saml.js').IdentityProvider} IdentityProvider */

export const PRODUCT = 'app';
export const ENTRA_KEY = 'http://schemas.microsoft.com/identity/claims/objectidentifier';
const SAML_PATH = '/api/oauth/saml';

// Polis exports metrics if one of these variables names an endpoint.
for (const name of Object.keys(process.env).filter(name => name.startsWith('OTEL_')))
  delete process.env[name];
const {controllers} = await import('@boxyhq/saml-jackson');

/** @param {any} oauth is Polis's controller. @param {import('node:http').IncomingMessage} request */
async function route(oauth, request) {
  const {pathname, searchParams} = new URL(request.url, 'http://127.0.0.1');
  const form = Object.fromEntries(new URLSearchParams(await text(request)));
  const {authorization} = request.headers;
  switch (pathname) {
    case '/api/oauth/authorize':
      return oauth.authorize(Object.fromEntries(searchParams));
    case SAML_PATH:
      return oauth.samlResponse(form);
    case '/api/oauth/token':
      return oauth.token(form, authorization);
    case '/api/oauth/userinfo':
      return oauth.userInfo(authorization.split(' ')[1]);
    default:
      throw new Error(`Polis has no route ${pathname}`);
  }
}

/** Polis never clears some of its timers, which must not keep the process alive. @param {object} options */
async function startControllers(options) {
  const timers = [];
  const hook = createHook({init: (_id, type, _trigger, timer) => type === 'Timeout' && timers.push(timer)}).enable();
  try {
    return await controllers(options);
  } finally {
    hook.disable();
    timers.forEach(timer => timer.unref());
  }
}

/** Starts Polis. `secret` belongs to the client id `dummy`, which serves all tenants. */
export async function startPolis() {
  // Closing an idle connection could meet the next request on a busy machine.
  const server = createServer({keepAliveTimeout: 0}).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${server.address().port}`;
  const secret = randomUUID();
  const {privateKey, certificate} = newKeys();
  const polis = await startControllers({
    externalUrl: url,
    samlPath: SAML_PATH,
    samlAudience: url,
    clientSecretVerifier: secret,
    certs: {privateKey: btoa(privateKey), publicKey: btoa(certificate)},
    db: {engine: 'mem', ttl: 3600},
    idpEnabled: true,
    noAnalytics: true,
    ssoTraces: {disable: true},
    logger: {info() {}},
  });
  server.on('request', async (request, response) => {
    try {
      const result = await route(polis.oauthController, request);
      if (result.redirect_url)
        response.writeHead(302, {Location: result.redirect_url}).end();
      else
        response.writeHead(200, {'Content-Type': 'application/json'}).end(JSON.stringify(result));
    } catch (error) {
      response.writeHead(error.statusCode ?? 500).end(error.message);
    }
  });
  return {
    url,
    secret,
    /** @param {string} tenant @param {IdentityProvider} idp @param {string} callback is the application's URL. */
    connect: (tenant, idp, callback) => polis.connectionAPIController.createSAMLConnection({
      tenant, product: PRODUCT, rawMetadata: idp.metadata, defaultRedirectUrl: callback, redirectUrl: [callback],
    }),
    async stop() {
      server.close().closeAllConnections();
      await polis.close();
    },
  };
}

/** @param {string} url @param {RequestInit} [options] */
async function redirectOf(url, options) {
  const response = await fetch(url, {...options, redirect: 'manual'});
  assert.equal(response.status, 302, await response.text());
  return response.headers.get('Location');
}

/**
 * Goes from Polis's authorization URL to the identity provider and back, as a browser would.
 * Returns the URL of the application's callback, with the code.
 * @param {string} url @param {IdentityProvider} idp @param {import('../console/saml.js').Person} person
 */
export async function authorize(url, idp, person) {
  const {action, form} = idp.respond(await redirectOf(url), person);
  return new URL(await redirectOf(action, {method: 'POST', body: new URLSearchParams(form)}));
}

/**
 * Signs in from the identity provider's tile. Returns the default redirect URL, with the code.
 * @param {string} url is Polis's. @param {IdentityProvider} idp @param {import('../console/saml.js').Person} person
 */
export async function clickTile(url, idp, person) {
  const {action, form} = idp.begin(url + SAML_PATH, url, person);
  return new URL(await redirectOf(action, {method: 'POST', body: new URLSearchParams(form)}));
}
