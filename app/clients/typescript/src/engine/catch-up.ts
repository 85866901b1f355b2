// Does the work that webhooks have left, in short transactions.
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
 * After a long transaction comes a pause, in which a waiting webhook gets the lock. A call that had
 * to wait pauses longer, or overlapping calls would pass the lock among themselves.
 */
const LONG_TRANSACTION_MS = 1000;
const PAUSE_MS = 150;

/** The ids of groups and accounts whose callbacks have failed, and of users without an account. */
type Arrears = { groups: string[]; accounts: string[]; users: string[] };

/** With nothing to do, this takes no lock, and reads one row. */
export async function catchUp<C>(
  engine: Engine<C>,
  customer: string,
  { asksDeclined = true } = {},
): Promise<void> {
  const pending = await engine.read(customer, (store) => findPending(store, engine.options));
  if (pending.length === 0) return;
  if (pending.includes('survey')) await survey(engine, customer);
  // Another call may be emptying the queue, and would never end if this one filled it again.
  if (asksDeclined && pending.includes('declined') && !pending.includes('unprovided')) {
    await inPortions(engine, customer, requeueDeclined);
  }
  if (keepsCopy(engine.options)) await inPortions(engine, customer, reconcile);
}

/** One customer's error must not hold up the others, so the first one is thrown at the end. */
export async function catchUpAll<C>(engine: Engine<C>): Promise<void> {
  const errors: unknown[] = [];
  for (const customer of await engine.transaction(customerNames)) {
    await catchUp(engine, customer).catch((error) => errors.push(error));
  }
  if (errors.length > 0) throw errors[0];
}

/** A new directory reuses ids, so the application must first hear the last of the old one. */
export async function finishPostponed<C>(engine: Engine<C>, customer: string): Promise<void> {
  const pending = await engine.read(customer, (store) => pendingBacklogs(store, ['postponed']));
  if (pending.length > 0) await inPortions(engine, customer, reconcile);
}

/**
 * Runs the postponed removals of all customers, if no ticket has ended those people's access. An
 * application may call `catchUp` only for its present customers, and so never for one whose
 * directory was deleted.
 */
export async function finishRemovals<C>(engine: Engine<C>): Promise<void> {
  if (engine.options.tickets || !engine.options.provision) return;
  for (const customer of await engine.read(NO_CUSTOMER, unfinishedCustomers)) {
    await finishPostponed(engine, customer);
    await engine.transaction((sql) => unmarkIfFinished(new Store(sql, customer)));
  }
}

/** Returns the kinds of the backlogs that have work, and `survey` if one is requested. */
async function findPending<C>(store: Store<C>, options: Options<C>): Promise<string[]> {
  const kinds: BacklogKind[] = [];
  if (keepsCopy(options)) kinds.push('postponed', 'stale', 'untold', 'closing', 'unprovided');
  if (options.provision) kinds.push('declined');
  const pending = await pendingBacklogs(store, kinds);
  const customer = await store.customer();
  // A pause of `Members` removes no member, so failed callbacks wait for `connect`.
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
      writer.copy.allowance.began = began; // So overlapping calls share the time.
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

/** Repeats the callbacks that have failed, and lists the users without an account. */
async function survey<C>(engine: Engine<C>, customer: string): Promise<void> {
  const write = <T>(work: (writer: Writer<C>) => Promise<T>): Promise<T> =>
    engine.write(customer, work, 'catch_up');
  const request = await write(async (writer) => writer.survey.begin(writer.customer));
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
  const users = copied.filter((one) => one.obstacle !== 'declined'); // Those have their own backlog.
  // `reconcile` calls back for these accounts, and `failed` must not hear of them twice.
  const postponed = new Set(hasCopy ? await waitingIds(store, 'postponed') : []);
  return {
    groups: groups.filter(isOwed).map(({ group }) => group.id),
    accounts: accounts.filter(({ id, owed }) => owed && !postponed.has(id)).map(({ id }) => id),
    users: withoutAccount(await store.customer(), users, accounts),
  };
}
