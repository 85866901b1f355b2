// Which column of a file holds which field. The columns that say who has left have choices of their own, above the table of all.

import { labelled } from '../../parts/dialog.js';
import { inWords, quoted } from '../../directory/roles/catalogue.js';
import { make, named, select, setText, update } from '../../parts/page.js';

/** @typedef {{name: string, fields: string[], values?: string[]}} Column */

/** @type {Record<string, string>} */
const FIELDS = {
  externalId: 'Permanent ID',
  email: 'Email',
  name: 'Full name',
  given: 'First name',
  family: 'Last name',
  login: 'User name',
  title: 'Job title',
  department: 'Department',
  groups: 'Groups',
  manager: 'Manager',
  employeeNumber: 'Employee number',
  active: 'Status',
  blocked: 'Has left (yes or no)',
  start: 'Start date',
  end: 'Last day',
  ignore: 'Ignored on purpose',
};
/** A column may fill several fields. These pairs are offered. */
const PAIRS = ['externalId email', 'department groups'];
/** Several columns may have these fields. */
const REPEATABLE = ['groups', 'active', 'blocked', 'start', 'end', 'ignore'];
/** The two kinds of column that say who has left. A newly chosen column gets the first field. */
const ENDINGS = [
  {
    label: 'Column with the status',
    none: 'The file has no status',
    fields: ['active', 'blocked'],
  },
  { label: 'Column with the last day', none: 'The file has no last day', fields: ['end'] },
];
/** The server keeps reading such a column, or refuses the file for it, unless it is told to ignore it. */
const WATCHED = ['active', 'blocked', 'end', 'ignore'];
const UNDECIDED =
  'Say which columns show that somebody has left. If the file has no such column, choose that.';

/** Returns the fields that the page knows, in its order. @param {Column} column */
const fieldsOf = ({ fields }) => Object.keys(FIELDS).filter((field) => fields.includes(field));
/** @param {string} value has fields that are separated by blanks. */
const titleOf = (value) =>
  value
    ? value
        .split(' ')
        .map((field) => FIELDS[field])
        .join(' + ')
    : 'Not used';

/** @param {string[]} names are those of unused columns. */
const suspicionOf = (names) =>
  `A value in ${inWords(names.map(quoted))} seems to say that somebody has left. ` +
  `Choose how to use ${names.length > 1 ? 'each column' : 'that column'}, or choose “${FIELDS.ignore}”.`;

/** Returns the columns that have one of these fields. @param {Column[]} columns @param {...string} fields */
export const columnsWith = (columns, ...fields) =>
  columns.filter((column) => fields.some((field) => column.fields.includes(field)));

/** Returns the field and the column of each pair in the parameter `columns`. The column of an absent field is empty. */
export const pairsOf = (setting = '') =>
  [...setting.matchAll(/([^=,]+)=([^,]*)/g)].map(([, field, name]) => ({ field, name }));

/**
 * Returns the columns as the administrator has chosen them. A column that was chosen for a field takes it from the others.
 * @param {Column[]} columns are as the server first read them.
 * @param {Map<number, string[]>} edits has the chosen fields by the column's index, with the latest last.
 */
function withEdits(columns, edits) {
  let mapping = columns.map(fieldsOf);
  for (const [index, chosen] of edits) {
    const isIgnored =
      chosen.length === 0 && fieldsOf(columns[index]).some((field) => WATCHED.includes(field));
    mapping = mapping.map((fields) =>
      fields.filter((field) => !chosen.includes(field) || REPEATABLE.includes(field)),
    );
    mapping[index] = isIgnored ? ['ignore'] : chosen;
  }
  return columns.map((column, i) => ({ ...column, fields: mapping[i] }));
}

/** Returns the parameter `columns`. @param {Column[]} columns @param {string[]} settled are fields that are absent unless a column has them. */
function parameterOf(columns, settled) {
  const absent = new Set(settled).difference(new Set(columns.flatMap(({ fields }) => fields)));
  return [
    ...columns.flatMap(({ name, fields }) =>
      name ? fields.map((field) => `${field}=${name}`) : [],
    ),
    ...[...absent].map((field) => `${field}=`),
  ].join();
}

/**
 * Returns the choice of the column with the status, or of that with the last day.
 * @param {typeof ENDINGS[number]} ending @param {(edits: [number, string[]][], field: string) => void} onEdit
 */
function endingChoice({ label, none, fields }, onEdit) {
  const choice = make('select', { 'aria-label': label, 'aria-describedby': 'problem-endings' });
  /** Arrow keys choose several columns before the next preview comes, and only the last may keep the field. @type {Set<Column>} */
  const touched = new Set();

  /** @param {Column[]} columns @param {string[]} undecided */
  function show(columns, undecided) {
    const own = columnsWith(columns, ...fields),
      isOpen = undecided.includes(fields[0]);
    const offered = columns.filter(
      (column) =>
        column.name &&
        (own.includes(column) || fieldsOf(column).every((field) => field === 'ignore')),
    );
    update(
      choice,
      [offered.map((column) => [columns.indexOf(column), column.name]), own.length, isOpen],
      () => [
        isOpen && make('option', { value: 'open' }, 'Choose …'),
        ...offered.map((column) => make('option', { value: columns.indexOf(column) }, column.name)),
        make('option', { value: '' }, none),
      ],
    );
    select(
      choice,
      isOpen ? 'open' : own.map((column) => columns.indexOf(column)).join(),
      own.map(({ name }) => name).join(' + '),
    );
    choice.ariaInvalid = isOpen ? 'true' : null;
    choice.onchange = () => {
      if (choice.value === 'open') return;
      const chosen = choice.value
        .split(',')
        .filter(Boolean)
        .map((index) => columns[Number(index)]);
      const fieldsFor = (/** @type {Column} */ column) =>
        !chosen.includes(column) ? [] : own.includes(column) ? fieldsOf(column) : [fields[0]];
      [...own, ...chosen].forEach((column) => touched.add(column));
      onEdit(
        [...touched].map((column) => [columns.indexOf(column), fieldsFor(column)]),
        fields[0],
      );
    };
    touched.clear();
  }
  return { element: labelled(label, choice), show };
}

