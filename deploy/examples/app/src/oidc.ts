// The authorization code flow of OpenID Connect, with PKCE, at each customer's own issuer.
import * as client from 'openid-client';
import { setting } from './settings.js';
import { Refusal, type Claims, type Customer } from './store.js';

const configurations = new Map<string, client.Configuration>();
const usesBasic = new Set<string>(); // The issuers of these customers have refused a secret in the body.

async function discover({
  name,
  issuer,
  client_id,
  client_secret,
}: Customer): Promise<client.Configuration> {
  const key = JSON.stringify([issuer, client_id, client_secret, usesBasic.has(name)]),
    url = new URL(issuer);
  const execute = url.hostname === '127.0.0.1' ? [client.allowInsecureRequests] : [];
  const method = usesBasic.has(name)
    ? client.ClientSecretBasic(client_secret)
    : client.ClientSecretPost(client_secret);
  const configuration =
    configurations.get(key) ??
    (await client.discovery(url, client_id, client_secret, method, { execute }));
  configurations.set(key, configuration);
  return configuration;
}

/** Returns where to send the browser, and what it must bring back. */
export async function begin(customer: Customer): Promise<{ url: URL; checks: string }> {
  const verifier = client.randomPKCECodeVerifier(),
    state = client.randomState();
  const configuration = await discover(customer),
    isAdfs = configuration.serverMetadata().scopes_supported?.includes('allatclaims');
  const url = client.buildAuthorizationUrl(configuration, {
    // Each customer has its own callback, so that one issuer's code is never sent to another.
    redirect_uri: `${setting('APP_URL')}/callback/${customer.name}`,
    scope: 'openid profile email',
    code_challenge: await client.calculatePKCECodeChallenge(verifier),
    code_challenge_method: 'S256',
    state,
    // AD FS puts added claims, such as the key, into the ID token only with both of these.
    ...(isAdfs && { scope: 'openid profile email allatclaims', response_mode: 'form_post' }),
  });
  return { url, checks: `${verifier} ${state}` };
}

export async function finish(customer: Customer, url: URL, checks: string): Promise<Claims> {
  const [pkceCodeVerifier, expectedState] = checks.split(' ');
  if (url.searchParams.get('state') !== expectedState)
    throw new Refusal('This sign-in has expired. Begin again.');
  if (url.searchParams.has('error'))
    throw new Refusal('Your provider did not sign you in. Ask your administrator.');
  const redeem = async (): Promise<Claims> =>
    (
      await client.authorizationCodeGrant(await discover(customer), url, {
        pkceCodeVerifier,
        expectedState,
        idTokenExpected: true,
      })
    ).claims()!;
  // Discovery does not say which way of sending the secret the client was registered with.
  const wasBasic = usesBasic.has(customer.name);
  return redeem().catch((failure) => {
    if (failure.status !== 401 && failure.error !== 'invalid_client') throw failure;
    usesBasic[wasBasic ? 'delete' : 'add'](customer.name);
    return redeem();
  });
}
