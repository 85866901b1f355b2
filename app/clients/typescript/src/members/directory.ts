// Reads a directory's current state from Rollcall, instead of from the local copy.
import type { Directory } from '../customers/connect.js';
import type { Engine } from '../engine/engine.js';
import { ApiError, Unavailable } from '../errors.js';
import { pathOf, type Api } from '../http/api.js';
import { isCopyOf } from '../provisioning/copy.js';
import type { Answer, Found, UserEvent } from '../rules/messages.js';

const WAIT_MS = 5000;
const BACKOFF_MS = 30_000;
const FROZEN = 'The directory is frozen, so your identity provider cannot remove leavers now.';

export type EventPage = { events: UserEvent[]; next: string; more: boolean };
type PeoplePage = { users: Found[]; next: string; more: boolean };

export type Listing = {
  live?: boolean;
  /** The message of each active warning, keyed by its kind. */
  warnings: Record<string, string>;
  /** The active people, keyed by user id. */
  people: Map<string, Found>;
};

/**
 * Reads directories for `status`, and backs off after an outage. Otherwise a job that calls
 * `status` for every customer would wait for one timeout per customer.
 */
export class DirectoryReader {
  #backoffUntil = 0;

  /**
   * Fetches the directory's state and its active people. Returns 'restored' if it was restored from
   * a backup, 'missing' if it does not exist, and null if it was recreated or cannot be read in
   * time.
   */
  async read<C>(
    engine: Engine<C>,
    customer: string,
  ): Promise<Listing | 'restored' | 'missing' | null> {
    if (performance.now() < this.#backoffUntil) return null;
    const deadline = performance.now() + WAIT_MS;
    const people = new Map<string, Found>();
    const get = <T>(path: string): Promise<T> =>
      engine.api.within(deadline - performance.now()).request('GET', pathOf(customer) + path);

    try {
      const directory = await get<Directory>('');
      if (isRestored(directory)) return 'restored';
      const { live, created, warnings: standing = [] } = directory;
      const warnings = Object.fromEntries(standing.map((one) => [one.kind, one.message]));
      if (directory.frozen) warnings.frozen = FROZEN;
      if (!(await engine.read(customer, (store) => isCopyOf(store, created)))) return null;
      await listPeople(get, people);
      return { live, warnings, people };
    } catch (error) {
      // After a failure, pause further reads only if no users arrived. If some did, Rollcall is
      // probably healthy, and the directory is just too large for the time limit.
      const isOutage = error instanceof Unavailable && people.size === 0;
      if (isOutage) this.#backoffUntil = performance.now() + BACKOFF_MS;
      return error instanceof ApiError && error.status === 404 ? 'missing' : null;
    }
  }
}

/**
 * Returns true if Rollcall warns that the directory was restored from a backup. A restored
 * directory may be missing new employees, and may show leavers as active.
 */
export function isRestored({ warnings = [] }: Directory): boolean {
  return warnings.some(({ kind }) => kind === 'restored');
}

/** Adds the directory's active people to `people`, keyed by user id. */
export async function listPeople(
  get: (path: string) => Promise<PeoplePage>,
  people: Map<string, Found>,
): Promise<void> {
  let page: PeoplePage = { users: [], next: '0', more: true };
  while (page.more) {
    page = await get(`/access-list?since=${page.next}`);
    for (const person of page.users) people.set(person.user.id, person);
  }
}

/**
 * Looks up a person by user id, and then by external ID. A person whose user was deleted may be
 * back, as a new user with the same external ID.
 */
export async function findPerson(
  api: Api,
  customer: string,
  id: string,
  key: string | null,
): Promise<Answer> {
  const answer = await api.access(customer, { id });
  return key && answer.reason === 'no_user' ? api.search(customer, 'externalId', key) : answer;
}

export function hasLeft(answer: Answer): boolean {
  return answer.user ? !answer.user.active : answer.reason === 'no_user';
}

/** Yields the events of these types, newest first, down to the sequence number `start`. */
export async function* readEvents(
  api: Api,
  name: string,
  types: string[],
  start: number,
): AsyncGenerator<UserEvent> {
  const path = `${pathOf(name)}/events?type=${types.join()}&order=desc&limit=100`;
  let page = await api.request<EventPage>('GET', path);
  for (;;) {
    for (const event of page.events) {
      if (event.sequence < start) return;
      yield event;
    }
    if (!page.more) return;
    page = await api.request('GET', `${path}&since=${page.next}`);
  }
}
