// Processes customers round-robin, because one run of the job may not have time for all. The
// position is stored in the database, because each run may be a new process.
import type { Engine } from '../engine/engine.js';
import { Items, NO_CUSTOMER } from '../storage/items.js';
import { Store } from '../storage/store.js';

const CALLS_PER_ROUND = 10;

type Turn = { after: string };

/**
 * Processes customers round-robin, starting where the previous run stopped. `serve` handles one
 * customer, and returns the fraction of the run's work budget that it used. The loop stops once the
 * budget is spent and at least a tenth of the customers are done. `customers` must be sorted.
 */
export async function serveInTurn<C>(
  engine: Engine<C>,
  task: string,
  customers: string[],
  serve: (customer: string) => Promise<number>,
): Promise<void> {
  const turn = await engine.read(NO_CUSTOMER, (store) =>
    new Items<C, Turn>(store, 'turn').get(task),
  );
  const after = turn?.after ?? '';
  const ordered = [
    ...customers.filter((name) => name > after),
    ...customers.filter((name) => name <= after),
  ];
  let spent = 0;
  for (const [index, customer] of ordered.entries()) {
    spent += await serve(customer);
    if (spent < 1) continue;
    await saveTurn(engine, task, { after: customer });
    if ((index + 1) * CALLS_PER_ROUND >= customers.length) return;
  }
}

/** Returns the items in a random order, for work that has no stored position. */
export function shuffled<T>(items: Iterable<T>): T[] {
  const result: T[] = [];
  for (const item of items) result.splice(Math.floor(Math.random() * (result.length + 1)), 0, item);
  return result;
}

function saveTurn<C>(engine: Engine<C>, task: string, turn: Turn): Promise<void> {
  return engine.transaction((sql) => {
    const items = new Items<C, Turn>(new Store(sql, NO_CUSTOMER), 'turn');
    items.put(task, turn);
    return items.flush();
  });
}
