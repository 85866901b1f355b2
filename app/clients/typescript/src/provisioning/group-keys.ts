// An index of groups by external ID. When a group is deleted, the library looks for another group
// with the same external ID. The index avoids reading all groups for that.
import { createHash } from 'node:crypto';
import type { Group } from '../options.js';
import { Items } from '../storage/items.js';
import type { Store } from '../storage/store.js';

/**
 * The id of a marker entry, which shows that the index has been built. Tables from release 0.8.0
 * have groups but no index, so an empty index may be incomplete.
 */
const BUILT = 'built';

export class GroupKeys<C> {
  /** Maps the hash of each external ID to the groups that have or once had it. */
  readonly #entries: Items<C, { ids: string[] }>;

  constructor(
    store: Store<C>,
    readonly groups: Items<C, { group: Group }>,
  ) {
    this.#entries = new Items(store, 'group_key');
  }

  async add({ id, key }: Group): Promise<void> {
    if (!key) return;
    const ids = await this.#idsOf(key);
    if (!ids.includes(id)) this.#entries.put(hashOf(key), { ids: [...ids, id] });
  }

  /**
   * Returns the ids of the existing groups with this external ID. Groups that were deleted, or
   * whose external ID has changed, are dropped from the index entry.
   */
  async findOpen(key: string): Promise<string[]> {
    const ids = [];
    for (const id of await this.#idsOf(key)) {
      const item = await this.groups.get(id);
      if (item?.group.open && item.group.key === key) ids.push(id);
    }
    if (ids.length > 0) this.#entries.put(hashOf(key), { ids });
    else await this.#entries.delete(hashOf(key));
    return ids;
  }

  /** Deletes the index. The next use builds it again. */
  clear(): Promise<void> {
    return this.#entries.clear();
  }

  flush(): Promise<void> {
    return this.#entries.flush();
  }

  async #idsOf(key: string): Promise<string[]> {
    if (!(await this.#entries.get(BUILT))) await this.#build();
    const entry = await this.#entries.get(hashOf(key));
    return entry?.ids ?? [];
  }

  async #build(): Promise<void> {
    this.#entries.put(BUILT, { ids: [] });
    const open = (await this.groups.all()).map((item) => item.group).filter((group) => group.open);
    await this.#entries.load(open.flatMap(({ key }) => (key ? hashOf(key) : [])));
    for (const group of open) await this.add(group);
  }
}

/** Hashes an external ID, because the ID itself may be too long for a PostgreSQL index. */
function hashOf(key: string): string {
  return createHash('sha256').update(key).digest('hex');
}
