// Lists of events, newest first, and the page History. A list holds one page, and reads it again after a change. So it
// has neither gaps nor duplicates, and a write with 250,000 events costs it no more than any other.

import { ask, curl, pathOf } from '../parts/api.js';
import { askTitles } from '../directory/roles/catalogue.js';
import { labelled } from '../parts/dialog.js';
import { eventRow, moment, TYPES } from './event.js';
import { ALL, keepLoaded } from '../parts/feed.js';
import { failure, hasWords, keepInUrl, TYPING_MS } from '../parts/list.js';
import {
  button,
  count,
  curlFooter,
  fill,
  heading,
  make,
  setText,
  showCurl,
} from '../parts/page.js';
import { hasScim } from '../session.js';
import { REMOVALS } from '../directory/warnings.js';

/**
 * @typedef {import('./event.js').Event} Event
 * @typedef {import('../parts/page.js').View} View
 * @typedef {{since?: string, below?: Event}} Position A page begins at the cursor `since`, with the events older than `below`.
 * @typedef {{type?: string, text?: string, actor?: string, from?: string, until?: string}} Choice `text` searches for a deleted user.
 */

const REQUESTS_MAX = 20; // For one page. A longer search continues with the button Older.

/** Asks for events of the view's directory. @param {View} view @param {Record<string, string | number | undefined>} query */
const askEvents = ({ directory }, query) =>
  ask(
    `${pathOf(directory)}/events?${Object.entries(query)
      .filter(([, value]) => value)
      .map(
        ([name, value]) =>
          `${name}=${name === 'actor' ? encodeURIComponent(`${value}`.toWellFormed()) : value}`,
      )
      .join('&')}`,
  );

/** Asks for the past of the view's user or group, if it has one. @param {View} view @param {{limit: number, since?: string, type?: string}} query */
export const askPast = (view, query) =>
  askEvents(view, {
    order: 'desc',
    [view.id.startsWith('g') ? 'group' : 'user']: view.id,
    ...query,
  });

/** Returns true if the event's user has this id, or each word in a name, an email or the external id. @param {Event} event @param {string} text */
function matches({ data: { user, resource } }, text) {
  const all = [
    user?.name,
    user?.userName,
    user?.email,
    user?.externalId,
    ...Object.values(resource?.name ?? {}),
    ...(resource?.emails ?? []).map((/** @type {any} */ email) => email.value),
  ].join('\n');
  return user?.id === text || hasWords(all, text);
}

/** @param {Event} event @param {Event} [other] */
const isBelow = (event, other) =>
  !other || (event.index - other.index || event.sequence - other.sequence) < 0;

/**
 * Reads one page. `older` is the position of the next one, or null.
 * @param {View} view @param {Choice} choice @param {Position} position @param {number} most @param {() => boolean} isWanted
 */
async function readPage(view, { text, ...selection }, { since, below }, most, isWanted) {
  /** @type {Event[]} */
  const events = [];
  for (let requests = 1; ; requests++) {
    const answer = await askPast(view, {
      ...selection,
      limit: text ? 1000 : most - events.length,
      since,
    });
    if (!answer.ok) return { answer, events, older: null };
    events.push(
      ...answer.body.events.filter(
        (/** @type {Event} */ event) => isBelow(event, below) && (!text || matches(event, text)),
      ),
    );
    if (events.length > most)
      return { answer, events: events.slice(0, most), older: { since, below: events[most - 1] } };
    since = answer.body.next;
    if (!answer.body.more || events.length === most || requests === REQUESTS_MAX || !isWanted())
      return { answer, events, older: answer.body.more ? { since } : null };
  }
}

/** Says where the history ends, unless it has the directory's first event. @param {View} view */
async function endOf(view) {
  const oldest = view.directory !== ALL && (await askEvents(view, { limit: 1 })).body?.events?.[0];
  return oldest?.sequence > 1
    ? ['Nothing is kept from before ', moment(oldest.timestamp), '.']
    : [];
}

