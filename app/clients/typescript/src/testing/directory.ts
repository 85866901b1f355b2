// Holds one directory of the fake server, and emits the events for each change. Call `updateRoles`
// at the end of each write, because Rollcall sends role events after the write's other events.
import { randomUUID } from 'node:crypto';
import type { Role } from '../customers/roles.js';
import type { GroupSummary, Resource, User } from '../rules/messages.js';
import { previousOf, resourceOf, summaryOf, type StoredUser } from './users.js';

export type Event = {
  id: string;
  type: string;
  directory: string;
  sequence: number;
  index: number;
  data: Resource & { user?: User };
};

export type Settings = {
  name: string;
  leavers_lose_groups?: boolean;
  default_role?: string;
  manager_by?: Lookup | 'employeeNumber';
};
export type StoredGroup = { summary: GroupSummary; members: Set<string>; roles: string[] };
export type Lookup = 'id' | 'externalId' | 'userName' | 'email';

/**
 * Sorts members in Rollcall's order: by the number in their id, and a user before a group with the
 * same number.
 */
function byId(first: string, second: string): number {
  const number = (id: string): number => Number(id.replace('g', ''));
  return number(first) - number(second) || first.localeCompare(second);
}

/** Orders the events of all directories, as the index of Rollcall's log does. */
let lastIndex = 0;

export class Directory {
  readonly created = new Date().toISOString();
  readonly events: Event[] = [];
  readonly undelivered = new Set<Event>();
  readonly users = new Map<string, StoredUser>();
  /**
   * The ids of the placeholder users that the library has added for the application's existing
   * members. A user stops being a placeholder at its first update.
   */
  readonly announcements = new Set<string>();
  readonly customRoles = new Map<string, Role>();
  readonly verifiedDomains = new Set<string>();
  /**
   * Each user's roles. The fake fills this map only once the directory is live and uses roles,
   * either as a default role or through a group.
   */
  readonly roles = new Map<string, string[]>();
  /** The application's last report, which confirms removals. */
  report: object = {};
  live = false;
  readonly #groups = new Map<string, StoredGroup>();
  /**
   * Deleted groups, keyed by external ID. A new group with the same external ID inherits the
   * deleted group's roles.
   */
  readonly #deletedGroups = new Map<string | null, StoredGroup>();
  #rolesHaveBegun = false;
  #lastUserId = 0;
  #lastGroupId = 0;

  constructor(readonly settings: Settings) {}

  user(id: string): StoredUser {
    const user = this.users.get(id);
    if (!user) throw new Error(`The user ${id} is deleted. Let the person \`join\` again.`);
    return user;
  }

  group(id: string): StoredGroup {
    const group = this.#groups.get(id);
    if (!group) throw new Error(`The group ${id} is deleted. Add it again.`);
    return group;
  }

