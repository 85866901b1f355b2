// Finds and records the members that the application itself has added or removed. Without taking a
// lock, this module first compares the application's table of members with the library's accounts.
// It then locks the customer, checks each difference again, and records it.
import { usersOf } from '../customers/receiver.js';
import type { Engine } from '../engine/engine.js';
import { knownUsers } from '../engine/reconcile.js';
import type { Writer } from '../engine/writer.js';
import type { CopiedUser, Copy } from '../provisioning/copy.js';
import type { Account, Customer, Message } from '../records.js';
import { needsUser } from '../rules/events.js';
import { fold } from '../rules/identity.js';
import { hashEmail, secondLoginsOf } from '../rules/logins.js';
import type { Found } from '../rules/messages.js';
import { isVacated } from '../rules/records.js';
import type { Listed } from '../rules/steps.js';
import { Items } from '../storage/items.js';
import { changeOf, isMember, readPairs, type Pair } from '../storage/rows.js';
import { matchesOf } from '../storage/scope.js';
import { chunks } from '../storage/sql.js';
import type { Store } from '../storage/store.js';
import { hasLapsedTie, tieBeforeEvents, Ties } from './ties.js';

const COMPARED_PER_TRANSACTION = 100;
/**
 * The events that can take an email away from a user. Members are matched to users by email, so the
 * library must match newly invited members before it applies one of these events.
 */
const LOSES_EMAIL = ['user.updated', 'user.deactivated', 'user.deleted'];

export class Comparison<C> {
  /** True if the last comparison has found a member about whom Rollcall must be asked. */
  isUnsure = false;
  /** True if a comparison has recorded a change to the members of a live customer. */
  hasRecorded = false;
  /** True if the application has removed a person whom the provider still assigns. */
  hasWithheld = false;
  /**
   * Maps each email and userName to the ids of the users who have it. The map is filled from the
   * local copy of the directory when needed.
   */
  readonly #holders = new Map<string | null, string[]>();

  private constructor(
    readonly engine: Engine<C>,
    readonly customer: Customer,
  ) {}

  static async begin<C>(engine: Engine<C>, customer: string): Promise<Comparison<C>> {
    return new Comparison(engine, await engine.read(customer, (store) => store.customer()));
  }

  /**
   * Records all of the application's changes to the members, and returns the members. It also
   * removes the tied members whose people the local copy shows as deactivated. The result includes
   * each leaver whose removal has not committed, even if the store omits them.
   */
  compareAll(): Promise<Pair[]> {
    return this.#compare(null);
  }

  /**
   * Like `compareAll`, but asks Rollcall if the local copy cannot decide about a member.
   *
   * @param leavers The users of events that are not applied yet. Their tied members go too.
   */
  compareWithDirectory(leavers: Found[] = []): Promise<Pair[]> {
    return this.#compare(leavers);
  }

