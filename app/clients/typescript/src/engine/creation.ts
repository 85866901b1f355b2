// Calls `create` to get a new account's id, which may be the id of a removed account.
import { randomUUID } from 'node:crypto';
import type { Account } from '../records.js';
import { VACATED } from '../rules/records.js';
import { mayTakeLogin } from '../rules/roster.js';
import type { Store } from '../storage/store.js';
import type { Callbacks } from './callbacks.js';

const IDS_PER_BLOCK = 32;

/** The id that `create` returned, and whether a stored account already has that id. */
type Created = { id: string; isTaken: boolean };

/** Thrown when `create` returns null, to roll back whatever that callback has written. */
class Declined {}

/**
 * Calls the application's `create`. Returns null if the callback has declined to create an account,
 * or if its error was passed to `failed`.
 */
export async function create<C>(
  callbacks: Callbacks<C>,
  store: Store<C>,
  account: Account,
): Promise<Created | null> {
  // If `create` declines the person, its writes must be undone, normally by a savepoint. A bulk
  // write is instead rolled back as a whole and retried. The class `Members` always uses a
  // savepoint, because its `create` declines often, and the retries would cost more.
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

  // Check whether another account already has this id. If `create` looks people up by email, it may
  // return a leaver's id for a new person with the same email.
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
 * Returns the block of consecutive numeric ids that contains this id. The application's new users
 * usually get consecutive ids, so preloading the block saves a query for each of the next accounts.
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
 * Makes a removed account's id available for a new account. If the old record has a user id or an
 * external ID, it is kept under a generated id.
 */
export async function vacate<C>(store: Store<C>, removed: Account): Promise<void> {
  await store.delete(removed.id);
  // Keep the record only if it has a user id or an external ID. A request to erase the person can
  // find the record only by those ids.
  const { user_id, user_key, entered_key, former_ids } = removed;
  const knowsPerson = [user_id, user_key, entered_key, ...former_ids].some(Boolean);
  if (knowsPerson) await store.save({ ...removed, id: vacatedId() });
}
