// Anybody can post to a server action, so each one checks its caller.
'use server';

import { revalidatePath } from 'next/cache';
import { redirect } from 'next/navigation';
import { ConnectRefused } from 'rollcall-client';
import { requireAdmin, requireUser } from '@/lib/auth';
import { db } from '@/lib/db';
import { sendMail } from '@/lib/mail';
import { members } from '@/lib/members';
import { setting } from '@/lib/settings';

const INVITATION_LIFETIME_MS = 7 * 24 * 60 * 60 * 1000;

type LinkResult = { link?: string; error?: string };

export async function createLink(_previous: LinkResult, form: FormData): Promise<LinkResult> {
  const { id, name } = await requireAdmin(String(form.get('customer')));
  try {
    const link = await members.connect(id, {
      name,
      return_url: new URL(`/customers/${id}/settings?returned`, setting('NEXTAUTH_URL')).href,
      contact: 'support@app.example',
    });
    revalidatePath(`/customers/${id}/settings`);
    return { link };
  } catch (error) {
    console.error('No set-up link for', id, error);
    const isRefusal = error instanceof ConnectRefused;
    const reason = isRefusal ? error.message : 'Try again later, or ask our support.';
    return { error: `The link could not be created. ${reason}` };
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
  const invitation = { customerId: id, email };
  const flags = { guest: form.has('guest'), confirmed: form.has('confirmed') };
  await db.invitation.upsert({
    where: { email_customerId: invitation },
    create: { ...invitation, ...flags },
    update: { sent: new Date(), ...flags },
  });
  sendMail(email, `Join ${name} at ${setting('NEXTAUTH_URL')}`);
  revalidatePath(`/customers/${id}/settings`);
}

/** Each way to sign in proves the email, so the session stands for an invitation's secret. */
export async function accept(form: FormData): Promise<void> {
  const { id: userId, email } = await requireUser();
  const customerId = String(form.get('customer'));
  const invitation = await db.invitation.findFirst({ where: { customerId, email } });
  if (!invitation) redirect('/?invitation=void');
  const { sent, guest, confirmed } = invitation;
  const expires = new Date(sent.getTime() + INVITATION_LIFETIME_MS);
  const { refusal } = await members.accept(customerId, email, { expires, guest, confirmed });
  const workspace = `/customers/${customerId}`;
  const finish = async (page: string): Promise<never> => {
    await db.invitation.deleteMany({ where: { customerId, email } });
    redirect(page);
  };

  switch (refusal) {
    case null:
      // Even this session may belong to a former holder of the email, so `accept` has ended it.
      return finish(`/api/auth/signin?callbackUrl=${workspace}`);
    case 'off':
      // The customer has no identity provider, so this is an ordinary invitation.
      await db.membership.createMany({
        data: { customerId, userId, role: guest ? 'guest' : 'member' },
        skipDuplicates: true,
      });
      return finish(workspace);
    case 'member':
      return finish(workspace);
    case 'expired':
      return finish('/?invitation=void');
    default:
      redirect('/?invitation=refused');
  }
}
