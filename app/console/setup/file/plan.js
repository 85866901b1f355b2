// What a file would change, or has changed: the totals and the lists of people.

import {
  badge,
  button,
  count,
  counted,
  download,
  make,
  named,
  setText,
  update,
} from '../../parts/page.js';
import { csvOf } from '../../parts/spreadsheet.js';
import { inPageWords } from '../../directory/words.js';

/**
 * @typedef {{externalId: string | null, name: string | null, email: string | null, detail: string | null,
 *   disagrees?: boolean, fields?: string[]}} Item
 * @typedef {Item & {externalId: string, starts_later?: boolean,
 *   user: {name: string | null, email: string | null, active: boolean, ends?: boolean}}} Question
 * @typedef {object} Plan is the body of a success of the routes that take a file.
 * @property {string} state
 * @property {string | null} detail
 * @property {string} plan
 * @property {Record<string, string>} settings
 * @property {import('./columns.js').Column[]} columns
 * @property {number} rows
 * @property {number} rows_without_id
 * @property {number} managers_not_found
 * @property {import('./statuses.js').Status[]} statuses
 * @property {Item[]} without_access
 * @property {number} without_access_count
 * @property {Item[]} [last_days] are only in a preview.
 * @property {number} [last_days_count]
 * @property {{groups: string[], people: number}[]} group_losses
 * @property {string[]} doubts
 * @property {string[]} notes
 * @property {Record<string, number>} counts
 * @property {Record<string, Item[]> & {questions: Question[]}} lists
 */

const SHOWN_FIRST = 10;

/** The title of each list, in the order of the page. @type {Record<string, string>} */
const LISTS = {
  leave: 'Lose access',
  held: 'Wait for a decision',
  refused: 'Rows that cannot be used',
  return: 'Get access again',
  join: 'Join',
  without_access: 'In the file, but get no access',
  last_days: 'Have a last day that is still to come',
  match: 'Matched to an existing account or group',
  change: 'Get new details',
  members_remove: 'Leave a group',
  members_add: 'Join a group',
  groups_delete: 'Groups to delete',
  groups_create: 'New groups',
};
const UNFOLDED = ['leave', 'held', 'refused', 'return', 'join', 'without_access', 'groups_delete'];

/** The second person with the ID 7 has the external ID `7~2`, which is not in the file. @param {string} externalId */
export const idOf = (externalId) => externalId.replace(/~\d+$/, '');

/** @param {Plan} plan @param {string} kind */
const itemsOf = (plan, kind) =>
  kind === 'without_access' || kind === 'last_days' ? (plan[kind] ?? []) : plan.lists[kind];
/** @param {Plan} plan @param {string} kind */
const totalOf = (plan, kind) =>
  kind === 'without_access' || kind === 'last_days'
    ? (plan[`${kind}_count`] ?? 0)
    : plan.counts[kind];

/** @param {Plan} plan @param {number} demoted is the number of people who lose a group that gives a role. */
export function totalsOf({ counts, rows_without_id: withoutId }, demoted) {
  /** @type {[label: string, number: number, needsAttention?: boolean][]} */
  const figures = [
    ['Lose access', counts.leave, true],
    ['Get access', counts.join + counts.return],
    ['Change', counts.change],
    ['Matched', counts.match],
    ['Lose roles', demoted, true],
    ['Questions', counts.questions, true],
    ['Left out', counts.refused + withoutId, true],
  ];
  return figures
    .filter(([, number], i) => i < 3 || number > 0)
    .map(([label, number, needsAttention]) =>
      make(
        'li',
        { class: needsAttention && number > 0 && 'warn' },
        `${label} `,
        make('b', null, count(number)),
      ),
    );
}

