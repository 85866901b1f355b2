import Link from 'next/link';
import { requireMember } from '@/lib/auth';
import { db } from '@/lib/db';

export default async function Workspace({ params }: PageProps<'/customers/[customer]'>) {
  const { customer, role } = await requireMember((await params).customer);
  const memberships = await db.membership.findMany({
    where: { customerId: customer.id },
    include: { user: true },
    orderBy: { user: { email: 'asc' } },
  });
  return (
    <>
      <h1>Members of {customer.name}</h1>
      <ul>
        {memberships.map((membership) => (
          <li key={membership.userId}>
            {membership.user.email} <small>{membership.role}</small>
          </li>
        ))}
      </ul>
      {role !== 'member' && <Link href={`/customers/${customer.id}/settings`}>Settings</Link>}
    </>
  );
}
