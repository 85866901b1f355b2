// Polis with two customers' identity providers, for life_test.py.
// GET describes Polis. POST takes a person from an authorization URL to the application's callback.
// Without a URL, the person clicks the provider's tile. The second customer has Entra ID.

import {createServer} from 'node:http';
import {json} from 'node:stream/consumers';
import {IdentityProvider} from '../../console/saml.js';
import {authorize, clickTile, ENTRA_KEY, PRODUCT, startPolis} from '../polis.js';

const [port, callback, ...tenants] = process.argv.slice(2);
const polis = await startPolis();
const idps = {};
const connections = {};
for (const tenant of tenants) {
  idps[tenant] = new IdentityProvider(`https://idp.example/${tenant}`);
  connections[tenant] = (await polis.connect(tenant, idps[tenant], callback)).clientID;
}

/** @param {import('node:http').IncomingMessage} request */
async function answer(request) {
  if (request.method === 'GET')
    return {url: polis.url, secret: polis.secret, product: PRODUCT, connections};
  const {url, tenant, email, key} = await json(request);
  const attribute = tenant === tenants[1] ? ENTRA_KEY : 'externalId';
  const person = {nameId: email, attributes: {email, [attribute]: key}};
  return url ? authorize(url, idps[tenant], person) : clickTile(polis.url, idps[tenant], person);
}

createServer(async (request, response) => {
  try {
    response.end(JSON.stringify(await answer(request)));
  } catch (error) {
    response.writeHead(500).end(error.stack);
  }
}).listen(Number(port), '127.0.0.1');
