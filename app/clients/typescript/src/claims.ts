// Builds the claims for `admit` from a sign-in that an SSO broker or SAML library verified.
import { Refused } from './errors.js';
import { KEY_CLAIM, lastingKey, text, type Claims } from './rules/identity.js';

const PERSISTENT = 'urn:oasis:names:tc:SAML:2.0:nameid-format:persistent';
const TRANSIENT = 'urn:oasis:names:tc:SAML:2.0:nameid-format:transient';
/**
 * The SAML attributes that may hold the external ID. The set-up page tells the customer to send
 * `externalId`, and Entra ID always sends `objectidentifier`.
 */
const KEY_ATTRIBUTES = [
  'externalId',
  'http://schemas.microsoft.com/identity/claims/objectidentifier',
];
/**
 * The OpenID Connect claims that may hold the external ID. Entra ID puts it in `oid`, and most
 * other providers put it in `sub`.
 */
const KEY_CLAIMS = ['externalId', 'oid', 'sub'];
const EMAIL_ATTRIBUTES = [
  'email',
  'mail',
  'http://schemas.xmlsoap.org/ws/2005/05/identity/claims/emailaddress',
  'urn:oid:0.9.2342.19200300.100.1.3',
];

/** A verified assertion, as `@node-saml/node-saml` gives it. */
export type SamlProfile = {
  issuer: string;
  nameID?: string;
  nameIDFormat?: string;
  attributes?: unknown;
};

/** What Ory Polis answers at /api/oauth/userinfo. */
export type PolisProfile = {
  email?: string | null;
  raw?: unknown;
  requested: {
    tenant: string;
    product?: string;
    protocol?: string;
    client_id?: string;
    idp_hint?: string;
    isIdPFlow?: boolean;
  };
};

/** The options of `fromPolis`. */
export type PolisOptions = {
  /**
   * A name for your Polis installation. The returned claims have the issuer `name#tenant`, which
   * you must also pass to `connect`. The default is `polis`.
   */
  issuer?: string;
  /**
   * Your product's name in Polis. Set it if Polis also serves other products, whose tenants may
   * have the same names.
   */
  product?: string;
  /**
   * The `clientID`s of this tenant's SSO connections in Polis. Set this if your sign-in requests
   * may pass a connection's id in `client_id` or `idp_hint`.
   */
  connections?: readonly string[];
};

/**
 * Returns the claims of a sign-in through a broker, such as Auth0, Cognito, Keycloak or Polis.
 *
 * A broker has one issuer for all customers. To tell them apart, the returned issuer has the form
 * `iss#connection`. Pass that issuer to `connect` too. The returned subject is the external ID,
 * because the broker may derive its own subject from an email, which can change or be reused.
 *
 * @param claims The broker's verified claims, with `iss` and `email`.
 * @param connection The name of the customer's SSO connection, as the broker has verified it.
 * @param key The person's external ID, taken from whichever claim the broker puts it in. It may be
 *   missing.
 * @throws {TypeError} The issuer or the connection is missing.
 */
export function fromBroker(claims: Claims, connection: string, key: unknown): Claims {
  const issuer = text(claims.iss);
  if (!issuer) throw new TypeError("The claims need `iss`. If they lack it, add the broker's URL.");
  if (!text(connection)) throw new TypeError("Name the customer's connection at the broker.");
  return {
    ...claims,
    iss: `${issuer}#${connection}`,
    sub: lastingKey(text(key), text(claims.email)),
    [KEY_CLAIM]: text(key),
  };
}

/**
 * Returns the claims of a SAML sign-in. Each attribute becomes a claim of the same name.
 *
 * @param profile The verified assertion. Only a persistent NameID becomes the subject, because
 *   other formats change at each sign-in, or can be reassigned to another person.
 * @throws {TypeError} The issuer is missing.
 */
export function fromSaml(profile: SamlProfile): Claims {
  if (!text(profile.issuer)) throw new TypeError('The SAML profile needs its `issuer`.');
  const attributes: Claims = { ...profile, ...Object(profile.attributes) };
  const nameId = profile.nameIDFormat === TRANSIENT ? null : text(profile.nameID);
  return {
    ...attributes,
    iss: profile.issuer,
    sub: profile.nameIDFormat === PERSISTENT ? nameId : null,
    email: firstOf(attributes, EMAIL_ATTRIBUTES) ?? (nameId?.includes('@') ? nameId : null),
    [KEY_CLAIM]: firstOf(attributes, KEY_ATTRIBUTES),
  };
}

/**
 * Returns the claims of a sign-in through Ory Polis, including an IdP-initiated one.
 *
 * @param profile Polis's profile. Its `requested.tenant` names the customer.
 * @param options The settings of your Polis installation.
 * @throws {Refused} The sign-in may have used a connection of another tenant or product.
 * @throws {TypeError} The tenant is missing.
 */
export function fromPolis(profile: PolisProfile, options: PolisOptions = {}): Claims {
  const { email, requested } = profile;
  const { issuer = 'polis', product, connections = [] } = options;
  if (!text(requested?.tenant)) throw new TypeError("Polis's profile needs `requested.tenant`.");
  if (product && requested.product !== product) throw new Refused('other_issuer');
  if (!usedOwnConnection(requested, connections)) throw new Refused('other_issuer');

  // Without `raw`, read the profile itself. Polis puts the provider's attributes there if its
  // option `flattenRawClaims` is set.
  const attributes: Claims = Object(profile.raw ?? profile);
  const key = firstOf(attributes, requested.protocol === 'oidc' ? KEY_CLAIMS : KEY_ATTRIBUTES);
  return fromBroker({ ...attributes, iss: issuer, email }, requested.tenant, key);
}

/**
 * Returns true if the sign-in used an SSO connection that belongs to `requested.tenant`.
 *
 * The tenant cannot be trusted by itself, because Polis copies it from the browser's request, even
 * if `client_id` or `idp_hint` selected another tenant's connection. An IdP-initiated sign-in needs
 * no check, because Polis then reports the tenant that owns the connection.
 */
function usedOwnConnection(requested: PolisProfile['requested'], own: readonly string[]): boolean {
  if (requested.isIdPFlow === true) return true;
  if (requested.idp_hint && !own.includes(requested.idp_hint)) return false;
  const client = text(requested.client_id) ?? '';
  const namesTenant = new URLSearchParams(client).get('tenant') === requested.tenant;
  return client === 'dummy' || namesTenant || own.includes(client);
}

function firstOf(attributes: Claims, names: string[]): string | null {
  return names.map((name) => text(attributes[name])).find(Boolean) ?? null;
}
