// Better Auth's own check of a discovery document, with the example's origins. It sends no request.

import assert from 'node:assert/strict';
import {test} from 'node:test';
import {originsOf} from '../../../deploy/examples/better-auth/dist/origins.js';
import {normalizeDiscoveryUrls} from '../../../deploy/examples/better-auth/node_modules/@better-auth/sso/dist/index.mjs';

const ENTRA = 'https://login.microsoftonline.com/tenant';
const DOCUMENTS = [
  {
    issuer: `${ENTRA}/v2.0`,
    authorization_endpoint: `${ENTRA}/oauth2/v2.0/authorize`,
    token_endpoint: `${ENTRA}/oauth2/v2.0/token`,
    jwks_uri: `${ENTRA}/discovery/v2.0/keys`,
    userinfo_endpoint: 'https://graph.microsoft.com/oidc/userinfo',
  },
  {
    issuer: 'https://accounts.google.com',
    authorization_endpoint: 'https://accounts.google.com/o/oauth2/v2/auth',
    token_endpoint: 'https://oauth2.googleapis.com/token',
    jwks_uri: 'https://www.googleapis.com/oauth2/v3/certs',
    userinfo_endpoint: 'https://openidconnect.googleapis.com/v1/userinfo',
  },
];

for (const document of DOCUMENTS) {
  const {issuer} = document;
  test(`the endpoints of ${issuer} are trusted`, () => {
    const check = origins => normalizeDiscoveryUrls(document, issuer, url => origins.includes(new URL(url).origin));
    assert.throws(() => check([new URL(issuer).origin]), {code: 'discovery_untrusted_origin'});
    assert.deepEqual(check(originsOf(issuer)), document);
  });
}
