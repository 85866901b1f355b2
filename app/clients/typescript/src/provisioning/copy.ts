// The library's local copy of a customer's directory. Accounts get their groups and profiles from
// this copy. Each item stores the sequence number of the last webhook message that wrote it. After
// Rollcall has resent the whole directory (a full sync), the library deletes the items that still
// have an older number.
// eslint-disable-next-line no-restricted-imports -- The engine passes this object in.
import type { Callbacks } from '../engine/callbacks.js';
import type { Account, Message, Profile } from '../records.js';
import { RESTORE_GAP } from '../rules/binding.js';
import { evidenceOf } from '../rules/events.js';
import type { Found, MembershipEvent, Page, Person } from '../rules/messages.js';
import { newAccount } from '../rules/records.js';
import { Allowance, Backlog, unmarkIfFinished } from '../storage/backlog.js';
import { clearDomains } from '../storage/domains.js';
import { Items, storedTies } from '../storage/items.js';
import { Memberships, isGroupId } from '../storage/memberships.js';
import type { Store } from '../storage/store.js';
import { Groups } from './groups.js';
import { defaultProfile } from './profile.js';

const UNNAMED_PER_TRANSACTION = 100;
const CREATED_PER_TRANSACTION = 100;
const REFRESHED_PER_TRANSACTION = 1000;
export const LISTED_PER_TRANSACTION = 1000;

export type Obstacle = 'declined' | 'failed';

export type CopiedUser = Found & {
  profile: Profile | null;
  /**
   * Why the `create` callback has not made an account for this user. Only `Members` sets this
   * field, and the user's next event clears it.
   */
  obstacle?: Obstacle;
};

/** The id of the item that identifies a deleted or lost directory. No customer has this name. */
const GONE = '/gone';

/** Returns false if the copy was made from another directory with the same name. */
export async function isCopyOf<C>(store: Store<C>, created: string): Promise<boolean> {
  const copied = await new Items<C, { created: string }>(store, 'directory').get(store.name);
  return !copied || copied.created === created;
}

/** Like `isCopyOf`, but also if the directory's deletion or loss has emptied the copy. */
export async function isConnectedDirectory<C>(store: Store<C>, created: string): Promise<boolean> {
  const directories = new Items<C, { created: string }>(store, 'directory');
  const known = (await directories.get(store.name)) ?? (await directories.get(GONE));
  return !known || known.created === created;
}

export class Copy<C> {
  readonly users: Items<C, CopiedUser>;
  readonly groups: Groups<C>;
  readonly #memberships: Memberships<C>;
  /** The creation time of the copied directory, stored under the customer's name. */
  readonly #directory: Items<C, { created: string }>;
  /**
   * Limits how many accounts this transaction may update, and leaves the rest to `catchUp`. Without
   * the `provision` option there is no limit, because the application might never call `catchUp`.
   */
  readonly allowance: Allowance;
  /** Accounts whose records are up to date, but whose callbacks have not run yet. */
  readonly postponed: Backlog<C>;
  /** Users whose accounts may have outdated groups or an outdated profile. */
  readonly stale: Backlog<C>;
  /**
   * Users for whom the `changed` callback must run again. Either the application has just created a
   * team for one of their groups, or a newly verified domain may now allow the application to
   * update their email.
   */
  readonly untold: Backlog<C>;
  /** Users who may need an account. */
  readonly unprovided: Backlog<C>;
  /** Users for whom `create` has not made an account. Only `catchUp` retries them. */
  readonly declined: Backlog<C>;
  /** Changed groups whose users have not yet been added to the `stale` queue. */
  readonly #staleGroups = new Set<string>();

