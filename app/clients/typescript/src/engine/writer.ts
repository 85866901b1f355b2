// Saves changed accounts, and runs their callbacks, while the customer is locked.
import { isDeepStrictEqual } from 'node:util';
import { keepsCopy, type Options } from '../options.js';
import { Copy } from '../provisioning/copy.js';
import type { Account, Customer, Outcome, Step } from '../records.js';
import { decide } from '../rules/decide.js';
import { newAccount } from '../rules/records.js';
import { markUnfinished } from '../storage/backlog.js';
import { isMember, readPairs, type Pair } from '../storage/rows.js';
import { concernsEverybody, loadScope } from '../storage/scope.js';
import type { Store } from '../storage/store.js';
import { Callbacks, type Origin } from './callbacks.js';
import { create, vacate } from './creation.js';
import { SurveyNotes, isFromOlderRelease } from './survey.js';
import { newTicket } from './tickets.js';

/**
 * How long a webhook that affects all accounts may run callbacks before it postpones the rest. The
 * limit is generous, because a leaver keeps access until the callbacks have run. It does not apply
 * with the option `tickets`, which ends sessions without a callback.
 */
const REMOVING_MS = 10_000;

export class Writer<C> {
  /** The local copy of the directory's users and groups, if the options need one. */
  readonly copy?: Copy<C>;
  readonly survey = new SurveyNotes();
  /**
   * The ids of accounts that were just deactivated or reactivated (only for the class `Members`).
   * `checkRows` verifies that the application's table reflects each change.
   */
  readonly unchecked = new Set<string>();
  readonly #callbacks: Callbacks<C>;
  /** The customer's record as it is stored in the database. */
  #stored: Customer;
  /** The ids of accounts whose `changed` has failed in this transaction. */
  readonly #failed = new Set<string>();

  private constructor(
    readonly app: Options<C>,
    readonly store: Store<C>,
    public customer: Customer,
    readonly origin: Origin,
  ) {
    this.#callbacks = new Callbacks(app, store, origin);
    if (keepsCopy(app)) this.copy = new Copy(store, this.#callbacks, () => this.customer.connected);
    this.#stored = customer;
  }

  /** Locks the customer until the transaction ends, and runs the work. */
  static async run<C, T>(
    app: Options<C>,
    store: Store<C>,
    origin: Origin,
    work: (writer: Writer<C>) => Promise<T>,
  ): Promise<T> {
    const willSave = origin === 'webhook'; // Nearly every webhook advances the sequence number.
    const writer = new Writer(app, store, await store.lockCustomer(willSave), origin);
    if (isFromOlderRelease(writer.customer)) await writer.copy?.groups.keys.clear();
    const result = await work(writer);
    await writer.checkRows();
    await writer.copy?.flush();
    await writer.#saveCustomer(willSave);
    return result;
  }

  get connection(): C {
    return this.store.sql.connection;
  }

  /** Runs the rules for one operation, saves the changed records, and runs the callbacks. */
  async take(step: Step): Promise<Outcome> {
    const { tickets, provision } = this.app;
    if (step.do === 'connect') await this.copy?.groups.closeFormer();
    if (step.do === 'connect' || step.do === 'settle') this.survey.isRequested = true;
    const accounts = await this.#loadScope(step);
    const members = Boolean(this.app.listMembers);
    const outcome = decide(this.customer, accounts, { ...step, tickets, provision, members });
    if (outcome.kind === 'question') return outcome;

    const before = new Map(accounts.map((account) => [account.id, account]));
    const ended = new Set(outcome.ended);
    const isAdmission = outcome.kind === 'accepted' && (step.do === 'admit' || step.do === 'check');
    const write = async (account: Account): Promise<void> => {
      const isAdmitted = isAdmission && account === outcome.account;
      if (isAdmitted && tickets) account.ticket ??= newTicket(account);
      const old = before.get(account.id);
      if (this.#repeatsChanged(step, account)) account.owed = true;
      if (this.#needsDescribing(old, account)) {
        await this.#describe(account, outcome.customer, step);
      }
      await this.#write(old, account, ended.has(account.id), isAdmitted);
    };

    let due = outcome.accounts;
    if (provision && step.do === 'message' && concernsEverybody(step)) {
      due = await this.#postponeExcess(before, outcome, await this.#writeUrgent(due, write));
    }
    // Write the removed accounts only after `create` has succeeded. A new account may take over a
    // removed account's directory user, but if `create` declines, the removed account must stay
    // linked to that user.
    const present = due.filter((account) => account.id && !account.removed);
    const removed = due.filter((account) => account.removed);
    const added = outcome.accounts.find((account) => !account.id);
    for (const account of inOrderOfWriting(present)) await write(account);
    if (added) await this.#describe(added, outcome.customer);
    const created = added && (await create(this.#callbacks, this.store, added));
    if (added && !created) return { ...outcome, kind: 'refused', refusal: 'declined' };
    for (const account of removed) await write(account);
    if (added && created) {
      added.id = created.id;
      delete added.previous_id;
      if (created.isTaken) await this.#evict(created.id);
      before.delete(created.id);
      await write(added);
    }
    await this.#setCustomer(
      outcome.customer,
      step.do === 'message' && step.type === 'sync.finished',
    );
    return outcome;
  }

  /** Updates an account's groups and profile, and runs its pending callbacks. */
  async refresh(stored: Account, repeatsChanged = false): Promise<void> {
    // An earlier callback may have changed this account by calling the library. In that case, read
    // the account again.
    const old = this.store.isShared ? await this.store.account(stored.id) : stored;
    if (!old) return;
    const account = { ...old };
    if (repeatsChanged && !account.removed) account.owed = true;
    await this.#describe(account, this.customer);
    await this.#write(old, account, false, !this.#failed.has(account.id));
  }

  /** Checks that `changed` has really removed or restored the members, by calling `list`. */
  async checkRows(): Promise<void> {
    const ids = [...this.unchecked].sort();
    if (ids.length === 0) return;
    this.unchecked.clear();
    let pairs: Pair[] = [];
    const isRead = await this.#callbacks.attempt(newAccount(this.store.name, ids[0]), async () => {
      pairs = await readPairs(this.app, this.store, ids);
    });
    if (!isRead) {
      const unknown = await this.store.accounts(ids.map((id) => ['id', id]));
      for (const account of unknown) await this.#oweChanged(account);
    }
    for (const { row, account } of pairs) {
      if (!account || account.removed || account.owed) continue;
      if (row && !isMember(account)) {
        // The `changed` callback has not removed the leaver from the application's table, so call
        // it again later. Otherwise the library could match the leaver's row to the next person who
        // gets the same email.
        await this.#oweChanged(account);
      } else if (!row && account.open && account.user_id) {
        await this.take({ do: 'remove', account: account.id, withholds: false });
        this.copy?.unprovided.addNamed(account.user_id);
      }
    }
  }

  async #oweChanged(account: Account): Promise<void> {
    if (!account.removed) await this.store.save({ ...account, owed: true });
    this.survey.isRequested = true;
  }