/** Returns the titles of the roles that these events name. @param {View} view @param {Event[]} events */
async function askCatalogue({ directory }, events) {
  const names = events.flatMap(({ data }) => [
    ...(data.roles ?? []),
    ...(data.previous_roles ?? []),
  ]);
  return names.length > 0 && hasScim() ? askTitles(directory, directory === ALL ? [] : names) : [];
}

/** Keeps the rows of events that stay, so that the focus survives. @param {HTMLElement} list @param {HTMLElement[]} rows */
function showRows(list, rows) {
  for (const old of [...list.children]) if (!rows.some((row) => row.isEqualNode(old))) old.remove();
  const flashes = list.firstChild && !matchMedia('(prefers-reduced-motion: reduce)').matches;
  rows.forEach((row, i) => {
    if (row.isEqualNode(list.children[i])) return;
    list.insertBefore(row, list.children[i] ?? null);
    if (flashes) row.animate({ background: ['var(--marked)', 'transparent'] }, 1500);
  });
}

/**
 * Returns the events of the view's directory, user or group, and keeps them up to date.
 * @param {View} view @param {{most: number, none: string, choice?: Choice, isBrief?: boolean}} options A brief list has one page.
 */
export function eventList(view, { most, none, choice = {}, isBrief }) {
  const rows = make('ol', { class: 'events', 'aria-label': 'Events' }),
    state = make('p', { class: 'quiet', role: 'status' }, 'Loading …');
  const notice = make('div', { class: 'notice', role: 'alert' }),
    lost = make('p', { class: 'marked', role: 'status' });
  const end = make('p', { class: 'quiet' }),
    footer = curlFooter();
  /** The positions of the pages from the newest to the one that is open. @type {Position[]} */
  let positions = [{}];
  /** @type {Position | null} */
  let older = null;
  let seen = ''; // the cursor of the newest event when the page was read
  let isShown = false;
  const isFiltered = () => Object.values(choice).some(Boolean);
  const steps = [
    button('Newest', () => positions.length > 1 && go([{}])),
    button('Newer', () => go(positions.slice(0, -1))),
    button('Older', () => older && go([...positions, older])),
  ];
  const pager = make(
    'div',
    { class: 'pager', hidden: true },
    make('span', { class: 'actions' }, ...steps),
  );

  /** @param {Position[]} to */
  function go(to, chosen = choice) {
    [positions, choice, older, seen, isShown] = [to, chosen, null, '', false];
    setText(lost, '');
    if (rows.getBoundingClientRect().top < 0) rows.scrollIntoView();
    reload();
  }

  /** A filter may read the whole history, so it runs again only after an event that concerns it. Erasing deletes. */
  async function hasNews() {
    const wanted = positions,
      type = choice.type && `${choice.type},user.deleted`;
    const news = seen ? await askEvents(view, { since: seen, type, limit: 1 }) : null,
      [first] = news?.body?.events ?? [];
    const now = news?.ok && !news.body.more ? news : await askEvents(view, { since: 'now' });
    if (wanted === positions && now.ok) seen = now.body.next;
    if (first?.type === 'events.lost')
      setText(
        lost,
        `Events ${count(first.data.first)} to ${count(first.data.last)} of ${first.directory} expired before this page could show them.`,
      );
    return !isFiltered() || !isShown || first || now !== news;
  }

  async function load() {
    const wanted = positions,
      isWanted = () => wanted === positions && !view.signal.aborted;
    if (!view.id && !isBrief && !(await hasNews())) return;
    const page = await readPage(view, choice, wanted[wanted.length - 1], most, isWanted),
      { answer, events } = page;
    const last = answer.ok && !page.older && !isBrief ? await endOf(view) : [],
      catalogue = await askCatalogue(view, events);
    if (!isWanted())
      // Another load follows.
      return;
    fill(notice, ...(answer.ok ? [] : failure(answer, reload)));
    isShown = answer.ok;
    if (!answer.ok) return setText(state, '');
    older = page.older;
    showRows(
      rows,
      events.map((event) => Object.assign(eventRow(event, view, catalogue), { id: event.id })),
    );
    setText(
      state,
      events.length > 0
        ? ''
        : older
          ? 'Nothing is found so far. Choose Older to search further.'
          : isFiltered() || positions.length > 1
            ? 'Nothing is found.'
            : none,
    );
    fill(end, ...last);
    showCurl(footer, curl(answer.path));
    pager.hidden = isBrief || (!older && positions.length === 1);
    steps[1].hidden = positions.length < 3; // The newest page may have moved on, so the way back to it is not called Newer.
    [steps[0].ariaDisabled, steps[2].ariaDisabled] = [`${positions.length === 1}`, `${!older}`];
  }

  const reload = keepLoaded(view.signal, load, 5000); // The feed does not tell of a changed mapping.
  return {
    element: make(
      'div',
      null,
      notice,
      lost,
      state,
      rows,
      end,
      pager,
      !isBrief && !view.id && footer,
    ),
    choose: (/** @type {Choice} */ chosen) => go([{}], chosen),
  };
}

