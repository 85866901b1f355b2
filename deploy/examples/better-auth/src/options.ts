// Better Auth's configuration.
import { sso } from '@better-auth/sso';
import type { BetterAuthOptions } from 'better-auth';
import { organization } from 'better-auth/plugins/organization';
import { guard } from './guard.js';
import { organizationHooks } from './organization-hooks.js';
import { originsOf } from './origins.js';
import { newPool } from './rollcall.js';
import { customers, setting } from './settings.js';
import { addTickets, resolveUser } from './sign-in.js';

/** A column that no request can write. */
const column = { type: 'string', required: false, input: false } as const;

const organizations = organization({
  organizationHooks,
  // Provisioning passes the default of 100, and lists of members and invitations would then fail.
  membershipLimit: 1_000_000,
  teams: { enabled: true },
  requireEmailVerificationOnInvitation: true,
  schema: {
    organization: { additionalFields: { customer: { ...column, unique: true } } },
    team: { additionalFields: { groupId: column, groupKey: column } },
  },
});

const singleSignOn = sso({
  resolveUser,
  // A provider's id names the customer, so users must not register providers.
  providersLimit: 0,
  organizationProvisioning: { disabled: true },
  defaultSSO: customers.map(({ name, domain, issuer, clientId, clientSecret }) => ({
    providerId: name,
    domain,
    oidcConfig: {
      issuer,
      clientId,
      clientSecret,
      pkce: true,
      scopes: ['openid', 'email', 'profile'],
      discoveryEndpoint: `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`,
    },
  })),
});

export const options = {
  baseURL: setting('BETTER_AUTH_URL'),
  secret: setting('BETTER_AUTH_SECRET'),
  trustedOrigins: customers.flatMap(({ issuer }) => originsOf(issuer)),
  telemetry: { enabled: false },
  emailAndPassword: { enabled: true },
  database: newPool(),
  session: { additionalFields: { tickets: column, ssoCustomer: column } },
  databaseHooks: { session: { create: { before: addTickets } } },
  hooks: { before: guard },
  plugins: [organizations, singleSignOn],
} satisfies BetterAuthOptions;
