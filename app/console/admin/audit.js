// The audit log, newest first.

import {ask, curl} from '../parts/api.js';
import {keepLoaded} from '../parts/feed.js';
import {TYPING_MS, failure, hasWords, keepInUrl} from '../parts/list.js';
import {button, curlFooter, fill, heading, make, setText, showCurl, update} from '../parts/page.js';
import {recordRow} from './record.js';

const PAGE = 25, SEARCH_PAGE = 250, SEARCH_PAGES_MAX = 20;

/**
 * Reads a page of records. The API selects only by directory, so a search reads on until it has found enough.
 * @param {string} cursor @param {string} directory @param {string} text @param {() => boolean} goesOn
 */
async function askRecords(cursor, directory, text, goesOn) {
  const found = [];
  for (let pages = 1; ; pages++) {
    const answer = await ask(`/audit?order=desc&limit=${text ? SEARCH_PAGE : PAGE}&since=${cursor}${directory && `&${new URLSearchParams({directory})}`}`);
    /** @type {{records?: import('./record.js').AuditRecord[], more?: boolean, next?: string}} */
    const {records = [], more = false, next = ''} = answer.ok ? answer.body : {};
    found.push(...records.filter(record => !text || hasWords(`${record.action} ${recordRow(record).textContent}`, text)));
    if (!text || !more || found.length >= PAGE || pages === SEARCH_PAGES_MAX || !goesOn())
      return {answer, records: found, more, next};
    cursor = next;
  }
}

/** @param {import('../parts/page.js').View} view */
export function auditPage({root, query, signal}) {
  let cursors = ['now'], older = '', typing = 0;   // The last cursor is that of the page on the screen.
  let hasSearched = false;
  const [words, input] = [['q', 'Who, what or which setting'], ['directory', 'The whole name of a directory']].map(([name, label]) =>
    make('input', {type: 'search', 'aria-label': label, placeholder: label, maxlength: 63, value: query.get(name)}));
  const rows = make('ol', {class: 'events', 'aria-label': 'Records'}), note = make('span', {role: 'status'}, 'Loading …');
  const notice = make('div', {class: 'notice', role: 'alert'}), footer = curlFooter();
  const toNewer = button('Newer', () => cursors.length > 1 && go(cursors.slice(0, -1)));
  const toOlder = button('Older', () => older && go([...cursors, older]));
  const pager = make('span', {class: 'actions', hidden: true}, toNewer, toOlder);
  const asked = () => input.value.trim().toLowerCase();

  /** @param {string[]} to */
  function go(to) {
    [cursors, older, hasSearched] = [to, '', false];
    keepInUrl(signal, {q: words.value.trim(), directory: asked()});
    reload();
  }

  async function load() {
    if (hasSearched)   // A search costs too much to be repeated by the clock.
      return;
    const wanted = cursors, text = words.value.trim();
    const {answer, records, more, next} = await askRecords(`${wanted.at(-1)}`, asked(), text, () => wanted === cursors && !signal.aborted);
    if (wanted !== cursors)   // Another load follows.
      return;
    hasSearched = answer.ok && text !== '';
    older = more ? next : '';
    fill(notice, ...answer.ok ? [] : failure(answer, reload));
    update(rows, records, () => records.map(recordRow));
    setText(note, !answer.ok || records.length > 0 ? '' : more ? 'Nothing is found so far. Choose Older to search further.' : text ? 'Nothing is found.' : 'There are no records.');
    [toNewer.ariaDisabled, toOlder.ariaDisabled, pager.hidden] = [`${cursors.length === 1}`, `${!more}`, cursors.length === 1 && !more];
    showCurl(footer, curl(answer.path));
  }

  words.oninput = input.oninput = () => {
    clearTimeout(typing);
    typing = window.setTimeout(go, TYPING_MS, ['now']);
  };
  const reload = keepLoaded(signal, load, 2000);
  fill(root, heading('Audit', ['Who changed which setting']), make('div', {role: 'search', class: 'filters'}, words, input), notice, rows,
    make('div', {class: 'pager'}, note, pager), footer);
}
