// The search for one person at every customer.

import { ask } from '../parts/api.js';
import { failure } from '../parts/list.js';
import {
  badge,
  button,
  count,
  counted,
  fill,
  href,
  link,
  make,
  named,
  when,
} from '../parts/page.js';
import { stateBadge } from './state.js';

/**
 * @typedef {{id: number, name: string, email?: string, active: boolean, match: string, time?: string, actor?: string | null}} Person
 * @typedef {{name: string, display_name: string | null, people: Person[], more_people: boolean}} Holder is a directory.
 */

const PAGE = 25;

/** A mail program copies an address as `Ann Lee <ann@example.com>`, or as a link. @param {string} text */
const keyIn = (text) => /<([^<>]+@[^<>]+)>$/.exec(text)?.[1] ?? text.replace(/^mailto:/i, '');

/** @param {Person} person */
function standingOf({ match, active, time, actor }) {
  if (match === 'current') return [!active && badge('deactivated')];
  if (match === 'withdrawn')
    return [
      badge('withdrawn'),
      make(
        'small',
        null,
        'The application took this account back on ',
        when(time),
        '. Nobody lost access.',
      ),
    ];
  return [
    badge('deleted'),
    make('small', null, 'Deleted on ', when(time), ...(actor ? [' by ', named(actor)] : []), '.'),
  ];
}

/** @param {Holder} holder @param {string} key */
function rowsOf(holder, key) {
  const { name: directory, display_name, people, more_people } = holder;
  const customer = () =>
    make(
      'div',
      { class: 'wraps' },
      link(href(directory), named(display_name ?? directory)),
      stateBadge(holder),
    );
  const row = (/** @type {import('../parts/page.js').Child[]} */ ...children) =>
    make('li', null, make('div', { class: 'wraps' }, ...children), customer());
  return [
    ...people.map((person) =>
      row(
        link(href(directory, 'users', `${person.id}`), named(person.name)),
        person.email &&
          person.email !== person.name &&
          make('span', { class: 'quiet' }, named(person.email)),
        ...standingOf(person),
      ),
    ),
    more_people &&
      row(
        link(
          `${href(directory, 'users')}?${new URLSearchParams({ q: key })}`,
          'More people at this customer',
        ),
      ),
  ];
}

/** Returns the section of results, and a function that searches unless the text is the last one. */
export function personFinder() {
  const element = make('div', { class: 'found' });
  let asked = '';

  /** @param {string} text @param {Holder[]} earlier are the pages that are shown already. */
  async function load(text, earlier) {
    const key = keyIn(text),
      query = new URLSearchParams({
        person: key,
        offset: `${earlier.length}`,
        limit: `${PAGE}`,
        count: 'true',
      });
    const answer = await ask(`/directories?${query}`);
    if (text !== asked) return;
    if (!answer.ok)
      return void fill(
        element,
        make(
          'div',
          { class: 'notice', role: 'alert' },
          'People could not be searched. ',
          ...failure(answer, () => load(text, earlier)),
        ),
      );
    /** @type {Holder[]} */
    const holders = [...earlier, ...answer.body],
      total = Number(answer.headers.get('Rollcall-Total'));
    fill(
      element,
      holders.length > 0 &&
        make(
          'section',
          { 'aria-label': 'People' },
          make(
            'h2',
            null,
            'People',
            make('small', { role: 'status' }, `at ${counted(total, 'customer')}`),
          ),
          make(
            'ul',
            { class: 'plain people' },
            ...holders.flatMap((holder) => rowsOf(holder, key)),
          ),
          total > holders.length &&
            button(`Show more of the ${count(total)} customers`, () => load(text, holders), {
              class: 'small',
            }),
        ),
    );
  }

  /** The list of directories is read every few seconds, but this search costs too much for that. @param {string} text */
  async function search(text) {
    if (text === asked) return;
    asked = text;
    if (text) await load(text, []);
    else fill(element);
  }
  return { element, search };
}
