// One run of the reconciliation job, `Members.catchUp`.
//
// The job does its local work before it contacts Rollcall, so that an outage does not delay the
// callbacks. If webhooks are late, the job fetches their events, but applies only the
// deactivations. Applying other changes early could make the library skip late webhooks, because it
// ignores a webhook that is older than the account's last update.
import { findDirectory, sequenceOf } from '../customers/connect.js';
import { enrolNewMembers } from '../customers/enrolment.js';
import { catchUp, finishRemovals } from '../engine/catch-up.js';
import type { Engine } from '../engine/engine.js';
import { closeLeavers, leaversAfter } from '../engine/leavers.js';
import { ApiError, Unavailable } from '../errors.js';
import type { LoginRules } from '../logins/rules.js';
import { isCopyOf } from '../provisioning/copy.js';
import type { Account, Customer } from '../records.js';
import { keyOf } from '../rules/binding.js';
import type { Found, UserEvent } from '../rules/messages.js';
import { readDomains, type Domains } from '../storage/domains.js';
import { readGaps } from '../storage/gaps.js';
import { customerNames } from '../storage/store.js';
import { findOutdated, withdraw, type Outdated } from './announcements.js';
import { busyCustomers } from './busy.js';
import { Comparison } from './compare.js';
import { findPerson, hasLeft, isRestored, readEvents } from './directory.js';
import { deliverDisconnection, unacknowledgedCustomers } from './disconnection.js';
import { refreshDomains } from './domains.js';
import { hasRunRecently, noteRun } from './last-run.js';
import { mendGaps } from './missed.js';
import { findDue, findSkipped, repeatRename } from './renames.js';
import { readReport, type Reports, type StoredReport } from './report.js';
import { serveInTurn } from './turn.js';

const COMPARED_MEMBERS_PER_CALL = 5000;
const ASKED_CUSTOMERS_PER_CALL = 100;
const ASKING_MS_PER_CALL = 30_000;
const LEAVERS_PER_TRANSACTION = 100;
/** After this many unanswered requests in a row, a run skips the remaining requests of that kind. */
const UNANSWERED_MAX = 3;

export class Timer<C> {
  /**
   * Maps each customer checked in this run to the ids of its members who still need a user in the
   * directory.
   */
  readonly #unlisted = new Map<string, string[]>();
  /** The customers whose members could not be compared with their accounts in this run. */
  readonly #uncompared = new Set<string>();
  /**
   * Maps each customer that this run has looked up in Rollcall to its stored list of verified
   * domains. These lists are refreshed at the end of the run.
   */
  readonly #domains = new Map<string, Domains>();
  /** Maps each customer checked in this run to its members whose rename was skipped. */
  readonly #skipped = new Map<string, Account[]>();
  readonly #asked = new Set<string>();
  #unansweredReports = 0;
  #wasRefused = false;

  /** @param reports Collects the reports for Rollcall. It is null if the `report` option is off. */
  constructor(
    readonly engine: Engine<C>,
    readonly reports: Reports<C> | null,
    readonly rules: LoginRules<C> | null,
    readonly failed: (error: unknown, customer: string) => Promise<void>,
  ) {}

  /**
   * Reconciles all customers, or only one if the argument `number` gives its id. The argument is
   * ignored if no customer has a numeric id, because it is then probably a scheduler's counter.
   */
  serveAll(number: string | null): Promise<void> {
    const { engine } = this;
    return this.#attempt('', async () => {
      const customers = await engine.transaction(customerNames);
      if (number && customers.some((name) => /^\d+$/.test(name))) return this.serve(number);
      await serveInTurn(engine, 'last', customers, (name) => this.#compare(name));
      for await (const name of busyCustomers(engine, customers)) {
        await this.#attempt(name, () => catchUp(engine, name));
      }
      await this.#attempt('', () => noteRun(engine));
      await serveInTurn(engine, 'asked', customers, (name) => this.#ask(name));
      await this.#askOutOfTurn();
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
    await this.#attempt(name, async () => {
      const asksDeclined = !(await hasRunRecently(this.engine));
      await catchUp(this.engine, name, { asksDeclined });
      await finishRemovals(this.engine);
    });
    await this.#ask(name);
    await this.#refreshDomains();
    await this.#sendReports();
    if (this.reports) await this.#repeatDisconnections([name]);
  }

