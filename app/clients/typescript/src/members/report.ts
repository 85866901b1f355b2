// Tells Rollcall whether a customer's leavers have been removed from the application.
//
// The reconciliation job first reads the directory's latest sequence number, and then removes the
// leavers. Its report therefore covers all events up to that number. Reports are sent at the end of
// the run, so that listing one customer's directory does not delay another customer's removals. A
// failed request is ignored, because Rollcall itself warns when a report is missing. Only the
// refusal of a second application's report is an error, because the vendor must then switch one off.
import type { Directory } from '../customers/connect.js';
import type { Engine } from '../engine/engine.js';
import { Unavailable } from '../errors.js';
import { pathOf, type Api } from '../http/api.js';
import { isCopyOf } from '../provisioning/copy.js';
import type { Account } from '../records.js';
import type { Found } from '../rules/messages.js';
import { Items } from '../storage/items.js';
import { isMember, type Pair } from '../storage/rows.js';
import { readWantedCopy } from '../storage/wanted-copy.js';
import { Comparison } from './compare.js';
import { isRestored, listPeople } from './directory.js';
import { deliverDisconnection, isOtherApplication, noteDisconnection } from './disconnection.js';
import { findTiedLeavers } from './ties.js';
import { shuffled } from './turn.js';

/** Limits a run's time for preparing and sending reports, so that the next run is not delayed. */
const REPORTING_MS_PER_CALL = 60_000;
/**
 * Once a run has recounted this many members for its reports, it skips the customers whose
 * directories have not changed.
 */
const RECOUNTED_MEMBERS_PER_CALL = 5000;

/**
 * The application's last report, as Rollcall returns it. `newest` is the directory's latest
 * sequence number. The other fields are null until a connected application has sent a report.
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
   * The user ids of members whose accounts store no external ID. The provider may have provisioned
   * them anyway, because an account omits an external ID that equals the userName or email.
   */
  doubtful: string[];
};

/**
 * A customer whose report is queued. `hasChanged` is true if its members may have changed since
 * they were counted.
 */
type Turn = { name: string; stored: StoredReport; hasChanged: boolean };

/** Collects and sends the reports of removed leavers during one run of `catchUp`. */
export class Reports<C> {
  readonly #turns = new Map<string, Turn>();
  readonly #tallies = new Map<string, Tally>();
  #recounted = 0;
  #deadline = 0;

  constructor(readonly engine: Engine<C>) {}

  /** Counts the members, so that the report can be skipped if the counts are unchanged. */
  noteMembers(name: string, members: Pair[]): void {
    this.#tallies.set(name, tallyOf(members));
  }

  /** Returns the customers that still have a leaver in the application's table of members. */
  withLeavers(): string[] {
    return [...this.#tallies].filter(([, tally]) => tally.remaining > 0).map(([name]) => name);
  }

  noteTurn(turn: Turn): void {
    this.#turns.set(turn.name, turn);
  }

  /**
   * Yields the queued customers until the time limit is reached. The order is random, so that a
   * slow one cannot starve the others. Reports that require listing the whole directory come last.
   */
  *due(): Generator<Turn> {
    this.#deadline = performance.now() + REPORTING_MS_PER_CALL;
    const turns = shuffled(this.#turns.values());
    const quick = turns.filter(({ stored }) => !needsList(stored));
    const slow = turns.filter(({ stored }) => needsList(stored));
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
    // Check the application's members only after the slow listing of the directory, because the
    // application may have invited a leaver again in the meantime.
    const comparison = await Comparison.begin(engine, name);
    const members = await comparison.compareWithDirectory();
    this.#recounted += members.length;
    let others = members;
    if (people) {
      const tied = await findTiedLeavers(engine, name, members, people, stored.newest);
      others = withoutMissed(members, people, stored.newest).filter(({ id }) => !tied.has(id));
    }
    const counts = await this.#count(name, tallyOf(others));
    counts.remaining += members.length - others.length;
    if (isStored(counts, stored) || !comparison.customer.connected) return;
    if (!(await this.#isConnected(name)) || !(await this.#isFollowed(name))) return;
    const report = { connected: true, sequence: stored.newest, ...counts };
    await putReport(engine.api, name, report);
    // A concurrent `disconnect` may have told Rollcall that the customer is disconnected. The
    // request above may have overwritten that message, so send it again.
    if (await this.#isConnected(name)) return;
    await engine.transaction((sql) => noteDisconnection(sql, name));
    await deliverDisconnection(engine, name, { isRepeat: false });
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

  /**
   * Returns true if Rollcall's list of this customer's users is reliable enough for a report.
   * Returns false if the directory is unreachable, was recreated, or was restored from a backup.
   * The same holds while the job has yet to copy it.
   */
  async #isFollowed(name: string): Promise<boolean> {
    const directory = await this.engine.api.tryRequest<Directory>('GET', pathOf(name));
    if (!directory || isRestored(directory)) return false;
    return this.engine.read(
      name,
      async (store) => (await isCopyOf(store, directory.created)) && !(await readWantedCopy(store)),
    );
  }
}

/** Fetches the application's last report from Rollcall. Returns null after any failure. */
export async function readReport(api: Api, name: string): Promise<StoredReport | null> {
  const stored = await api.tryRequest<StoredReport>('GET', `${pathOf(name)}/report`);
  return Number.isInteger(stored?.newest) ? stored : null;
}

async function putReport(api: Api, name: string, report: object): Promise<void> {
  try {
    await api.hasty().request('PUT', `${pathOf(name)}/report`, report);
  } catch (error) {
    if (isOtherApplication(error)) throw error;
  }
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
    // The report covers only the events up to the sequence number `newest`. If a later event shows
    // the person as active, do not count the person as a leaver.
    if (!account.user_id || !isMember(account) || account.stamp > newest) return false;
    return !people.has(account.user_id) && !(account.user_key && keys.has(account.user_key));
  };
  return members.filter(({ account }) => !account || !hasLeft(account));
}
