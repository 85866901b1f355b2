// Stores the ties of unmatched members, and removes those whose person has left. rules/ties.ts
// explains ties.
//
// The local copy of the directory suffices to tie a member to an active person, and to see that
// person's deactivation. Anything else is confirmed with Rollcall, because the copy may be
// incomplete: that a missing user was deleted, and that no active person has a leaver's email by
// now.
import { isDeepStrictEqual } from 'node:util';
import { findDirectory } from '../customers/connect.js';
import type { Engine } from '../engine/engine.js';
import { leaversAfter } from '../engine/leavers.js';
import type { Writer } from '../engine/writer.js';
import { pathOf } from '../http/api.js';
import { isConnectedDirectory, type CopiedUser } from '../provisioning/copy.js';
import type { Account, Customer } from '../records.js';
import { fold } from '../rules/identity.js';
import type { Found } from '../rules/messages.js';
import { blankTie, hasLeft, People, withLeavers, type Tie, type Unmatched } from '../rules/ties.js';
import { Items, storedTies } from '../storage/items.js';
import { isMember, readPairs, type Pair } from '../storage/rows.js';
import { chunks } from '../storage/sql.js';
import type { Store } from '../storage/store.js';
import { isRestored, listPeople, readEvents } from './directory.js';
import { hasImportedLeavers, markImportedLeavers, unmarkOutdated } from './imports.js';

const REMOVED_PER_TRANSACTION = 100;

/** An unmatched member, and its tie as the local copy has moved it. */
type Entry = { member: Unmatched; tie: Tie };

/** The ties of these members, who belong to one customer. */
export class Ties<C> {
  #stored = new Map<string, Tie>();
  #copied: Found[] = [];
  #copy: People;
  #entries: Entry[] = [];

  constructor(
    readonly engine: Engine<C>,
    readonly customer: Customer,
    readonly pairs: Pair[],
  ) {
    this.#copy = new People(customer, []);
  }

