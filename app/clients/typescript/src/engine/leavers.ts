// Fetches recent leavers directly from Rollcall when webhooks queue up. A change to a large group
// causes one event per member, and a later deactivation would otherwise wait behind all of them.
import { pathOf, type Api } from '../http/api.js';
import type { Message } from '../records.js';
import type { Found, UserEvent } from '../rules/messages.js';
import { concernsEverybody } from '../storage/scope.js';
import type { Writer } from './writer.js';

export const NEWEST_LEAVERS = 'events?type=user.deactivated,user.deleted&order=desc&limit=100';

/** A webhook with this many messages suggests that more events are queued behind it. */
const LONG_BATCH = 50;
const EVENTS_OF_EACH_MEMBER = ['group.member_added', 'group.member_removed', 'user.roles_changed'];

export function isLeaving(message: Message): boolean {
  if (message.type === 'user.deleted') return !message.data.withdrawn;
  return message.type === 'user.deactivated';
}

/** Returns true if many more events may be queued in Rollcall behind these messages. */
export function mayLeadQueue(messages: Message[], provision = false): boolean {
  if (messages.length >= LONG_BATCH) return true;
  // Do not fetch further leavers if this webhook already contains one, because the extra request
  // would delay that deactivation.
  if (!provision || messages.some(isLeaving)) return false;
  return EVENTS_OF_EACH_MEMBER.includes(messages[messages.length - 1].type);
}

/**
 * Fetches the leavers whose events come after these messages. If the request fails, the list is
 * empty. That is safe, because their webhooks will still arrive.
 */
export async function fetchLeavers(
  api: Api,
  customer: string,
  messages: Message[],
): Promise<Found[]> {
  const path = `${pathOf(customer)}/${NEWEST_LEAVERS}`;
  const page = await api.tryRequest<{ events?: UserEvent[] }>('GET', path);
  return leaversAfter(messages[messages.length - 1].sequence, page?.events ?? []);
}

/**
 * Returns the leavers from the events after the sequence number `applied`. Entries such as
 * `events.lost` are skipped, because they contain no user.
 */
export function leaversAfter(applied: number, events: UserEvent[]): Found[] {
  return events
    .filter((event) => event.sequence > applied && isLeaving(event))
    .map(({ data, sequence }) => ({ user: { ...data.user, active: false }, sequence }));
}

/**
 * Skips previously queued work if this webhook deactivates somebody. The deactivation then commits
 * sooner. The next webhook or `catchUp` does the skipped work.
 */
export function putLeaversFirst<C>(
  { app, copy }: Writer<C>,
  messages: Message[],
  ahead: Found[],
): void {
  if (!app.provision || !copy) return;
  const hasLeaver = ahead.length > 0 || messages.some(isLeaving);
  copy.allowance.left -= ahead.length;
  copy.allowance.coversStored = !hasLeaver || messages.some(needsBacklogs);
}

/**
 * Returns true if applying the message adds work to the queues in the database. The same
 * transaction must then process the queues, or the message's effect would be delayed.
 */
function needsBacklogs(message: Message): boolean {
  return message.type === 'group.deleted' || concernsEverybody(message);
}

/** Deactivates the leavers' accounts before their webhooks arrive, newest event first. */
export async function closeLeavers<C>(writer: Writer<C>, leavers: Found[]): Promise<void> {
  await writer.store.preload(leavers.map(({ user }) => ['user_id', user.id]));
  for (const person of leavers) await writer.take({ do: 'leave', person });
}
