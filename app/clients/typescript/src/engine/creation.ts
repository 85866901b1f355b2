// Gives a new account its id, which a removed account may have had before.
import { randomUUID } from 'node:crypto';
import type { Account } from '../records.js';
import { VACATED } from '../rules/records.js';
import { mayTakeLogin } from '../rules/roster.js';
import type { Store } from '../storage/store.js';
import type { Callbacks } from './callbacks.js';

const IDS_PER_BLOCK = 32;

/** The id from `create`, and whether a record has this id already. */
type Created = { id: string; isTaken: boolean };

/** Thrown to roll back whatever a declining `create` has written. */
class Declined {}

/** Calls `create`. Returns null if it has declined, or has failed and was reported. */
export async function create<C>(
  callbacks: Callbacks<C>,
  store: Store<C>,
  account: Account,
): Promise<Created | null> {
  // Skip the savepoint in a batch, which is repeated if `create` declines. `Members` keeps the
  // savepoint, because it declines often.
  if (store.isBatch && !callbacks.app.listMembers) return callCreate(callbacks, store, account);
  try {
    return await callbacks.savepoint(() => callCreate(callbacks, store, account));
  } catch (error) {
    if (!(error instanceof Declined)) await callbacks.report(error, account);
    return null;
  }
}

async function callCreate<C>(
  callbacks: Callbacks<C>,
  store: Store<C>,
  account: Account,
): Promise<Created> {
  const { app } = callbacks;
  const result = await callbacks.call(app.create, account);
  if (result === null) throw new Declined();
  const id = String(result ?? '');
  if (!id) throw new TypeError('`create` must return the id of the new account, or null.');

  // Check that the id is free, because a `create` that finds accounts by email would give a
  // leaver's account to a new person.
  if (app.listMembers) await store.preload(blockOf(id).map((one) => ['id', one]));
  const occupant = await store.occupant(id);
  if (app.listMembers && occupant && !mayTakeLogin(account, occupant)) throw new Declined();
  if (app.provision && occupant && !occupant.removed) {
    throw new Error(
      `\`create\` returned the id ${id}, which ${store.name} already uses. ` +
        'Return a new id, and call `remove` when you delete an account.',
    );
  }
  return { id, isTaken: occupant !== undefined };
}

/**
 * Returns the ids to read together with this one. New logins mostly get consecutive numbers, so one
 * read also checks the next joiners' ids.
 */
function blockOf(id: string): string[] {
  if (!/^[1-9][0-9]{0,14}$/.test(id)) return [id];
  const first = Number(id) - (Number(id) % IDS_PER_BLOCK);
  return Array.from({ length: IDS_PER_BLOCK }, (_, offset) => String(first + offset));
}

export function vacatedId(): string {
  return VACATED + randomUUID();
}

/**
 * Frees the id of a removed account. If the record still identifies its person, it is kept under
 * another id.
 */
export async function vacate<C>(store: Store<C>, removed: Account): Promise<void> {
  await store.delete(removed.id);
  // Drop a record that has only a subject, because no erasure could ever find it.
  const { user_id, user_key, entered_key, former_ids } = removed;
  const knowsPerson = [user_id, user_key, entered_key, ...former_ids].some(Boolean);
  if (knowsPerson) await store.save({ ...removed, id: vacatedId() });
}
