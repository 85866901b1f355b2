// Tells Rollcall that a customer is disconnected, so that it stops awaiting reports.
//
// `disconnect` stores the time of its call until Rollcall acknowledges the message, and the job
// repeats only such stored calls. That a customer is not connected proves no call, because a
// restored database may have lost a `connect`. Rollcall's warning is then true, and must stay.
//
// A restore can also bring back a stored call, although the customer has connected again since. So
// the job does not repeat a call if Rollcall has received a report after it. The call's time is the
// database's, which all hosts of the application share. The header `Date` relates it to Rollcall's.
import type { Engine } from '../engine/engine.js';
import { ApiError, Unavailable } from '../errors.js';
import { pathOf, unlessMissing, type Api } from '../http/api.js';
import { Items, NO_CUSTOMER } from '../storage/items.js';
import type { Sql } from '../storage/sql.js';
import { Store } from '../storage/store.js';

/** The header `Date` has whole seconds. */
const DATE_STEP_MS = 1000;

type Call = {
  customer: string;
  /** The time of the call by the clock of the caller's host. */
  time_ms: number;
  /** The same time by the database's clock. Libraries before 0.14.0 do not store it. */
  database_ms?: number;
};

/** Stores the call, in the caller's transaction. */
export async function noteDisconnection<C>(sql: Sql<C>, customer: string): Promise<void> {
  const calls = callsOf(sql);
  calls.put(customer, { customer, time_ms: Date.now(), database_ms: await databaseMs(sql) });
  await calls.flush();
}

export function dropDisconnection<C>(sql: Sql<C>, customer: string): Promise<void> {
  return callsOf(sql).delete(customer);
}

export async function unacknowledgedCustomers<C>(sql: Sql<C>): Promise<string[]> {
  return (await callsOf(sql).all()).map(({ customer }) => customer);
}

/**
 * Sends the message once. After a 404, or if another application reports, Rollcall awaits no report
 * from this one.
 */
export async function sendDisconnection(api: Api, customer: string): Promise<void> {
  const path = `${pathOf(customer)}/report`;
  try {
    await api.hasty().request('PUT', path, { connected: false }).catch(unlessMissing);
  } catch (error) {
    if (!isOtherApplication(error)) throw error;
  }
}

/** Returns true if Rollcall has refused a report, because it keeps another application's. */
export function isOtherApplication(error: unknown): boolean {
  if (!(error instanceof ApiError) || error.status !== 409) return false;
  return String(error.problem.type).endsWith('/other-application');
}

/** Sends the customer's stored call, if any. Returns false if it must be repeated later. */
export async function deliverDisconnection<C>(
  engine: Engine<C>,
  customer: string,
  { isRepeat }: { isRepeat: boolean },
): Promise<boolean> {
  const call = await engine.read(customer, ({ sql }) => callsOf(sql).get(customer));
  if (!call) return true;
  const { connected } = await engine.read(customer, (store) => store.customer());
  try {
    if (!connected && !(isRepeat && (await hasNewerReport(engine, call)))) {
      await sendDisconnection(engine.api, customer);
    }
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 404) return false;
  }
  await engine.transaction(async (sql) => {
    const stored = await callsOf(sql).get(customer);
    if (stored?.time_ms !== call.time_ms) return; // Keep a later call.
    await dropDisconnection(sql, customer);
  });
  return true;
}

/** Returns true if a report arrived after the call, which a restore may have brought back. */
async function hasNewerReport<C>(engine: Engine<C>, call: Call): Promise<boolean> {
  const path = `${pathOf(call.customer)}/report`;
  const askedMs = await nowMs(engine, call);
  const { answer, dateMs } = await engine.api
    .hasty()
    .requestDated<{ received?: string | null }>('GET', path);
  const answeredMs = await nowMs(engine, call);
  if (answer.received === undefined) throw new Unavailable("The answer is not Rollcall's.");
  if (!answer.received) return false;
  const receivedMs = Date.parse(answer.received);
  const correctedMs = receivedMs - skewMs(dateMs, askedMs, answeredMs);
  // A time in the future shows a wrong clock, and proves nothing.
  return (call.database_ms ?? call.time_ms) < correctedMs && correctedMs <= answeredMs;
}

/** Returns the most by which Rollcall's clock can be ahead, or 0 if the clocks may agree. */
function skewMs(dateMs: number | null, askedMs: number, answeredMs: number): number {
  if (dateMs === null || (askedMs - DATE_STEP_MS <= dateMs && dateMs <= answeredMs)) return 0;
  return dateMs + DATE_STEP_MS - askedMs;
}

/** Reads the kind of clock that has dated the call. */
async function nowMs<C>(engine: Engine<C>, call: Call): Promise<number> {
  if (call.database_ms === undefined) return Date.now();
  return engine.read(call.customer, ({ sql }) => databaseMs(sql));
}

async function databaseMs<C>(sql: Sql<C>): Promise<number> {
  if (await sql.isSqlite()) return Date.now();
  const [now] = await sql.column(
    'SELECT CAST(floor(extract(epoch FROM clock_timestamp()) * 1000) AS TEXT) AS now',
  );
  return Number(now);
}

function callsOf<C>(sql: Sql<C>): Items<C, Call> {
  return new Items(new Store(sql, NO_CUSTOMER), 'disconnect');
}
