// Compares the issuers (`iss`) of sign-ins. One tenant of an identity provider often has several
// issuers, or several spellings of one. Issuers are stored as given, and normalised only for
// comparison.
import type { Account, Customer } from './records.js';

export const GOOGLE = 'https://accounts.google.com';

/**
 * The library adds this prefix to an account's issuer when the customer changes providers. A
 * sign-in with the stored `sub` claim still finds the account. But a sign-in with a different `sub`
 * may now match too, because the new provider may have changed the person's `sub`.
 */
export const FORMER = 'former:';

export function sameIssuer(one: string | null, other: string | null): boolean {
  return one !== null && other !== null && normalise(one) === normalise(other);
}

/**
 * Removes a trailing slash, and unifies the two spellings of Google's issuer. Other differences
 * stay, because issuers that look alike may belong to different tenants.
 */
function normalise(issuer: string): string {
  const withoutSlash = issuer.replace(/\/(?=#|$)/, '');
  return withoutSlash === 'accounts.google.com' ? GOOGLE : withoutSlash;
}

/** A customer, or the settings with which it is about to be connected. */
export type Tenant = Pick<Customer, 'issuer' | 'aliases' | 'provider'>;

export function issuersOf({ issuer, aliases = [] }: Tenant): string[] {
  return issuer ? [issuer, ...aliases] : [];
}

export function usesIssuer(tenant: Tenant, issuer: string | null): boolean {
  return issuersOf(tenant).some((own) => sameIssuer(own, issuer));
}

/**
 * Returns true if the account has this subject at any of the customer's issuers. The issuers of one
 * customer usually give a person the same subject.
 */
export function hasSubject(
  customer: Customer,
  account: Account,
  issuer: string | null,
  subject: string | null,
): boolean {
  if (subject === null || account.subject !== subject) return false;
  const own = withoutMark(account.issuer);

  return sameIssuer(own, issuer) || (usesIssuer(customer, own) && usesIssuer(customer, issuer));
}

/**
 * Recognises a SAML issuer: Okta's and PingOne's by their URLs, and OneLogin's and Google's by
 * `saml` in the path.
 */
const SAML = /\/\/www\.okta\.com\/|\/\/auth\.pingone\.[a-z.]+\/[^/]+$|\/saml/;

/**
 * Returns true if the subject of this customer's sign-ins is always the external ID. That is not so
 * with SAML, which sends the external ID in a separate attribute even if `customer.claim` is `sub`.
 */
export function allSubjectsAreKeys(customer: Customer): boolean {
  if (customer.claim !== 'sub' || customer.aliases) return false;
  return !issuersOf(customer).some((issuer) => SAML.test(issuer));
}

export function withoutMark(issuer: string | null): string | null {
  return issuer?.startsWith(FORMER) ? issuer.slice(FORMER.length) : issuer;
}

const ENTRA =
  /^https:\/\/(?:sts\.windows\.net|login\.microsoftonline\.(?:com|us))\/([^/#]+)(?:\/v2\.0)?$/;
const SHARED_BY_ENTRA_TENANTS = ['common', 'organizations', 'consumers'];
const OKTA = /^https:\/\/([^/#]+)(?:\/oauth2\/[^/#]+)?$/;
const OKTA_HOST = /\.(?:okta|oktapreview|okta-emea)\.com$/;
const SHARED_BY_OKTA_TENANTS = 'www.okta.com';

/** Naming the provider for the first time, or leaving it out, is no change. */
export function changesProvider(before: Tenant, after: Tenant): boolean {
  return Boolean(before.provider && after.provider) && before.provider !== after.provider;
}

/**
 * Returns true if the old and new settings refer to the same tenant of the provider. The stored
 * external IDs then stay valid.
 */
export function isSameTenant(before: Tenant, after: Tenant): boolean {
  if (!before.issuer || !after.issuer) return !changesProvider(before, after);
  const known = issuersOf(before).map((issuer) => tenantOf(issuer, before));
  return issuersOf(after).some(
    (issuer) => usesIssuer(before, issuer) || known.includes(tenantOf(issuer, after)),
  );
}

/** Returns Entra ID's tenant id, an Okta organisation's host, or else the issuer itself. */
function tenantOf(issuer: string, { provider }: Tenant): string {
  const url = normalise(issuer).toLowerCase();
  const id = ENTRA.exec(url)?.[1];
  if (id && !SHARED_BY_ENTRA_TENANTS.includes(id)) return `entra ${id}`;
  const host = OKTA.exec(url)?.[1];
  if (!host || host === SHARED_BY_OKTA_TENANTS) return issuer;
  return provider === 'okta' || OKTA_HOST.test(host) ? `okta ${host}` : issuer;
}
