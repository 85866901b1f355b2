// node oauth.js URL: openid-client gets access tokens in both forms, and uses them for SCIM.
import assert from 'node:assert/strict';
import * as client from 'openid-client';

const base = process.argv[2];
const headers = {'Content-Type': 'application/json'};
const post = async (path, body) =>
  (await fetch(base + path, {method: 'POST', headers, body: JSON.stringify(body)})).json();

const directory = await post('/directories', {name: 'acme'});
const token = await post('/tokens', {name: 'entra', role: 'write', directory: 'acme'});

function configure(path, authentication) {
  const server = {issuer: base, token_endpoint: base + path};
  const configuration = new client.Configuration(server, String(token.id), {}, authentication);
  client.allowInsecureRequests(configuration);
  return configuration;
}

for (const form of [client.ClientSecretBasic, client.ClientSecretPost]) {
  for (const path of ['/oauth/token', '/directories/acme/oauth/token']) {
    const configuration = configure(path, form(token.token));
    const granted = await client.clientCredentialsGrant(configuration, {scope: 'scim'});
    const answer = await client.fetchProtectedResource(
      configuration, granted.access_token, new URL(`${directory.scim_url}/Users`), 'GET');
    assert.equal((await answer.json()).totalResults, 0);
    await assert.rejects(client.clientCredentialsGrant(configure(path, form('rcd_0'))), {status: 401});
  }
}
console.log('granted');