  groups(): StoredGroup[] {
    return [...this.#groups.values()];
  }

  find(by: Lookup, value: string): StoredUser[] {
    const users = [...this.users.values()];
    if (by === 'externalId') return users.filter((user) => user.externalId === value);
    return users.filter((user) => user[by].toLowerCase() === value.toLowerCase());
  }

  goLive(): void {
    if (this.live) return;
    this.live = true;
    this.#emit('directory.live', { live: true });
    for (const user of this.users.values()) {
      if (!user.externalId) this.updateUser(user.id, { active: false });
    }
  }

  /** Clears the external IDs of a directory that has never been live. */
  releaseKeys(): void {
    for (const id of this.users.keys()) this.#writeUser(id, { externalId: null });
    for (const { summary } of this.#groups.values()) {
      const previous = { externalId: summary.externalId };
      summary.externalId = null;
      if (previous.externalId) this.#emit('group.updated', { group: summary, previous });
    }
    this.#deletedGroups.clear();
  }

  createUser(details: Omit<StoredUser, 'id' | 'userName' | 'active'>): string {
    this.#freeUserName(details.email);
    const id = String(++this.#lastUserId);
    const user = { ...details, id, userName: details.email, active: true };
    this.users.set(id, user);
    this.#emitUser('user.created', user);
    return id;
  }

  updateUser(id: string, changes: Partial<StoredUser>): void {
    this.announcements.delete(id);
    this.#writeUser(id, changes);
  }

  #writeUser(id: string, changes: Partial<StoredUser>): void {
    const before = this.user(id);
    const user = { ...before, ...changes };
    const previous = previousOf(before, user);
    if (Object.keys(previous).length === 0) return;
    this.#freeUserName(user.userName, id);
    this.users.set(id, user);
    if (user.active === before.active) {
      this.#emitUser('user.updated', user, previous);
    } else if (user.active) {
      this.#emitUser('user.reactivated', user, previous);
    } else {
      this.#emitUser('user.deactivated', user, previous);
      for (const { summary } of this.#groupsOf(id)) {
        const quits = !summary.externalId || this.settings.leavers_lose_groups;
        if (quits) this.removeMember(summary.id, id);
      }
    }
  }

  deleteUser(id: string): void {
    const user = this.user(id);
    this.#leaveGroups(id);
    this.users.delete(id);
    this.#emitUser('user.deleted', user);
  }

  withdraw(id: string): void {
    const user = { ...summaryOf(this.user(id)), userName: `user-${id}`, email: null };
    if (user.name?.includes('@')) user.name = '';
    const resource = { id, userName: user.userName, displayName: user.name, active: true };
    this.announcements.delete(id);
    this.users.delete(id);
    this.#emit('user.deleted', { user, resource, withdrawn: true });
  }

  eraseUser(id: string): void {
    this.announcements.delete(id);
    this.#leaveGroups(id);
    this.users.delete(id);
    for (const { data } of this.events.filter((event) => event.data.user?.id === id)) {
      data.user = { id };
      delete data.resource;
      delete data.previous;
    }
    this.#emit('user.deleted', { user: { id }, erased: true });
  }

  createGroup(displayName: string, externalId: string | null): string {
    const summary = { id: `g${++this.#lastGroupId}`, displayName, externalId };
    const roles = this.#deletedGroups.get(externalId)?.roles ?? [];
    this.#deletedGroups.delete(externalId);
    this.#groups.set(summary.id, { summary, members: new Set(), roles });
    this.#emit('group.created', { group: summary });
    return summary.id;
  }

  renameGroup(id: string, displayName: string): void {
    const { summary } = this.group(id);
    if (summary.displayName === displayName) return;
    const previous = { displayName: summary.displayName };
    summary.displayName = displayName;
    this.#emit('group.updated', { group: summary, previous });
  }

  deleteGroup(id: string): void {
    const group = this.group(id);
    const { summary } = group;
    for (const member of [...group.members].sort(byId)) this.removeMember(id, member);
    this.#leaveGroups(id);
    this.#groups.delete(id);
    if (summary.externalId && summary.externalId !== summary.displayName)
      this.#deletedGroups.set(summary.externalId, group);
    this.#emit('group.deleted', { group: summary });
  }

  addMember(id: string, member: string): void {
    const group = this.group(id);
    if (group.members.has(member)) return;
    this.#emitMembership('group.member_added', group, member);
    group.members.add(member);
  }

  removeMember(id: string, member: string): void {
    const group = this.group(id);
    if (group.members.delete(member)) this.#emitMembership('group.member_removed', group, member);
  }

  deleteRole(name: string): void {
    this.customRoles.delete(name);
    for (const group of [...this.#groups.values(), ...this.#deletedGroups.values()]) {
      group.roles = group.roles.filter((role) => role !== name);
    }
  }

  updateRoles(): void {
    const initial = this.#rolesHaveBegun ? [] : null;
    const hasMapping = [...this.#groups.values()].some((group) => group.roles.length > 0);
    this.#rolesHaveBegun ||= this.live && (hasMapping || Boolean(this.settings.default_role));
    if (!this.#rolesHaveBegun) return;
    for (const user of this.users.values()) {
      const roles = user.active ? this.#rolesOf(user.id) : [];
      if (this.roles.get(user.id)?.join() === roles.join()) continue;
      const previous = this.roles.get(user.id) ?? initial;
      this.roles.set(user.id, roles);
      this.#emit('user.roles_changed', { user: summaryOf(user), roles, previous_roles: previous });
    }
  }

  #rolesOf(id: string): string[] {
    const groups = new Set(this.#groupsOf(id));
    // Collect all ancestor groups. The loop also visits the parents that it adds along the way.
    for (const group of groups) {
      for (const parent of this.#groupsOf(group.summary.id)) groups.add(parent);
    }
    const roles = new Set([...groups].flatMap((group) => group.roles));
    if (roles.size === 0 && this.settings.default_role) return [this.settings.default_role];
    return [...roles].sort();
  }

  #groupsOf(member: string): StoredGroup[] {
    return [...this.#groups.values()].filter((group) => group.members.has(member));
  }

  #leaveGroups(member: string): void {
    for (const group of this.#groupsOf(member)) this.removeMember(group.summary.id, member);
  }

  /** Frees a userName by renaming the deactivated or placeholder user who has it. */
  #freeUserName(userName: string, forId?: string): void {
    const [holder] = this.find('userName', userName);
    if (!holder || holder.id === forId) return;
    if (holder.active && !this.announcements.has(holder.id)) {
      throw new Error(`An active user has ${userName}. Use another email.`);
    }
    this.#writeUser(holder.id, { userName: `user-${holder.id}` });
  }

  #emitUser(type: string, user: StoredUser, previous?: Resource): void {
    this.#emit(type, { user: summaryOf(user), resource: resourceOf(user), previous });
  }

  #emitMembership(type: string, group: StoredGroup, member: string): void {
    if (member.startsWith('g')) {
      this.#emit(type, { group: group.summary, member: this.group(member).summary });
    } else {
      this.#emit(type, { group: group.summary, user: summaryOf(this.user(member)) });
    }
  }

  #emit(type: string, data: Event['data']): void {
    const event = {
      id: `evt_${randomUUID()}`,
      type,
      directory: this.settings.name,
      sequence: this.events.length + 1,
      index: ++lastIndex,
      data: JSON.parse(JSON.stringify(data)),
    };
    this.events.push(event);
    this.undelivered.add(event);
  }
}
