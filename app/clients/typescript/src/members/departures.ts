// Removes the leavers ahead of their events, which may wait behind many others.
import type { Engine } from '../engine/engine.js';
import { closeLeavers, leaversAfter } from '../engine/leavers.js';
import { keyOf } from '../rules/binding.js';
import type { Found, UserEvent } from '../rules/messages.js';
import { findPerson, hasLeft, readEvents } from './directory.js';

const LEAVERS_PER_TRANSACTION = 100;

/** Removes the matched members who have left since then. Returns all leavers, newest first. */
export async function removeLeaversAfter<C>(
  engine: Engine<C>,
  name: string,
  sequence: number,
): Promise<Found[]> {
  const types = ['user.deactivated', 'user.deleted'];
  const found: Found[] = [];
  const portion: UserEvent[] = [];
  const removePortion = async (): Promise<void> => {
    const leavers = leaversAfter(sequence, portion.splice(0));
    found.push(...leavers);
    const confirmed = await confirm(engine, name, leavers);
    if (confirmed.length === 0) return;
    await engine.write(name, (writer) => closeLeavers(writer, confirmed), 'catch_up');
  };
  for await (const event of readEvents(engine.api, name, types, sequence + 1)) {
    portion.push(event);
    if (portion.length === LEAVERS_PER_TRANSACTION) await removePortion();
  }
  if (portion.length > 0) await removePortion();
  return found;
}

/** Returns the leavers who still have an active account, and have not rejoined since. */
async function confirm<C>(engine: Engine<C>, name: string, leavers: Found[]): Promise<Found[]> {
  const keys = new Map(leavers.map(({ user }) => [user.id, keyOf(user)]));
  const accounts = await engine.read(name, (store) => store.accountsOfUsers([...keys.keys()]));
  const gone = new Set<string>();
  for (const { open, user_id } of accounts) {
    if (!open || !user_id) continue;
    const key = keys.get(user_id) ?? null;
    if (hasLeft(await findPerson(engine.api, name, user_id, key))) gone.add(user_id);
  }
  const confirmed = leavers.filter(({ user }) => gone.has(user.id));
  return confirmed.map((one) => withLastDeparture(one, leavers));
}

/**
 * Returns the leaver with the sequence number of that person's last departure. There can be several
 * departures, because a deleted person may return as a new user and leave again. `leavers` is
 * sorted newest first.
 */
function withLastDeparture(leaver: Found, leavers: Found[]): Found {
  const key = keyOf(leaver.user);
  const last = leavers.find(({ user }) => key && keyOf(user) === key) ?? leaver;
  return { ...leaver, sequence: last.sequence };
}
