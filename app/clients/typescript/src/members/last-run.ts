// Records when `catchUp()` last ran for all customers. The time is stored, because other processes
// need it too.
import type { Engine } from '../engine/engine.js';
import { Items, NO_CUSTOMER } from '../storage/items.js';
import { Store } from '../storage/store.js';

const RECENT_MS = 5 * 60_000;
/** The stored time is updated only once it is this old, so that most idle runs write nothing. */
const RENEWED_AFTER_MS = 2 * 60_000;

type Run = { time_ms: number };

export async function noteRun<C>(engine: Engine<C>): Promise<void> {
  if ((await ageMs(engine)) < RENEWED_AFTER_MS) return;
  await engine.transaction((sql) => {
    const runs = new Items<C, Run>(new Store(sql, NO_CUSTOMER), 'run');
    runs.put('last', { time_ms: Date.now() });
    return runs.flush();
  });
}

export async function hasRunRecently<C>(engine: Engine<C>): Promise<boolean> {
  return (await ageMs(engine)) < RECENT_MS;
}

/**
 * Returns the time since the job last ran. A stored timestamp far in the future must come from a
 * wrong clock, so it is treated as old.
 */
async function ageMs<C>(engine: Engine<C>): Promise<number> {
  const run = await engine.read(NO_CUSTOMER, (store) =>
    new Items<C, Run>(store, 'run').get('last'),
  );
  return run ? Math.abs(Date.now() - run.time_ms) : Infinity;
}
