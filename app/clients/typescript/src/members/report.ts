// Tells Rollcall whether a customer's leavers have been removed from the application.
//
// The job reads the stored report before it removes leavers, so its counts cover all events up to
// that report's `newest`. It sends the counts at the end of its run, so that listing one customer's
// directory does not delay another customer's removals. A failed request is ignored, because
// Rollcall itself warns when a confirmation is missing.
import type { Directory } from '../customers/connect.js';
import type { Engine } from '../engine/engine.js';
import { Unavailable } from '../errors.js';
import { pathOf, type Api } from '../http/api.js';
import { isCopyOf } from '../provisioning/copy.js';
import type { Account } from '../records.js';
import type { Found } from '../rules/messages.js';
import { Items } from '../storage/items.js';
import { isMember, type Pair } from '../storage/rows.js';
import { Comparison } from './compare.js';
import { isRestored, listPeople } from './directory.js';

/** The time limit for all reports of one run, because a long run delays the next run's removals. */
const REPORTING_MS_PER_CALL = 60_000;
/** Once a run has recounted this many members, it skips customers with unchanged directories. */
const RECOUNTED_MEMBERS_PER_CALL = 5000;

/**
 * The report that Rollcall has stored. Until a connected application has sent one, only `newest` is
 * a number.
 */
export type StoredReport = {
  newest: number;
  sequence: number | null;
  remaining: number | null;
  unmanaged: number | null;
};

type Counts = { remaining: number; unmanaged: number };

/** The counts of a customer's members, according to the local tables. */
type Tally = {
  remaining: number;
  withoutUser: number;
  /**
   * The user ids of accounts that store no external ID. Either the user has no external ID, or it
   * equals the userName or email.
   */
  doubtful: string[];
};

/** A customer that this run has reconciled. If `hasChanged` is true, its counts may be outdated. */
type Turn = { name: string; stored: StoredReport; hasChanged: boolean };

/** The reports of one call of `catchUp`. */
export class Reports<C> {
  readonly #turns: Turn[] = [];
  readonly #tallies = new Map<string, Tally>();
  #recounted = 0;
  #deadline = 0;

  constructor(readonly engine: Engine<C>) {}

  /** Stores the counts of a comparison. They are used only to decide that no report is needed. */
  noteMembers(name: string, members: Pair[]): void {
    this.#tallies.set(name, tallyOf(members));
  }

