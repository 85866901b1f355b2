// The item in which the library of 0.13.0 remembers a customer's last report.
//
// That library drops a lost `disconnect` if Rollcall has a later report than this item. Without the
// item, it compares times instead. Its jobs may run beside ours during an upgrade, so the item is
// deleted before a report makes it outdated.
import type { Engine } from '../engine/engine.js';
import { Items } from '../storage/items.js';
import { Store } from '../storage/store.js';

type LastReport = {
  /** When Rollcall received the report, by its own clock, or null if that was never read. */
  received_ms: number | null;
};

/** Returns true if the database knows the report that Rollcall received at this time. */
export async function isRemembered<C>(
  engine: Engine<C>,
  name: string,
  receivedMs: number,
): Promise<boolean> {
  const last = await read(engine, name);
  return receivedMs <= (last?.received_ms ?? 0);
}

export async function dropLastReport<C>(engine: Engine<C>, name: string): Promise<void> {
  if (!(await read(engine, name))) return;
  await engine.transaction((sql) => reportsOf(new Store(sql, name)).delete(name));
}

function read<C>(engine: Engine<C>, name: string): Promise<LastReport | null> {
  return engine.read(name, (store) => reportsOf(store).get(name));
}

function reportsOf<C>(store: Store<C>): Items<C, LastReport> {
  return new Items(store, 'report');
}
