// Applies a directory's messages, whether a webhook has brought them or the job has read them. Both
// go through the same receiver, which drops what it has already applied. So a webhook only saves
// time.
import { receive, unpack, type Addressed, type Webhook } from '../customers/receiver.js';
import type { Engine } from '../engine/engine.js';
import { pathOf, type Api } from '../http/api.js';
import { Comparison } from './compare.js';
import { reserveLoginsOfDeleted } from './pause.js';

export const MESSAGES_PER_TRANSACTION = 100;
export const EVENTS_PER_PAGE = 1000;

/** Receives an error, and the name of the customer that it concerns. */
export type Failed = (error: unknown, customer: string) => Promise<void>;
/** Applies something in the form of a webhook's body. */
export type Deliver = (webhook: Webhook) => Promise<void>;
export type FeedPage = {
  events: (Addressed & { directory: string })[];
  next: string;
  more: boolean;
};

/** Records the application's changes to the affected members, and then applies the messages. */
export async function applyWebhook<C>(
  engine: Engine<C>,
  failed: Failed,
  webhook: Webhook,
): Promise<void> {
  const messages = await unpack(engine, webhook);
  for (const customer of new Set(messages.flatMap((message) => message.directory ?? []))) {
    try {
      const comparison = await Comparison.begin(engine, customer);
      const own = messages.filter((message) => message.directory === customer);
      await comparison.compareFor(own);
      await reserveLoginsOfDeleted(engine, comparison.customer, own);
    } catch (error) {
      await failed(error, customer);
    }
  }
  await receive(engine, webhook);
}

/**
 * Applies the events up to the sequence number `newest`. Returns false if the time ran out. It
 * applies one batch even after the deadline, so that every customer advances in every run.
 */
export async function applyEvents<C>(
  engine: Engine<C>,
  name: string,
  deliver: Deliver,
  { newest, deadline }: { newest: number; deadline: number },
): Promise<boolean> {
  const applied = await appliedSequence(engine, name);
  if (newest <= applied) return true;
  const batch: Addressed[] = [];
  for await (const page of pagesAfter(engine.api, name, applied, newest)) {
    for (const event of page.toReversed()) {
      if (applied < event.sequence && event.sequence <= newest) batch.push(event);
      if (batch.length < MESSAGES_PER_TRANSACTION) continue;
      await deliver({ type: 'batch', data: batch.splice(0) });
      if (event.sequence < newest && performance.now() > deadline) return false;
    }
  }
  if (batch.length > 0) await deliver({ type: 'batch', data: batch });
  // If the newest events have expired too, no later event shows the gap to the receiver.
  if ((await appliedSequence(engine, name)) < newest) {
    await deliver({ type: 'events.lost', directory: name, sequence: newest });
  }
  return true;
}

export function appliedSequence<C>(engine: Engine<C>, name: string): Promise<number> {
  return engine.read(name, async (store) => (await store.customer()).sequence);
}

/**
 * Yields the pages with the events after `applied`, from the oldest page on.
 *
 * A webhook gives no cursor, so this function pages backwards to find the first event. It keeps
 * only the paths, and reads those pages again, because a backlog may not fit into memory.
 */
async function* pagesAfter(
  api: Api,
  name: string,
  applied: number,
  newest: number,
): AsyncGenerator<Addressed[]> {
  const get = (query: string): Promise<FeedPage> =>
    api.request('GET', `${pathOf(name)}/events?order=desc&${query}`);
  const latest = await get(`limit=${Math.min(newest - applied, EVENTS_PER_PAGE)}`);
  const queries = [];
  let page = latest;
  while (page.more && page.events.every(({ sequence }) => sequence > applied + 1)) {
    const query = `limit=${EVENTS_PER_PAGE}&since=${page.next}`;
    queries.push(query);
    page = await get(query);
  }
  if (queries.length > 0) yield page.events;
  for (const query of queries.slice(0, -1).reverse()) yield (await get(query)).events;
  yield latest.events;
}
