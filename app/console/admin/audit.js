// The audit log, newest first.

import {ask, curl} from '../api.js';
import {moment} from '../events/event.js';
import {keepLoaded} from '../feed.js';
import {TYPING_MS, failure, keepInUrl} from '../list.js';
import {button, curlFooter, fill, heading, make, named, say, showCurl, update} from '../page.js';

/**
 * @typedef {Record<string, unknown> | null} Settings
 * @typedef {{timestamp: string, actor: string | null, token_id: number | null, action: string, directory: string | null,
 *   before: Settings, after: Settings}} AuditRecord
 */

const PAGE = 25;

/** @param {unknown} value */
const textOf = value => (Array.isArray(value) ? value.join(', ') : value instanceof Object ? JSON.stringify(value) : `${value ?? ''}`);

/** Returns the settings that changed, or for a creation or a deletion those that are set. @param {AuditRecord} record @param {string} key */
function settingLines({before, after}, key) {
  return Object.entries({...before, ...after}).map(([name, value]) => {
    const old = textOf(before?.[name]), now = textOf(after?.[name]);
    if (before && after)
      return old !== now && make('p', null, `${name}: `, named(old || 'none'), ' → ', named(now || 'none'));
    return ![key, 'directory'].includes(name) && value !== false && (old || now) && make('p', null, `${name}: `, named(old || now));
  });
}

/** @param {AuditRecord} record */
function recordRow(record) {
  const {action, actor, token_id: token, directory} = record;
  const [[key, id] = ['', '']] = Object.entries(record.after ?? record.before ?? {});
  return make('li', null, moment(record.timestamp), make('div', null,
    make('span', null, make('b', null, action), ` ${id}`, !action.startsWith('directory.') && directory && ` in ${directory}`,
      actor && ` by ${actor}`),
    token !== null && make('small', null, `token ${token}`), ...settingLines(record, key)));
}

/** @param {import('../page.js').View} view */
export function auditPage({root, query, signal}) {
  let cursors = ['now'], older = '', typing = 0;   // The last cursor is that of the page on the screen.
  const label = 'The whole name of a directory';
  const input = make('input', {type: 'search', 'aria-label': label, placeholder: label, maxlength: 63, value: query.get('directory')});
  const rows = make('ol', {class: 'events', 'aria-label': 'Records'}), note = make('span', {role: 'status'}, 'Loading …');
  const notice = make('div', {class: 'notice', role: 'alert'}), footer = curlFooter();
  const toNewer = button('Newer', () => cursors.length > 1 && go(cursors.slice(0, -1)));
  const toOlder = button('Older', () => older && go([...cursors, older]));
  const pager = make('span', {class: 'actions', hidden: true}, toNewer, toOlder);
  const asked = () => input.value.trim().toLowerCase();

  /** @param {string[]} to */
  function go(to) {
    [cursors, older] = [to, ''];
    keepInUrl(signal, {directory: asked()});
    reload();
  }

  async function load() {
    const wanted = cursors, directory = asked();
    const answer = await ask(`/audit?order=desc&limit=${PAGE}&since=${wanted.at(-1)}${directory && `&${new URLSearchParams({directory})}`}`);
    if (wanted !== cursors)   // Another load follows.
      return;
    const {records = [], more = false, next = ''} = answer.ok ? answer.body : {};
    older = more ? next : '';
    fill(notice, ...answer.ok ? [] : failure(answer, reload));
    update(rows, records, () => records.map(recordRow));
    say(note, answer.ok && records.length === 0 ? 'There are no records.' : '');
    [toNewer.ariaDisabled, toOlder.ariaDisabled, pager.hidden] = [`${cursors.length === 1}`, `${!more}`, cursors.length === 1 && !more];
    showCurl(footer, curl(answer.path));
  }

  input.oninput = () => {
    clearTimeout(typing);
    typing = window.setTimeout(go, TYPING_MS, ['now']);
  };
  const reload = keepLoaded(signal, load, 2000);
  fill(root, heading('Audit', ['Who changed which setting']), make('div', {role: 'search', class: 'filters'}, input), notice, rows,
    make('div', {class: 'pager'}, note, pager), footer);
}
