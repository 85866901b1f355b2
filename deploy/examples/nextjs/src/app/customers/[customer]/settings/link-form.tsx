'use client';

import { useActionState } from 'react';
import { createLink } from '@/app/actions';

export function LinkForm({ customer, isConnected }: { customer: string; isConnected: boolean }) {
  const [{ link, error }, action, isPending] = useActionState(createLink, {});
  return (
    <form action={action}>
      <input type="hidden" name="customer" value={customer} />
      <button disabled={isPending}>Create a set-up link</button>
      {error && <p role="alert">{error}</p>}
      {link && isConnected && (
        <p>
          Give this link only to the administrator of your identity provider:{' '}
          <a href={link}>{link}</a>
        </p>
      )}
    </form>
  );
}