/** @param {Plan} plan */
export function remarksOf({
  counts,
  rows_without_id: withoutId,
  managers_not_found: withoutManager,
  notes,
}) {
  return [
    Object.values(counts).every((number) => number === 0) &&
      make(
        'p',
        { class: 'result' },
        'This file changes nobody. Apply it to confirm that the list is still current.',
      ),
    withoutId > 0 &&
      make(
        'p',
        null,
        make('b', null, `${counted(withoutId, 'row has', 'rows have')} no usable ID.`),
        ' Such rows change nothing, even for a leaver. Correct them in the file.',
      ),
    withoutManager > 0 &&
      make(
        'p',
        { class: 'quiet' },
        `For ${counted(withoutManager, 'person', 'people')}, the manager was not found. ` +
          'Name each manager by an ID or email that is in the file.',
      ),
    ...notes.map((note) => make('p', { class: 'quiet' }, inPageWords(note))),
  ];
}

/** @param {Item} item @param {string} kind */
function itemOf({ externalId, name, email, detail, disagrees }, kind) {
  const isMembership = kind.startsWith('members_'),
    isGroup = kind.startsWith('groups_');
  const aside = isMembership
    ? detail
    : (email ?? (!isGroup && externalId && `ID ${idOf(externalId)}`));
  return make(
    'li',
    null,
    named(name ?? externalId ?? 'No name'),
    ' ',
    aside && make('small', null, named(aside)),
    !isMembership &&
      detail &&
      make(
        'p',
        { class: 'quiet' },
        named(kind === 'refused' ? inPageWords(detail) : detail),
        disagrees && badge('status and date disagree', 'warn'),
      ),
  );
}

/** Returns one list, which stays folded or unfolded when its plan changes. @param {string} kind */
function listOf(kind) {
  const total = make('span', { class: 'badge' }),
    items = make('ul', { class: 'plain people', 'aria-label': LISTS[kind], tabindex: -1 });
  const more = button('', () => {}, { class: 'small' }),
    unlisted = make('p', { class: 'quiet' });
  const element = make(
    'details',
    { class: 'part', 'data-list': kind, open: UNFOLDED.includes(kind) },
    make('summary', null, `${LISTS[kind]} `, total),
    items,
    more,
    unlisted,
  );
  let most = SHOWN_FIRST;

  /** @param {Plan} [plan] */
  function show(plan) {
    const all = plan ? itemsOf(plan, kind) : [],
      shown = all.slice(0, most),
      rest = plan ? totalOf(plan, kind) - all.length : 0;
    element.hidden = all.length + rest === 0;
    setText(total, count(all.length + rest));
    update(items, shown, () => shown.map((item) => itemOf(item, kind)));
    more.hidden = shown.length === all.length;
    setText(more, `Show ${count(all.length - shown.length)} more`);
    more.onclick = () => {
      most = Infinity;
      show(plan);
      items.focus({ preventScroll: true });
    };
    unlisted.hidden = rest === 0;
    setText(
      unlisted,
      `Another ${count(rest)} cannot be listed here. Applying the file includes them.`,
    );
  }
  return { element, show };
}

/** @param {Plan} plan */
const downloadPlan = (plan) =>
  download(
    'changes.csv',
    csvOf([
      ['Change', 'ID', 'Name', 'Email', 'Detail'],
      ...Object.entries(LISTS).flatMap(([kind, title]) =>
        itemsOf(plan, kind).map(({ externalId, name, email, detail }) => [
          title,
          kind.startsWith('groups_') ? '' : externalId && idOf(externalId),
          name,
          email,
          detail,
        ]),
      ),
    ]),
  );

/** Returns the list of those who lose access, which comes first, and an element with all others. */
export function planLists() {
  const [leavers, ...others] = Object.keys(LISTS).map(listOf);
  const save = button('Download these lists', () => {}, { class: 'small' });
  const element = make('div', { class: 'lists' }, ...others.map((list) => list.element), save);

  /** @param {Plan} [plan] */
  function show(plan) {
    for (const list of [leavers, ...others]) list.show(plan);
    save.hidden = !Object.keys(LISTS).some((kind) => plan && totalOf(plan, kind));
    save.onclick = () => plan && downloadPlan(plan);
  }
  return { leavers: leavers.element, others: element, show };
}
