// A table that is searched while typing, has pages, and follows the feed. Search and page are part of the URL.

import { ask, askAll, curl, explain, mayRetry } from './api.js';
import { keepLoaded } from './feed.js';
import {
  button,
  count,
  counted,
  curlFooter,
  fill,
  make,
  setText,
  showCurl,
  update,
} from './page.js';

/**
 * @typedef {import('./api.js').Answer} Answer
 * @typedef {import('./page.js').Child} Child
 * @typedef {{answer: Answer, items: any[], total: number, hasMore?: boolean}} Found
 *   With `hasMore`, the search has stopped early, and `total` is what it had found by then.
 * @typedef {(text: string, skip: number, limit: number) => Promise<Found>} Find
 * @typedef {{title: string, cell: (item: any) => Child, kind?: string}} Column `kind` is a CSS class.
 */

const PAGE = 25;
export const TYPING_MS = 150;

/** Returns a sentence for a failed read, and a button if it may help. @param {Answer} answer @param {() => unknown} again */
export const failure = (answer, again) => [
  explain(answer),
  mayRetry(answer) && button('Try again', again),
];

/** Writes the parameters that are not empty into the page's URL. @param {AbortSignal} signal @param {Record<string, string>} parameters */
export function keepInUrl(signal, parameters) {
  const query = new URLSearchParams(Object.entries(parameters).filter(([, value]) => value));
  if (!signal.aborted)
    history.replaceState(
      null,
      '',
      `${location.hash.split('?')[0]}${query.size > 0 ? '?' : ''}${query}`,
    );
}

