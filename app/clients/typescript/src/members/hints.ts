// Finds the customers that should not wait for their turn, because their directories have changed.
//
// The job reads the events of all directories from a stored cursor. They are only a hint: whatever
// they miss is found when the customer's turn comes.
import type { Engine } from '../engine/engine.js';
import { ApiError } from '../errors.js';
import { Items, NO_CUSTOMER } from '../storage/items.js';
import type { Sql } from '../storage/sql.js';
import { Store } from '../storage/store.js';
import { EVENTS_PER_PAGE, type FeedPage } from './feed.js';

const PAGES_PER_CALL = 20;
/** The statuses for a cursor that is too old, from another cluster, or from before a restore. */
const REFUSED_CURSOR = [400, 410];

type Cursor = {
  since: string;
  /** The customers that the last run has not finished, in the order in which they are served. */
  pending: string[];
};

export class Hints<C> {
  /** Maps each customer to the highest sequence number that is known of its directory. */
  readonly customers: Map<string, number>;
  #since: string;

  private constructor(
    readonly engine: Engine<C>,
    readonly stored: Cursor,
  ) {
    this.#since = stored.since;
    this.customers = new Map(stored.pending.map((name) => [name, 0]));
  }

  static async load<C>(engine: Engine<C>): Promise<Hints<C>> {
    const stored = await engine.read(NO_CUSTOMER, ({ sql }) => itemsOf(sql).get('events'));
    return new Hints(engine, stored ?? { since: 'now', pending: [] });
  }

  /** Adds the directories that have had events since the last run. */
  async read(): Promise<void> {
    for (let count = 0; count < PAGES_PER_CALL; count++) {
      const { events, next, more } = await this.#readPage();
      for (const { directory, sequence } of events) {
        this.customers.set(directory, Math.max(this.customers.get(directory) ?? 0, sequence));
      }
      // Keep the cursor after an empty last page, so that an idle run writes nothing.
      if (events.length > 0 || more || this.#since === 'now') this.#since = next;
      if (!more) return;
    }
  }

  async save(pending: string[]): Promise<void> {
    const { stored } = this;
    if (this.#since === stored.since && pending.join() === stored.pending.join()) return;
    await this.engine.transaction((sql) => {
      const items = itemsOf(sql);
      items.put('events', { since: this.#since, pending });
      return items.flush();
    });
  }

  async #readPage(): Promise<FeedPage> {
    const path = `/directories/-/events?limit=${EVENTS_PER_PAGE}&since=${this.#since}`;
    try {
      return await this.engine.api.hasty().request<FeedPage>('GET', path);
    } catch (error) {
      const isRefused = error instanceof ApiError && REFUSED_CURSOR.includes(error.status);
      if (!isRefused || this.#since === 'now') throw error;
    }
    this.#since = 'now';
    return this.#readPage();
  }
}

function itemsOf<C>(sql: Sql<C>): Items<C, Cursor> {
  return new Items(new Store(sql, NO_CUSTOMER), 'cursor');
}
