// Repeats the renames that `changed` has skipped.
import { findDirectory } from '../customers/connect.js';
import type { Engine } from '../engine/engine.js';
import { hasSkippedRename, type LoginRules } from '../logins/rules.js';
import type { Account } from '../records.js';
import { covers, readDomains, type Owns } from '../storage/domains.js';
import type { Pair } from '../storage/rows.js';
import type { Store } from '../storage/store.js';
import { isRestored } from './directory.js';

export function findSkipped(members: Pair[]): Account[] {
  return members.flatMap(({ row, account }) =>
    account && hasSkippedRename(account, row?.email) ? [account] : [],
  );
}

/**
 * Returns the ids of the members who can be renamed now. It takes no lock. A directory that was
 * restored from a backup may have outdated emails, so then nobody is due.
 */
export async function findDue<C>(
  engine: Engine<C>,
  rules: LoginRules<C>,
  name: string,
  skipped: Account[],
): Promise<string[]> {
  const due: string[] = [];
  await engine.read(name, async (store) => {
    const owns = await readOwns(store);
    for (const account of skipped) {
      if (await rules.isRenameDue(store.sql.connection, account, owns)) due.push(account.id);
    }
  });
  if (due.length === 0) return [];
  const directory = await findDirectory(engine.api, name);
  return directory && !isRestored(directory) ? due : [];
}

/** Checks again under the customer's lock, because a webhook may have changed the person. */
export function repeatRename<C>(
  engine: Engine<C>,
  rules: LoginRules<C>,
  name: string,
  id: string,
): Promise<void> {
  return engine.write(name, async ({ customer, store, connection }) => {
    const account = await store.account(id);
    if (!customer.connected || !account || !followsUser(account)) return;
    if (!(await rules.isRenameDue(connection, account, await readOwns(store)))) return;
    await rules.repeatRename(connection, account);
    await store.save(account);
  });
}

async function readOwns<C>(store: Store<C>): Promise<Owns> {
  const { names } = await readDomains(store);
  return (email) => covers(names, email);
}

function followsUser(account: Account): boolean {
  return account.open && !account.removed && account.user_id !== null;
}
