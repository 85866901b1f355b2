// Auth.js verifies a sign-in at Polis, and Rollcall chooses the user.
import type { ExpressAuthConfig, Session } from '@auth/express';
import Polis from '@auth/express/providers/boxyhq-saml';
import Credentials from '@auth/express/providers/credentials';
import { PrismaAdapter } from '@auth/prisma-adapter';
import { Refused, Unavailable, fromPolis, type Account, type PolisProfile } from 'rollcall-client';
import { db, rollcall } from './rollcall.js';
import { setting } from './settings.js';

const issuer = setting('POLIS_URL');
const product = setting('POLIS_PRODUCT');
const clientSecret = setting('POLIS_SECRET');
const provider = 'boxyhq-saml';
const connectionsByTenant = new Map<string, string[]>(
  Object.entries(JSON.parse(process.env.POLIS_CONNECTIONS ?? '{}')),
);

/** A sign-in from the identity provider's tile brings only a code. Its user is Polis's profile. */
const tile = Credentials({
  id: 'tile',
  credentials: { code: {} },
  async authorize({ code }) {
    const body = new URLSearchParams({
      grant_type: 'authorization_code',
      client_id: 'dummy',
      client_secret: clientSecret,
      code: String(code),
    });
    const granted = await fetch(`${issuer}/api/oauth/token`, { method: 'POST', body });
    if (!granted.ok) return null;
    const { access_token } = (await granted.json()) as { access_token: string };
    const headers = { Authorization: `Bearer ${access_token}` };
    const found = await fetch(`${issuer}/api/oauth/userinfo`, { headers });
    return found.ok ? ((await found.json()) as PolisProfile) : null;
  },
});

/** Links the user that Rollcall chooses. Without a link, Auth.js would look for the email. */
function admit(profile: PolisProfile): Promise<Account> {
  const { tenant } = profile.requested;
  const connections = connectionsByTenant.get(tenant);
  const claims = fromPolis(profile, { issuer, product, connections });
  return rollcall.admit(tenant, claims, async (tx, member) => {
    const link = { type: 'oauth', provider, providerAccountId: member.id, userId: member.id };
    await tx.account.createMany({ data: link, skipDuplicates: true });
    return member;
  });
}

export const auth: ExpressAuthConfig = {
  adapter: PrismaAdapter(db),
  session: { strategy: 'jwt' },
  providers: [
    Polis({
      issuer,
      clientId: 'dummy',
      clientSecret,
      checks: ['pkce', 'state'],
      authorization: { params: { scope: '', product } },
    }),
    tile,
  ],
  callbacks: {
    async signIn({ account, profile, user }) {
      if (!account || ![provider, 'tile'].includes(account.provider)) return false;
      try {
        const { id, ticket } = await admit((profile ?? user) as PolisProfile);
        Object.assign(account, { providerAccountId: id, ticket });
        return true;
      } catch (error) {
        if (error instanceof Refused) return `/refused?reason=${error.reason}`;
        if (!(error instanceof Unavailable)) throw error;
        console.error(error);
        return '/unavailable';
      }
    },

    // The token gets no `sub`, or Auth.js would refuse the next person in a leaver's browser.
    async jwt({ token, account }) {
      const { ticket } = account ?? token;
      try {
        const member = await rollcall.valid(ticket);
        if (!member) return null;
        const { id, customer, name, email, roles } = member;
        return { ticket, user: { id, customer, name, email, roles } };
      } catch (error) {
        console.error(error);
        return { ticket }; // This request has no user. Throwing would delete the cookie.
      }
    },

    session({ session, token }) {
      // Auth.js takes null for "no session", although its types do not say so.
      return (token.user ? { expires: session.expires, user: token.user } : null) as Session;
    },
  },
};