/** Returns a field that shows a time in the browser's zone. @param {string | null} text */
function timeField(text) {
  const time = new Date(text ?? ''),
    local = new Date(time.getTime() - time.getTimezoneOffset() * 60e3);
  return make('input', {
    type: 'datetime-local',
    step: 1,
    max: '9999-01-01T00:00',
    value: local.toJSON()?.slice(0, 19),
  });
}

/** @param {View} view */
export function historyPage(view) {
  const { root, directory, query, signal } = view;
  const input = make('input', {
    type: 'search',
    class: 'long',
    maxlength: 256,
    value: query.get('q'),
    'aria-label': 'Find a deleted user',
    placeholder: 'A deleted user’s name, email or external ID',
  });
  const select = make(
    'select',
    { 'aria-label': 'Type of event' },
    make('option', { value: '' }, 'All events'),
    ...Object.entries({ ...TYPES, [REMOVALS]: ['Users deactivated or deleted'] }).map(
      ([value, [name]]) => make('option', { value, selected: value === query.get('type') }, name),
    ),
  );
  const actor = make('input', { maxlength: 64, autocapitalize: 'none', value: query.get('actor') });
  const from = timeField(query.get('from')),
    until = timeField(query.get('until'));
  let typing = 0;
  function chosen() {
    const text = input.value.trim();
    // A withdrawn user has its email only in the event of its creation.
    if (text && select.value !== REMOVALS && select.value !== 'user.created')
      select.value = 'user.deleted';
    const selection = {
      type: select.value,
      actor: actor.value.trim(),
      from: new Date(from.value).toJSON(),
      until: new Date(until.value).toJSON(),
    };
    keepInUrl(signal, { ...selection, q: text });
    return { ...selection, text };
  }
  const events = eventList(view, { most: 50, none: 'There are no events yet.', choice: chosen() });
  input.oninput =
    actor.oninput =
    from.oninput =
    until.oninput =
      () => {
        clearTimeout(typing);
        typing = window.setTimeout(() => events.choose(chosen()), TYPING_MS);
      };
  select.onchange = () => {
    input.value = '';
    events.choose(chosen());
  };
  fill(
    root,
    heading('History', [directory === ALL && 'All directories']),
    make('div', { role: 'search', class: 'filters' }, input, select),
    make(
      'details',
      { open: [actor, from, until].some(({ value }) => value) },
      make('summary', { class: 'quiet' }, 'Select by time or token'),
      make(
        'div',
        { class: 'fields' },
        labelled('From', from),
        labelled('Until', until),
        labelled('Name of the token', actor),
      ),
    ),
    events.element,
  );
}
