import Link from 'next/link';
import { invite } from '@/app/actions';
import { isAdmin, requireMember } from '@/lib/auth';
import { db } from '@/lib/db';

export default async function Workspace({ params }: PageProps<'/customers/[customer]'>) {
  const { customer, role } = await requireMember((await params).customer);
  const memberships = await db.membership.findMany({
    where: { customerId: customer.id },
    include: { user: true },
    orderBy: { user: { email: 'asc' } },
  });
  const invitations = await db.invitation.findMany({ where: { customerId: customer.id } });
  return (
    <>
      <h1>Members of {customer.name}</h1>
      <ul>
        {memberships.map((membership) => (
          <li key={membership.userId}>
            {membership.user.email} <small>{membership.role}</small>
          </li>
        ))}
        {invitations.map(({ email }) => (
          <li key={email}>
            {email} <small>invited</small>
          </li>
        ))}
      </ul>
      {isAdmin(role) && (
        <>
          <form action={invite}>
            <input type="hidden" name="customer" value={customer.id} />
            <label>
              Email <input type="email" name="email" required />
            </label>{' '}
            <label>
              <input type="checkbox" name="guest" /> A guest, whom our identity provider does not
              manage
            </label>{' '}
            <button>Invite</button>
          </form>
          <Link href={`/customers/${customer.id}/settings`}>Settings</Link>
        </>
      )}
    </>
  );
}
