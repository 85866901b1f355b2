// What one run of the reconciliation job does for one customer.
//
// The steps are separate methods, because the run takes each step for all customers before the
// next. So one customer's backlog does not delay another's leavers.
import { findDirectory, sequenceOf, type Directory } from '../customers/connect.js';
import { enrolNewMembers } from '../customers/enrolment.js';
import { catchUp } from '../engine/catch-up.js';
import type { Engine } from '../engine/engine.js';
import type { LoginRules } from '../logins/rules.js';
import { isCopyOf } from '../provisioning/copy.js';
import type { Account, Customer } from '../records.js';
import type { Found } from '../rules/messages.js';
import { needMending, readGaps } from '../storage/gaps.js';
import { readWantedCopy } from '../storage/wanted-copy.js';
import { findOutdated, withdraw, type Outdated } from './announcements.js';
import { Comparison } from './compare.js';
import { removeLeaversAfter } from './departures.js';
import { isRestored } from './directory.js';
import type { Failures } from './failures.js';
import { applyEvents, applyWebhook, type Deliver, type Failed } from './feed.js';
import { mendGaps } from './missed.js';
import { findDue, findSkipped, repeatRename } from './renames.js';
import type { Reports, StoredReport } from './report.js';
import { copyDirectory } from './snapshot.js';

/**
 * The most time that a run spends on one customer's events and copy. The same limit holds for the
 * work that earlier runs, or a newly verified domain, have queued.
 */
export const CUSTOMER_MS = 20_000;

/** What the visits of one run share. `reports` is null if the option `report` is off. */
export type Run<C> = {
  engine: Engine<C>;
  rules: LoginRules<C>;
  reports: Reports<C> | null;
  failures: Failures;
};

export class Visit<C> {
  /** The directory's sequence number when this run looked it up. */
  newest = -1;
  /** The number of events that were not applied at that time. */
  lag = 0;
  /** True while the customer lacks events or a copy that the job may apply. */
  isBehind = false;
  /** True if only a copy of the directory is left to do. */
  awaitsCopy = false;
  /** True if only Rollcall can tell whether an unmatched member has left. */
  isUnsure = false;
  #storedReport: StoredReport | undefined;
  #leftMs = CUSTOMER_MS;
  #isCompared = false;
  /** After a failed comparison the run tries no other, so that the error is reported once. */
  #hasFailed = false;
  /** The ids of the members who still need a user in the directory. */
  #unlisted: string[] = [];
  /** The members whose rename was skipped. */
  #skipped: Account[] = [];

  constructor(
    readonly run: Run<C>,
    readonly name: string,
  ) {}

