// A leaver may have a second login that no comparison has seen yet, and a webhook must not list all
// members to find it. So each departure is stored until the next comparison of the whole customer.
import { hashEmail } from '../rules/logins.js';
import type { Found } from '../rules/messages.js';
import { Items } from '../storage/items.js';
import type { Store } from '../storage/store.js';

/** The hashes are of the email and the userName that the user had at this sequence number. */
export type Departure = { user_id: string; sequence: number; hashes: string[] };

export class Departures<C> {
  readonly items: Items<C, Departure>;
  readonly #recent: Found[] = [];

  constructor(readonly store: Store<C>) {
    this.items = new Items(store, 'departure');
  }

  /** @param person The person before leaving. */
  add(person: Found): void {
    const { user, sequence } = person;
    if (!user.externalId) return;
    const names = [user.email, user.userName].flatMap((name) => name || []);
    const hashes = names.map((name) => hashEmail(this.store.name, name));
    const departure = { user_id: user.id, sequence, hashes };
    this.items.put(idOf(departure), departure);
    // An earlier leaver's email may have passed on, so a whole comparison must decide.
    if (user.active) this.#recent.push(person);
  }

  /** Returns the people who have lost access since the last call. */
  takeRecent(): Found[] {
    return this.#recent.splice(0);
  }

  async delete(departures: Departure[]): Promise<void> {
    const ids = new Set(departures.map(idOf));
    await this.items.deleteWhere((departure) => ids.has(idOf(departure)));
  }
}

function idOf({ user_id, sequence }: Departure): string {
  return `${user_id}/${sequence}`;
}
