// Tells Rollcall whether a customer's leavers have been removed, and who is kept out.
//
// The reconciliation job first reads the directory's latest sequence number, and then removes the
// leavers. Its report therefore covers all events up to that number. Reports are sent at the end of
// the run, so that listing one customer's directory does not delay another customer's removals. A
// failed request is ignored, because Rollcall itself warns when a report is missing. Only the
// refusal of a second application's report is an error, because the vendor must then switch one off.
import { isDeepStrictEqual } from 'node:util';
import type { Directory } from '../customers/connect.js';
import type { Engine } from '../engine/engine.js';
import { Unavailable } from '../errors.js';
import { pathOf, type Api } from '../http/api.js';
import type { LoginRules } from '../logins/rules.js';
import { isCopyOf } from '../provisioning/copy.js';
import type { Account } from '../records.js';
import type { Found } from '../rules/messages.js';
import { pendingBacklogs } from '../storage/backlog.js';
import { Items } from '../storage/items.js';
import { isMember, type Pair } from '../storage/rows.js';
import { readWantedCopy } from '../storage/wanted-copy.js';
import { Comparison } from './compare.js';
import { isRestored, listPeople } from './directory.js';
import { deliverDisconnection, isOtherApplication, noteDisconnection } from './disconnection.js';
import { findUsersOf, readOutsiders, storedRoll, withLeavers, type Roll } from './roll.js';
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
 * A waiting person's reason can change unnoticed, as when the customer buys a seat. Finding out
 * takes a search for each such person, so the job does that only in one of this many minutes. The
 * number is prime, so that a customer whose turn comes every few minutes meets that minute.
 */
const REVIEW_MINUTES = 11;

/**
 * The application's last report, as Rollcall returns it. `newest` is the directory's latest
 * sequence number. The other fields are null until a connected application has sent a report.
 */
export type StoredReport = Partial<Roll> & {
  newest: number;
  received: string | null;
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
  readonly #changed = new Set<string>();
  readonly #withholding = new Set<string>();
  #recounted = 0;
  #deadline = 0;

  constructor(
    readonly engine: Engine<C>,
    readonly rules: LoginRules<C>,
  ) {}

  /** Counts the members, so that the report can be skipped if the counts are unchanged. */
  noteMembers(name: string, members: Pair[], comparison: Comparison<C>): void {
    this.#tallies.set(name, tallyOf(members));
    if (comparison.hasRecorded) this.noteChange(name);
    if (comparison.hasWithheld) this.#withholding.add(name);
  }

  /** Notes that this run has changed something that decides who waits. */
  noteChange(name: string): void {
    this.#changed.add(name);
  }

  /** Returns the customers that still have a leaver as a member, and then the changed ones. */
  urgent(): string[] {
    const remaining = [...this.#tallies].filter(([, tally]) => tally.remaining > 0);
    return [...remaining.map(([name]) => name), ...this.#changed];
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
    if (!comparison.customer.connected) return;
    const staying = new Set(others.filter((one) => !isLeaver(one)));
    const leavers = members.filter((one) => !staying.has(one));
    const userIds = await findUsersOf(engine, name, leavers);
    const last = storedRoll(stored);
    let outsiders = last;
    try {
      outsiders = await readOutsiders(engine, this.rules, name);
    } finally {
      // If the store fails to say why people wait, the removals are still confirmed.
      const roll = withLeavers(outsiders, userIds, counts.remaining);
      if (!isStored(counts, stored) || !isDeepStrictEqual(roll, last)) {
        await this.#deliver(name, { connected: true, sequence: stored.newest, ...counts, ...roll });
      }
    }
  }

  async #deliver(name: string, report: object): Promise<void> {
    const { engine } = this;
    if (!(await this.#isConnected(name)) || !(await this.#isFollowed(name))) return;
    await putReport(engine.api, name, report);
    // A concurrent `disconnect` may have told Rollcall that the customer is disconnected. The
    // request above may have overwritten that message, so send it again.
    if (await this.#isConnected(name)) return;
    await engine.transaction((sql) => noteDisconnection(sql, name));
    await deliverDisconnection(engine, name, { isRepeat: false });
  }

  async #canSkip({ name, stored, hasChanged }: Turn): Promise<boolean> {
    const reasons = Object.keys(stored.totals ?? {});
    if (hasChanged || this.#changed.has(name) || reasons.includes('pending')) return false;
    if (isTimeToReview(stored) && (reasons.length > 0 || (await this.#hasOutsiders(name)))) {
      return false;
    }
    const tally = this.#tallies.get(name);
    if (tally) return isStored(await this.#count(name, tally), stored);
    return this.#recounted >= RECOUNTED_MEMBERS_PER_CALL;
  }

  /** A report from before an upgrade lists nobody, so only the local tables can tell. */
  async #hasOutsiders(name: string): Promise<boolean> {
    if (this.#withholding.has(name)) return true;
    const backlogs = await this.engine.read(name, (store) => pendingBacklogs(store, ['declined']));
    return backlogs.length > 0;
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

function isTimeToReview({ received }: StoredReport): boolean {
  const ageMs = Math.abs(Date.now() - Date.parse(received ?? ''));
  return Math.floor(ageMs / 60_000) % REVIEW_MINUTES === REVIEW_MINUTES - 1;
}

function isLeaver({ account }: Pair): boolean {
  return Boolean(account && !isMember(account));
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
