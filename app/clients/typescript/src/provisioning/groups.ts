// Stores the directory's groups, and calls `group` to keep the application's teams in step. A team
// is created before any account lists its group, and closed after the last account has left it.
//
// While a customer is disconnected, `group` is not called, so teams can outlast their directory. A
// new directory gives the same ids to other groups. These former teams are therefore stored
// separately, and are closed without removing their members when the customer connects.
import { isDeepStrictEqual } from 'node:util';
// eslint-disable-next-line no-restricted-imports -- The engine passes this object in.
import type { Callbacks } from '../engine/callbacks.js';
import type { Group } from '../options.js';
import type { GroupSummary } from '../rules/messages.js';
import { Backlog } from '../storage/backlog.js';
import { Items } from '../storage/items.js';
import type { Store } from '../storage/store.js';
import { GroupKeys } from './group-keys.js';

const CLOSED_PER_TRANSACTION = 1000;

export type CopiedGroup = {
  /** The group as the directory has it. */
  group: Group;
  /** The group as the application has it, or null if `group` has never succeeded. */
  told: Group | null;
  sequence: number;
  /**
   * True if the callback `group` has run for this group, and has missed no change since. `told`
   * cannot show that, because it is also set when there is no such callback. Rows of 0.10.0 lack
   * this field.
   */
  heard?: boolean;
};

export function isOwed(item: CopiedGroup): boolean {
  return !isDeepStrictEqual(item.group, item.told);
}

export class Groups<C> {
  readonly items: Items<C, CopiedGroup>;
  readonly keys: GroupKeys<C>;
  /** Deleted groups that accounts may still list in `groups`. */
  readonly closing: Backlog<C>;
  /** The groups that got their teams in this transaction, but that accounts already listed. */
  readonly introduced = new Set<string>();
  /** The groups whose members this transaction has changed without the callback `group`. */
  readonly #missed = new Set<string>();
  /** The external IDs of the teams that this transaction has closed and not reopened. */
  readonly #closedKeys = new Set<string>();
  readonly #former: Items<C, CopiedGroup>;
  /** The ids of former teams that failed to close. It is unset until `closeFormer` has run. */
  #unclosed?: Set<string>;

  /** @param touch Notes that the accounts in a group must be brought up to date. */
  constructor(
    readonly store: Store<C>,
    readonly callbacks: Callbacks<C>,
    readonly touch: (id: string) => void,
    readonly isConnected: () => boolean,
  ) {
    this.#former = new Items(store, 'former_group');
    this.items = new Items(store, 'group');
    this.keys = new GroupKeys(store, this.items);
    this.closing = new Backlog(store, 'closing', CLOSED_PER_TRANSACTION);
  }

  async put({ id, externalId, displayName }: GroupSummary, sequence: number): Promise<void> {
    // First close a deleted group with this id, because a new directory of the same name gives the
    // same ids to other groups.
    await this.#close(id);
    const key = externalId?.replaceAll('\0', '\ufffd') ?? null;
    const group = { customer: this.store.name, id, key, name: displayName, open: true };
    const old = await this.items.get(id);
    if (old && !old.group.open && !this.isConnected()) await this.#keepAsFormer([old]);
    const told = old?.group.open ? old.told : null;
    this.items.put(id, { group, told, sequence, heard: old?.heard });
    if (!old?.group.open || old.group.key !== key) await this.keys.add(group);
    await this.tell(id);
  }

  async delete(id: string): Promise<void> {
    const item = await this.items.get(id);
    if (!item) return;
    this.items.put(id, { ...item, group: { ...item.group, open: false } });
    this.touch(id);
    this.closing.add(id);
  }

  /** Deletes the groups that no message has named since `sequence`. */
  async deleteOlder(sequence: number): Promise<void> {
    const older = (await this.items.all()).filter((item) => item.sequence < sequence);
    const ids = older.map((item) => item.group.id);
    await this.items.load(ids);
    for (const id of ids) await this.delete(id);
  }

  /** Deletes all groups, and leaves their teams to `closeFormer`. */
  async retireAll(): Promise<void> {
    await this.#keepAsFormer(await this.items.all());
    await this.items.clear();
  }

