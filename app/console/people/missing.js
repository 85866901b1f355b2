// What became of a user or a group that a search does not find.

import { ask, pathOf } from '../parts/api.js';
import { askPast } from '../events/history.js';
import { hasWords } from '../parts/list.js';
import { count, href, link, make, named, update, when } from '../parts/page.js';

/**
 * @typedef {import('../parts/page.js').View} View
 * @typedef {{id: number | string, name: string, email?: string, match: string, time?: string, actor?: string | null}} Trace
 */

const SHOWN = 5;

/** @type {Record<string, string>} */
const FATES = {
  current: 'is hidden by the filter',
  deleted: 'was deleted',
  withdrawn: 'was withdrawn from the application’s list of existing members',
  former: 'had this email, user name or external ID. It was changed',
};

/** @type {Record<import('./resources.js').Type, (view: View, text: string) => Promise<Trace[] | null>>} */
const ASK = {
  async Users({ directory }, text) {
    const { ok, body } = await ask(
      `${pathOf(directory)}/users?person=${encodeURIComponent(text.toWellFormed())}`,
      { timeout: 60000 },
    );
    return ok ? body : null;
  },
  async Groups(view, text) {
    const { ok, body } = await askPast(view, { type: 'group.deleted', limit: 1000 });
    /** @type {import('../events/event.js').Event[]} */
    const events = ok ? body.events : [];
    return ok
      ? events.flatMap(({ timestamp, actor, data: { group } }) =>
          group && (group.id === text || hasWords(`${group.displayName}`, text))
            ? [
                {
                  id: group.id,
                  name: `${group.displayName}`,
                  match: 'deleted',
                  time: timestamp,
                  actor,
                },
              ]
            : [],
        )
      : null;
  },
};

/** @param {string} url @param {Trace} trace */
const traceInWords = (url, { name, email, match, time, actor }) =>
  make(
    'p',
    { class: 'marked' },
    make('b', null, named(name)),
    ...(email && email !== name ? [' (', named(email), ')'] : []),
    ` ${FATES[match] ?? 'was here'}`,
    ...(time ? [' on ', when(time)] : []),
    ...(actor ? [' by ', named(actor)] : []),
    '. ',
    link(url, 'See the history'),
  );

/**
 * Returns a list's search, which asks the history when it finds nothing, and the element that shows the answer.
 * @param {View} view @param {import('./resources.js').Type} type @param {import('../parts/list.js').Find} search
 */
export function withHistory(view, type, search) {
  const element = make('div', { role: 'status' });
  /** @type {typeof search} */
  async function find(text, ...page) {
    const found = await search(text, ...page);
    const traces = text && found.answer.ok && found.total === 0 ? await ASK[type](view, text) : [];
    update(element, traces, () =>
      !traces
        ? [
            make(
              'p',
              { class: 'marked' },
              'The history cannot be searched for deletions at the moment.',
            ),
          ]
        : [
            ...traces
              .slice(0, SHOWN)
              .map((trace) =>
                traceInWords(href(view.directory, type.toLowerCase(), `${trace.id}`), trace),
              ),
            traces.length > SHOWN &&
              make(
                'p',
                { class: 'quiet' },
                `The history has at least ${count(traces.length - SHOWN)} more. Type more of the name.`,
              ),
          ],
    );
    return found;
  }
  return { find, element };
}
