// Who has which role: reading all active people, and the set-up page's list of them.

import { askPages } from '../../parts/api.js';
import { roleBadges, titleOf } from './catalogue.js';
import { hasWords } from '../../parts/list.js';
import { button, count, make, named, setText, update } from '../../parts/page.js';
import { rolesOf } from './review.js';

/**
 * @typedef {import('./catalogue.js').Role} Role
 * @typedef {{name: string, userName: string, email: string, roles: string[], lacksRole: boolean}} Person
 */

const PAGE = 500,
  SHOWN_FIRST = 10,
  SHOWN_MORE = 50,
  FILTERS_SHOWN = 8;
/** No role can have these names. */
const EVERYBODY = '*',
  NO_ROLE = '!';
/** Reading costs the server a pass over the directory, so a pause of this many times its duration follows. */
const REST = 5;

/**
 * Returns the people who have access, or would after going live. Returns null if the list is incomplete.
 * @param {any} info @param {() => boolean} isWanted
 */
export async function askPeople(info, isWanted) {
  /** @type {Person[]} */
  const people = [];
  const needsKey = info.match === 'externalId' && !info.live;
  const { ok, body } = await askPages(
    `/directories/${info.name}/access-list?limit=${PAGE}`,
    ({ users }) => {
      for (const access of users) {
        const { name, userName, email, externalId } = access.user,
          roles = rolesOf(access, info.default_role);
        const isExact = Boolean(access.roles) || !access.more_groups;
        if (externalId || !needsKey)
          people.push({
            name: name || userName,
            userName,
            email,
            roles,
            lacksRole: isExact && roles.length === 0,
          });
      }
      return isWanted();
    },
  );
  return ok && !body.more ? people : null;
}

/**
 * Returns a function that reads the people, unless it has read that version or is pausing.
 * @param {AbortSignal} signal @param {(people: Person[] | null, version: string) => void} onRead
 */
export function peopleReader(signal, onRead) {
  let known = '',
    restUntil = 0;
  return async (/** @type {any} */ info, /** @type {string} */ version) => {
    const began = Date.now();
    if (version === known || began < restUntil) return;
    restUntil = Infinity;
    const people = await askPeople(info, () => !signal.aborted);
    known = people ? version : '';
    onRead(people, known);
    restUntil = Date.now() + REST * (Date.now() - began);
  };
}

/** @param {Person} person */
const filtersOf = ({ roles, lacksRole }) => [EVERYBODY, ...(lacksRole ? [NO_ROLE] : roles)];

/** Returns each filter that finds somebody, with the number of people. @param {Person[]} people */
function tally(people) {
  const totals = new Map([
    [EVERYBODY, 0],
    [NO_ROLE, 0],
  ]);
  for (const filter of people.flatMap(filtersOf)) totals.set(filter, (totals.get(filter) ?? 0) + 1);
  return [...totals].filter(([, total]) => total > 0);
}

/** @param {Person} person @param {Role[]} roles @param {(person: Person) => void} onChoose */
function personItem(person, roles, onChoose) {
  const login = person.email || person.userName;
  return make(
    'li',
    null,
    make(
      'button',
      { value: `user ${person.userName}`, onclick: () => onChoose(person) },
      named(person.name),
    ),
    login !== person.name && make('small', null, named(login)),
    make('span', { class: 'chips' }, ...roleBadges(roles, person.roles, 3)),
  );
}

/** Returns the list, with a filter for each role. @param {HTMLInputElement} search @param {(person: Person) => void} onChoose */
export function roster(search, onChoose) {
  /** @type {Person[] | null} */
  let people = [];
  /** @type {Role[]} */
  let roles = [];
  let chosen = EVERYBODY,
    most = SHOWN_FIRST,
    mostFilters = FILTERS_SHOWN;
  const filters = make('div', { class: 'chips', role: 'group', 'aria-label': 'People by role' });
  const items = make('ul', { class: 'plain people', 'aria-label': 'People' }),
    note = make('span', { role: 'status' }, 'Reading …');
  const more = button(
    'Show more people',
    () => {
      most += SHOWN_MORE;
      show();
    },
    { class: 'small', hidden: true },
  );
  const element = make(
    'div',
    { class: 'roster' },
    filters,
    items,
    make('div', { class: 'pager' }, note, more),
  );

  /** @param {[string, number]} filter */
  function filterButton([name, total]) {
    const title =
      name === EVERYBODY ? 'Everybody' : name === NO_ROLE ? 'No role' : titleOf(roles, name);
    return button(
      `${title} · ${count(total)}`,
      () => {
        [chosen, most] = [name, SHOWN_FIRST];
        show();
      },
      { class: 'small', value: name, 'aria-pressed': `${name === chosen}` },
    );
  }

  /** @param {string} first is the filter that takes over the focus. */
  const allFiltersButton = (first) =>
    button(
      'Show all roles',
      () => {
        mostFilters = Infinity;
        show();
      },
      { class: 'small', value: first },
    );

  function show(newPeople = people, newRoles = roles) {
    [people, roles] = [newPeople, newRoles];
    const totals = tally(people ?? []),
      focused = element.querySelector(':focus')?.getAttribute('value');
    if (!totals.some(([name]) => name === chosen)) chosen = EVERYBODY;
    const found = (people ?? []).filter(
      (it) =>
        filtersOf(it).includes(chosen) &&
        hasWords([it.name, it.userName, it.email].join(' '), search.value),
    );
    const shown = found.slice(0, most);
    update(filters, [totals, roles, chosen, mostFilters], () =>
      roles.length === 0
        ? []
        : [
            ...totals.slice(0, mostFilters).map(filterButton),
            totals.length > mostFilters && allFiltersButton(totals[mostFilters][0]),
          ],
    );
    update(items, [shown, roles], () => shown.map((person) => personItem(person, roles, onChoose)));
    [...element.querySelectorAll('button')]
      .find(({ value }) => value === focused)
      ?.focus({ preventScroll: true });
    more.hidden = shown.length === found.length;
    setText(
      note,
      !people
        ? 'The people cannot be listed at the moment.'
        : found.length === 0
          ? 'No active person is found.'
          : `${count(shown.length)} of ${count(found.length)}`,
    );
  }
  search.addEventListener('input', () => show());
  return { element, show };
}
