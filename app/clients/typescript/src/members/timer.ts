// One run of the reconciliation job, `Members.catchUp`.
//
// This module decides which customers a run serves, and for how long. visit.ts has the work for
// each.
//
// The job does its local work before it contacts Rollcall, so that an outage does not delay it. It
// then removes the leavers of all the customers that it serves. Only then does it apply their other
// events, copy whole directories, and send its reports.
import { sequenceOf } from '../customers/connect.js';
import { catchUp, finishRemovals } from '../engine/catch-up.js';
import type { Engine } from '../engine/engine.js';
import { Unavailable } from '../errors.js';
import type { LoginRules } from '../logins/rules.js';
import { readDomains, type Domains } from '../storage/domains.js';
import { NO_CUSTOMER } from '../storage/items.js';
import { customerNames } from '../storage/store.js';
import { customersWantingCopy } from '../storage/wanted-copy.js';
import { busyCustomers } from './busy.js';
import { deliverDisconnection, unacknowledgedCustomers } from './disconnection.js';
import { refreshDomains } from './domains.js';
import { Failures } from './failures.js';
import type { Failed } from './feed.js';
import { Hints } from './hints.js';
import { hasRunRecently, noteRun } from './last-run.js';
import { readReport, type Reports, type StoredReport } from './report.js';
import { serveInTurn, shuffled } from './turn.js';
import { CUSTOMER_MS, Visit } from './visit.js';

const COMPARED_MEMBERS_PER_CALL = 5000;
const ASKED_CUSTOMERS_PER_CALL = 100;
const ASKING_MS_PER_CALL = 30_000;
/** After this time, each remaining customer gets only one batch of its events. */
const EVENTS_MS_PER_CALL = 30_000;
const COPYING_MS_PER_CALL = 20_000;
/** After this many unanswered requests in a row, a run skips the remaining requests of that kind. */
const UNANSWERED_MAX = 3;

export class Timer<C> {
  readonly failures: Failures;
  readonly #visits = new Map<string, Visit<C>>();
  /** The customers that this run has tried to look up in Rollcall. */
  readonly #asked = new Set<string>();
  /** The customers for which that has failed, or for which the run had no time. */
  readonly #missed = new Set<string>();
  /**
   * Maps each customer that this run has looked up in Rollcall to its stored list of verified
   * domains. These lists are refreshed at the end of the run.
   */
  readonly #domains = new Map<string, Domains>();
  #unansweredReports = 0;

  /** @param reports Collects the reports for Rollcall. It is null if the `report` option is off. */
  constructor(
    readonly engine: Engine<C>,
    readonly reports: Reports<C> | null,
    readonly rules: LoginRules<C>,
    failed: Failed,
  ) {
    this.failures = new Failures(failed);
  }

  /**
   * Reconciles all customers, or only one if the argument `number` gives its id. The argument is
   * ignored if no customer has a numeric id, because it is then probably a scheduler's counter.
   */
  serveAll(number: string | null): Promise<void> {
    const { engine, failures } = this;
    return failures.attempt('', async () => {
      const customers = await engine.transaction(customerNames);
      if (number && customers.some((name) => /^\d+$/.test(name))) return this.serve(number);
      await serveInTurn(engine, 'last', customers, (name) => this.#compare(name));
      for await (const name of busyCustomers(engine, customers)) {
        await failures.attempt(name, () => catchUp(engine, name, { limitMs: CUSTOMER_MS }));
      }
      await failures.attempt('', () => noteRun(engine));
      await serveInTurn(engine, 'asked', customers, (name) => this.#ask(name));
      const hasReachedAll = this.#asked.size === customers.length;
      const hints = hasReachedAll ? null : await this.#askOthers(new Set(customers));
      await this.#follow();
      if (hints) await failures.attempt('', () => hints.save(this.#findUnfinished(hints)));
      await this.#refreshDomains();
      await this.#sendReports();
      if (!this.reports) return;
      await this.#repeatDisconnections(await engine.transaction(unacknowledgedCustomers));
    });
  }

  /**
   * Reconciles one customer. Applications call this after each accepted invitation, so it must be
   * cheap. It normally does not retry the people whom `create` declined, and leaves them to the
   * scheduled job. It retries them only if that job has not run recently.
   */
  async serve(name: string): Promise<void> {
    await this.#compare(name);
    await this.failures.attempt(name, async () => {
      const asksDeclined = !(await hasRunRecently(this.engine));
      await catchUp(this.engine, name, { asksDeclined });
      await finishRemovals(this.engine);
    });
    await this.#ask(name);
    await this.#follow();
    await this.#refreshDomains();
    await this.#sendReports();
    if (this.reports) await this.#repeatDisconnections([name]);
  }

  #visitOf(name: string): Visit<C> {
    const visit = this.#visits.get(name) ?? new Visit(this, name);
    this.#visits.set(name, visit);
    return visit;
  }

  async #compare(name: string): Promise<number> {
    return (await this.#visitOf(name).compare()) / COMPARED_MEMBERS_PER_CALL;
  }

  async #ask(name: string): Promise<number> {
    this.#asked.add(name);
    this.#missed.add(name);
    const began = performance.now();
    await this.failures.attempt(name, async () => {
      await this.#lookUp(name);
      this.#missed.delete(name);
    });
    return Math.max(1 / ASKED_CUSTOMERS_PER_CALL, (performance.now() - began) / ASKING_MS_PER_CALL);
  }

  async #lookUp(name: string): Promise<void> {
    const { customer, domains } = await this.engine.read(name, async (store) => ({
      customer: await store.customer(),
      domains: await readDomains(store),
    }));
    if (!customer.connected) return;
    const { newest, stored } = await this.#readNewest(name);
    if (newest === undefined) return; // The directory is missing.
    this.#domains.set(name, domains);
    await this.#visitOf(name).begin(customer, newest, stored);
  }

  /** Returns the directory's sequence number and the stored report, usually in one request. */
  async #readNewest(name: string): Promise<{ newest?: number; stored?: StoredReport }> {
    const { api } = this.engine;
    const asks = this.reports && this.#unansweredReports < UNANSWERED_MAX;
    const stored = asks && (await readReport(api, name));
    if (stored) {
      this.#unansweredReports = 0;
      return { newest: stored.newest, stored };
    }
    this.#unansweredReports += 1;
    const newest = await sequenceOf(api.hasty(), name);
    // Undo the increment if the directory does not exist. Otherwise a few missing directories would
    // stop this run from fetching the other customers' reports.
    if (newest === undefined) this.#unansweredReports -= 1;
    return { newest };
  }