  async #compare(leavers: Found[] | null): Promise<Pair[]> {
    if (!this.customer.connected) return [];
    let pairs = await this.#readPairs(null);
    const changed = await this.#findChanged(pairs);
    await this.#apply(changed);
    if (changed.length > 0) {
      this.hasRecorded = Boolean(this.customer.live);
      pairs = await this.#readPairs(null);
    }
    const ties = new Ties(this.engine, this.customer, pairs);
    await this.#read((store) => ties.read(store));
    let hasRemoved = await ties.followCopy();
    if (leavers && (await ties.followDirectory(leavers))) hasRemoved = true;
    this.isUnsure = ties.isUnsure;
    if (hasRemoved) pairs = await this.#readPairs(null);
    this.hasWithheld = pairs.some(({ account }) => account?.withheld);
    return pairs.filter(({ row, account }) => row || awaitsRemoval(account));
  }

  /**
   * Records the application's changes to the members that these messages affect. If this method
   * also finds changes to other members, it records only a limited number of them, so that the
   * webhook stays fast.
   */
  async compareFor(messages: Message[]): Promise<void> {
    if (!this.customer.connected) return;
    const users = messages.flatMap(usersOf);
    const accounts = await this.#read((store) => store.accounts(users.flatMap(matchesOf)));
    const ids = new Set(accounts.filter((one) => !isVacated(one)).map((one) => one.id));
    for (const id of secondLoginsOf(accounts)) ids.add(id);
    // Find the users who have a matching member. Skip an account that is already deactivated while
    // its webhook is still to come. The application may have removed that member without the
    // library noticing.
    const current = accounts.filter((one) => one.open || one.stamp <= this.customer.sequence);
    const served = new Set(current.filter((one) => !one.removed).map((one) => one.user_id));
    // If a user without a matching member is updated, deactivated or deleted, compare all members.
    // The person may have just accepted an invitation, and the library does not know the new
    // member's id yet.
    const losing = messages.filter(({ type }) => LOSES_EMAIL.includes(type)).flatMap(usersOf);
    // Also compare all members if the directory was deleted. That event removes the members, and
    // afterwards the library could not tell which of them the application had removed itself.
    const isDeleted = messages.some(({ type }) => type === 'directory.deleted');
    const needsAll = isDeleted || !this.customer.live || losing.some(({ id }) => !served.has(id));
    if (!needsAll) for (const id of await this.#findOtherLogins(current, messages)) ids.add(id);
    let pairs = await this.#readPairs(needsAll ? null : [...ids]);
    // The application may have just removed a member whose user these messages change. Compare all
    // members in that case too, because the person may have rejoined under another member id.
    const removed = pairs.filter((pair) => changeOf(this.customer, pair) === 'removed');
    const unserved = new Set(removed.map(({ account }) => account?.user_id));
    if (!needsAll && losing.some(({ id }) => unserved.has(id))) {
      pairs = await this.#readPairs(null);
    }
    const changed = await this.#findChanged(pairs);

    const named = new Set(users.map((user) => user.id));
    const isUrgent = (pair: Pair): boolean => {
      // Going live removes a marked member, although none of its events names that member.
      if (pair.account?.marked_hash) return true;
      return ids.has(pair.id) || this.#userIdsOf(pair).some((id) => named.has(id));
    };
    const others = changed.filter((pair) => !isUrgent(pair));
    await this.#apply([...changed.filter(isUrgent), ...others.slice(0, COMPARED_PER_TRANSACTION)]);
    if (changed.length > 0) {
      const present = pairs.filter(({ row }) => row).map(({ id }) => id);
      pairs = await this.#readPairs(needsAll ? null : present);
    }
    const losingIds = new Set(losing.map(({ id }) => id));
    const before = messages.flatMap(namedBefore);
    await tieBeforeEvents(this.engine, this.customer, pairs, before, losingIds);
  }

  /** Returns the ids of the members who still need to be linked to a directory user. */
  findUnlisted(members: Pair[]): string[] {
    const seconds = secondLoginsOf(members.flatMap(({ account }) => account ?? []));
    const isDue = ({ row, account }: Pair): boolean => {
      if (!row || !account || !needsUser(this.customer, account)) return false;
      const wasManaged = account.user_key && account.former_ids.length > 0;
      return Boolean(wasManaged || (row.email && !row.keep && !seconds.has(account.id)));
    };
    return members.filter(isDue).map(({ id }) => id);
  }

  /**
   * Returns the logins that hold an address which a matched person is about to lose. Such a login
   * may have just become a member. Emails are unique, so the store is not asked about the email of
   * the person's own login.
   */
  async #findOtherLogins(accounts: Account[], messages: Message[]): Promise<string[]> {
    const own = new Map(accounts.filter((one) => !one.removed).map((one) => [one.user_id, one]));
    const emails = new Set<string>();
    for (const message of messages.filter(({ type }) => LOSES_EMAIL.includes(type))) {
      const [user] = usersOf(message);
      const account = own.get(user.id);
      const before = new Set([fold(account?.email)]);
      const named = new Set([fold(user.email), fold(user.userName)]);
      const lost = message.type === 'user.updated' ? before.difference(named) : before.union(named);
      for (const email of lost) {
        if (!email?.includes('@')) continue;
        const isOwn = hashEmail(this.customer.name, email) === account?.login_hash;
        if (!isOwn) emails.add(email.toLowerCase());
      }
    }
    const { findHolders } = this.engine.options;
    if (emails.size === 0 || !findHolders) return [];
    return this.#read(async ({ sql, name }) => {
      const logins = [];
      for (const email of emails) logins.push(...(await findHolders(sql.connection, name, email)));
      return logins;
    });
  }

  async #findChanged(pairs: Pair[]): Promise<Pair[]> {
    const changed = pairs.filter((pair) => changeOf(this.customer, pair));
    const changes = changed.map((pair) => changeOf(this.customer, pair));
    if (changes.includes('added') || changes.includes('spared')) await this.#readHolders();
    return changed;
  }

  async #readHolders(): Promise<void> {
    const people = await this.#read((store) => new Items<C, CopiedUser>(store, 'user').all());
    for (const { user } of people) {
      for (const name of new Set([fold(user.email), fold(user.userName)])) {
        const ids = this.#holders.get(name) ?? [];
        ids.push(user.id);
        if (name) this.#holders.set(name, ids);
      }
    }
  }

  #userIdsOf({ row, account }: Pair): string[] {
    const holders = this.#holders.get(fold(row?.email)) ?? [];
    return [...new Set(holders.concat(account?.user_id ?? []))].sort();
  }

  /**
   * Records the changes in batches, beginning with the removals. A person may have rejoined under a
   * new member id. The old member must then be removed before the new one can be matched to the
   * person's user.
   */
  async #apply(changed: Pair[]): Promise<void> {
    const ordered = [...changed.filter(({ row }) => !row), ...changed.filter(({ row }) => row)];
    for (const portion of chunks(ordered, COMPARED_PER_TRANSACTION)) {
      await this.#write((writer) => this.#applyPortion(writer, portion));
    }
  }

  async #applyPortion(writer: Writer<C>, portion: Pair[]): Promise<void> {
    const { app, store, copy, customer } = writer;
    if (!copy || !customer.connected) return;
    const ids = portion.map(({ id }) => id);
    const pairs = await readPairs(app, store, ids);
    const userIds = pairs.flatMap((pair) => this.#userIdsOf(pair));
    await copy.load(userIds);
    await store.preload(pairs.map(({ row }) => ['address', fold(row?.email)]));
    await store.preload((await knownUsers(copy, userIds)).flatMap(({ user }) => matchesOf(user)));

    for (const [index, pair] of pairs.entries()) {
      const change = changeOf(customer, pair);
      // Skip a member who changed again before the lock was taken, because the matching users may
      // not be loaded. The next comparison handles that member.
      if (change !== changeOf(this.customer, portion[index])) continue;
      if (change !== 'edited' && (await hasLapsedTie(writer, pair))) continue;
      const listed = await this.#listed(copy, pair);
      if (change === 'removed') await remove(writer, listed);
      else if (change === 'spared') await spare(writer, pair, listed);
      else if (change === 'added') await add(writer, pair, listed);
      if (pair.row) await writer.take({ do: 'note', ...listed });
    }
  }

  async #listed(copy: Copy<C>, pair: Pair): Promise<Listed> {
    const people = await knownUsers(copy, this.#userIdsOf(pair));
    return { account: pair.id, email: pair.row?.email || null, keep: pair.row?.keep, people };
  }

  #write(work: (writer: Writer<C>) => Promise<void>): Promise<void> {
    return this.engine.write(this.customer.name, work, 'catch_up');
  }

  #readPairs(ids: string[] | null): Promise<Pair[]> {
    return this.#read((store) => readPairs(this.engine.options, store, ids));
  }

  #read<T>(work: (store: Store<C>) => Promise<T>): Promise<T> {
    return this.engine.read(this.customer.name, work);
  }
}

