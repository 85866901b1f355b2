// Tells Rollcall that a customer is disconnected, so that it stops awaiting reports.
//
// `disconnect` stores the time of its call until Rollcall acknowledges the message, and the job
// repeats only such stored calls. That a customer is not connected proves no call, because a
// restored database may have lost a `connect`. Rollcall's warning is then true, and must stay.
import type { Engine } from '../engine/engine.js';
import { ApiError, Unavailable } from '../errors.js';
import { pathOf, unlessMissing, type Api } from '../http/api.js';
import { Items, NO_CUSTOMER } from '../storage/items.js';
import type { Sql } from '../storage/sql.js';
import { Store } from '../storage/store.js';
import { isUnknownReport, type Receipt } from './last-report.js';

type Call = { customer: string; time_ms: number };

/** Stores the call, in the caller's transaction. */
export function noteDisconnection<C>(sql: Sql<C>, customer: string): Promise<void> {
  const calls = callsOf(sql);
  calls.put(customer, { customer, time_ms: Date.now() });
  return calls.flush();
}

export function dropDisconnection<C>(sql: Sql<C>, customer: string): Promise<void> {
  return callsOf(sql).delete(customer);
}

export async function unacknowledgedCustomers<C>(sql: Sql<C>): Promise<string[]> {
  return (await callsOf(sql).all()).map(({ customer }) => customer);
}

/** Sends the message once. After a 404, Rollcall has no report that could cause a warning. */
export async function sendDisconnection(api: Api, customer: string): Promise<void> {
  const path = `${pathOf(customer)}/report`;
  await api.hasty().request('PUT', path, { connected: false }).catch(unlessMissing);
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
async function hasNewerReport<C>(engine: Engine<C>, { customer, time_ms }: Call): Promise<boolean> {
  const path = `${pathOf(customer)}/report`;
  const report = await engine.api.hasty().request<Receipt>('GET', path);
  if (report.received === undefined) throw new Unavailable("The answer is not Rollcall's.");
  return isUnknownReport(engine, customer, report, time_ms);
}

function callsOf<C>(sql: Sql<C>): Items<C, Call> {
  return new Items(new Store(sql, NO_CUSTOMER), 'disconnect');
}