  /** Looks up the customers that must not wait for their turn. */
  async #askOthers(customers: Set<string>): Promise<Hints<C>> {
    const { engine } = this;
    const hints = await Hints.load(engine);
    await this.failures.attempt('', () => hints.read());
    const deadline = performance.now() + ASKING_MS_PER_CALL;
    for (const [name, sequence] of hints.customers) {
      if (!customers.has(name) || this.#visitOf(name).newest >= sequence) continue;
      if (performance.now() < deadline && !this.#missed.has(name)) await this.#ask(name);
      else this.#missed.add(name);
    }
    const uncopied = await engine.read(NO_CUSTOMER, ({ sql }) => customersWantingCopy(sql));
    // A run reports only on the directories that it looks up, and a later run may not notice the
    // leavers or the changes that this one has found among the members.
    const urgent = this.reports?.urgent() ?? [];
    const unsure = this.#select((visit) => visit.isUnsure).map(({ name }) => name);
    let spent = 0;
    for (const name of [...urgent, ...unsure, ...uncopied]) {
      if (spent < 1 && !this.#asked.has(name)) spent += await this.#ask(name);
    }
    return hints;
  }

  /** Returns the customers to serve in the next run, beginning with those not yet tried. */
  #findUnfinished(hints: Hints<C>): string[] {
    const missed = [...hints.customers.keys()].filter((name) => this.#missed.has(name));
    const behind = this.#select((visit) => visit.isBehind).map(({ name }) => name);
    return [...new Set([...missed.filter((name) => !this.#asked.has(name)), ...missed, ...behind])];
  }

  /** Applies the events, beginning with the shortest backlog, and then makes the copies. */
  async #follow(): Promise<void> {
    const behind = this.#select((visit) => visit.isBehind);
    const eventsEnd = performance.now() + EVENTS_MS_PER_CALL;
    for (const visit of behind.sort((first, second) => first.lag - second.lag)) {
      await this.failures.attempt(visit.name, () => visit.follow(eventsEnd, { mayCopy: false }));
    }
    // The order is random, so that a large directory cannot starve the others.
    const copiesEnd = performance.now() + COPYING_MS_PER_CALL;
    for (const visit of shuffled(behind.filter((one) => one.awaitsCopy))) {
      if (performance.now() >= copiesEnd) return;
      await this.failures.attempt(visit.name, () => visit.follow(copiesEnd, { mayCopy: true }));
    }
  }

  #select(matches: (visit: Visit<C>) => boolean): Visit<C>[] {
    return [...this.#visits.values()].filter(matches);
  }

  /**
   * Fetches the customers' verified domains. This runs after leavers are removed, so that the
   * requests and any new accounts do not delay a removal.
   */
  async #refreshDomains(): Promise<void> {
    let unanswered = 0;
    for (const [name, known] of this.#domains) {
      await this.failures.attempt(name, async () => {
        try {
          const hasChanged = await refreshDomains(this.engine, name, known, CUSTOMER_MS);
          if (hasChanged) this.reports?.noteChange(name);
          unanswered = 0;
        } catch (error) {
          if (error instanceof Unavailable) unanswered += 1;
          throw error;
        }
      });
      if (unanswered === UNANSWERED_MAX) return;
    }
  }

  async #sendReports(): Promise<void> {
    const { reports } = this;
    if (!reports) return;
    for (const turn of reports.due()) {
      await this.failures.attempt(turn.name, () => reports.send(turn));
    }
  }

  async #repeatDisconnections(names: string[]): Promise<void> {
    let unanswered = 0;
    for (const name of names) {
      await this.failures.attempt(name, async () => {
        const isDone = await deliverDisconnection(this.engine, name, { isRepeat: true });
        unanswered = isDone ? 0 : unanswered + 1;
      });
      if (unanswered === UNANSWERED_MAX) return;
    }
  }
}