  /**
   * Saves accounts and runs their callbacks, until the webhook's time limit is reached. Returns the
   * accounts that it has not saved. If the option `tickets` is set, it saves none, because a
   * leaver's sessions then end without a callback, so the callbacks are not urgent.
   */
  async #writeUrgent(
    accounts: Account[],
    write: (account: Account) => Promise<void>,
  ): Promise<Account[]> {
    if (this.app.tickets || !this.copy) return accounts;
    const ordered = inOrderOfWriting(accounts);
    for (const [done, account] of ordered.entries()) {
      if (this.copy.allowance.elapsedMs > REMOVING_MS) {
        this.copy.allowance.left = 0;
        await markUnfinished(this.store);
        return ordered.slice(done);
      }
      await write(account);
    }
    return [];
  }

  /**
   * Postpones the callbacks that exceed the limit on work per transaction. Returns the accounts
   * within the limit, for the caller to write. It saves the other accounts, and queues their
   * callbacks. With the option `tickets`, saving a deactivated account is enough to end its
   * sessions.
   */
  async #postponeExcess(
    before: Map<string, Account>,
    outcome: Outcome,
    accounts: Account[],
  ): Promise<Account[]> {
    const ended = new Set(outcome.ended);
    const due = [];
    const unsaved = [];
    for (const account of accounts) {
      const old = before.get(account.id);
      if (this.#needsDescribing(old, account)) await this.#describe(account, outcome.customer);
      const marked = { ...account };
      if (!account.removed && isNews(old, account)) marked.owed = true;
      if (!account.removed && ended.has(account.id) && this.app.endSessions)
        marked.owed_ending = true;
      if (isDeepStrictEqual(old, marked)) continue;
      if (isOwedCallback(marked) && this.copy?.allowance.spend()) due.push(account);
      else unsaved.push(marked);
    }
    await this.store.saveAll(unsaved);
    await this.copy?.postponed.append(unsaved.filter(isOwedCallback).map((account) => account.id));
    return due;
  }

  /**
   * Loads the accounts that the operation may affect. If `add`, `bind` or `exempt` is given the id
   * of a removed account, the application is reusing that id for a new account. This method then
   * first takes the id away from the removed account.
   */
  async #loadScope(step: Step): Promise<Account[]> {
    const accounts = await loadScope(this.store, this.customer, step);
    const registers = step.do === 'add' || step.do === 'bind' || step.do === 'exempt';
    const removed = registers && accounts.find((one) => one.removed && one.id === step.account);
    if (!removed) return accounts;
    await vacate(this.store, removed);
    return loadScope(this.store, this.customer, step);
  }

  /** Prepares an account id for reuse, so that old sessions cannot reach the new account. */
  async #evict(id: string): Promise<void> {
    const occupant = await this.store.account(id);
    if (occupant?.removed) {
      await vacate(this.store, occupant);
    } else if (occupant) {
      await this.#endSessions(occupant);
    }
  }

  /**
   * Saves an account, and runs the callbacks that its change needs. With `repeatsOwed`, failed or
   * postponed callbacks run even if the record is unchanged.
   */
  async #write(
    old: Account | undefined,
    account: Account,
    endsSessions: boolean,
    repeatsOwed: boolean,
  ): Promise<void> {
    const isChanged = !isDeepStrictEqual(old, account);
    if (isChanged) this.survey.noteChange(old, account);
    const runsOwed = repeatsOwed || isChanged;
    const tells = !account.removed && ((account.owed && runsOwed) || isNews(old, account));
    const endsOwed = account.owed_ending && runsOwed && this.app.endSessions;
    // Clear `owed`, the flag for a pending call of `changed`, because the call follows below. But
    // if a script is using the library without a `changed` callback, keep the flag, so that the
    // main application makes the call later.
    if (tells && (this.app.changed || this.origin !== 'call')) delete account.owed;
    if (endsOwed) delete account.owed_ending;
    if (!isDeepStrictEqual(old, account)) await this.store.save(account);

    const skippedRename = account.skipped_rename;
    const hasFailed = tells && !(await this.#callChanged(account));
    // The `changed` of the option `logins` sets this field.
    if (account.skipped_rename !== skippedRename) await this.store.save(account);
    if (hasFailed) {
      // End the person's sessions. Because `changed` has failed, the application may still grant
      // rights that the person has lost.
      this.#failed.add(account.id);
      account.owed = true;
      delete account.ticket;
      await this.store.save(account);
    } else if (tells && this.app.listMembers && this.app.changed && leavesOrReturns(old, account)) {
      this.unchecked.add(account.id);
    }
    if ((endsSessions || endsOwed || hasFailed) && !old?.removed) await this.#endSessions(account);
  }

  async #callChanged(account: Account): Promise<boolean> {
    const { changed } = this.app;
    if (!changed) return true;
    return this.#callbacks.attempt(account, () => this.#callbacks.call(changed, account));
  }

  async #endSessions(account: Account): Promise<void> {
    if (!this.app.endSessions && !this.app.tickets) {
      throw new TypeError('This call ends sessions, so it needs `endSessions` or `tickets`.');
    }
    await this.app.endSessions?.(this.connection, account);
  }

  /**
   * Returns true if a sync must call `changed` even though the account is unchanged. With the class
   * `Rollcall`, `changed` is optional, so an application may add it later. A full sync then passes
   * all existing accounts to the new callback, once.
   */
  #repeatsChanged(step: Step, account: Account): boolean {
    if (step.do !== 'message' || step.type !== 'sync.page') return false;
    if (!this.app.changed || account.removed) return false;
    if (!this.app.repeatCallbacks && !this.customer.missed_changed) return false;
    return step.data.users.some(({ user }) => user.id === account.user_id);
  }

  #needsDescribing(old: Account | undefined, account: Account): boolean {
    const userId = describingUser(account);
    if (!old || describingUser(old) !== userId) return true;
    if (!userId && account.groups?.length) return true;
    if (!this.copy || isDeepStrictEqual(old, account)) return false;
    return !account.groups || (userId !== null && this.copy.stale.has(userId));
  }

  /**
   * Sets the account's groups and profile. While the customer is disconnected, active accounts keep
   * the groups that they had.
   */
  async #describe(account: Account, customer: Customer, step?: Step): Promise<void> {
    const kept = account.open && !account.removed ? (account.groups ?? []) : [];
    const userId = describingUser(account);
    if (this.copy && userId) {
      await this.copy.describe(account, userId);
    } else if (!userId && (this.copy || account.groups || account.profile)) {
      account.groups = [];
      account.profile = null;
    }

    if (!customer.connected && account.groups) {
      account.groups = kept;
    } else if (this.copy && !userId && step?.do === 'connect') {
      // Keep the account's groups, so that the application's teams are not emptied before `connect`
      // has linked the account to a user.
      account.groups = await this.copy.groups.filterOpen(kept);
    }
  }

  /**
   * Replaces the customer's record, and calls `warning` for each changed warning. If the
   * application has added that callback, the end of a sync passes it all warnings.
   */
  async #setCustomer(customer: Customer, endsSync: boolean): Promise<void> {
    const repeats = endsSync && (this.app.repeatCallbacks || customer.missed_warning);
    const before = this.customer.warnings;
    const after = customer.warnings;
    this.customer = this.#notingMissed(customer, endsSync);
    if (isDeepStrictEqual(before, after) && !(repeats && this.app.warning)) return;

    // Save first, because the callback may call the library, which reads and writes the customer's
    // row.
    await this.#saveCustomer();
    for (const kind of Object.keys({ ...before, ...after })) {
      if (before[kind] === after[kind] && !repeats) continue;
      await this.app.warning?.(this.connection, customer.name, kind, after[kind] ?? null);
    }
    this.customer = await this.store.customer();
    this.#stored = this.customer;
  }

  /**
   * Returns the customer with a record of the callbacks that the next sync must make up for. Only
   * webhooks count, because a script may call the library without the application's callbacks.
   * `Members` always has `changed`, and never has `warning`.
   */
  #notingMissed(customer: Customer, endsSync: boolean): Customer {
    if (this.origin !== 'webhook' || !customer.connected) return customer;
    const noted = { ...customer };
    if (endsSync) {
      delete noted.missed_changed;
      delete noted.missed_warning;
    }
    if (!this.app.changed) noted.missed_changed = true;
    const hasWarnings = Object.keys(customer.warnings).length > 0;
    if (hasWarnings && !this.app.warning && !this.app.listMembers) noted.missed_warning = true;
    return noted;
  }

  /**
   * Returns true if the customer's record should include the field `survey`. Only a webhook or
   * `catchUp` adds the field. Other calls must leave a blank record blank, and `forget` must not
   * save the record that it has deleted.
   */
  #keepsSurvey(): boolean {
    return Boolean(this.customer.survey) || this.origin !== 'call';
  }

  async #noteSurvey(): Promise<void> {
    if (!this.#keepsSurvey()) return;
    if (this.store.isShared) {
      // Read the customer again, because a callback has called the library, and that call may have
      // changed the field `survey`.
      const isUnchanged = isDeepStrictEqual(this.#stored, this.customer);
      this.#stored = await this.store.customer();
      if (isUnchanged) this.customer = this.#stored;
    }
    this.survey.isRequested ||= this.#callbacks.failures > 0;
    this.customer = { ...this.customer, survey: this.survey.applyTo(this.#stored, this.customer) };
  }

  async #saveCustomer(evenIfUnchanged = false): Promise<void> {
    await this.#noteSurvey();
    if (!evenIfUnchanged && isDeepStrictEqual(this.#stored, this.customer)) return;
    await this.store.saveCustomer(this.customer);
    this.#stored = this.customer;
  }
}

/**
 * Sorts the accounts so that those without a user come first. When a user moves between accounts,
 * the old account must lose the user id before the new one gets it, because the application may
 * have a unique index on that id.
 */
function inOrderOfWriting(accounts: Account[]): Account[] {
  const unbound = accounts.filter((account) => !account.user_id);
  const bound = accounts.filter((account) => account.user_id);
  return [...unbound, ...bound];
}

/**
 * Returns true if this write may deactivate or reactivate the member. A pending call of `changed`
 * (`owed`) counts too, because it may be for a reactivation.
 */
function leavesOrReturns(old: Account | undefined, account: Account): boolean {
  return old !== undefined && (old.owed || !old.open || !account.open);
}

function isOwedCallback(account: Account): boolean {
  return Boolean(account.owed || account.owed_ending);
}

/**
 * Returns true if the account has changed in a way that requires a call of `changed`. A new account
 * needs the call only if it is linked to a directory user. An unlinked account holds only data that
 * came from the application itself.
 */
function isNews(old: Account | undefined, account: Account): boolean {
  if (!old) return account.user_id !== null;
  return !isDeepStrictEqual(visibleMembers(old), visibleMembers(account));
}

/** Returns the fields whose change causes a call of `changed`. */
function visibleMembers(account: Account): unknown[] {
  const { name, email, roles, open, guest, erased, user_id, groups = [], profile = null } = account;
  return [name, email, roles, open, guest, erased, user_id, groups, profile];
}

/** Returns the id of the user whose groups and profile the account shows. */
function describingUser(account: Account): string | null {
  return account.open && !account.removed ? account.user_id : null;
}
