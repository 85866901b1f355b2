// Does the work that webhooks have postponed, in short transactions.
import { setTimeout as sleep } from 'node:timers/promises';
import { keepsCopy, type Options } from '../options.js';
import { LISTED_PER_TRANSACTION, type CopiedUser, type Copy } from '../provisioning/copy.js';
import { isOwed, type CopiedGroup } from '../provisioning/groups.js';
import {
  pendingBacklogs,
  unfinishedCustomers,
  unmarkIfFinished,
  waitingIds,
  type BacklogKind,
} from '../storage/backlog.js';
import { Items, NO_CUSTOMER } from '../storage/items.js';
import { chunks } from '../storage/sql.js';
import { customerNames, Store } from '../storage/store.js';
import type { Engine } from './engine.js';
import { reconcile, refreshByIds, withoutAccount } from './reconcile.js';
import { surveyOf } from './survey.js';
import type { Writer } from './writer.js';

const REPEATED_PER_TRANSACTION = 100;
/**
 * After a transaction that takes longer than this, `catchUp` pauses, so that a waiting webhook can
 * get the customer's lock. If `catchUp` itself had to wait for the lock, it pauses that much
 * longer. Otherwise concurrent `catchUp` calls would keep passing the lock to each other.
 */
const LONG_TRANSACTION_MS = 1000;
const PAUSE_MS = 150;

/** The ids of the groups and accounts to retry callbacks for, and of the users to provision. */
type Arrears = { groups: string[]; accounts: string[]; users: string[] };

/**
 * Does one customer's pending work. If there is none, it takes no lock, and reads one row. After
 * `limitMs`, it leaves all but the postponed callbacks, which may remove members, to the next call.
 */
export async function catchUp<C>(
  engine: Engine<C>,
  customer: string,
  { asksDeclined = true, limitMs = Infinity } = {},
): Promise<void> {
  const deadline = performance.now() + limitMs;
  const reconcileInTime = async (writer: Writer<C>, copy: Copy<C>): Promise<boolean> =>
    (await reconcile(writer, copy)) || (copy.postponed.isEmpty && performance.now() > deadline);
  const pending = await engine.read(customer, (store) => findPending(store, engine.options));
  if (pending.length === 0) return;
  if (pending.includes('survey')) await survey(engine, customer);
  // Give the users whom `create` has declined another try, by moving them to `unprovided`, the
  // queue of users who need an account. Do so only if that queue is empty, because a concurrent
  // call that is draining it might otherwise never finish.
  if (asksDeclined && pending.includes('declined') && !pending.includes('unprovided')) {
    await inPortions(engine, customer, requeueDeclined);
  }
  if (keepsCopy(engine.options)) await inPortions(engine, customer, reconcileInTime);
}

/**
 * Does the pending work of all customers. It throws the first error only at the end, so that one
 * customer cannot hold up the others.
 */
export async function catchUpAll<C>(engine: Engine<C>): Promise<void> {
  const errors: unknown[] = [];
  for (const customer of await engine.transaction(customerNames)) {
    await catchUp(engine, customer).catch((error) => errors.push(error));
  }
  if (errors.length > 0) throw errors[0];
}

/**
 * Runs the customer's postponed callbacks. `connect` calls this function before it creates a new
 * directory. Afterwards, the old user and group ids would refer to other records.
 */
export async function finishPostponed<C>(engine: Engine<C>, customer: string): Promise<void> {
  const pending = await engine.read(customer, (store) => pendingBacklogs(store, ['postponed']));
  if (pending.length > 0) await inPortions(engine, customer, reconcile);
}

/**
 * Runs the postponed callbacks that remove members, for all customers. After a directory is
 * deleted, the application may stop calling `catchUp` for that customer. Without this step, that
 * customer's remaining members would keep their access. The option `tickets` makes this step
 * unnecessary, because it invalidates sessions without any callback.
 */
export async function finishRemovals<C>(engine: Engine<C>): Promise<void> {
  if (engine.options.tickets || !engine.options.provision) return;
  for (const customer of await engine.read(NO_CUSTOMER, unfinishedCustomers)) {
    await finishPostponed(engine, customer);
    await engine.transaction((sql) => unmarkIfFinished(new Store(sql, customer)));
  }
}