/**
 * Returns the table of columns, and the choices of those that say who has left.
 * @param {string | undefined} stored is the confirmed setting. @param {() => void} onChange
 */
export function columnChoices(stored, onChange) {
  /** The columns before any edit, and the fields that were settled for them. @type {{columns: Column[], settled: string[]}} */
  let first = { columns: [], settled: [] };
  /** The server's setting for a file that the confirmed one does not fit. @type {string | undefined} */
  let proposal;
  /** @type {Map<number, string[]>} */
  const edits = new Map();
  let isEdited = false;
  const rows = make('tbody'),
    summary = make('small'),
    problem = make('p', { class: 'notice', role: 'alert' });
  const table = make(
    'table',
    null,
    make(
      'thead',
      null,
      make(
        'tr',
        null,
        ...['Column', 'Some of its values', 'Used as'].map((text) =>
          make('th', { scope: 'col' }, text),
        ),
      ),
    ),
    rows,
  );
  const element = make(
    'details',
    { class: 'part', id: 'columns', open: stored === undefined },
    make('summary', null, 'Columns ', summary),
    problem,
    table,
  );
  const choices = ENDINGS.map((ending) => endingChoice(ending, edit)),
    question = make('p', { class: 'notice', role: 'alert', id: 'problem-endings' });
  const endings = make(
    'div',
    { class: 'part', id: 'endings' },
    make('h3', null, 'Who has left?'),
    question,
    make('div', { class: 'fields' }, ...choices.map((choice) => choice.element)),
  );

  /** @param {[number, string[]][]} changes @param {string} [settled] is a field that is absent from now on, unless a column has it. */
  function edit(changes, settled) {
    for (const [index, fields] of changes) {
      edits.delete(index);
      edits.set(index, fields);
    }
    if (settled) first.settled.push(settled);
    isEdited = true;
    onChange();
  }

  /** @param {Column} column @param {number} index */
  function rowOf({ name, values = [] }, index) {
    const choice = make(
      'select',
      { 'aria-label': `Use of the column ${name || index + 1}`, disabled: !name },
      ...['', ...Object.keys(FIELDS), ...PAIRS].map((value) =>
        make('option', { value }, titleOf(value)),
      ),
    );
    choice.onchange = () => edit([[index, choice.value.split(' ').filter(Boolean)]]);
    return make(
      'tr',
      null,
      make(
        'th',
        { scope: 'row' },
        named(name || `Column ${index + 1}`),
        !name && make('small', null, ' To use it, give it a name.'),
      ),
      make('td', null, make('div', { class: 'samples' }, ...values.map((value) => named(value)))),
      make('td', null, choice),
    );
  }

  /**
   * @param {{columns?: Column[], settings?: Record<string, string>, undecided?: string[], unused_columns?: string[]}} body
   * @param {string} message says what is wrong with the columns.
   */
  function show(
    { columns = [], settings, undecided = [], unused_columns: suspects = [] },
    message,
  ) {
    if (!isEdited)
      first = {
        columns,
        settled: [
          ...pairsOf(settings?.columns ?? proposal ?? stored).map(({ field }) => field),
          ...columns.flatMap(fieldsOf),
        ],
      };
    const shown = columns.length > 0 ? columns : withEdits(first.columns, edits),
      isOpen = undecided.length > 0;
    update(
      rows,
      shown.map(({ name }) => name),
      () => shown.map(rowOf),
    );
    rows.querySelectorAll('select').forEach((choice, i) => {
      const value = fieldsOf(shown[i]).join(' ');
      select(choice, value, titleOf(value));
      choice.classList.toggle('unused', ['', 'ignore'].includes(value));
    });
    choices.forEach((choice) => choice.show(shown, undecided));
    setText(
      summary,
      `${shown.filter((column) => fieldsOf(column).some((field) => field !== 'ignore')).length} of ${shown.length} used`,
    );
    setText(question, isOpen ? UNDECIDED : '');
    setText(problem, isOpen ? '' : suspects.length > 0 ? suspicionOf(suspects) : message);
    element.hidden = shown.length === 0 && !message;
    element.open ||= Boolean(message);
    table.hidden = endings.hidden = shown.length === 0;
  }

  /** Takes up the proposal of a refusal, and returns true if there was one. @param {{proposal?: string | null}} body */
  function follow(body) {
    if (typeof body.proposal !== 'string' || query()) return false;
    proposal = body.proposal;
    element.open = true;
    return true;
  }

  /** Another encoding gives the columns other names and values. */
  function forget() {
    edits.clear();
    [isEdited, proposal] = [false, undefined];
    delete rows.dataset.key;
  }

  function query() {
    const columns = isEdited
      ? parameterOf(withEdits(first.columns, edits), first.settled)
      : proposal;
    return columns === undefined ? undefined : { columns };
  }
  return { element, endings, show, follow, forget, query, areNew: () => proposal !== undefined };
}
