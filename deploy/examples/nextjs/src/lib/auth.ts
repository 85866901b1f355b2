// The sign-in by emailed links, and the check of a membership.
import { PrismaAdapter } from '@next-auth/prisma-adapter';
import type { Customer, Membership, Role, User } from '@prisma/client';
import { getServerSession, type NextAuthOptions } from 'next-auth';
import EmailProvider from 'next-auth/providers/email';
import { notFound, redirect } from 'next/navigation';
import { db } from './db';
import { sendMail } from './mail';
import { google, maySignIn, verifyEmail } from './sign-on';

export const authOptions: NextAuthOptions = {
  adapter: {
    ...PrismaAdapter(db),
    // A browser keeps the cookie of a session that we have ended. NextAuth deletes that session
    // again at the next sign-in, which the adapter's own method would answer with an error.
    async deleteSession(sessionToken) {
      await db.session.deleteMany({ where: { sessionToken } });
    },
  },
  providers: [
    EmailProvider({
      sendVerificationRequest: ({ identifier, url }) => sendMail(identifier, `Sign in at ${url}`),
    }),
    ...(process.env.GOOGLE_CLIENT_ID ? [google()] : []),
  ],
  events: { signIn: verifyEmail },
  callbacks: {
    signIn: maySignIn,
    session: ({ session, user }) => ({ ...session, userId: user.id }),
  },
};

declare module 'next-auth' {
  interface Session {
    userId: string;
  }
}

export async function requireUser(): Promise<User> {
  const session = await getServerSession(authOptions);
  if (!session) redirect('/api/auth/signin');
  return db.user.findUniqueOrThrow({ where: { id: session.userId } });
}

/** A leaver keeps the login and its sessions, so each request must read the membership. */
export async function requireMember(
  customerId: string,
): Promise<Membership & { customer: Customer }> {
  const user = await requireUser();
  const membership = await db.membership.findFirst({
    where: { customerId, userId: user.id },
    include: { customer: true },
  });
  return membership ?? notFound();
}

export function isAdmin(role: Role): boolean {
  return role === 'owner' || role === 'admin';
}

export async function requireAdmin(customerId: string): Promise<Customer> {
  const { role, customer } = await requireMember(customerId);
  if (!isAdmin(role)) notFound();
  return customer;
}
