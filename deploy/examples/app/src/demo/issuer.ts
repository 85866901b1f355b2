// A stand-in for a customer's sign-in, for the demo and for tests. It asks for no password.
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import express from 'express';
import Provider, { type JWK } from 'oidc-provider';
import { escape, page } from '../pages.js';
import type { Claims } from '../store.js';

const SITE = 'Identity provider (demo)';

function createKey(): JWK {
  const { privateKey } = generateKeyPairSync('rsa', {
    modulusLength: 2048,
    publicKeyEncoding: { format: 'jwk' },
    privateKeyEncoding: { format: 'jwk' },
  });
  return privateKey as JWK;
}

/** Returns an issuer with the client "example", whose secret is "secret". */
export function createIssuer(url: string, appUrl: string, people: () => Claims[]): express.Express {
  const provider = new Provider(url, {
    clients: [
      { client_id: 'example', client_secret: 'secret', redirect_uris: [`${appUrl}/callback/`] },
    ],
    jwks: { keys: [createKey()] },
    cookies: { keys: [randomUUID()] },
    claims: { email: ['email', 'email_verified'], profile: ['name', 'preferred_username', 'oid'] },
    conformIdTokenClaims: false,
    features: { devInteractions: { enabled: false } },
    ttl: { AccessToken: 600, Grant: 600, IdToken: 600, Interaction: 600, Session: 600 },
    findAccount(_context, accountId) {
      const claims = people().find((person) => person.sub === accountId);
      return claims && { accountId, claims: () => claims };
    },
    renderError(context, { error_description }) {
      context.body = page('The sign-in failed', `<p>${escape(error_description)}</p>`, SITE);
    },
  });
  provider.Client.prototype.redirectUriAllowed = (uri: string) =>
    uri.startsWith(`${appUrl}/callback/`);

  const app = express();
  // The issuer ignores its own session, so that one browser can be several people in turn.
  app.use((request, _response, next) => {
    request.headers.cookie = request.headers.cookie?.replace(/(^|; )_session[^;]*/g, '');
    next();
  });
  app.get('/interaction/:id', (_request, response) => {
    const buttons = people().map(
      ({ sub, name, email }) =>
        `<button name="sub" value="${escape(sub)}">${escape(name)} (${escape(email)})</button>`,
    );
    response.send(page('Who are you?', `<form method="post">${buttons.join('')}</form>`, SITE));
  });
  app.post('/interaction/:id', express.urlencoded(), async (request, response) => {
    const accountId = String(request.body.sub),
      grant = new provider.Grant({ accountId, clientId: 'example' });
    grant.addOIDCScope('openid profile email');
    await provider.interactionFinished(request, response, {
      login: { accountId },
      consent: { grantId: await grant.save() },
    });
  });
  return app.use(provider.callback());
}
