// The table `rollcall_memberships`: the direct members of a customer's groups.
import type { Membership } from '../rules/messages.js';
import { rowsByIds, type Store } from './store.js';

const STAMP = 'CAST(CAST(? AS TEXT) AS BIGINT)';
const OF_CUSTOMER = 'FROM rollcall_memberships WHERE customer = ?';
/** The condition on `group_id` is always true, and lets the planner use the partial index. */
const ALL = `${OF_CUSTOMER} AND group_id > ''`;
const UPSERT = `
  INSERT INTO rollcall_memberships (customer, group_id, member_id, stamp) VALUES {rows}
  ON CONFLICT (member_id, customer, group_id) DO UPDATE SET stamp = excluded.stamp`;

/**
 * A customer's group memberships. `add` only buffers a row. The buffer is written by `flush`, and
 * before any read or deletion.
 */
export class Memberships<C> {
  readonly #unsaved = new Map<string, string[]>();
  /** Caches the groups to which each member belongs directly. */
  readonly #parents = new Map<string, Set<string>>();

  constructor(readonly store: Store<C>) {}

  add({ group, member }: Membership, sequence: number): void {
    this.#unsaved.set(`${group}/${member}`, [this.store.name, group, member, String(sequence)]);
    this.#parents.get(member)?.add(group);
  }

  remove({ group, member }: Membership): Promise<void> {
    this.#parents.get(member)?.delete(group);
    return this.#delete(`${OF_CUSTOMER} AND group_id = ? AND member_id = ?`, group, member);
  }

  removeMember(member: string): Promise<void> {
    this.#parents.delete(member);
    return this.#delete(`${OF_CUSTOMER} AND member_id = ?`, member);
  }

  /** Removes the memberships last seen before `sequence`, and returns their members. */
  async removeOlder(sequence: number): Promise<string[]> {
    await this.flush();
    const older = `${ALL} AND stamp < ${STAMP}`;
    const members = await this.store.sql.column(
      `SELECT member_id ${older}`,
      this.store.name,
      String(sequence),
    );
    this.#parents.clear();
    await this.#delete(older, String(sequence));
    return members;
  }

  clear(): Promise<void> {
    this.#parents.clear();
    return this.#delete(ALL);
  }

  async filterNew(memberships: Membership[]): Promise<Membership[]> {
    await this.#loadParents(memberships.map(({ member }) => member));
    return memberships.filter(({ group, member }) => !this.#parents.get(member)?.has(group));
  }

  /**
   * Returns the groups that contain any of these members, directly or by nesting. Groups may form
   * cycles.
   */
  async groupsAbove(members: string[]): Promise<string[]> {
    const groups = await reachable(members, async (level) => {
      await this.#loadParents(level);
      return level.flatMap((id) => [...(this.#parents.get(id) ?? [])]);
    });
    return groups.sort();
  }

  /** Returns the users in any of these groups or their subgroups. Groups may form cycles. */
  async usersBelow(groups: string[]): Promise<string[]> {
    const members = await reachable(groups, async (level) => {
      const rows = await this.#select('group_id', level.filter(isGroupId));
      return rows.map((row) => row.member_id);
    });
    return members.filter((id) => !isGroupId(id));
  }

  async flush(): Promise<void> {
    const rows = [...this.#unsaved.values()];
    this.#unsaved.clear();
    await this.store.sql.insertEach(UPSERT, `(?, ?, ?, ${STAMP})`, rows);
  }

  async #loadParents(members: string[]): Promise<void> {
    const unknown = [...new Set(members)].filter((id) => !this.#parents.has(id));
    const rows = await this.#select('member_id', unknown);
    for (const member of unknown) this.#parents.set(member, new Set());
    for (const row of rows) this.#parents.get(row.member_id)?.add(row.group_id);
  }

  async #select(column: string, ids: string[]): Promise<Record<string, string>[]> {
    if (ids.length === 0) return [];
    await this.flush();
    const { sql, name } = this.store;
    const query = `SELECT group_id, member_id ${OF_CUSTOMER}`;
    if (column === 'member_id') return rowsByIds(sql, query, [name], column, ids);
    // Query each group separately, because the best query plan depends on the group's size.
    const lists = ids.map((id) => [name, id]);
    return sql.rowsOfEach(`${query} AND ${column} = ?`, lists);
  }

  async #delete(rows: string, ...values: string[]): Promise<void> {
    await this.flush();
    await this.store.sql.run(`DELETE ${rows}`, this.store.name, ...values);
  }
}

/** Returns true for a group's id, which is a `g` and a number. A user's id is only a number. */
export function isGroupId(id: string): boolean {
  return id.startsWith('g');
}

/**
 * Returns all ids that can be reached from the given ones. It searches breadth first, so that each
 * level needs only one query.
 */
async function reachable(
  start: string[],
  next: (level: string[]) => Promise<string[]>,
): Promise<string[]> {
  const seen = new Set<string>();
  let level = start;
  while (level.length > 0) {
    level = [...new Set(await next(level))].filter((id) => !seen.has(id));
    for (const id of level) seen.add(id);
  }
  return [...seen];
}
