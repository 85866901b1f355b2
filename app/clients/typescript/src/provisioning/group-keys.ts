// An index that finds the groups with an external ID, so that closing a team reads no other group.
import { createHash } from 'node:crypto';
import type { Group } from '../options.js';
import { Items } from '../storage/items.js';
import type { Store } from '../storage/store.js';

/**
 * The id of the entry that marks the index as built. It is needed because release 0.8.0 wrote no
 * index.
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

  /** Returns the ids of the open groups with this external ID, and forgets the others. */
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

/** Hashes an external ID, which may otherwise be too long for an index of PostgreSQL. */
function hashOf(key: string): string {
  return createHash('sha256').update(key).digest('hex');
}
