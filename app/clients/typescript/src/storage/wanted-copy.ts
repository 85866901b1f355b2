// Stores that the job must copy a customer's whole directory, and how far it has come.
// members/snapshot.ts makes that copy.
import { randomUUID } from 'node:crypto';
import { Items } from './items.js';
import type { Sql } from './sql.js';
import type { Store } from './store.js';

const KIND = 'copy';

export type WantedCopy = {
  /** Tells this request from an earlier one, which a running job may be about to fulfil. */
  mark: string;
  /** The highest sequence number of a sync's message that was dropped as outdated, or -1. */
  dropped: number;
  /** The sequence number at which the job began to copy, or null if it has not begun. */
  start: number | null;
  /** The sort key of the last user, group or membership that the job has applied since then. */
  after: string;
};

export function readWantedCopy<C>(store: Store<C>): Promise<WantedCopy | null> {
  return itemsOf(store).get(store.name);
}

/** Has the job copy the directory from the beginning. The caller holds the customer's lock. */
export async function wantCopy<C>(store: Store<C>, dropped = -1): Promise<void> {
  const items = itemsOf(store);
  const old = await items.get(store.name);
  const highest = Math.max(dropped, old?.dropped ?? -1);
  items.put(store.name, { mark: randomUUID(), dropped: highest, start: null, after: '' });
  await items.flush();
}

/**
 * Stores the job's progress, or with null its success. The caller holds the customer's lock.
 * Returns false and changes nothing if another process has replaced `old`.
 */
export async function advanceCopy<C>(
  store: Store<C>,
  old: WantedCopy,
  next: WantedCopy | null,
): Promise<boolean> {
  const items = itemsOf(store);
  const stored = await items.get(store.name);
  if (stored?.mark !== old.mark || stored.start !== old.start || stored.after !== old.after) {
    return false;
  }
  if (next) {
    items.put(store.name, next);
    await items.flush();
  } else {
    await items.clear();
  }
  return true;
}

/** The query avoids EXISTS, which PostgreSQL may turn into a scan of all items. */
export function customersWantingCopy<C>(sql: Sql<C>): Promise<string[]> {
  const wanted =
    'SELECT id FROM rollcall_items WHERE customer = name AND kind = ? ORDER BY id LIMIT 1';
  return sql.column(`SELECT name FROM rollcall_customers WHERE (${wanted}) IS NOT NULL`, KIND);
}

function itemsOf<C>(store: Store<C>): Items<C, WantedCopy> {
  return new Items(store, KIND);
}