  /** Reads the ties, and the local copy if it is needed and not given. It writes nothing. */
  async read(store: Store<C>, copied?: Found[]): Promise<this> {
    this.#stored = new Map((await storedTies(store).all()).map((tie) => [tie.login, tie]));
    const keyless = this.pairs.filter(isKeyless);
    const needsCopy = keyless.some((pair) => emailOf(pair) || this.#stored.has(pair.id));
    this.#copied = copied ?? (needsCopy ? await copiedUsers(store).all() : []);
    this.#copy = new People(this.customer, this.#copied);
    const members = keyless.flatMap((pair) => asUnmatched(pair, this.#copy) ?? []);
    this.#entries = members.map((member) => {
      const stored = this.#stored.get(member.login) ?? blankTie(member.login);
      return { member, tie: this.#copy.follow(member, stored) };
    });
    return this;
  }

  /** True if only Rollcall can tell whether a member must go. */
  get isUnsure(): boolean {
    return this.#needsDeleted() || this.#needsMarks();
  }

  /** Brings the ties of all members up to date. Returns true if it has removed a member. */
  async followCopy(): Promise<boolean> {
    const unmatched = this.#logins(() => true);
    const ended = [...this.#stored.keys()].filter((login) => !unmatched.has(login));
    await this.#save(({ customer }) => customer.sequence === this.customer.sequence, ended);
    await this.#unmarkOutdated();
    return this.#expel(this.findLeavers(null));
  }

  /**
   * Ties the members before events are applied that can take an email away from a user. The copy
   * comes first, because it shows who had an email before the events.
   *
   * @param named The users of those events, in their order.
   */
  async tieBefore(named: Found[]): Promise<void> {
    const each = named.map((person) => new People(this.customer, [person]));
    for (const entry of this.#entries) {
      for (const people of each) {
        if (!entry.tie.key_hash) entry.tie = people.follow(entry.member, entry.tie);
      }
      const leaver = this.#copy.followOrFindLeaver(entry.member, entry.tie);
      if (named.some(({ user }) => user.id === leaver.user_id)) entry.tie = leaver;
    }
    await this.#save(() => true);
    await this.#unmarkOutdated();
  }

  /**
   * Asks Rollcall what the copy cannot tell. Returns true if it has removed a member.
   *
   * @param leavers The users of events that the library has not applied yet, newest first.
   */
  async followDirectory(leavers: Found[]): Promise<boolean> {
    if (!this.isUnsure && !this.#concerns(leavers)) return false;
    const { name } = this.customer;
    const directory = await findDirectory(this.engine.api, name);
    if (!directory) return false;
    const isSame = (store: Store<C>): Promise<boolean> =>
      isConnectedDirectory(store, directory.created);
    if (!(await this.engine.read(name, isSame))) return false;
    const deleted = this.#needsDeleted() ? await this.#readDeleted() : [];
    // A backup lacks the newest users, so while it is under review a missing one has not left.
    const gone = await this.#settle(this.#with([...deleted, ...leavers]), !isRestored(directory));
    await this.#save(({ store }) => isSame(store));
    const hasRemoved = await this.#expel(gone);
    if (this.#needsMarks()) await markImportedLeavers(this.engine, name, directory, this.#untied());
    return hasRemoved;
  }

  /**
   * Returns the members whose person has left.
   *
   * @param active Rollcall's list of active people. Without it, the local copy decides.
   */
  findLeavers(active: Iterable<Found> | null): Set<string> {
    if (!active) return this.#logins(({ member, tie }) => this.#copy.isDeactivated(member, tie));
    const listed = new People(this.customer, this.#entries.length > 0 ? active : []);
    return this.#logins(({ member, tie }) => hasLeft(member, tie, this.#copy, listed));
  }

  /** Asks Rollcall about the members. Maps each who has a person to whether that one left. */
  async review(): Promise<Map<string, boolean>> {
    const verdicts = new Map<string, boolean>();
    if (this.#entries.length === 0) return verdicts;
    const deactivated = await this.#readLeavers('user.deactivated', this.customer.sequence);
    const known = this.#with([...(await this.#readDeleted()), ...deactivated]);
    const active = await this.#listActive();
    for (const { member, tie } of this.#entries) {
      if (known.followOrFindLeaver(member, tie).user_id || active.holderOf(member.email)) {
        verdicts.set(member.login, hasLeft(member, tie, known, active));
      }
    }
    return verdicts;
  }

  /** Updates the ties from `known`, and returns the members whom Rollcall confirms as gone. */
  async #settle(known: People, isComplete: boolean): Promise<Set<string>> {
    const gone = new Set<string>();
    let active;
    for (const entry of this.#entries) {
      const { member } = entry;
      const tie = known.followOrFindLeaver(member, entry.tie);
      if (known.isDeactivated(member, tie) || (isComplete && known.lacks(tie))) {
        active ??= await this.#listActive();
        if (!hasLeft(member, entry.tie, known, active)) continue;
        gone.add(member.login);
      }
      entry.tie = !tie.user_id && this.#isUnsure(entry) ? known.tieToNobody(member) : tie;
    }
    return gone;
  }

  #needsDeleted(): boolean {
    return this.#entries.some((entry) => this.#isUnsure(entry));
  }

  #needsMarks(): boolean {
    return hasImportedLeavers(this.customer, this.#untied(), this.#copied);
  }

  #isUnsure({ member, tie }: Entry): boolean {
    if (tie.user_id) return this.#copy.lacks(tie);
    if (!member.email || member.hasUser) return false;
    const isLookedUp = tie.email_hash === this.#copy.tieToNobody(member).email_hash;
    return !isLookedUp || this.#copy.holderOf(member.email) !== undefined;
  }

  #concerns(leavers: Found[]): boolean {
    const people = new People(this.customer, leavers);
    return this.#entries.some(({ member, tie }) =>
      people.users.has(people.followOrFindLeaver(member, tie).user_id),
    );
  }

  #logins(matches: (entry: Entry) => boolean): Set<string> {
    return new Set(this.#entries.filter(matches).map(({ member }) => member.login));
  }

  #untied(): Pair[] {
    const untied = this.#logins(({ tie }) => !tie.user_id);
    return this.pairs.filter(({ id }) => untied.has(id));
  }

  #unmarkOutdated(): Promise<void> {
    const tied = this.#logins(({ tie }) => tie.key_hash !== null);
    return unmarkOutdated(this.engine, this.customer.name, this.pairs, tied);
  }

  #with(leavers: Found[]): People {
    return new People(this.customer, withLeavers(this.#copied, leavers));
  }

  #readDeleted(): Promise<Found[]> {
    return this.#readLeavers('user.deleted', this.customer.released);
  }