  /**
   * Records the application's changes to the members, and returns the number of members. With
   * `leavers`, even if there are none, it may ask Rollcall about unmatched members.
   */
  async compare(leavers?: Found[]): Promise<number> {
    this.#isCompared = true;
    if (this.#hasFailed) return 0;
    try {
      const comparison = await Comparison.begin(this.run.engine, this.name);
      const members = await (leavers
        ? comparison.compareWithDirectory(leavers)
        : comparison.compareAll());
      this.#unlisted = comparison.findUnlisted(members);
      this.#skipped = findSkipped(members);
      this.isUnsure = comparison.isUnsure;
      this.run.reports?.noteMembers(this.name, members, comparison);
      return members.length;
    } catch (error) {
      await this.#reportComparison(error, this.name);
      return 0;
    }
  }

  /** Removes the leavers. If the customer lacks nothing, it also finishes the visit. */
  async begin(customer: Customer, newest: number, storedReport?: StoredReport): Promise<void> {
    const lag = newest - customer.sequence;
    this.newest = newest;
    this.lag = lag;
    // If the library's sequence number is ahead of Rollcall's, it ignores new events as outdated.
    // It may then have missed a leaver, and sends no report.
    this.#storedReport = lag >= 0 ? storedReport : undefined;
    const isBehind = lag > 0 || (lag === 0 && (await this.#isIncomplete()));
    // The steps below need each member's current email and `keep` flag.
    if (!this.#isCompared && (isBehind || !customer.live)) await this.compare();
    if (!isBehind) return this.#finish(customer, { hasChanged: false });
    const directory = await this.#findDirectory();
    if (!directory) return;
    const { engine } = this.run;
    const leavers = lag > 0 ? await removeLeaversAfter(engine, this.name, customer.sequence) : [];
    if (leavers.length > 0 || this.isUnsure) await this.compare(leavers);
    // A backup may show leavers as active, so the job adds nobody until it has been reviewed.
    this.isBehind = !isRestored(directory);
  }

  /** Applies the events that no webhook has brought, and if allowed makes a wanted copy. */
  async follow(until: number, { mayCopy }: { mayCopy: boolean }): Promise<void> {
    const { name } = this;
    const { engine } = this.run;
    const began = performance.now();
    if (this.#leftMs <= 0) return;
    const deadline = Math.min(until, began + this.#leftMs);
    // Ask again, because the other customers may have taken a while.
    const newest = await sequenceOf(engine.api, name);
    const directory = await this.#findDirectory();
    if (newest === undefined || !directory || isRestored(directory)) {
      this.isBehind = false;
      return;
    }
    const hasEvents = await applyEvents(engine, name, this.#deliver, { newest, deadline });
    await mendGaps(engine, name);
    if (hasEvents && mayCopy) await copyDirectory(engine, name, this.#deliver, deadline);
    await catchUp(engine, name, { asksDeclined: false, limitMs: deadline - performance.now() });
    this.#leftMs -= performance.now() - began;
    await this.compare([]);
    this.awaitsCopy = hasEvents && (await this.#isIncomplete());
    if (!hasEvents || this.awaitsCopy) return;
    this.isBehind = false;
    const customer = await engine.read(name, (store) => store.customer());
    await this.#finish(customer, { hasChanged: true });
  }

  /** Does the work that needs an up-to-date copy of the directory. */
  async #finish({ name, live }: Customer, { hasChanged }: { hasChanged: boolean }): Promise<void> {
    const { engine, rules, reports, failures } = this.run;
    const stored = this.#storedReport;
    if (this.isUnsure && !hasChanged) await this.compare([]);
    if (!live && !this.#hasFailed) await this.#updatePlaceholders();
    if (stored && !this.#hasFailed) reports?.noteTurn({ name, stored, hasChanged });
    if (this.#skipped.length === 0) return;
    for (const id of await findDue(engine, rules, name, this.#skipped)) {
      await failures.attempt(name, () => repeatRename(engine, rules, name, id));
    }
  }

  /**
   * Keeps the rehearsal's list of who loses access true.
   *
   * Several applications may follow one directory, and one may need a placeholder that another has
   * added. So only the application with the option `report` deletes placeholders.
   */
  async #updatePlaceholders(): Promise<void> {
    const { name } = this;
    const { engine, reports, failures } = this.run;
    let outdated: Outdated[] = [];
    if (reports) {
      await failures.attempt(name, async () => {
        outdated = await findOutdated(engine, name);
      });
    }
    if (outdated.length === 0 && this.#unlisted.length === 0) return;
    const directory = await this.#findDirectory();
    if (!directory || directory.live || isRestored(directory)) return;
    if (!directory.was_live) await failures.attempt(name, () => withdraw(engine, name, outdated));
    await enrolNewMembers(engine, name, this.#unlisted, directory.was_live);
  }

  #isIncomplete(): Promise<boolean> {
    return this.run.engine.read(
      this.name,
      async (store) => needMending(await readGaps(store)) || (await readWantedCopy(store)) !== null,
    );
  }

  /** Returns null if the directory is missing or was replaced. Neither removes anybody. */
  async #findDirectory(): Promise<Directory | null> {
    const { engine } = this.run;
    const directory = await findDirectory(engine.api, this.name);
    if (!directory) return null;
    const isSame = await engine.read(this.name, (store) => isCopyOf(store, directory.created));
    return isSame ? directory : null;
  }

  readonly #deliver: Deliver = (webhook) =>
    applyWebhook(this.run.engine, this.#reportComparison, webhook);

  readonly #reportComparison: Failed = async (error, name) => {
    if (!this.#hasFailed) await this.run.failures.report(error, name);
    this.#hasFailed = true;
  };
}
