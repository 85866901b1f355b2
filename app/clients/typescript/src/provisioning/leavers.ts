// When roles begin, each user gets an event, and a later deactivation queues up behind all of them.
// Those webhooks also create the accounts, which can take minutes. So each looks ahead for leavers.
import { pathOf, type Api } from '../api.js';
import type { Message } from '../records.js';
import type { Found, UserEvent } from '../rules/messages.js';
import type { Writer } from '../writer.js';

const NEWEST_LEAVERS = 'events?type=user.deactivated,user.deleted&order=desc&limit=100';

export function beginsRoles(message: Message): boolean {
  return message.type === 'user.roles_changed' && Object(message.data).previous_roles === null;
}

/** Returns nobody if the request fails, because the leavers' own events will follow anyway. */
export async function fetchLeavers(api: Api, customer: string): Promise<Found[]> {
  const path = `${pathOf(customer)}/${NEWEST_LEAVERS}`;
  const page = await api.tryRequest<{ events?: UserEvent[] }>('GET', path);
  const events = page?.events ?? [];
  return events.map(({ data, sequence }) => ({ user: { ...data.user, active: false }, sequence }));
}

/** Closes their accounts as a `check` would, which also ignores what is outdated. */
export async function closeLeavers<C>(writer: Writer<C>, leavers: Found[]): Promise<void> {
  const ahead = leavers.filter(({ sequence }) => sequence > writer.customer.sequence);
  for (const account of await writer.store.accountsOfUsers(ahead.map(({ user }) => user.id))) {
    const leaver = ahead.find(({ user }) => user.id === account.user_id);
    if (!leaver || !account.open) continue;
    const answers = { [`id=${leaver.user.id}`]: leaver };
    await writer.take({ do: 'check', account: account.id, answers });
  }
}
