// Applies the messages of a verified webhook, or those that the job of `Members` has read.
import type { Engine } from '../engine/engine.js';
import { closeLeavers, fetchLeavers, mayLeadQueue, putLeaversFirst } from '../engine/leavers.js';
import { reconcile, refreshTeams, withoutAccount } from '../engine/reconcile.js';
import type { Writer } from '../engine/writer.js';
import type { Copy } from '../provisioning/copy.js';
import type { Message } from '../records.js';
import { keyOf } from '../rules/binding.js';
import { isOutdated } from '../rules/events.js';
import type { User } from '../rules/messages.js';
import { noteGaps, type Gap } from '../storage/gaps.js';
import { matchesOf } from '../storage/scope.js';
import { customerNames } from '../storage/store.js';
import { readWantedCopy, wantCopy } from '../storage/wanted-copy.js';
import { isUnknown } from './forget.js';

/** A message with the name of its directory. A `webhook.test` message has no directory. */
export type Addressed = Message & { directory?: string };

/**
 * One page of the directory names that Rollcall sends after it was restored from a backup. The page
 * covers the range `after` < name ≤ `through`.
 */
type Listing = { names: string[]; after: string | null; through: string | null; from: number };

export type Webhook =
  { type: 'batch'; data: Addressed[] } | { type: 'sync.directories'; data: Listing } | Addressed;

/**
 * Applies a webhook. Each customer is locked, read and saved once, however many messages a batch
 * has.
 */
export async function receive<C>(engine: Engine<C>, webhook: Webhook): Promise<void> {
  const began = performance.now();
  const messages = await unpack(engine, webhook);
  const { api, options } = engine;
  const customers = new Set(messages.flatMap((message) => message.directory ?? []));
  for (const customer of customers) {
    const own = messages.filter((message) => message.directory === customer);
    const looksAhead = mayLeadQueue(own, options.provision);
    const leavers = looksAhead ? await fetchLeavers(api, customer, own) : [];
    const work = async (writer: Writer<C>): Promise<void> => {
      // `Members` ignores the webhooks of an unknown customer. Taking the lock has created a blank
      // row for that customer, so delete the row.
      if (options.listMembers && isUnknown(writer.customer)) return writer.store.deleteCustomer();
      writer.copy?.allowance.divide(customers.size);
      if (writer.copy) writer.copy.allowance.began = began;
      putLeaversFirst(writer, own, leavers);
      await apply(writer, own);
      await closeLeavers(writer, leavers);
    };
    await engine.write(customer, work, 'webhook');
  }
}

export async function unpack<C>(engine: Engine<C>, webhook: Webhook): Promise<Addressed[]> {
  if (webhook.type === 'batch') return webhook.data;
  if (webhook.type !== 'sync.directories') return [webhook];
  const listing = webhook.data;
  const customers = await engine.transaction(customerNames);
  const lost = customers.filter((name) => isMissing(listing, name));
  return lost.map((directory) => ({ type: 'directory.lost', directory, sequence: listing.from }));
}

function isMissing({ names, after, through }: Listing, name: string): boolean {
  const isCovered = (after ?? '') < name && name <= (through ?? name);
  return isCovered && !names.includes(name);
}

async function apply<C>(writer: Writer<C>, messages: Message[]): Promise<void> {
  const { copy } = writer;
  const gaps: Gap[] = [];
  await preload(writer, messages);
  for (const message of messages) {
    if (await drop(writer, message)) continue;
    const first = writer.customer.sequence + 1;
    if (copy) await closeUnsynced(writer, copy, message);
    await copy?.apply(message);
    for (const part of split(message)) await writer.take({ ...part, do: 'message' });
    if (copy) await followUp(writer, copy, message);
    const last = writer.customer.sequence - (isEvent(message) ? 1 : 0);
    if (first <= last) gaps.push({ first, last });
  }
  if (writer.app.listMembers) await noteGaps(writer.store, gaps);
  if (copy) await reconcile(writer, copy);
}

/**
 * Returns true for an outdated message, and for the end of a sync that has lost a page.
 *
 * The job of `Members` reads events itself, and so can overtake the pages of a sync. The end of
 * that sync would remove everybody on those pages. So the job copies the directory instead.
 */
async function drop<C>({ app, customer, store }: Writer<C>, message: Message): Promise<boolean> {
  const isSync = app.listMembers && message.type.startsWith('sync.');
  if (isOutdated(customer, message)) {
    if (isSync) await wantCopy(store, message.sequence);
    return true;
  }
  if (!isSync || message.type !== 'sync.finished') return false;
  const wanted = await readWantedCopy(store);
  return wanted !== null && wanted.dropped >= message.data.from;
}

/** Returns false for a message that has no sequence number of its own, such as a sync page. */
function isEvent({ type }: { type: string }): boolean {
  return !type.startsWith('sync.') && type !== 'events.lost';
}

/** Loads the records for all messages at once, instead of querying for each message. */
async function preload<C>({ store, copy }: Writer<C>, messages: Message[]): Promise<void> {
  const users = messages.filter(({ type }) => !type.startsWith('group.')).flatMap(usersOf);
  await store.preload(users.flatMap(matchesOf));
  await copy?.users.load(users.map((user) => user.id));
  await copy?.load(users.filter((user) => user.active).map((user) => user.id));
}

/**
 * Deactivates the leavers that a full sync would overlook before the customer is live. Before going
 * live, a sync deactivates a missing person only if the account stores an external ID. That
 * overlooks people whose external ID equals their userName or email, because accounts do not store
 * such an ID. This function finds them in the local copy of the directory.
 */
async function closeUnsynced<C>(writer: Writer<C>, copy: Copy<C>, message: Message): Promise<void> {
  if (!writer.app.listMembers || message.type !== 'sync.finished' || message.data.live) return;
  const { from } = message.data;
  for (const { user, sequence } of await copy.users.all()) {
    if (sequence >= from || !user.externalId || keyOf(user)) continue;
    const person = { user: { ...user, active: false }, sequence: from };
    await writer.take({ do: 'leave', person, missed: true });
  }
}

async function followUp<C>(writer: Writer<C>, copy: Copy<C>, { type }: Message): Promise<void> {
  const { customer, store } = writer;
  if (type === 'group.deleted') {
    // Remove the deleted group's team now, because the next message may create a group with the
    // same external ID.
    await refreshTeams(writer, copy);
  } else if (customer.live && (type === 'directory.live' || type === 'sync.finished')) {
    const users = await copy.users.all();
    await copy.unprovided.append(withoutAccount(customer, users, await store.allAccounts()));
  }
}

export function usersOf(message: Message): User[] {
  if (message.type === 'sync.page') return message.data.users.map(({ user }) => user);
  const { user }: { user?: User } = Object('data' in message && message.data);
  return user ? [user] : [];
}

/** Splits a page of a sync into one message for each user, which keeps each query small. */
function split(message: Message): Message[] {
  if (message.type !== 'sync.page' || message.data.users.length === 0) return [message];
  return message.data.users.map((person) => ({ ...message, data: { users: [person] } }));
}
