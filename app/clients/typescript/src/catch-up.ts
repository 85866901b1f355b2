// Does the work that webhooks have left, in short transactions.
import type { Engine } from './engine.js';
import { keepsCopy } from './options.js';
import type { CopiedUser } from './provisioning/copy.js';
import { isOwed, type CopiedGroup } from './provisioning/groups.js';
import { reconcile, refreshAll, withoutAccount } from './provisioning/reconcile.js';
import { Items } from './storage/items.js';
import { chunks } from './storage/sql.js';
import type { Store } from './storage/store.js';
import type { Writer } from './writer.js';

const REPEATED_PER_TRANSACTION = 100;

/** The ids of groups and accounts whose callbacks have failed, and of users without an account. */
type Arrears = { groups: string[]; accounts: string[]; users: string[] };

export async function catchUp<C>(engine: Engine<C>, customer: string): Promise<void> {
  const write = <T>(work: (writer: Writer<C>) => Promise<T>): Promise<T> =>
    engine.write(customer, work, 'catch_up');
  // All of the customer's records are read here, so this takes no lock.
  const arrears = await engine.read(customer, (store) =>
    findArrears(store, keepsCopy(engine.options)),
  );

  for (const ids of chunks(arrears.groups, REPEATED_PER_TRANSACTION)) {
    await write(async ({ copy }) => {
      for (const id of ids) await copy?.groups.tell(id);
    });
  }
  for (const ids of chunks(arrears.accounts, REPEATED_PER_TRANSACTION)) {
    await write(async (writer) => {
      const accounts = await writer.store.accounts(ids.map((id) => ['id', id]));
      await refreshAll(writer, accounts);
    });
  }

  let isFinished = false;
  while (!isFinished) {
    isFinished = await write(async (writer) => {
      if (!writer.copy) return true;
      await writer.copy.unprovided.append(arrears.users);
      return reconcile(writer, writer.copy);
    });
    arrears.users = [];
  }
}

async function findArrears<C>(store: Store<C>, hasCopy: boolean): Promise<Arrears> {
  const accounts = await store.allAccounts();
  const groups = hasCopy ? await new Items<C, CopiedGroup>(store, 'group').all() : [];
  const users = hasCopy ? await new Items<C, CopiedUser>(store, 'user').all() : [];
  return {
    groups: groups.filter(isOwed).map(({ group }) => group.id),
    accounts: accounts.filter((account) => account.owed).map((account) => account.id),
    users: withoutAccount(await store.customer(), users, accounts),
  };
}
