// Stores gaps: ranges of events that the library has missed. members/missed.ts repairs them.
import { Items } from './items.js';
import type { Store } from './store.js';

/** The sequence numbers of consecutive events that were not applied. */
export type Gap = { first: number; last: number };

/**
 * The id of a special row, whose presence says that all gaps have been noted. It has the sequence
 * number up to which they are repaired.
 */
const MENDED = 'mended';

export type Gaps = {
  noted: Gap[];
  /** False if the customer was set up with a release of the library that did not note gaps. */
  isComplete: boolean;
};

export async function readGaps<C>(store: Store<C>): Promise<Gaps> {
  const all = await new Items<C, Gap>(store, 'gap').all();
  const noted = all.filter(({ first }) => first > 0);
  return { noted, isComplete: all.some(({ first }) => first === 0) };
}

export function needMending({ noted, isComplete }: Gaps): boolean {
  return noted.length > 0 || !isComplete;
}

export function noteGaps<C>(store: Store<C>, gaps: Gap[]): Promise<void> {
  const items = new Items<C, Gap>(store, 'gap');
  for (const gap of gaps) items.put(String(gap.first), gap);
  return items.flush();
}

/** Deletes the gaps up to this sequence number. The caller holds the customer's lock. */
export async function noteMended<C>(store: Store<C>, sequence: number): Promise<void> {
  const items = new Items<C, Gap>(store, 'gap');
  // Also delete the gaps after the last applied event. Such gaps are left over if `connect` has
  // reset the customer to a lower sequence number.
  const applied = (await store.customer()).sequence;
  await items.deleteWhere(({ last }) => last <= sequence || last > applied);
  items.put(MENDED, { first: 0, last: sequence });
  await items.flush();
}
