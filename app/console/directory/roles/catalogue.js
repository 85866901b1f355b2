// The roles that a directory can give, which are the common ones and its own, and choosing among them.

import { askAll } from '../../parts/api.js';
import { hasWords } from '../../parts/list.js';
import { badge, count, make, named, setText } from '../../parts/page.js';

/** @typedef {{name: string, display_name?: string | null, description?: string | null}} Role */

const CHOSEN_MAX = 64,
  SEARCHED_FROM = 9,
  BADGES_SHOWN = 6,
  NAMED = 5;

/** Reads the common and the own roles into one answer. @param {string} directory @param {boolean} withOwn */
export async function askRoles(directory, withOwn) {
  const [common, own] = await Promise.all([
    askAll('/roles'),
    withOwn && askAll(`/directories/${directory}/roles`),
  ]);
  if (!own) return common;
  if (!own.ok || common.status === 403)
    // A token that is bound to the directory may read only its own roles.
    return own;
  return common.ok ? { ...common, body: [...common.body, ...own.body] } : common;
}

/** Returns what titleOf needs for these names, or nothing. @param {string} directory @param {string[]} names */
export async function askTitles(directory, names) {
  const { ok, body } = await askRoles(
    directory,
    names.some((name) => name.startsWith('_')),
  );
  return /** @type {Role[]} */ (ok ? body : []);
}

/** Returns the part of a name before its colon, as `project-7` of `_project-7:editor`. @param {string} name */
const prefixOf = (name) => /^_?([^:]*):/.exec(name)?.[1] ?? '';

/** Returns a role's title, with an addition if another has the same. @param {Role[]} roles @param {string} name */
export function titleOf(roles, name) {
  const title = roles.find((role) => role.name === name)?.display_name,
    prefix = prefixOf(name);
  const twins = title
    ? roles.filter((role) => role.name !== name && role.display_name === title)
    : [];
  if (twins.length === 0) return title || name;
  return `${title} (${prefix && twins.every((twin) => prefixOf(twin.name) !== prefix) ? prefix : name})`;
}

/** Quotes a user's text, and isolates its direction. @param {string} text */
export const quoted = (text) => `“\u2068${text}\u2069”`;
/** @param {Role[]} roles @param {string} name */
export const quotedTitle = (roles, name) => quoted(titleOf(roles, name));

/** Returns the first texts as in `A, B and C`, and counts the others. @param {string[]} texts */
export const inWords = (texts, most = NAMED) =>
  new Intl.ListFormat('en-GB').format(
    texts.length > most ? [...texts.slice(0, most), `${count(texts.length - most)} more`] : texts,
  );

/** Returns the roles by prefix, first those without one. @param {Role[]} roles */
export function byPrefix(roles) {
  const prefixes = [...new Set(roles.map(({ name }) => prefixOf(name)))];
  return prefixes
    .sort(new Intl.Collator('en', { numeric: true }).compare)
    .map((prefix) => ({ prefix, members: roles.filter(({ name }) => prefixOf(name) === prefix) }));
}

/** Returns badges for the first of these names. @param {Role[]} roles @param {string[]} names */
export const roleBadges = (roles, names, most = BADGES_SHOWN) => [
  ...names.slice(0, most).map((name) => badge(titleOf(roles, name), 'role')),
  names.length > most && make('span', { class: 'quiet' }, `and ${names.length - most} more`),
];

/** Returns why a mapping or a rule cannot have these roles, or nothing. @param {string[]} names */
export const faultOf = (names) =>
  names.length === 0
    ? 'Choose at least one role.'
    : names.length > CHOSEN_MAX
      ? `Choose at most ${CHOSEN_MAX} roles.`
      : '';

/**
 * Returns boxes or radio buttons, and a function that reads them. A search hides roles, but keeps them chosen.
 * @param {Role[]} roles @param {string[]} old are chosen at first.
 */
export function rolePicker(roles, old, type = 'checkbox') {
  const groups = byPrefix(roles).map(({ prefix, members }) => {
    const rows = members.map(({ name, display_name, description }) => {
      const box = make('input', { type, name: 'role', value: name, checked: old.includes(name) });
      const label = make(
        'label',
        null,
        box,
        make(
          'span',
          null,
          named(titleOf(members, name)),
          ' ',
          description && make('small', null, named(description)),
        ),
      );
      return { box, label, text: [name, display_name, description].join(' ') };
    });
    const labels = rows.map(({ label }) => label);
    return {
      rows,
      element: make(
        prefix ? 'fieldset' : 'div',
        null,
        prefix && make('legend', null, prefix),
        ...labels,
      ),
    };
  });
  const all = groups.flatMap(({ rows }) => rows);
  const chosen = () => all.filter(({ box }) => box.checked).map(({ box }) => box.value);
  const input = make('input', {
    type: 'search',
    'aria-label': 'Find a role',
    placeholder: 'Find a role',
  });
  const onlyChosen = make('input', { type: 'checkbox' }),
    note = make('span', { role: 'status' });

  function showCounts() {
    const shown = all.filter(({ label }) => !label.hidden).length;
    setText(
      note,
      `${count(shown)} of ${count(all.length)} roles shown, ${count(chosen().length)} chosen`,
    );
  }
  input.oninput = onlyChosen.onchange = () => {
    for (const { box, label, text } of all)
      label.hidden = !hasWords(text, input.value) || (onlyChosen.checked && !box.checked);
    for (const { rows, element } of groups)
      element.hidden = rows.every(({ label }) => label.hidden);
    showCounts();
  };
  input.onkeydown = (event) => event.key !== 'Enter'; // Enter would save the dialog.
  showCounts();
  const search =
    roles.length < SEARCHED_FROM
      ? []
      : [
          input,
          make(
            'div',
            { class: 'pager' },
            note,
            make('label', { class: 'quiet' }, onlyChosen, 'Only chosen'),
          ),
        ];
  const choices = make(
    'fieldset',
    { class: 'choices', 'aria-label': 'Roles', onchange: showCounts },
    ...groups.map(({ element }) => element),
  );
  return { element: make('div', { class: 'picker' }, ...search, choices), chosen };
}
