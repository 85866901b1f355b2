// Extracts a person's identity from the claims of a sign-in.
import { createHash } from 'node:crypto';

/**
 * For each provider, the sign-in claim that contains the SCIM external ID. A provider with null has
 * no such claim by default, so the customer must configure one.
 */
export const CLAIMS = {
  okta: 'sub',
  entra: 'oid',
  authentik: 'sub',
  jumpcloud: 'sub',
  onelogin: 'sub',
  pingone: 'sub',
  'pocket-id': 'sub',
  google: 'sub',
  'active-directory': null,
  openldap: null,
  file: null,
  other: null,
};

/**
 * `fromBroker` and `fromSaml` copy the external ID into a claim with this name, regardless of which
 * attribute the provider sent it in.
 */
export const KEY_CLAIM = 'rollcall_key';

/**
 * The name of an identity provider (IdP). A customer who sends CSV files has the provider `'file'`.
 *
 * @useDeclaredType
 */
export type Provider = keyof typeof CLAIMS;
/** The verified claims of a sign-in, such as those of an ID token. */
export type Claims = Readonly<Record<string, unknown>>;

export type Identity = {
  issuer: string | null;
  subject: string | null;
  /**
   * The value by which the user is looked up: the external ID, or the email if the customer's
   * `claim` is `email`.
   */
  key: string | null;
  /** The email, if it can be trusted. */
  address: string | null;
  /** The email, even if untrusted. Rollcall uses it to diagnose an unknown external ID. */
  hint: string | null;
  /**
   * True if the person uses a private Google account with a non-Gmail address, such as a company
   * email. This field is meaningful only for Google sign-ins.
   */
  lacksDomain: boolean;
};

type Text = string | null | undefined;

const GUID = /^\{?([0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12})\}?$/;
const GUID_IN_BASE64 = /^[A-Za-z0-9+/]{22}==$/;
const GMAIL = /@(gmail|googlemail)\.com$/i;
const PROVIDERS_OF_GUIDS = new Set<Provider | null>(['entra', 'active-directory', 'openldap']);

/** Returns a claim as a string. It may arrive as a number, or in a list (from SAML). */
export function text(claim: unknown): string | null {
  const value = Array.isArray(claim) && claim.length === 1 ? claim[0] : claim;
  if (Number.isSafeInteger(value)) return String(value);
  return typeof value === 'string' && value ? value : null;
}

/** Lowercases only ASCII, so that a Unicode look-alike never equals another person's email. */
export function fold(address: Text): string | null {
  return address ? address.replace(/[A-Z]/g, (letter) => letter.toLowerCase()) : null;
}

export function sameAddress(one: Text, other: Text): boolean {
  return Boolean(one) && fold(one) === fold(other);
}

/** Returns null for a subject that is an email, because an email can be reassigned. */
export function lastingSubject(subject: Text): string | null {
  return subject && !subject.includes('@') ? subject : null;
}

/**
 * Returns the external ID, or null if it merely repeats one of these userNames or emails. A
 * userName or email can be reassigned to another person, so such an ID is not a stable identifier.
 */
export function lastingKey(key: Text, ...names: Text[]): string | null {
  if (!key) return null;
  for (const name of names) {
    const whole = name?.toLowerCase();
    const localPart = whole?.split('@')[0];
    if ([whole, localPart].includes(key.toLowerCase())) return null;
  }
  return key;
}

/**
 * Converts an external ID that is a GUID to the format that the directory stores. In Active
 * Directory's base64 form, the GUID's first three fields are little-endian.
 */
export function spell(provider: Provider | null, key: string): string {
  if (provider === 'active-directory' && GUID_IN_BASE64.test(key)) {
    const bytes = Buffer.from(key, 'base64');
    bytes.subarray(0, 4).swap32();
    bytes.subarray(4, 8).swap16();
    return bytes.toString('hex').replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
  }
  const guid = GUID.exec(key.toLowerCase());
  return guid && PROVIDERS_OF_GUIDS.has(provider) ? guid[1] : key;
}

function readKey(provider: Provider | null, claim: string, claims: Claims): string | null {
  if (claim !== 'sub' || !(KEY_CLAIM in claims))
    return text(claims[claim]) ?? text(claims[KEY_CLAIM]);
  // If the claim for the external ID is empty, fall back to the SAML NameID in `sub`, because
  // authentik sends the external ID there. Okta gets no fallback, because its NameID is the
  // userName.
  const nameId = provider === 'okta' ? null : lastingSubject(text(claims.sub));
  return text(claims[KEY_CLAIM]) ?? nameId;
}

export function identify(
  provider: Provider | null,
  claim: string | null,
  claims: Claims,
): Identity {
  const email = text(claims.email);
  const isUnverified = ['false', '0'].includes(String(claims.email_verified).toLowerCase());
  const address = isUnverified ? null : email;
  const key = claim === 'email' ? address : claim && readKey(provider, claim, claims);
  return {
    issuer: text(claims.iss),
    subject: lastingSubject(text(claims.sub)),
    key: key && spell(provider, key),
    address,
    hint: email ?? text(claims.preferred_username),
    lacksDomain: claims.email_verified !== undefined && !claims.hd && !GMAIL.test(email ?? ''),
  };
}

/** Hashes an external ID, so that it can be compared later without being stored. */
export function hashKey(customer: string, key?: string | null): string {
  const text = `${customer} ${key ?? ''}`;
  return createHash('sha256').update(text).digest('hex');
}
