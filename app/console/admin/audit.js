// The audit log, newest first.

import { ask, curl } from '../parts/api.js';
import { keepLoaded } from '../parts/feed.js';
import { TYPING_MS, failure, hasWords, keepInUrl } from '../parts/list.js';
import { NAME } from './names.js';
import {
  button,
  curlFooter,
  fill,
  heading,
  make,
  named,
  setText,
  showCurl,
  update,
} from '../parts/page.js';
import { recordRow } from './record.js';

const PAGE = 25,
  SEARCH_PAGE = 250,
  SEARCH_PAGES_MAX = 20,
  CHOICES_MAX = 12;

/** @typedef {{name: string, display_name?: string | null}} Directory */

/**
 * Returns the directories that a text may mean. A deleted directory is in no list, but its records are found by its whole name.
 * @param {string} text @returns {Promise<{answer: import('../parts/api.js').Answer, meant: Directory[]}>}
 */
async function askDirectories(text) {
  const name = text.toLowerCase(),
    answer = await ask(
      `/directories?${new URLSearchParams({ search: text, limit: `${CHOICES_MAX + 1}` })}`,
    );
  /** @type {Directory[]} */
  const found = answer.ok ? answer.body : [];
  const exact = found.find((directory) => directory.name === name);
  if (exact) return { answer, meant: [exact] };
  const records =
    NAME.test(name) &&
    (await ask(`/audit?order=desc&since=now&limit=1&directory=${name}`)).body.records;
  return { answer, meant: records?.length > 0 ? [{ name }] : found };
}

/** @param {Directory} directory */
const titleOf = ({ name, display_name }) => (display_name ? `${display_name} (${name})` : name);

/**
 * Reads a page of records. The API selects only by directory, so a search reads on until it has found enough.
 * @param {string} cursor @param {string} directory @param {string} text @param {() => boolean} goesOn
 */
async function askRecords(cursor, directory, text, goesOn) {
  const found = [];
  for (let pages = 1; ; pages++) {
    const answer = await ask(
      `/audit?order=desc&limit=${text ? SEARCH_PAGE : PAGE}&since=${cursor}${directory && `&${new URLSearchParams({ directory })}`}`,
    );
    /** @type {{records?: import('./record.js').AuditRecord[], more?: boolean, next?: string}} */
    const { records = [], more = false, next = '' } = answer.ok ? answer.body : {};
    found.push(
      ...records.filter(
        (record) => !text || hasWords(`${record.action} ${recordRow(record).textContent}`, text),
      ),
    );
    if (!text || !more || found.length >= PAGE || pages === SEARCH_PAGES_MAX || !goesOn())
      return { answer, records: found, more, next };
    cursor = next;
  }
}

/** @param {import('../parts/page.js').View} view */
export function auditPage({ root, query, signal }) {
  let cursors = ['now'],
    older = '',
    typing = 0; // The last cursor is that of the page on the screen.
  let hasSearched = false;
  /** The one directory that the filter means, or none without a filter. It is undefined until that is known. @type {Directory[] | undefined} */
  let meant;
  const [words, input] = [
    ['q', 'Who, what or which setting'],
    ['directory', 'Customer or directory'],
  ].map(([name, label]) =>
    make('input', {
      type: 'search',
      'aria-label': label,
      placeholder: label,
      maxlength: 63,
      value: query.get(name),
    }),
  );
  const rows = make('ol', { class: 'events', 'aria-label': 'Records' }),
    note = make('span', { role: 'status' }, 'Loading …');
  const notice = make('div', { class: 'notice', role: 'alert' }),
    footer = curlFooter();
  const toNewer = button('Newer', () => cursors.length > 1 && go(cursors.slice(0, -1)));
  const toOlder = button('Older', () => older && go([...cursors, older]));
  const pager = make('span', { class: 'actions', hidden: true }, toNewer, toOlder);
  const choices = make('div'),
    asked = () => input.value.trim();

  /** @param {string[]} to */
  function go(to) {
    [cursors, older, hasSearched, meant] = [to, '', false, undefined];
    keepInUrl(signal, { q: words.value.trim(), directory: asked() });
    reload();
  }

  /** @param {string} name */
  function choose(name) {
    input.value = name;
    input.focus();
    go(['now']);
  }

  /** Says which directory is shown, or asks which one is meant. @param {Directory[]} directories */
  function choicesOf(directories) {
    if (directories.length < 2)
      return directories.map((directory) =>
        make('p', { class: 'quiet' }, 'Records of ', named(titleOf(directory))),
      );
    return [
      make(
        'p',
        null,
        directories.length > CHOICES_MAX
          ? 'Many directories match. Type more, or choose one:'
          : 'Which directory do you mean?',
      ),
      make(
        'ul',
        { class: 'chips' },
        ...directories.slice(0, CHOICES_MAX).map((directory) =>
          make(
            'li',
            null,
            button(titleOf(directory), () => choose(directory.name), { class: 'small' }),
          ),
        ),
      ),
    ];
  }

  /** Shows no records, because the filter means no single directory. @param {import('../parts/api.js').Answer} answer @param {Directory[]} directories */
  function showNone(answer, directories) {
    fill(notice, ...(answer.ok ? [] : failure(answer, reload)));
    update(choices, directories, () => choicesOf(directories));
    update(rows, [], () => []);
    setText(note, answer.ok && directories.length === 0 ? 'No directory has this name.' : '');
    pager.hidden = true;
  }

  async function load() {
    if (hasSearched)
      // A search costs too much to be repeated by the clock.
      return;
    const wanted = cursors,
      text = words.value.trim();
    const lookup = !meant && asked() ? await askDirectories(asked()) : undefined;
    if (wanted !== cursors) return;
    if (lookup && lookup.meant.length !== 1) return showNone(lookup.answer, lookup.meant);
    const directories = (meant ??= lookup?.meant ?? []);
    const { answer, records, more, next } = await askRecords(
      `${wanted.at(-1)}`,
      directories[0]?.name ?? '',
      text,
      () => wanted === cursors && !signal.aborted,
    );
    if (wanted !== cursors)
      // Another load follows.
      return;
    hasSearched = answer.ok && text !== '';
    older = more ? next : '';
    fill(notice, ...(answer.ok ? [] : failure(answer, reload)));
    update(choices, directories, () => choicesOf(directories));
    update(rows, records, () => records.map(recordRow));
    setText(
      note,
      !answer.ok || records.length > 0
        ? ''
        : more
          ? 'Nothing is found so far. Choose Older to search further.'
          : text
            ? 'Nothing is found.'
            : 'There are no records.',
    );
    [toNewer.ariaDisabled, toOlder.ariaDisabled, pager.hidden] = [
      `${cursors.length === 1}`,
      `${!more}`,
      cursors.length === 1 && !more,
    ];
    showCurl(footer, curl(answer.path));
  }

  words.oninput = input.oninput = () => {
    clearTimeout(typing);
    typing = window.setTimeout(go, TYPING_MS, ['now']);
  };
  const reload = keepLoaded(signal, load, 2000);
  fill(
    root,
    heading('Audit', ['Who changed which setting']),
    make('div', { role: 'search', class: 'filters' }, words, input),
    notice,
    choices,
    rows,
    make('div', { class: 'pager' }, note, pager),
    footer,
  );
}
