// Erases from Rollcall the directory users that are or were linked to an account.
import type { Engine } from '../engine/engine.js';
import { pathOf, unlessMissing } from '../http/api.js';
import type { Account } from '../records.js';

/** Erases the account's current and former users in Rollcall, and returns their ids. */
export async function eraseUsers<C>(engine: Engine<C>, account: Account): Promise<string[]> {
  const erased = [];
  for (const id of account.former_ids.concat(account.user_id ?? [])) {
    if (id !== account.user_id && (await isTakenOver(engine, account, id))) continue;
    const path = `${pathOf(account.customer)}/users/${id}?erase=true`;
    await engine.api.request('DELETE', path).catch(unlessMissing);
    erased.push(id);
  }
  return erased;
}

/** Returns true if the account's former user now belongs to another person. */
async function isTakenOver<C>(engine: Engine<C>, account: Account, id: string): Promise<boolean> {
  const answer = await engine.api.access(account.customer, { id });
  const key = answer.user?.externalId;
  if (key && key !== account.entered_key && key !== account.user_key) return true;
  const bound = await engine.read(account.customer, (store) => store.accounts([['user_id', id]]));
  return bound.some((one) => one.user_id);
}
