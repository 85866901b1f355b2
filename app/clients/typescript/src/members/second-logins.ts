// A user has one account, but further members may have that person's email or userName.
import type { Copy } from '../provisioning/copy.js';
import { knownUsers } from '../provisioning/reconcile.js';
import type { Account, Message } from '../records.js';
import { fold, sameAddress } from '../rules/identity.js';
import { isKnownOnlyByEmail } from '../rules/logins.js';
import type { User } from '../rules/messages.js';
import { concernsEverybody } from '../storage/scope.js';
import type { Writer } from '../writer.js';
import { readRows, type Row } from './rows.js';

/** Closes the known second logins of this message's leavers. `catchUp` finds the others. */
export async function closeSecondLogins<C>(
  writer: Writer<C>,
  copy: Copy<C>,
  message: Message,
): Promise<void> {
  const leavers = copy.departures?.takeRecent() ?? [];
  if (!writer.customer.connected || concernsEverybody(message)) return;
  for (const { user, sequence } of leavers) {
    if (sequence > writer.customer.released) await decideSecondLogins(writer, copy, user, 'leave');
  }
}

/** Takes a step for each known second login of this user. All lookups use an index. */
export async function decideSecondLogins<C>(
  writer: Writer<C>,
  copy: Copy<C>,
  user: User,
  step: 'leave' | 'match',
): Promise<void> {
  const { store } = writer;
  const [own] = await store.accounts([['user_id', user.id]]);
  const noted = await store.accounts((own?.second_logins ?? []).map((id) => ['id', id]));
  const emails = noted.filter(isKnownOnlyByEmail).map(({ email }) => email);
  const names = [user.email, user.userName, ...emails];
  const accounts = await store.accounts(names.map((name) => ['address', fold(name)]));
  const logins = accounts.filter(isKnownOnlyByEmail);
  if (logins.length === 0) return;
  const holders = accounts.flatMap((one) => one.user_id ?? one.user_name_of ?? []);
  const people = await knownUsers(copy, [user.id, ...holders]);
  const rows = await tryReadRows(copy, logins);
  for (const { id, email } of logins) {
    const row = rows.get(id);
    if (!row || !sameAddress(row.email, email)) continue;
    await writer.take({ do: step, account: id, email, keep: row.keep, people });
  }
}

/** A failure of `list` must hold up no leaver. */
async function tryReadRows<C>(
  { callbacks, store }: Copy<C>,
  accounts: Account[],
): Promise<Map<string, Row>> {
  const ids = accounts.map(({ id }) => id);
  let rows = new Map<string, Row>();
  await callbacks.attempt(accounts[0], async () => {
    rows = await readRows(callbacks.app, store, ids);
  });
  return rows;
}