  async #compare(name: string): Promise<number> {
    let count = 0;
    this.#unlisted.set(name, []);
    this.#uncompared.add(name);
    await this.#attempt(name, async () => {
      const comparison = await Comparison.begin(this.engine, name);
      const members = await comparison.compareAll();
      this.#unlisted.set(name, comparison.findUnlisted(members));
      this.#skipped.set(name, findSkipped(members));
      this.#uncompared.delete(name);
      this.reports?.noteMembers(name, members);
      count = members.length;
    });
    return count / COMPARED_MEMBERS_PER_CALL;
  }

  async #ask(name: string): Promise<number> {
    this.#asked.add(name);
    const began = performance.now();
    await this.#attempt(name, () => this.#followDirectory(name));
    return Math.max(1 / ASKED_CUSTOMERS_PER_CALL, (performance.now() - began) / ASKING_MS_PER_CALL);
  }

  /**
   * Checks the directories of customers that still have leavers among their members. A run sends
   * reports only for the directories that it checks, and it might skip some. This extra
   * check gets the leavers reported now, because a later run may not notice them.
   */
  async #askOutOfTurn(): Promise<void> {
    let spent = 0;
    for (const name of this.reports?.withLeavers() ?? []) {
      if (spent < 1 && !this.#asked.has(name)) spent += await this.#ask(name);
    }
  }

  async #followDirectory(name: string): Promise<void> {
    const { engine } = this;
    const { customer, domains } = await engine.read(name, async (store) => ({
      customer: await store.customer(),
      domains: await readDomains(store),
    }));
    const { connected, live, sequence } = customer;
    if (!connected) return;
    const { newest, stored } = await this.#readNewest(name);
    if (newest === undefined) return; // The directory is missing.
    this.#domains.set(name, domains);
    const lacksEvents =
      newest > sequence || (newest === sequence && (await this.#mayHaveGaps(name)));
    if (lacksEvents || !live) await this.#reconcile(customer, newest, lacksEvents);
    // Send no report if this run could not check the customer's members. Also send none if the
    // library's sequence number is ahead of Rollcall's. The library then ignores new events as
    // outdated, so it may have missed a leaver.
    if (stored && newest >= sequence && !this.#uncompared.has(name)) {
      this.reports?.noteTurn({ name, stored, hasChanged: lacksEvents });
    }
    await this.#repeatRenames(name);
  }

  async #repeatRenames(name: string): Promise<void> {
    const { engine, rules } = this;
    const skipped = this.#skipped.get(name) ?? [];
    if (!rules || skipped.length === 0) return;
    for (const id of await findDue(engine, rules, name, skipped)) {
      await this.#attempt(name, () => repeatRename(engine, rules, name, id));
    }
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

  async #reconcile(customer: Customer, newest: number, lacksEvents: boolean): Promise<void> {
    const { engine } = this;
    const { name, live, sequence } = customer;
    // Check for the application's own changes to the members, unless this run has already done so.
    // The steps below need each member's current email and `keep` flag.
    if (!this.#unlisted.has(name)) await this.#compare(name);
    let outdated: Outdated[] = [];
    if (!lacksEvents) {
      await this.#attempt(name, async () => {
        outdated = await this.#findOutdated(name, false);
      });
      if (outdated.length === 0 && this.#unlisted.get(name)?.length === 0) return;
    }
    const directory = await findDirectory(engine.api, name);
    if (!directory) return;
    if (!(await engine.read(name, (store) => isCopyOf(store, directory.created)))) return;

    if (newest > sequence) await this.#closeLeaversAfter(name, sequence);
    if (lacksEvents && !isRestored(directory)) await mendGaps(engine, name, newest);
    if (directory.live || live) return;
    // Check again which members need a placeholder user in the directory. One of the lost events
    // may have been the deletion of a member's placeholder.
    if (lacksEvents && !this.#uncompared.has(name)) await this.#compare(name);
    if (!directory.was_live) {
      await this.#attempt(name, async () => {
        if (lacksEvents) outdated = await this.#findOutdated(name, true);
        await withdraw(engine, name, outdated);
      });
    }
    await enrolNewMembers(engine, name, this.#unlisted.get(name) ?? [], directory.was_live);
  }

  /**
   * Finds the placeholder users that are no longer needed.
   *
   * Several applications may follow one directory, and one may need a placeholder that another has
   * added. So only the application with the option `report` deletes placeholders.
   *
   * The search calls the `list` callback. It is skipped if this run has already failed to check the
   * customer's members, so that the same error is not reported twice.
   */
  async #findOutdated(name: string, lacksEvents: boolean): Promise<Outdated[]> {
    if (!this.reports || this.#uncompared.has(name)) return [];
    return findOutdated(this.engine, name, lacksEvents);
  }

  async #mayHaveGaps(name: string): Promise<boolean> {
    const { noted, mended } = await this.engine.read(name, readGaps);
    return noted.length > 0 || mended === null;
  }

  async #closeLeaversAfter(name: string, applied: number): Promise<void> {
    const types = ['user.deactivated', 'user.deleted'];
    const portion: UserEvent[] = [];
    const closePortion = async (): Promise<void> => {
      const leavers = await this.#confirm(name, leaversAfter(applied, portion.splice(0)));
      if (leavers.length === 0) return;
      await this.engine.write(name, (writer) => closeLeavers(writer, leavers), 'catch_up');
    };
    for await (const event of readEvents(this.engine.api, name, types, applied + 1)) {
      portion.push(event);
      if (portion.length === LEAVERS_PER_TRANSACTION) await closePortion();
    }
    await closePortion();
  }

  /** Returns the leavers who still have an active account, and have not rejoined since. */
  async #confirm(name: string, leavers: Found[]): Promise<Found[]> {
    const keys = new Map(leavers.map(({ user }) => [user.id, keyOf(user)]));
    const accounts = await this.engine.read(name, (store) =>
      store.accountsOfUsers([...keys.keys()]),
    );
    const gone = new Set<string>();
    for (const { open, user_id } of accounts) {
      if (!open || !user_id) continue;
      const key = keys.get(user_id) ?? null;
      if (hasLeft(await findPerson(this.engine.api, name, user_id, key))) gone.add(user_id);
    }
    const confirmed = leavers.filter(({ user }) => gone.has(user.id));
    return confirmed.map((one) => withLastDeparture(one, leavers));
  }

  /**
   * Fetches the customers' verified domains. This runs after leavers are removed, so that the
   * requests and any new accounts do not delay a removal.
   */
  async #refreshDomains(): Promise<void> {
    let unanswered = 0;
    for (const [name, known] of this.#domains) {
      await this.#attempt(name, async () => {
        try {
          await refreshDomains(this.engine, name, known);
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
    for (const turn of reports.due()) await this.#attempt(turn.name, () => reports.send(turn));
  }

  async #repeatDisconnections(names: string[]): Promise<void> {
    let unanswered = 0;
    for (const name of names) {
      await this.#attempt(name, async () => {
        const isDone = await deliverDisconnection(this.engine, name, { isRepeat: true });
        unanswered = isDone ? 0 : unanswered + 1;
      });
      if (unanswered === UNANSWERED_MAX) return;
    }
  }

  /**
   * Runs the work, and passes any error to the `failed` callback. If Rollcall rejects the API
   * token, every customer fails, so that error is reported only once.
   */
  async #attempt(name: string, work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      const isRefusal = error instanceof ApiError && [401, 403].includes(error.status);
      if (!isRefusal || !this.#wasRefused) await this.failed(error, name);
      this.#wasRefused ||= isRefusal;
    }
  }
}

/**
 * Returns the leaver with the sequence number of that person's last departure. There can be several
 * departures, because a deleted person may return as a new user and leave again. `leavers` is
 * sorted newest first.
 */
function withLastDeparture(leaver: Found, leavers: Found[]): Found {
  const key = keyOf(leaver.user);
  const last = leavers.find(({ user }) => key && keyOf(user) === key) ?? leaver;
  return { ...leaver, sequence: last.sequence };
}
