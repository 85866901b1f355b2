// Keeps the table of memberships in step with each customer's identity provider.
import type { Membership, Prisma, Role, User } from '@prisma/client';
import { Members, prisma, type LoginRow, type LoginStore } from 'rollcall-client';
import { db, pool } from './db';
import { setting } from './settings';

function rowOf(user: User & { memberships: Membership[] }): LoginRow {
  const { id, email, name, emailVerified, isStaff, memberships } = user;
  const roles = Object.fromEntries(memberships.map(({ customerId, role }) => [customerId, [role]]));
  return { id, email, name, verified: emailVerified !== null, staff: isStaff, roles };
}

// If you add passwords, passkeys or API keys, end them here too.
export async function endCredentials(tx: Prisma.TransactionClient, id: string): Promise<void> {
  const { email } = await tx.user.findUniqueOrThrow({ where: { id } });
  await tx.verificationToken.deleteMany({ where: { identifier: email } });
  await tx.session.deleteMany({ where: { userId: id } });
  await tx.account.deleteMany({ where: { userId: id } });
}

export const logins: LoginStore<Prisma.TransactionClient> = {
  async members(tx, customerId, ids) {
    const where = { id: { in: ids ?? undefined }, memberships: { some: { customerId } } };
    return (await tx.user.findMany({ where, include: { memberships: true } })).map(rowOf);
  },
  // A login with a retired email is hidden. If you anonymise logins, hide those too.
  async login(tx, _customerId, id) {
    const user = await tx.user.findUnique({ where: { id }, include: { memberships: true } });
    return user && !user.email.endsWith('@former.invalid') ? rowOf(user) : null;
  },
  async holders(tx, _customerId, email) {
    return (await tx.user.findMany({ where: { email } })).map(({ id }) => id);
  },
  async addLogin(tx, _customerId, email, name) {
    return (await tx.user.create({ data: { email, name, emailVerified: new Date() } })).id;
  },
  async setEmail(tx, _customerId, id, email) {
    await tx.user.update({ where: { id }, data: { email, emailVerified: new Date() } });
  },
  endCredentials: (tx, _customerId, id) => endCredentials(tx, id),
  async addMember(tx, customerId, userId, [role]) {
    await tx.membership.create({ data: { customerId, userId, role: role as Role } });
  },
  async setRoles(tx, customerId, userId, [old], [role]) {
    const where = { customerId, userId, role: old as Role };
    await tx.membership.updateMany({ where, data: { role: role as Role } });
  },
  // If members have API keys for a customer, delete them here too.
  async removeMember(tx, customerId, userId) {
    await tx.membership.deleteMany({ where: { customerId, userId } });
  },
};

export const members = new Members<Prisma.TransactionClient>({
  url: setting('ROLLCALL_URL'),
  token: setting('ROLLCALL_TOKEN'),
  secret: process.env.WEBHOOK_SECRET, // Only webhooks need it.
  database: prisma(db, { pool }),
  logins,
  roles: ['admin', 'member'],
  guest: 'guest',
});
