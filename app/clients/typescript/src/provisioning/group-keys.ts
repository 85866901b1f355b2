// An index that finds the groups with a key, so that closing a team reads no other group.
import { createHash } from 'node:crypto';
import type { Group } from '../options.js';
import { Items } from '../storage/items.js';
import type { Store } from '../storage/store.js';

/** Release 0.8.0 wrote no index. The entry with this id says that it has been built. */
const BUILT = 'built';

export class GroupKeys<C> {
  /** Under the hash of each key, the groups that have or once had it. */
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

  /** Returns the ids of the open groups with this key, and forgets the others. */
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

  /** The next use builds the index again. */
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

/** A key may be too long for an index of PostgreSQL. */
function hashOf(key: string): string {
  return createHash('sha256').update(key).digest('hex');
}