  /** Returns the customers whose comparison has found a leaver who is still a member. */
  withLeavers(): string[] {
    return [...this.#tallies].filter(([, tally]) => tally.remaining > 0).map(([name]) => name);
  }

  /** Queues a report at a random position, so that a slow customer cannot starve the others. */
  noteTurn(turn: Turn): void {
    this.#turns.splice(Math.floor(Math.random() * (this.#turns.length + 1)), 0, turn);
  }

  /**
   * Yields the queued customers until the time limit is reached. Customers whose directories need
   * not be listed come first.
   */
  *due(): Generator<Turn> {
    this.#deadline = performance.now() + REPORTING_MS_PER_CALL;
    const quick = this.#turns.filter(({ stored }) => !needsList(stored));
    const slow = this.#turns.filter(({ stored }) => needsList(stored));
    for (const turn of [...quick, ...slow]) {
      if (performance.now() < this.#deadline) yield turn;
    }
  }

  async send(turn: Turn): Promise<void> {
    const { engine } = this;
    const { name, stored } = turn;
    let people = null;
    if (needsList(stored)) {
      people = await this.#list(name);
      if (!people) return;
    } else if (await this.#canSkip(turn)) {
      return;
    }
    // Compare the members after listing the directory, because a leaver may have been invited again
    // meanwhile.
    const comparison = await Comparison.begin(engine, name);
    const members = await comparison.compareAll();
    this.#recounted += members.length;
    const others = people ? withoutMissed(members, people, stored.newest) : members;
    const counts = await this.#count(name, tallyOf(others));
    counts.remaining += members.length - others.length;
    if (isStored(counts, stored) || !comparison.customer.connected) return;
    if (!(await this.#isConnected(name)) || !(await this.#isFollowed(name))) return;
    const report = { connected: true, sequence: stored.newest, ...counts };
    await engine.api.tryRequest('PUT', `${pathOf(name)}/report`, report);
    // Check again, because this report may have overwritten the report of a concurrent
    // `disconnect`.
    if (!(await this.#isConnected(name))) await reportDisconnection(engine.api, name);
  }

  async #canSkip({ name, stored, hasChanged }: Turn): Promise<boolean> {
    if (hasChanged) return false;
    const tally = this.#tallies.get(name);
    if (tally) return isStored(await this.#count(name, tally), stored);
    return this.#recounted >= RECOUNTED_MEMBERS_PER_CALL;
  }

  /** Returns the directory's active people, or null if the list is incomplete. */
  async #list(name: string): Promise<Map<string, Found> | null> {
    const get = <T>(path: string): Promise<T> => {
      const leftMs = this.#deadline - performance.now();
      if (leftMs <= 0) throw new Unavailable('The time for reports is used up.');
      return this.engine.api.once(leftMs).request('GET', pathOf(name) + path);
    };
    if (!(await this.#isFollowed(name))) return null;
    const people = new Map<string, Found>();
    try {
      await listPeople(get, people);
      return people;
    } catch {
      return null;
    }
  }

  async #count(name: string, { remaining, withoutUser, doubtful }: Tally): Promise<Counts> {
    if (doubtful.length === 0) return { remaining, unmanaged: withoutUser };
    const copied = await this.engine.read(name, async (store) => {
      const users = new Items<C, Found>(store, 'user');
      await users.load(doubtful);
      return Promise.all(doubtful.map((id) => users.get(id)));
    });
    const unassigned = copied.filter((person) => !person?.user.externalId);
    return { remaining, unmanaged: withoutUser + unassigned.length };
  }

  #isConnected(name: string): Promise<boolean> {
    return this.engine.read(name, async (store) => (await store.customer()).connected);
  }

  /** Returns false for a replaced or restored directory, which cannot show who has left. */
  async #isFollowed(name: string): Promise<boolean> {
    const directory = await this.engine.api.tryRequest<Directory>('GET', pathOf(name));
    if (!directory || isRestored(directory)) return false;
    return this.engine.read(name, (store) => isCopyOf(store, directory.created));
  }
}

/** Returns null after any failure, such as the 404 of a server before 0.11.0. */
export async function readReport(api: Api, name: string): Promise<StoredReport | null> {
  const stored = await api.tryRequest<StoredReport>('GET', `${pathOf(name)}/report`);
  return Number.isInteger(stored?.newest) ? stored : null;
}

export async function reportDisconnection(api: Api, name: string): Promise<void> {
  await api.tryRequest('PUT', `${pathOf(name)}/report`, { connected: false });
}

function needsList({ sequence, newest, remaining }: StoredReport): boolean {
  return sequence !== newest || Boolean(remaining);
}

function isStored({ remaining, unmanaged }: Counts, stored: StoredReport): boolean {
  if (stored.sequence !== stored.newest) return false;
  return stored.remaining === remaining && stored.unmanaged === unmanaged;
}

function tallyOf(members: Pair[]): Tally {
  const tally: Tally = { remaining: 0, withoutUser: 0, doubtful: [] };
  for (const { account } of members) {
    if (account && !isMember(account)) tally.remaining += 1;
    else if (!account?.user_id) tally.withoutUser += 1;
    else if (!account.user_key) tally.doubtful.push(account.user_id);
  }
  return tally;
}

/** Filters out the members who have left the directory but still have active accounts. */
function withoutMissed(members: Pair[], people: Map<string, Found>, newest: number): Pair[] {
  const keys = new Set([...people.values()].map(({ user }) => user.externalId));
  const hasLeft = (account: Account): boolean => {
    // An account that was updated after `newest` does not count as a leaver, because the person was
    // still active after all events that the report covers.
    if (!account.user_id || !isMember(account) || account.stamp > newest) return false;
    return !people.has(account.user_id) && !(account.user_key && keys.has(account.user_key));
  };
  return members.filter(({ account }) => !account || !hasLeft(account));
}
