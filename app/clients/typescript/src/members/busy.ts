// Finds the customers for whom webhooks have left work, with one statement for many.
import type { Engine } from '../engine/engine.js';
import { surveyOf } from '../engine/survey.js';
import { customersWithoutBacklog } from '../storage/backlog.js';
import { NO_CUSTOMER } from '../storage/items.js';
import { chunks } from '../storage/sql.js';

const CUSTOMERS_PER_STATEMENT = 100;

export async function* busyCustomers<C>(engine: Engine<C>, names: string[]): AsyncIterable<string> {
  for (const chunk of chunks(names, CUSTOMERS_PER_STATEMENT)) {
    // Skip nobody after an error, so that it is reported for the customer whom it concerns.
    const idle = await findIdle(engine, chunk).catch(() => new Set<string>());
    yield* chunk.filter((name) => !idle.has(name));
  }
}

async function findIdle<C>(engine: Engine<C>, names: string[]): Promise<Set<string>> {
  const found = await engine.read(NO_CUSTOMER, ({ sql }) => customersWithoutBacklog(sql, names));
  const idle = found.filter((customer) => {
    const { requested, done } = surveyOf(customer);
    return requested <= done;
  });
  return new Set(idle.map(({ name }) => name));
}
