// Every status of a file, with what it means. The administrator can change each meaning, also one that the server has recognised.

import { folded } from '../../directory/roles/attributes.js';
import { counted, make, named, setText, update } from '../../parts/page.js';

/** @typedef {{value: string, column: string | null, rows: number, meaning: string | null}} Status */

const MEANINGS = {
  active: 'Has access',
  leaving: 'Has access until the last day',
  inactive: 'Has no access',
};
/** A status may itself have commas and equals signs, so only a meaning ends it. */
const ANSWER = /(.+?)=(active|leaving|inactive)(?:,|$)/gs;

/** @param {string} stored is the confirmed setting. @param {() => void} onChange */
export function statusChoices(stored, onChange) {
  /** The server ignores a status's case, and refuses two answers for one status. */
  const answers = new Map(
    [...stored.matchAll(ANSWER)].map(([, value, meaning]) => [
      folded(value.trim()),
      { value, meaning },
    ]),
  );
  /** They stay after a refusal, so that the answer which has caused it can be taken back. @type {Status[]} */
  let statuses = [];
  const list = make('div'),
    hint = make('p', { class: 'quiet' }),
    problem = make('p', { class: 'notice', role: 'alert' });
  const element = make(
    'div',
    { class: 'part', id: 'statuses' },
    make('h3', null, 'What the statuses mean'),
    hint,
    problem,
    list,
  );

  /** @param {Status} status @param {boolean} namesColumn */
  function rowOf({ value, column, rows }, namesColumn) {
    const place = namesColumn && column ? ` in ${column}` : '';
    const choice = make(
      'select',
      { 'aria-label': `Meaning of ${value}${place}` },
      make('option', { value: '', disabled: true }, 'Choose …'),
      ...Object.entries(MEANINGS).map(([meaning, title]) =>
        make('option', { value: meaning }, title),
      ),
    );
    choice.onchange = () => {
      answers.set(folded(value), { value, meaning: choice.value });
      onChange();
    };
    return make(
      'div',
      { class: 'status' },
      make(
        'span',
        null,
        make('b', null, named(value)),
        ' ',
        make('small', null, counted(rows, 'row'), named(place)),
      ),
      choice,
    );
  }

  /** @param {import('./plan.js').Plan | undefined} plan @param {string} message says what is wrong with these choices. */
  function show(plan, message) {
    statuses = plan?.statuses ?? statuses;
    const namesColumn = new Set(statuses.flatMap(({ column }) => column ?? [])).size > 1;
    const meanings = statuses.map(
      ({ value, meaning }) => ((!plan && answers.get(folded(value))?.meaning) || meaning) ?? '',
    );
    element.hidden = statuses.length === 0 && !message;
    setText(
      hint,
      [
        meanings.includes('') && 'A row changes nothing until you choose what its status means.',
        meanings.includes('leaving') &&
          'Access until the last day needs a last day within a year. Without one, the person has no access.',
        'Your choices also hold for later files.',
      ]
        .filter(Boolean)
        .join(' '),
    );
    setText(problem, message);
    update(
      list,
      statuses.map(({ value, column, rows }) => [value, column, rows]),
      () => statuses.map((status) => rowOf(status, namesColumn)),
    );
    list.querySelectorAll('select').forEach((choice, i) => {
      choice.value = meanings[i];
      choice.ariaInvalid = meanings[i] ? null : 'true';
    });
  }

  const query = () =>
    answers.size > 0
      ? {
          statuses: [...answers.values()].map(({ value, meaning }) => `${value}=${meaning}`).join(),
        }
      : undefined;
  return { element, show, query };
}
