// Builds the pages of the fake server's events and of its change feed.
import type { Directory } from './directory.js';
import { resourceOf } from './users.js';

/** Returns a page of events. A cursor is the `index` of the last event that was read. */
export function listEvents(directories: Iterable<Directory>, query: URLSearchParams): object {
  const { type, order, limit = '1000', since: given } = Object.fromEntries(query);
  const all = [...directories].flatMap(({ events }) => events);
  const newest = all.reduce((most, { index }) => Math.max(most, index), 0);
  const since = given === 'now' ? String(newest) : given;
  const sign = order === 'desc' ? -1 : 1;
  const events = all
    .filter((event) => !since || sign * event.index > sign * Number(since))
    .filter((event) => !type || type.split(',').includes(event.type))
    .sort((first, second) => sign * (first.index - second.index));
  const page = events.slice(0, Number(limit));
  const next = String(page.at(-1)?.index ?? since ?? 0);
  return { events: page, next, more: page.length < events.length };
}

/** Returns the whole directory, as `/changes?view=scim` does without a cursor. */
export function listChanges(directory: Directory): object {
  const users = [...directory.users.values()];
  const groups = directory.groups();
  const changes = [
    ...users.map((user) => ({ type: 'User', id: user.id, resource: resourceOf(user) })),
    ...groups.map(({ summary }) => ({ type: 'Group', id: summary.id, resource: summary })),
    ...groups.flatMap(({ summary, members }) =>
      [...members].map((id) => ({ type: 'Member', group: summary.id, id })),
    ),
  ];
  return { changes, more: false };
}