/** Returns the names of the non-empty work queues, plus `survey` if a full scan is due. */
async function findPending<C>(store: Store<C>, options: Options<C>): Promise<string[]> {
  const kinds: BacklogKind[] = [];
  if (keepsCopy(options)) kinds.push('postponed', 'stale', 'untold', 'closing', 'unprovided');
  if (options.provision) kinds.push('declined');
  const pending = await pendingBacklogs(store, kinds);
  const customer = await store.customer();
  // While the customer is disconnected, `Members` must not remove anybody. So skip the scan that
  // retries failed callbacks, since one of them may be a removal.
  if (options.listMembers && !customer.connected) return pending;
  const { requested, done } = surveyOf(customer);
  return requested > done ? [...pending, 'survey'] : pending;
}

/** Repeats the work, each time in a new transaction, until it returns true. */
async function inPortions<C>(
  engine: Engine<C>,
  customer: string,
  work: (writer: Writer<C>, copy: Copy<C>) => Promise<boolean>,
): Promise<void> {
  for (;;) {
    const began = performance.now();
    let waitedMs = 0;
    const portion = async (writer: Writer<C>): Promise<boolean> => {
      waitedMs = performance.now() - began;
      if (!writer.copy) return true;
      writer.copy.allowance.began = began; // The time limit includes the wait for the lock.
      return work(writer, writer.copy);
    };
    if (await engine.write(customer, portion, 'catch_up')) return;
    if (performance.now() - began > LONG_TRANSACTION_MS) await sleep(PAUSE_MS + waitedMs);
  }
}

async function requeueDeclined<C>(_: Writer<C>, copy: Copy<C>): Promise<boolean> {
  await copy.unprovided.append(await copy.declined.take());
  return copy.declined.isEmpty;
}

/**
 * Scans all of the customer's records for unfinished work. Failed callbacks are retried, and users
 * without an account are queued for provisioning.
 */
async function survey<C>(engine: Engine<C>, customer: string): Promise<void> {
  const write = <T>(work: (writer: Writer<C>) => Promise<T>): Promise<T> =>
    engine.write(customer, work, 'catch_up');
  const request = await write(async (writer) => writer.survey.begin(writer.customer));
  // Take no lock, because reading all of the customer's records may take long.
  const arrears = await engine.read(customer, (store) =>
    findArrears(store, keepsCopy(engine.options)),
  );

  for (const ids of chunks(arrears.groups, REPEATED_PER_TRANSACTION)) {
    await write(async ({ copy }) => {
      for (const id of ids) await copy?.groups.tell(id);
    });
  }
  for (const ids of chunks(arrears.accounts, REPEATED_PER_TRANSACTION)) {
    await write((writer) => refreshByIds(writer, ids));
  }
  for (const ids of chunks(arrears.users, LISTED_PER_TRANSACTION)) {
    await write(async ({ copy }) => copy?.unprovided.append(ids));
  }
  await write(async (writer) => writer.survey.finish(request));
}

async function findArrears<C>(store: Store<C>, hasCopy: boolean): Promise<Arrears> {
  const accounts = await store.allAccounts();
  const groups = hasCopy ? await new Items<C, CopiedGroup>(store, 'group').all() : [];
  const copied = hasCopy ? await new Items<C, CopiedUser>(store, 'user').all() : [];
  // Skip the users whom `create` has declined, because the queue `declined` already holds them.
  const users = copied.filter((one) => one.obstacle !== 'declined');
  // Skip postponed accounts, because `reconcile` runs their callbacks, and a failure must not be
  // reported twice.
  const postponed = new Set(hasCopy ? await waitingIds(store, 'postponed') : []);
  return {
    groups: groups.filter(isOwed).map(({ group }) => group.id),
    accounts: accounts.filter(({ id, owed }) => owed && !postponed.has(id)).map(({ id }) => id),
    users: withoutAccount(await store.customer(), users, accounts),
  };
}
