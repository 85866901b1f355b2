import Link from 'next/link';
import { requireUser } from '@/lib/auth';
import { db } from '@/lib/db';
import { accept } from './actions';

export default async function Home({ searchParams }: PageProps<'/'>) {
  const { invitation } = await searchParams;
  const { id: userId, email } = await requireUser();
  const joined = await db.customer.findMany({ where: { memberships: { some: { userId } } } });
  const inviting = await db.customer.findMany({ where: { invitations: { some: { email } } } });
  return (
    <>
      <h1>Workspaces of {email}</h1>
      {invitation === 'void' && <p role="alert">That invitation is no longer valid.</p>}
      {invitation === 'refused' && (
        <p role="alert">You cannot join at present. Ask the person who invited you.</p>
      )}
      {joined.length === 0 && <p>You are not a member of any workspace.</p>}
      <ul>
        {joined.map(({ id, name }) => (
          <li key={id}>
            <Link href={`/customers/${id}`}>{name}</Link>
          </li>
        ))}
      </ul>
      {inviting.map(({ id, name }) => (
        <form key={id} action={accept}>
          <input type="hidden" name="customer" value={id} />
          <button>Accept the invitation to {name}</button>
          <p>Accepting may end your sessions and linked accounts. You then sign in again.</p>
        </form>
      ))}
    </>
  );
}
