// How a file is read: the field of each column, and the settings.

import {labelled} from '../../parts/dialog.js';
import {button, duration, make, named, setText, update} from '../../parts/page.js';

/** @typedef {{name: string, fields: string[], values?: string[]}} Column */

/** @type {Record<string, string>} */
const FIELDS = {
  externalId: 'Permanent ID', email: 'Email', name: 'Full name', given: 'First name', family: 'Last name', login: 'User name',
  title: 'Job title', department: 'Department', groups: 'Groups', manager: 'Manager', employeeNumber: 'Employee number',
  active: 'Status', blocked: 'Has left (yes or no)', start: 'Start date', end: 'Last day', ignore: 'Ignored on purpose',
};
/** A column may fill several fields. These pairs are offered. */
const PAIRS = ['externalId email', 'department groups'];
/** Several columns may have these fields. */
const REPEATABLE = ['groups', 'active', 'blocked', 'start', 'end', 'ignore'];
const STATUSES = ['active', 'blocked'];

/** Each setting's label and options. The first option is the default. @type {Record<string, [string, [string, string][]]>} */
const SETTINGS = {
  every: ['You send a file', [['86400', 'Every day'], ['604800', 'Every week'], ['2678400', 'Every month'], ['3600', 'Every hour']]],
  dates: ['Order of dates', [['', 'As the file shows'], ['dmy', 'Day first (31/12)'], ['mdy', 'Month first (12/31)']]],
  encoding: ['Encoding', [['', 'Unicode (UTF-8)'], ['windows-1252', 'Western European'], ['windows-1250', 'Central European'],
    ['windows-1257', 'Baltic'], ['windows-1251', 'Cyrillic'], ['windows-1253', 'Greek'], ['windows-1254', 'Turkish'],
    ['windows-1255', 'Hebrew'], ['windows-1256', 'Arabic'], ['CP932', 'Japanese'], ['GB18030', 'Simplified Chinese'],
    ['BIG5', 'Traditional Chinese'], ['CP949', 'Korean'], ['macintosh', 'Older Mac']]],
};

/** Selects a value, which is added if it is not offered. @param {HTMLSelectElement} select @param {string} value @param {string} text */
function select(select, value, text) {
  if (![...select.options].some(option => option.value === value))
    select.append(make('option', {value}, text));
  if (select.value !== value)
    select.value = value;
}

/** Returns the fields that the page knows, in its order. @param {Column} column */
const fieldsOf = ({fields}) => Object.keys(FIELDS).filter(field => fields.includes(field));
/** @param {string} value has fields that are separated by blanks. */
const titleOf = value => value ? value.split(' ').map(field => FIELDS[field]).join(' + ') : 'Not used';

/** The server's messages name parameters and fields, which the page calls otherwise. @type {[string, string][]} */
const TERMS = [
  ['Set `manager_by` to `externalId`', 'Ask support to change that'], ['`externalId`', `“${FIELDS.externalId}”`], ['`dates`', 'dates'],
];