  /** Closes the former teams, and returns the ids of those whose callback has failed. */
  async closeFormer(): Promise<Set<string>> {
    if (this.#unclosed) return this.#unclosed;
    this.#unclosed = new Set();
    for (const { group } of await this.#former.all()) {
      if (await this.#call(group)) {
        await this.#former.delete(group.id);
      } else {
        this.#unclosed.add(group.id);
      }
    }
    return this.#unclosed;
  }

  async tellAll(): Promise<void> {
    for (const item of await this.items.all()) {
      if (isOwed(item)) await this.tell(item.group.id);
    }
  }

  /** Calls `group` if the application does not have this group's present state. */
  async tell(id: string): Promise<void> {
    const item = await this.items.get(id);
    if (!item || !isOwed(item) || !this.isConnected()) return;
    // Close the former teams first, because a script without callbacks may have connected the
    // customer, and left former teams open.
    if (!item.told && (await this.closeFormer()).has(id)) return;
    if (!item.group.open) return this.closing.add(id);
    if (!(await this.#call(item.group))) return;
    const heard = this.callbacks.app.group ? true : undefined;
    this.items.put(id, { ...item, told: item.group, heard });
    if (!item.told) this.touch(id);
    else if (heard && !item.heard) this.introduced.add(id);
  }

  /** Calls `group` for groups that were copied before the application had that callback. */
  async introduce(ids: string[]): Promise<void> {
    if (!this.callbacks.app.group) return;
    await this.items.load(ids);
    for (const id of ids) {
      const item = await this.items.get(id);
      if (item && !item.heard && !isOwed(item)) await this.#tellAgain(item);
    }
  }

  noteMembership(id: string): void {
    if (!this.callbacks.app.group) this.#missed.add(id);
  }

  /** Closes the teams of deleted groups. Call it only once all accounts are up to date. */
  async closeDeleted(): Promise<void> {
    for (const id of await this.closing.take()) await this.#close(id);
  }

  /**
   * Calls `group` again for open groups with the external ID of a team that was just closed. A sync
   * adds a recreated group before it deletes the old one, so an application that finds teams by
   * external ID has just closed the new group's team by mistake. This call reopens it.
   */
  async reopenByKey(): Promise<void> {
    for (const key of [...this.#closedKeys]) {
      const [id] = await this.filterOpen(await this.keys.findOpen(key));
      const item = id && (await this.items.get(id));
      if (item) await this.#tellAgain(item);
    }
  }

  async flush(): Promise<void> {
    await this.items.load([...this.#missed]);
    for (const id of this.#missed) {
      const item = await this.items.get(id);
      if (item?.heard) this.items.put(id, { ...item, heard: undefined });
    }
    for (const part of [this.items, this.keys, this.closing]) await part.flush();
  }

  /** Returns the given groups that still exist and that the application knows. */
  async filterOpen(ids: string[]): Promise<string[]> {
    await this.items.load(ids);
    const open = [];
    for (const id of ids) {
      const item = await this.items.get(id);
      if (item?.told && item.group.open) open.push(id);
    }
    return open;
  }

  /**
   * Calls `group` again. If that fails, the call stays pending, and accounts keep the group in
   * `groups`.
   */
  async #tellAgain(item: CopiedGroup): Promise<void> {
    this.items.put(item.group.id, { ...item, told: { ...item.group, open: false } });
    await this.tell(item.group.id);
  }

  async #keepAsFormer(items: CopiedGroup[]): Promise<void> {
    for (const { told, sequence } of items) {
      if (told) this.#former.put(told.id, { group: { ...told, open: false }, told, sequence });
    }
    await this.#former.flush();
  }

  async #close(id: string): Promise<void> {
    const item = await this.items.get(id);
    if (!item || item.group.open) return;
    if (item.told && !this.isConnected()) return;
    if (!item.told || (await this.#call(item.group))) await this.items.delete(id);
  }

  async #call(group: Group): Promise<boolean> {
    const { app, connection } = this.callbacks;
    if (!app.group) return true;
    if (group.key && group.open) this.#closedKeys.delete(group.key);
    else if (group.key) this.#closedKeys.add(group.key);
    return this.callbacks.attempt(group, () => app.group?.(connection, { ...group }));
  }
}
