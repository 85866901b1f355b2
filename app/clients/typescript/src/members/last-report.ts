// Remembers each customer's last report, by Rollcall's own time and sequence number.
//
// If Rollcall has a later report, the application's database was restored from a backup. The
// application's clock cannot show that, because it may differ from Rollcall's.
import { isUnknown } from '../customers/forget.js';
import type { Engine } from '../engine/engine.js';
import { Items } from '../storage/items.js';
import { Store } from '../storage/store.js';

/** The signatures of webhooks allow the clocks to differ by this much. */
const SKEW_MS = 300_000;

/** The fields that identify a report in Rollcall. A disconnected one has no `sequence`. */
export type Receipt = { sequence: number | null; received: string | null };

type LastReport = {
  sequence: number;
  /** When Rollcall received the report, or null until the library has read that time. */
  received_ms: number | null;
};

/** Call this before sending a report, which may arrive although its request fails. */
export function noteSending<C>(engine: Engine<C>, name: string, sequence: number): Promise<void> {
  return save(engine, name, { sequence, received_ms: null });
}

/** Remembers a report that was read from Rollcall, unless a later one is known. */
export async function noteReceived<C>(
  engine: Engine<C>,
  name: string,
  report: Receipt | null,
): Promise<void> {
  if (!report?.received || report.sequence === null) return;
  const last = await read(engine, name);
  const received_ms = Date.parse(report.received);
  if ((last?.received_ms ?? 0) < received_ms) {
    await save(engine, name, { sequence: report.sequence, received_ms });
  }
}

/**
 * Returns true if the report is later than all that the database knows of. Libraries before 0.13.0
 * remember no report. Then only the time of `disconnect` can decide.
 */
export async function isUnknownReport<C>(
  engine: Engine<C>,
  name: string,
  { sequence, received }: Receipt,
  disconnectedMs: number,
): Promise<boolean> {
  if (!received) return false;
  const last = await read(engine, name);
  if (!last) return Date.parse(received) > disconnectedMs + SKEW_MS;
  if (last.received_ms === null) return (sequence ?? 0) > last.sequence;
  return Date.parse(received) > last.received_ms;
}

function read<C>(engine: Engine<C>, name: string): Promise<LastReport | null> {
  return engine.read(name, (store) => reportsOf(store).get(name));
}

function save<C>(engine: Engine<C>, name: string, last: LastReport): Promise<void> {
  return engine.transaction(async (sql) => {
    const store = new Store(sql, name);
    const reports = reportsOf(store);
    reports.put(name, last);
    await reports.flush();
    const isForgotten = isUnknown(await store.customer());
    if (isForgotten) await reports.delete(name);
  });
}

function reportsOf<C>(store: Store<C>): Items<C, LastReport> {
  return new Items(store, 'report');
}
