// Finds the customers that have pending work. One SQL statement checks many customers.
import type { Engine } from '../engine/engine.js';
import { surveyOf } from '../engine/survey.js';
import { customersWithoutBacklog } from '../storage/backlog.js';
import { NO_CUSTOMER } from '../storage/items.js';
import { chunks } from '../storage/sql.js';

const CUSTOMERS_PER_STATEMENT = 100;

export async function* busyCustomers<C>(engine: Engine<C>, names: string[]): AsyncIterable<string> {
  for (const chunk of chunks(names, CUSTOMERS_PER_STATEMENT)) {
    // If the query fails, treat all these customers as busy. They are then processed one by one, so
    // the error is reported only for the customer that causes it.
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
