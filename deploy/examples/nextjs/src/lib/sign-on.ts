// Single sign-on with Google. NextAuth neither links a provisioned login nor verifies one by itself.
import type { CallbacksOptions, EventCallbacks, Profile } from 'next-auth';
import GoogleProvider, { type GoogleProfile } from 'next-auth/providers/google';
import { db } from './db';
import { endCredentials } from './members';
import { setting } from './settings';

/** Linking by email is safe only because `maySignIn` refuses an email that is not proved. */
export function google(): ReturnType<typeof GoogleProvider> {
  return GoogleProvider({
    clientId: setting('GOOGLE_CLIENT_ID'),
    clientSecret: setting('GOOGLE_CLIENT_SECRET'),
    allowDangerousEmailAccountLinking: true,
  });
}

/**
 * A former employee may keep a private Google account with a company's email. So Google proves
 * only an email of Gmail or of a Workspace, whose accounts have the claim `hd`.
 */
function provedEmail(provider: string, profile?: Profile): string | null {
  if (provider !== 'google') return null;
  const { email, email_verified: isVerified, hd } = profile as GoogleProfile;
  return isVerified && (hd || email.endsWith('@gmail.com')) ? email.toLowerCase() : null;
}

/** An unverified login may be a stranger's, so its credentials end before its owner gets it. */
export const maySignIn: CallbacksOptions['signIn'] = async ({ account, profile }) => {
  if (account?.type !== 'oauth') return true;
  const email = provedEmail(account.provider, profile);
  if (!email) return false;
  await db.$transaction(async (tx) => {
    const unverified = await tx.user.findFirst({ where: { email, emailVerified: null } });
    if (unverified) await endCredentials(tx, unverified.id);
  });
  return true;
};

/** The provider can remove only a member whose email is verified. */
export const verifyEmail: EventCallbacks['signIn'] = async ({ user, account, profile }) => {
  // A person who is signed in can also link an account that has another email.
  if (account?.type !== 'oauth' || !profile?.email) return;
  const where = { id: user.id, email: profile.email, emailVerified: null };
  await db.user.updateMany({ where, data: { emailVerified: new Date() } });
};
