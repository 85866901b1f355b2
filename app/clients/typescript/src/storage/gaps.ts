// The events that a customer's webhooks have skipped. members/missed.ts says what follows from them.
import { Items } from './items.js';
import type { Store } from './store.js';

/** The sequence numbers of consecutive events that were not applied. */
export type Gap = { first: number; last: number };

/** One item has this id, and begins at 0. The timer has made up for the gaps that it covers. */
const MENDED = 'mended';

export type Gaps = {
  noted: Gap[];
  /** The gaps up to this sequence number are mended. It is null if an older release connected. */
  mended: number | null;
};

export async function readGaps<C>(store: Store<C>): Promise<Gaps> {
  const all = await new Items<C, Gap>(store, 'gap').all();
  const mended = all.find(({ first }) => first === 0)?.last ?? null;
  return { noted: all.filter(({ first }) => first > 0), mended };
}

export function noteGaps<C>(store: Store<C>, gaps: Gap[]): Promise<void> {
  const items = new Items<C, Gap>(store, 'gap');
  for (const gap of gaps) items.put(String(gap.first), gap);
  return items.flush();
}

/** Deletes the gaps up to this sequence number. The caller holds the customer's lock. */
export async function noteMended<C>(store: Store<C>, sequence: number): Promise<void> {
  const items = new Items<C, Gap>(store, 'gap');
  // A gap lies ahead of the customer only if `connect` has accepted a lower sequence number.
  const applied = (await store.customer()).sequence;
  await items.deleteWhere(({ last }) => last <= sequence || last > applied);
  items.put(MENDED, { first: 0, last: sequence });
  await items.flush();
}
