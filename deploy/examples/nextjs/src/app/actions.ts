// Anybody can post to a server action, so each one checks its caller.
'use server';

import { revalidatePath } from 'next/cache';
import { redirect } from 'next/navigation';
import type { Provider } from 'rollcall-client';
import { requireAdmin, requireUser } from '@/lib/auth';
import { db } from '@/lib/db';
import { sendMail } from '@/lib/mail';
import { members } from '@/lib/members';
import { setting } from '@/lib/settings';

type LinkResult = { link?: string; error?: string };

export async function createLink(_previous: LinkResult, form: FormData): Promise<LinkResult> {
  const { id, name } = await requireAdmin(String(form.get('customer')));
  // Another provider would revoke the working token, so a connected customer keeps its own.
  const provider = (await members.status(id)).provider ?? (form.get('provider') as Provider);
  try {
    const link = await members.connect(id, {
      provider,
      name,
      settings: { default_role: 'member' },
    });
    revalidatePath(`/customers/${id}/settings`);
    return { link };
  } catch (error) {
    console.error('No set-up link for', id, error);
    return { error: 'The link could not be created. Try again later, or ask our support.' };
  }
}

export async function disconnect(form: FormData): Promise<void> {
  const { id } = await requireAdmin(String(form.get('customer')));
  await members.disconnect(id);
  revalidatePath(`/customers/${id}/settings`);
}

export async function invite(form: FormData): Promise<void> {
  const { id, name } = await requireAdmin(String(form.get('customer')));
  const email = String(form.get('email')).toLowerCase();
  if (await isWaiting(id, email)) {
    await db.invitation.createMany({ data: { customerId: id, email }, skipDuplicates: true });
    sendMail(email, `Join ${name} at ${setting('NEXTAUTH_URL')}`);
  }
  revalidatePath(`/customers/${id}/settings`);
}

export async function accept(form: FormData): Promise<void> {
  const { id: userId, email } = await requireUser();
  const customerId = String(form.get('customer'));
  const { count } = await db.invitation.deleteMany({ where: { customerId, email } });
  // The provider may have deprovisioned the person since the invitation was sent.
  if (count === 0 || !(await isWaiting(customerId, email))) redirect('/?invitation=void');
  await db.membership.createMany({ data: { customerId, userId }, skipDuplicates: true });
  await members.catchUp(customerId);
  redirect(`/customers/${customerId}`);
}

async function isWaiting(customerId: string, email: string): Promise<boolean> {
  const { waiting } = await members.status(customerId);
  return waiting.some((person) => person.email?.toLowerCase() === email);
}