  async #readLeavers(type: string, after: number): Promise<Found[]> {
    const events = [];
    for await (const event of readEvents(this.engine.api, this.customer.name, [type], after + 1)) {
      events.push(event);
    }
    return leaversAfter(after, events);
  }

  async #listActive(): Promise<People> {
    const people = new Map<string, Found>();
    const directory = pathOf(this.customer.name);
    await listPeople((path) => this.engine.api.request('GET', directory + path), people);
    return new People(this.customer, people.values());
  }

  /** Stores the changed ties, unless another process has changed them since they were read. */
  async #save(
    isValid: (writer: Writer<C>) => boolean | Promise<boolean>,
    ended: string[] = [],
  ): Promise<void> {
    const changes = new Map<string, Tie | null>(ended.map((login) => [login, null]));
    for (const { tie } of this.#entries) {
      const stored = this.#stored.get(tie.login) ?? blankTie(tie.login);
      if (!isDeepStrictEqual(tie, stored)) changes.set(tie.login, tie);
    }
    if (changes.size === 0) return;
    const save = async (writer: Writer<C>): Promise<Tie[]> => {
      if (!writer.customer.connected || !(await isValid(writer))) return [];
      const items = storedTies(writer.store);
      await items.load([...changes.keys()]);
      const saved = [];
      for (const [login, tie] of changes) {
        if (!isDeepStrictEqual(await items.get(login), this.#stored.get(login) ?? null)) continue;
        if (tie) {
          items.put(login, tie);
          saved.push(tie);
        } else {
          await items.delete(login);
        }
      }
      await items.flush();
      return saved;
    };
    for (const tie of await this.engine.write(this.customer.name, save, 'catch_up')) {
      this.#stored.set(tie.login, tie);
    }
  }

  async #expel(logins: Set<string>): Promise<boolean> {
    // A tie that was not stored may name a user of a directory that has since been replaced.
    const stored = [...logins].sort().flatMap((login) => this.#stored.get(login) ?? []);
    const due = stored.filter((tie) => tie.user_id);
    for (const portion of chunks(due, REMOVED_PER_TRANSACTION)) {
      const work = (writer: Writer<C>): Promise<void> => expelTied(writer, portion);
      await this.engine.write(this.customer.name, work, 'catch_up');
    }
    this.#entries = this.#entries.filter(({ member }) => !logins.has(member.login));
    return due.length > 0;
  }
}

/**
 * Ties the members whose person may lose an email in these events, or who bear a mark.
 *
 * @param named The users of the events.
 * @param losing The ids of those who are updated or removed.
 */
export async function tieBeforeEvents<C>(
  engine: Engine<C>,
  customer: Customer,
  pairs: Pair[],
  named: Found[],
  losing: Set<string>,
): Promise<void> {
  const keyless = pairs.filter(isKeyless);
  const isMarked = ({ account }: Pair): boolean => Boolean(account?.marked_hash);
  if (!keyless.some((pair) => isMarked(pair) || (losing.size > 0 && emailOf(pair)))) return;
  const ties = await engine.read(customer.name, async (store) => {
    const copied = copiedUsers(store);
    await copied.load([...losing]);
    const users = named.map(({ user }) => user).filter(({ id }) => losing.has(id));
    for (const id of losing) {
      const before = await copied.get(id);
      if (before) users.push(before.user);
    }
    const names = users.flatMap(({ email, userName }) => [email, userName]);
    const addresses = new Set(names.flatMap((name) => (name ? [name.toLowerCase()] : [])));
    // The events themselves match or remove a member who has verified one of these addresses.
    const exact = new Set(names.flatMap((name) => fold(name) ?? []));
    const needsTie = (pair: Pair): boolean =>
      addresses.has(emailOf(pair)) && !exact.has(fold(pair.row?.email) ?? '');
    // Reading the whole copy is slow, and a member who is already tied does not need it.
    const stored = storedTies(store);
    await stored.load(keyless.filter(needsTie).map(({ id }) => id));
    const due = [];
    for (const pair of keyless) {
      const isUntied = needsTie(pair) && !(await stored.get(pair.id))?.key_hash;
      if (isUntied || isMarked(pair)) due.push(pair);
    }
    return due.length > 0 ? new Ties(engine, customer, due).read(store) : null;
  });
  await ties?.tieBefore(named.filter(({ sequence }) => sequence > customer.sequence));
}

/**
 * Ends the ties of the members whom webhooks have matched since the last comparison. Call it before
 * accounts lose their users or external IDs, or those ties would apply again.
 */
export async function endTiesOfMatched<C>({ store }: Writer<C>): Promise<void> {
  const items = storedTies(store);
  const ties = await items.all();
  for (const account of await store.accounts(ties.map(({ login }) => ['id', login]))) {
    if (await isMatched(store, account)) await items.delete(account.id);
  }
}

/**
 * Returns true if the member is tied to a person who is no longer active in the local copy. Such a
 * member must not be matched, even with a newly verified email. The leaver's password would
 * otherwise open a successor's membership.
 */
export async function hasLapsedTie<C>({ store }: Writer<C>, pair: Pair): Promise<boolean> {
  if (!pair.account || !isMember(pair.account) || !isKeyless(pair)) return false;
  const tie = await storedTies(store).get(pair.id);
  if (!tie?.user_id || !tie.key_hash) return false;
  return !(await copiedUsers(store).get(tie.user_id))?.user.active;
}

/**
 * Returns the unmatched members whose person is not among `people`, the active ones. That list may
 * lack those who have joined after the sequence number `newest`.
 */
export async function findTiedLeavers<C>(
  engine: Engine<C>,
  name: string,
  members: Pair[],
  people: Map<string, Found>,
  newest: number,
): Promise<Set<string>> {
  if (!members.some(isKeyless)) return new Set();
  return engine.read(name, async (store) => {
    const copied = await copiedUsers(store).all();
    const ties = await new Ties(engine, await store.customer(), members).read(store, copied);
    const newer = copied.filter(({ user, sequence }) => user.active && sequence > newest);
    return ties.findLeavers([...people.values(), ...newer]);
  });
}

/**
 * Maps each unmatched member who has a person's email to whether that person has left. It asks
 * Rollcall and writes nothing, so it also serves a disconnected customer.
 */
export async function findTied<C>(
  engine: Engine<C>,
  name: string,
  pairs: Pair[],
): Promise<Map<string, boolean>> {
  const read = async (store: Store<C>): Promise<Ties<C>> =>
    new Ties(engine, await store.customer(), pairs).read(store);
  return (await engine.read(name, read)).review();
}

/** Removes these members, whose people have left, even if the customer is disconnected. */
export async function expelMembers<C>(
  engine: Engine<C>,
  name: string,
  logins: string[],
): Promise<void> {
  for (const portion of chunks(logins, REMOVED_PER_TRANSACTION)) {
    const work = async (writer: Writer<C>): Promise<void> => {
      const pairs = await readPairs(writer.app, writer.store, portion);
      for (const pair of pairs) await expelMember(writer, pair);
    };
    await engine.write(name, work, 'catch_up');
  }
}

/** Removes those members who are still unmatched, and still have these ties. */
async function expelTied<C>(writer: Writer<C>, ties: Tie[]): Promise<void> {
  const { app, store, customer } = writer;
  if (!customer.connected) return;
  const items = storedTies(store);
  await items.load(ties.map(({ login }) => login));
  const logins = [];
  for (const tie of ties) {
    if (isDeepStrictEqual(await items.get(tie.login), tie)) logins.push(tie.login);
  }
  for (const pair of (await readPairs(app, store, logins)).filter(isKeyless)) {
    if (!pair.account || !(await isMatched(store, pair.account))) await expelMember(writer, pair);
  }
}

async function expelMember<C>(writer: Writer<C>, { id, row, account }: Pair): Promise<void> {
  if (!row) return;
  if (!account || account.removed) await writer.take({ do: 'add', account: id });
  const email = row.email ?? row.unverifiedEmail;
  await writer.take({ do: 'expel', account: id, email, keep: row.keep, people: [] });
  await storedTies(writer.store).delete(id);
}

async function isMatched<C>(store: Store<C>, account: Account): Promise<boolean> {
  if (account.user_key || !account.user_id) return Boolean(account.user_key);
  return Boolean((await copiedUsers(store).get(account.user_id))?.user.externalId);
}

function copiedUsers<C>(store: Store<C>): Items<C, CopiedUser> {
  return new Items(store, 'user');
}

/** Returns true for a member whose account has no external ID, and who is not being removed. */
function isKeyless({ row, account }: Pair): boolean {
  if (!row || !account) return Boolean(row);
  return !account.user_key && (isMember(account) || !account.owed);
}

/** An account omits an external ID that equals the email, so its user tells if it is matched. */
function asUnmatched(pair: Pair, people: People): Unmatched | null {
  const userId = pair.account?.user_id ?? null;
  if (people.users.get(userId)?.externalId) return null;
  return { login: pair.id, email: emailOf(pair), keep: isKept(pair), hasUser: userId !== null };
}

function isKept({ row, account }: Pair): boolean {
  return Boolean(row?.keep || account?.guest);
}

/** An owner or guest who has proved a leaver's email was invited on purpose, and is not tied. */
function emailOf(pair: Pair): string {
  const verified = isKept(pair) ? null : pair.row?.email;
  return (pair.row?.unverifiedEmail ?? verified ?? '').toLowerCase();
}