/** Returns a message of the server in the page's words. @param {string} message */
export function inPageWords(message) {
  const text = TERMS.reduce((said, [term, own]) => said.replaceAll(term, own), message).replaceAll(/`([^`]*)`/g, '“\u2068$1\u2069”');
  return text.replace(/^line /, 'Line ');
}

/**
 * Returns the parameter `columns`. A column that was chosen for a field takes it from the others.
 * @param {Column[]} columns are as the server first read them.
 * @param {Map<number, string[]>} edits has the chosen fields by the column's index, with the latest last.
 * @param {string} setting is the parameter by which the server read them.
 */
function parameterOf(columns, edits, setting) {
  let mapping = columns.map(fieldsOf);
  const unused = new Set([...setting.split(',').filter(pair => pair.endsWith('=')).map(pair => pair.slice(0, -1)), ...mapping.flat()]);
  for (const [index, chosen] of edits) {
    // The server keeps reading a status column unless it is told to ignore it.
    const dropsStatus = chosen.length === 0 && fieldsOf(columns[index]).some(field => [...STATUSES, 'ignore'].includes(field));
    mapping = mapping.map(fields => fields.filter(field => !chosen.includes(field) || REPEATABLE.includes(field)));
    mapping[index] = dropsStatus ? ['ignore'] : chosen;
  }
  mapping.flat().forEach(field => unused.delete(field));
  return [...mapping.flatMap((fields, i) => columns[i].name ? fields.map(field => `${field}=${columns[i].name}`) : []),
    ...[...unused].map(field => `${field}=`)].join();
}

/**
 * Returns the table of columns.
 * @param {string | undefined} stored is the confirmed setting. @param {() => void} onChange
 */
export function columnChoices(stored, onChange) {
  /** @type {{columns: Column[], setting: string} | undefined} */
  let first;
  /** @type {Map<number, string[]>} */
  const edits = new Map();
  let isEdited = false;
  const rows = make('tbody'), summary = make('small'), problem = make('p', {class: 'notice', role: 'alert'});
  const accept = button('Use the columns as shown', () => edit(), {class: 'small'});
  const title = make('summary', null, 'Columns ', summary);
  const table = make('table', null, make('thead', null, make('tr', null,
    ...['Column', 'Some of its values', 'Used as'].map(text => make('th', {scope: 'col'}, text)))), rows);
  const element = make('details', {class: 'part', id: 'columns', open: stored === undefined}, title, problem, accept, table);

  function edit() {
    isEdited = true;
    onChange();
  }

  /** @param {Column} column @param {number} index */
  function rowOf({name, values = []}, index) {
    const choice = make('select', {'aria-label': `Use of the column ${name || index + 1}`, disabled: !name},
      ...['', ...Object.keys(FIELDS), ...PAIRS].map(value => make('option', {value}, titleOf(value))));
    choice.onchange = () => {
      edits.delete(index);
      edits.set(index, choice.value.split(' ').filter(Boolean));
      edit();
    };
    return make('tr', null,
      make('th', {scope: 'row'}, named(name || `Column ${index + 1}`),
        !name && make('small', null, ' To use it, give it a name.')),
      make('td', null, make('div', {class: 'samples'}, ...values.map(value => named(value)))), make('td', null, choice));
  }

  /** @param {{columns?: Column[], settings?: Record<string, string>}} body @param {string} message says what is wrong with the columns. */
  function show({columns = [], settings}, message) {
    if (!isEdited)
      first = {columns, setting: settings?.columns ?? stored ?? ''};
    const shown = columns.length > 0 ? columns : first?.columns ?? [];
    update(rows, shown.map(({name}) => name), () => shown.map(rowOf));
    rows.querySelectorAll('select').forEach((choice, i) => {
      const value = fieldsOf(shown[i]).join(' ');
      select(choice, value, titleOf(value));
      choice.classList.toggle('unused', ['', 'ignore'].includes(value));
    });
    setText(summary, `${shown.filter(column => fieldsOf(column).some(field => field !== 'ignore')).length} of ${shown.length} used`);
    setText(problem, message);
    element.hidden = shown.length === 0 && !message;
    element.open ||= Boolean(message);
    table.hidden = shown.length === 0;
    // A confirmed column may be gone for good. No choice in the table would then differ from what it shows.
    if (document.activeElement === accept)
      title.focus({preventScroll: true});
    accept.hidden = !message || stored === undefined || isEdited || table.hidden;
  }

  /** Another encoding gives the columns other names and values. */
  function forget() {
    edits.clear();
    isEdited = false;
    delete rows.dataset.key;
  }

  const query = () => isEdited && first ? {columns: parameterOf(first.columns, edits, first.setting)} : undefined;
  return {element, show, forget, query};
}

/** Returns the settings. @param {Record<string, string>} stored are the confirmed ones. @param {(name: string) => void} onChange */
export function settingChoices(stored, onChange) {
  /** The day on which a date has passed is that of the administrator. @type {Record<string, string>} */
  const chosen = {utc_offset: `${-new Date().getTimezoneOffset()}`};
  const settings = Object.entries(SETTINGS).map(([name, [label, options]]) => {
    const choice = make('select', {'aria-label': label, 'aria-describedby': `problem-${name}`},
      ...options.map(([value, text]) => make('option', {value}, name === 'encoding' && value ? `${text} (${value})` : text)));
    choice.onchange = () => {
      chosen[name] = choice.value;
      onChange(name);
    };
    const problem = make('p', {class: 'notice', id: `problem-${name}`, role: 'alert'});
    return {name, choice, problem, standard: options[0][0], element: make('div', null, labelled(label, choice), problem)};
  });
  const element = make('div', {class: 'part', id: 'settings'}, make('h3', null, 'Settings'),
    make('div', {class: 'fields'}, ...settings.map(setting => setting.element)));

  /** @param {{settings?: Record<string, string>}} body @param {(name: string) => string} messageFor says what is wrong with a setting. */
  function show(body, messageFor) {
    for (const {name, choice, problem, standard} of settings) {
      const value = chosen[name] ?? body.settings?.[name] ?? stored[name] ?? standard;
      select(choice, value, name === 'every' ? `Every ${duration(1000 * Number(value))}` : value);
      setText(problem, messageFor(name));
      choice.ariaInvalid = messageFor(name) ? 'true' : null;
    }
  }
  return {element, show, query: () => chosen};
}
