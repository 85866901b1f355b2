// Each `catchUp` compares only some customers. The turn is stored, because each call may run in a
// new process.
import type { Engine } from '../engine.js';
import { Items } from '../storage/items.js';
import { Store } from '../storage/store.js';

const MEMBERS_PER_CALL = 5000;
const CALLS_PER_ROUND = 10;
/** The turn belongs to no customer, and no directory has this name. */
const NOBODY = '';

type Turn = { after: string };

/** @param compare Compares one of the sorted customers, and returns the number of its members. */
export async function compareInTurn<C>(
  engine: Engine<C>,
  customers: string[],
  compare: (customer: string) => Promise<number>,
): Promise<void> {
  const turn = await engine.read(NOBODY, (store) => new Items<C, Turn>(store, 'turn').get('last'));
  const after = turn?.after ?? '';
  const ordered = [
    ...customers.filter((name) => name > after),
    ...customers.filter((name) => name <= after),
  ];
  let members = 0;
  for (const [index, customer] of ordered.entries()) {
    members += await compare(customer);
    if (members < MEMBERS_PER_CALL) continue;
    await saveTurn(engine, { after: customer });
    if ((index + 1) * CALLS_PER_ROUND >= customers.length) return;
  }
}

function saveTurn<C>(engine: Engine<C>, turn: Turn): Promise<void> {
  return engine.transaction((sql) => {
    const items = new Items<C, Turn>(new Store(sql, NOBODY), 'turn');
    items.put('last', turn);
    return items.flush();
  });
}
