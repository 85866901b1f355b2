// The events that a customer's webhooks have skipped. members/missed.ts repairs these gaps.
import { Items } from './items.js';
import type { Store } from './store.js';

/** The sequence numbers of consecutive events that were not applied. */
export type Gap = { first: number; last: number };

/**
 * The id of the item that records up to which event the reconciliation job has repaired the gaps.
 */
const MENDED = 'mended';

export type Gaps = {
  noted: Gap[];
  /**
   * The gaps up to this sequence number are repaired. It is null if an older release connected the
   * customer.
   */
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
  // Also delete gaps beyond the customer's sequence number, which remain if `connect` has lowered
  // it.
  const applied = (await store.customer()).sequence;
  await items.deleteWhere(({ last }) => last <= sequence || last > applied);
  items.put(MENDED, { first: 0, last: sequence });
  await items.flush();
}