/** Returns true if each word of a search is somewhere in the text. Commas and apostrophes separate words too. @param {string} text @param {string} search */
export const hasWords = (text, search) =>
  search
    .toLowerCase()
    .split(/[\s,'’ʼ]+/)
    .every((word) => text.toLowerCase().includes(word));

/**
 * Searches in the browser, for lists that the API cannot search.
 * @param {string} path @param {(item: any) => string} textOf @param {(item: any) => boolean} [keeps] @returns {Find}
 */
export const findInAll =
  (path, textOf, keeps = () => true) =>
  async (text, skip, limit) => {
    const answer = await askAll(path);
    /** @type {any[]} */
    const all = answer.ok ? answer.body : [];
    const items = all.filter((item) => keeps(item) && hasWords(textOf(item), text));
    return { answer, items: items.slice(skip, skip + limit), total: items.length };
  };

/**
 * Asks the API for one page.
 * @param {string} path @param {() => string} [selection] returns further parameters. @returns {Find}
 */
export const findInOverview =
  (path, selection = () => '') =>
  async (text, skip, limit) => {
    const query = new URLSearchParams({
      offset: `${skip}`,
      limit: `${limit}`,
      count: 'true',
      ...(text && { search: text }),
    });
    const answer = await ask(`${path}?${query}${selection()}`);
    return {
      answer,
      items: answer.ok ? answer.body : [],
      total: Number(answer.headers.get('Rollcall-Total')),
    };
  };

/**
 * Replaces only the rows whose items changed, so that the focus and a click under way survive.
 * @param {HTMLTableSectionElement} body @param {Column[]} columns @param {any[]} items
 */
function showRows(body, columns, items) {
  items.forEach((item, i) => {
    const key = JSON.stringify(item),
      old = body.rows[i];
    if (old?.dataset.key === key) return;
    const row = make(
      'tr',
      { 'data-key': key },
      ...columns.map(({ cell, kind }) => make('td', { class: kind }, cell(item))),
    );
    const hadFocus = old?.contains(document.activeElement);
    body.insertBefore(row, old ?? null);
    old?.remove();
    if (hadFocus)
      /** @type {HTMLElement | null} */ (row.querySelector('a, button'))?.focus();
  });
  while (body.rows.length > items.length) body.deleteRow(-1);
}

/**
 * @param {import('./page.js').View} view
 * @param {{name: string, one: string, search?: string, columns: Column[], find: Find, empty: Child[], notFound?: (text: string) => Child[],
 *   everyMs?: number, filter?: HTMLSelectElement, above?: HTMLElement, lettersMax?: number}} options
 *   `search` is the label of the search field, if there is one. `everyMs` is that of keepLoaded. `filter` stands beside the search,
 *   and is `show` in the URL; `find` reads it. `above` stands between the search and the table. `one` is the singular of `name`.
 */
export function list({ query, signal }, options) {
  const {
    name,
    one,
    search,
    columns,
    find,
    empty,
    notFound = () => ['Nothing is found.'],
    everyMs,
    filter,
    above,
    lettersMax = 64,
  } = options;
  let page = Math.max(1, Math.floor(Number(query.get('page'))) || 1),
    pages = 1,
    typing = 0;
  const input = make('input', {
    type: 'search',
    'aria-label': search,
    placeholder: search,
    maxlength: lettersMax,
    value: query.get('q'),
  });
  const rows = make('tbody'),
    note = make('span', { role: 'status' }, 'Loading …'),
    none = make('p', { class: 'empty', hidden: true });
  const table = make(
    'table',
    { class: 'list', 'aria-label': name, hidden: true },
    make(
      'thead',
      null,
      make(
        'tr',
        null,
        ...columns.map(({ title, kind }) =>
          make('th', { scope: 'col', class: kind }, make('span', null, title)),
        ),
      ),
    ),
    rows,
  );
  /** @type {[string, () => number][]} */
  const steps = [
    ['First', () => 1],
    ['Previous', () => page - 1],
    ['Next', () => page + 1],
    ['Last', () => pages],
  ];
  const buttons = steps.map(([text, to]) =>
    button(text, () => go(Math.max(1, Math.min(pages, to())))),
  );
  const pager = make('span', { class: 'actions', hidden: true }, ...buttons);
  const notice = make('div', { class: 'notice', role: 'alert' }),
    footer = curlFooter();
  const asked = () => input.value.trim();

  /** @param {number} to */
  function go(to) {
    page = to;
    keepInUrl(signal, { q: asked(), show: filter?.value ?? '', page: page > 1 ? `${page}` : '' });
    reload();
  }

  async function load() {
    const text = asked(),
      shown = filter?.value,
      wanted = page,
      skip = (page - 1) * PAGE;
    const { answer, items, total, hasMore = false } = await find(text, skip, PAGE);
    if (text !== asked() || shown !== filter?.value || wanted !== page)
      // Another load follows.
      return;
    fill(notice, ...(answer.ok ? [] : failure(answer, reload)));
    if (!answer.ok) return setText(note, '');
    pages = Math.max(1, Math.ceil(total / PAGE));
    if (page > pages) return go(pages);
    showRows(rows, columns, items);
    showCurl(footer, curl(answer.path));
    [table.hidden, none.hidden, pager.hidden] = [total === 0, total > 0, pages === 1];
    update(none, [text, shown], () =>
      shown ? ['Nothing is found with this filter.'] : text ? notFound(text) : empty,
    );
    buttons.forEach((step, i) => {
      step.ariaDisabled = `${page === (i < 2 ? 1 : pages)}`;
    });
    buttons[3].hidden = hasMore;
    setText(
      note,
      total === 0
        ? ''
        : (pages > 1 ? `${count(skip + 1)} to ${count(skip + items.length)} of ` : '') +
            (hasMore ? 'at least ' : '') +
            (text || shown ? `${count(total)} found` : counted(total, one, name.toLowerCase())),
    );
  }

  input.oninput = () => {
    clearTimeout(typing);
    typing = window.setTimeout(go, TYPING_MS, 1);
  };
  filter?.addEventListener('change', () => go(1));
  const reload = keepLoaded(signal, load, everyMs);
  const element = make(
    'div',
    null,
    search && make('div', { role: 'search', class: 'filters' }, input, filter),
    above,
    notice,
    table,
    none,
    make('div', { class: 'pager' }, note, pager),
    footer,
  );
  return { element, reload };
}