/** Returns the message's users. One whom the message deactivates is still active. */
function namedBefore(message: Message): Found[] {
  const { type, sequence } = message;
  const before = type === 'user.deactivated' ? { active: true } : {};
  return usersOf(message).map((user) => ({ user: { ...user, ...before }, sequence }));
}

function awaitsRemoval(account: Account | undefined): boolean {
  if (!account || account.removed || isMember(account)) return false;
  return Boolean(account.owed || account.owed_ending);
}

/**
 * Records that the application has removed a member. The same person may also be a member under a
 * second id. That second member is then matched to the person's directory user.
 */
async function remove<C>(writer: Writer<C>, { account, people }: Listed): Promise<void> {
  const seconds = secondLoginsOf((await writer.take({ do: 'remove', account })).accounts);
  for (const { id, row } of await readPairs(writer.app, writer.store, [...seconds].sort())) {
    if (!row) continue;
    await writer.take({ do: 'match', account: id, email: row.email, keep: row.keep, people });
  }
}

/**
 * Records a change to a member's email or `keep` flag. The flag protects a member from removal when
 * the customer goes live. If the change unlinks the member from its directory user, this function
 * looks for a matching user again.
 */
async function spare<C>(writer: Writer<C>, pair: Pair, listed: Listed): Promise<void> {
  const { accounts } = await writer.take({ do: 'spare', ...listed });
  if (accounts.some(({ id, user_id }) => id === pair.id && !user_id))
    await add(writer, pair, listed);
}

async function add<C>(
  writer: Writer<C>,
  { id, row, account }: Pair,
  listed: Listed,
): Promise<void> {
  const restored = await writer.take({ do: 'restore', ...listed });
  if (restored.kind === 'accepted') return;
  if (account && !isMember(account)) await writer.take({ do: 'remove', account: id });
  await writer.take({ do: 'add', account: id, name: row?.name, email: listed.email });
  await writer.take({ do: 'match', ...listed });
}