  constructor(
    readonly store: Store<C>,
    readonly callbacks: Callbacks<C>,
    readonly isConnected: () => boolean,
  ) {
    this.users = new Items(store, 'user');
    this.groups = new Groups(store, callbacks, (id) => this.#touch(id), isConnected);
    this.#memberships = new Memberships(store);
    this.#directory = new Items(store, 'directory');
    this.allowance = new Allowance(callbacks.app.provision ? UNNAMED_PER_TRANSACTION : Infinity);
    this.postponed = new Backlog(store, 'postponed', UNNAMED_PER_TRANSACTION, this.allowance);
    this.stale = new Backlog(store, 'stale', REFRESHED_PER_TRANSACTION, this.allowance);
    this.untold = new Backlog(store, 'untold', REFRESHED_PER_TRANSACTION, this.allowance);
    this.unprovided = new Backlog(store, 'unprovided', CREATED_PER_TRANSACTION, this.allowance);
    this.declined = new Backlog(store, 'declined', LISTED_PER_TRANSACTION);
  }

  /** Applies a webhook message to the copy. The caller has filtered out stale messages. */
  async apply(message: Message): Promise<void> {
    switch (message.type) {
      case 'user.created':
      case 'user.updated':
      case 'user.deactivated':
      case 'user.reactivated':
      case 'user.roles_changed': {
        const confirmed = evidenceOf(message) === 'write' || undefined;
        return this.#putUser({ ...message.data, confirmed }, message.sequence);
      }
      case 'user.deleted':
        return this.deleteUser(message.data.user.id);
      case 'group.created':
      case 'group.updated':
        return this.groups.put(message.data.group, message.sequence);
      case 'group.deleted':
        return this.groups.delete(message.data.group.id);
      case 'group.member_added':
      case 'group.member_removed':
        return this.#changeMembership(message);
      case 'sync.page':
        return this.#putPage(message.data, message.sequence);
      case 'sync.finished':
        return this.#deleteOlder(message.data.from);
      case 'directory.deleted':
      case 'directory.lost':
        return this.#loseDirectory();
    }
  }

  /** Preloads these users and their groups in bulk, for later calls of `describe`. */
  async load(userIds: string[]): Promise<void> {
    await this.users.load(userIds);
    await this.groups.items.load(await this.#memberships.groupsAbove(userIds));
  }

  /** Gives the account the groups and the profile of this user. */
  async describe(account: Account, userId: string): Promise<void> {
    const user = await this.users.get(userId);
    account.profile = user?.profile ?? null;
    account.groups = await this.groups.filterOpen(await this.#memberships.groupsAbove([userId]));
    // If the account has no roles yet, use the roles of the stored user. This happens when a user's
    // email changes to that of an invited member. The event for that change links the user to the
    // member's account, but carries no roles.
    if (this.callbacks.app.listMembers) account.roles ??= user?.roles ?? null;
  }

  async deleteUser(id: string): Promise<void> {
    await this.users.delete(id);
    await this.#memberships.removeMember(id);
  }

  /**
   * Records which directory is being copied, and returns true if the copy was emptied. The copy is
   * emptied if `isOutdated` is set, or if it came from an earlier directory with the same name.
   * With such a copy, the library would create accounts for people who are no longer in the
   * directory.
   */
  async connect(created: string, isOutdated: boolean): Promise<boolean> {
    const mustClear = isOutdated || !(await isCopyOf(this.store, created));
    if (mustClear) {
      await this.groups.retireAll();
      await this.clear();
    }
    this.#directory.put(this.store.name, { created });
    await this.#directory.flush();
    return mustClear;
  }

  async clear(): Promise<void> {
    await this.#directory.clear();
    await clearDomains(this.store);
    await this.users.clear();
    await storedTies(this.store).clear(); // Another directory gives their user ids to other people.
    await this.#memberships.clear();
    await this.stale.clear();
    await this.untold.clear();
    await this.unprovided.clear();
    await this.declined.clear();
    await this.groups.keys.clear();
    await this.groups.deleteOlder(Infinity);
  }

  /** Deletes the local copy. The application's teams are deactivated, but not emptied. */
  async forget(): Promise<void> {
    await this.groups.retireAll();
    await this.groups.closeFormer();
    await this.#memberships.clear();
    await this.store.sql.run('DELETE FROM rollcall_items WHERE customer = ?', this.store.name);
    await unmarkIfFinished(this.store);
  }

  /** Takes the next batch of users from the `stale` queue, and returns their ids. */
  async takeStale(): Promise<string[]> {
    await this.#expandStaleGroups();
    return this.stale.take();
  }

  async flush(): Promise<void> {
    await this.#expandStaleGroups();
    for (const part of [this.users, this.groups, this.#memberships]) await part.flush();
    for (const backlog of [this.stale, this.untold, this.unprovided, this.declined]) {
      await backlog.flush();
    }
  }

  /**
   * Merges an event's data into the stored user. An event carries either the attributes or the
   * roles, so the missing part keeps its stored value.
   */
  async #putUser(person: Person, sequence: number): Promise<void> {
    const { user } = person;
    // If the event has nothing but the user's id, the user's data was erased. Delete the user from
    // the copy too.
    if (user.active === undefined) return this.deleteUser(user.id);
    const old = await this.users.get(user.id);
    this.users.put(user.id, {
      user,
      sequence,
      roles: person.roles === undefined ? old?.roles : person.roles,
      confirmed: person.confirmed ?? old?.confirmed ?? false,
      profile: await this.#profileOf(person, old?.profile ?? null),
    });
    this.#touch(user.id);
  }

  async #profileOf({ user, resource }: Person, old: Profile | null): Promise<Profile | null> {
    if (!resource) return old;
    const select = this.callbacks.app.profile ?? defaultProfile;
    try {
      // Convert the profile to JSON and back, because it will be compared with its stored form.
      return JSON.parse(JSON.stringify((await select(resource, this.store.name)) ?? null));
    } catch (error) {
      await this.callbacks.report(error, { ...newAccount(this.store.name, ''), user_id: user.id });
      return old;
    }
  }

  async #changeMembership({ type, sequence, data }: MembershipEvent): Promise<void> {
    const member = 'user' in data ? data.user.id : data.member.id;
    const membership = { group: data.group.id, member };
    if (type === 'group.member_added') {
      this.#memberships.add(membership, sequence);
    } else {
      await this.#memberships.remove(membership);
    }
    this.groups.noteMembership(membership.group);
    this.#touch(member);
  }

  /**
   * Forgets the directory's creation time if this user is older than the directory. An older user
   * means that a backup has brought back an earlier directory with the same name. If the stored
   * time stayed, `status` and the reconciliation job would ignore the restored directory.
   */
  async #noticeOlderDirectory({ resource }: Person): Promise<void> {
    const created = (resource?.meta as { created?: string } | undefined)?.created;
    const copied = await this.#directory.get(this.store.name);
    if (created && copied && created < copied.created) await this.#directory.clear();
  }

  async #loseDirectory(): Promise<void> {
    let gone;
    if (!this.isConnected()) {
      await this.groups.retireAll();
    } else if (this.callbacks.app.listMembers) {
      gone = (await this.#directory.get(this.store.name)) ?? (await this.#directory.get(GONE));
    }
    await this.clear();
    if (!gone) return;
    this.#directory.put(GONE, gone);
    await this.#directory.flush();
  }

  async #putPage({ users, groups = [], members = [] }: Page, sequence: number): Promise<void> {
    if (users[0] && sequence >= RESTORE_GAP) await this.#noticeOlderDirectory(users[0]);
    for (const person of users) await this.#putUser(person, sequence);
    await this.groups.items.load(groups.map(({ group }) => group.id));
    for (const { group } of groups) await this.groups.put(group, sequence);
    // Create the teams for these users' groups now, because the `changed` callback must not see a
    // group that has no team. A full sync sends the groups only after the users.
    const named = await this.#memberships.groupsAbove(users.map(({ user }) => user.id));
    await this.groups.introduce([...groups.map(({ group }) => group.id), ...named]);
    // Queue a member for an update only if the membership is new. A full sync mostly repeats known
    // memberships, which would fill the queue with needless work.
    for (const { member } of await this.#memberships.filterNew(members)) this.#touch(member);
    for (const membership of members) this.#memberships.add(membership, sequence);
  }

  async #deleteOlder(sequence: number): Promise<void> {
    await this.users.deleteWhere((item) => item.sequence < sequence);
    for (const member of await this.#memberships.removeOlder(sequence)) {
      if (isGroupId(member)) this.#staleGroups.add(member);
      else this.stale.add(member);
    }
    await this.groups.deleteOlder(sequence);
  }

  #touch(id: string): void {
    if (isGroupId(id)) {
      this.#staleGroups.add(id);
    } else {
      this.stale.addNamed(id);
    }
  }

  async #expandStaleGroups(): Promise<void> {
    for (const id of await this.#memberships.usersBelow([...this.#staleGroups])) this.stale.add(id);
    this.#staleGroups.clear();
    const { introduced } = this.groups;
    for (const id of await this.#memberships.usersBelow([...introduced])) this.untold.add(id);
    introduced.clear();
  }
}
