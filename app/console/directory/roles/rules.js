// Giving roles by an attribute. The console and the set-up page share this editor.

import { explain as explainFully } from '../../parts/api.js';
import { askValues, ATTRIBUTES, conditionOf, folded } from './attributes.js';
import { faultOf, roleBadges, rolePicker } from './catalogue.js';
import { labelled, writeDialog } from '../../parts/dialog.js';
import { hasWords } from '../../parts/list.js';
import { askChoices, effectNotice, effectOf, storedInWords } from './mappings.js';
import {
  button,
  copyable,
  count,
  counted,
  fill,
  make,
  named,
  setText,
  toast,
  update,
} from '../../parts/page.js';
import { ENTRA_ROLES } from '../providers.js';

/**
 * @typedef {import('./attributes.js').Rule} Rule
 * @typedef {import('./mappings.js').Choices} Choices
 * @typedef {import('./mappings.js').Host} Host
 * @typedef {{host: Host, choices: Choices, old?: Rule, then: () => unknown}} Edit `old` is one of `choices.rules`.
 */

const VALUES_SHOWN = 8,
  RULES_SHOWN = 8;
const TRUST =
  'Whoever can edit the attribute in the provider gives the role, also to people who return. ' +
  'Use no attribute that people can edit themselves.';
const CLEARED =
  'Entra ID does not send a cleared attribute, so the role would stay. There, enter or map a placeholder such as “-”.';
const FIRST_VALUE = 'If an LDAP attribute has several values, rules see only the first.';
const KEPT =
  'The value stays in the rule and the audit log when a person is erased, so avoid people’s names.';

/** @param {Rule} rule */
const keyOf = ({ attribute, value }) => folded(`${attribute} ${value}`);
/** @param {number} users */
const holdersInWords = (users) =>
  `${
    users === 0 ? 'No active person has' : counted(users, 'active person has', 'active people have')
  } this value.`;
/** Returns the change that gives a rule these roles. @param {Rule | undefined} old @param {string[]} roles @returns {import('./losses.js').Change} */
const withRoles =
  (old, roles) =>
  ({ rules = [] }) => ({
    rules: rules.map((rule) => (old && keyOf(rule) === keyOf(old) ? { ...rule, roles } : rule)),
  });

/** Returns the fields of a condition, which offer the provider's values. @param {any} info @param {Rule} [old] */
function conditionFields(info, old) {
  const select = make(
    'select',
    null,
    ...[...ATTRIBUTES, ['', 'Another attribute']].map(([value, text]) =>
      make('option', { value }, text),
    ),
  );
  const path = make('input', {
    value: old?.attribute,
    placeholder: 'urn:…:User:name',
    autocapitalize: 'none',
  });
  const input = make('input', { value: old?.value }),
    pathField = labelled('Full name of the attribute', path);
  const note = make('p', { class: 'quiet', role: 'status' }),
    offers = make('div', { class: 'chips' });
  const entra = make(
    'div',
    null,
    make(
      'p',
      null,
      'In Entra ID, map ',
      make('b', null, 'roles'),
      ' with this expression. Otherwise it never takes a role away.',
    ),
    copyable(ENTRA_ROLES, 'the expression'),
  );
  const caveats = make('p', { class: 'quiet' });
  const attribute = () => select.value || path.value.trim().toWellFormed();
  /** @type {import('./attributes.js').Values | null} */
  let values = null;
  // Spaces around a value count only if the provider sends them, or if the rule had them.
  const value = () =>
    values?.has(folded(input.value)) || input.value === old?.value
      ? input.value
      : input.value.trim();

  /** @param {{value: string, users: number}} it */
  const offer = (it) =>
    button(
      `${it.value} (${count(it.users)})`,
      () => {
        input.value = it.value;
        input.focus();
        input.dispatchEvent(new Event('input', { bubbles: true }));
      },
      { class: 'small' },
    );

  function showValues() {
    if (!values) return;
    const found = [...values.values()]
      .filter((it) => hasWords(it.value, value()))
      .sort((a, b) => b.users - a.users);
    fill(
      offers,
      ...found.slice(0, VALUES_SHOWN).map(offer),
      found.length > VALUES_SHOWN &&
        make('small', null, `Type to find ${count(found.length - VALUES_SHOWN)} more.`),
    );
    setText(
      note,
      values.size === 0
        ? 'The provider has sent this attribute for no active person.'
        : value()
          ? holdersInWords(values.get(folded(value()))?.users ?? 0)
          : 'The provider has sent these values:',
    );
  }

  async function load() {
    const asked = attribute();
    [pathField.hidden, entra.hidden, values] = [select.value !== '', asked !== 'roles.value', null];
    setText(
      caveats,
      asked === 'roles.value' ? '' : `${CLEARED} ${select.value ? FIRST_VALUE : KEPT}`,
    );
    fill(offers);
    setText(note, asked && 'Reading the values …');
    const read = asked ? await askValues(info, asked) : null;
    if (asked !== attribute()) return;
    values = read;
    setText(note, asked && 'The values of this attribute cannot be read.');
    showValues();
  }

  if (old)
    select.value = ATTRIBUTES.find(([known]) => folded(known) === folded(old.attribute))?.[0] ?? '';
  select.onchange = path.onchange = load;
  input.oninput = showValues;
  load();
  const fields = make(
    'div',
    { class: 'fields' },
    labelled('Attribute', select),
    labelled('Value', input),
  );
  return {
    content: [fields, pathField, note, offers, entra, caveats],
    read: () => ({ attribute: attribute(), value: value() }),
  };
}

/**
 * Opens a dialog that changes one rule. The API replaces the whole list, so If-Match protects the other rules.
 * @param {Edit} edit @param {Omit<import('../../parts/dialog.js').Write, 'call' | 'done'>} form
 * @param {(others: Rule[]) => Rule[] | string} read returns what replaces the old rule, or what is wrong.
 */
function ruleDialog(
  { host: { directory, explain, isForCustomer }, choices, old, then },
  form,
  read,
) {
  const isOld = (/** @type {Rule} */ rule) => old && keyOf(rule) === keyOf(old);
  const { warn } = writeDialog({
    ...form,
    // The detail of a 422 names the limit or the role, which a customer needs too.
    explainPlainly: isForCustomer
      ? (answer) => (answer.status === 422 ? explainFully : explain)(answer)
      : undefined,
    call() {
      const others = choices.rules.filter((rule) => !isOld(rule)),
        next = read(others);
      if (typeof next === 'string') return next;
      const slot = choices.rules.findIndex(isOld),
        all = others.toSpliced(slot < 0 ? others.length : slot, 0, ...next);
      return {
        path: `/directories/${directory}/rules`,
        method: 'PUT',
        headers: { 'If-Match': choices.rulesTag },
        body: { rules: all.map(({ attribute, value, roles }) => ({ attribute, value, roles })) },
      };
    },
    async conflict() {
      const fresh = await askChoices(directory);
      if ('ok' in fresh) return void warn(explain(fresh));
      const stored = fresh.rules.find(isOld)?.roles;
      if (`${stored}` !== `${old?.roles}`)
        return void warn(
          `Somebody else has changed this rule meanwhile. ${storedInWords(fresh.roles, stored ?? [])} Cancel, and look at it again.`,
        );
      choices = fresh;
      warn(
        `Somebody else has changed other rules meanwhile. Choose “${form.action}” again to keep both changes.`,
      );
    },
    done() {
      toast('Saved the rules.');
      then();
    },
  });
}

/** @param {Edit} edit */
function change(edit) {
  const { host, choices, old } = edit,
    condition = conditionFields(choices.info, old);
  const picker = rolePicker(choices.roles, old?.roles ?? []),
    effect = effectNotice(host.directory, choices, 'rule', old);
  const form = make(
    'div',
    null,
    ...condition.content,
    make('p', null, `${TRUST} ${effectOf(choices)}`),
    picker.element,
  );
  // With another attribute or value, the rule no longer applies to those who had its roles.
  form.oninput = () => {
    const isMoved = old && keyOf({ ...condition.read(), roles: [] }) !== keyOf(old),
      roles = picker.chosen();
    effect.show(roles, withRoles(old, isMoved ? [] : roles), isMoved);
  };
  ruleDialog(
    edit,
    {
      title: [old ? 'Change the rule' : 'Add a rule'],
      action: 'Save',
      content: [form, effect.element],
    },
    (others) => {
      const rule = { ...condition.read(), roles: picker.chosen() };
      if (!rule.attribute || !rule.value) return 'Choose an attribute and a value.';
      if (others.some((other) => keyOf(other) === keyOf(rule)))
        return 'This value already has a rule. Change that one.';
      return faultOf(rule.roles) || [rule];
    },
  );
}

/** @param {Edit} edit */
function remove(edit) {
  const { host, choices, old } = edit,
    effect = effectNotice(host.directory, choices, 'rule', old);
  ruleDialog(
    edit,
    {
      title: ['Delete the rule ', old && named(conditionOf(old)), '?'],
      action: 'Delete the rule',
      danger: true,
      content: [
        make('p', null, 'People lose its roles, unless a group or another rule gives them.'),
        effect.element,
      ],
    },
    () => [],
  );
  effect.show([], withRoles(old, []));
}

/**
 * Returns the editor, and a function that shows the choices in it. It is hidden where the cluster has no rules yet.
 * @param {Host} host @param {HTMLElement} title @param {() => unknown} reload
 */
export function ruleEditor(host, title, reload) {
  const input = make('input', {
    type: 'search',
    'aria-label': 'Find a rule',
    placeholder: 'Find a rule',
  });
  const items = make('ul', { class: 'plain', 'aria-label': 'Rules' }),
    add = button('Add a rule', () => open(change));
  const more = button('Show all rules', () => {
    most = Infinity;
    show();
  });
  const element = make(
    'section',
    { class: 'mappings rules', hidden: true },
    title,
    make(
      'p',
      null,
      `A rule gives roles by an attribute, such as the department, and needs no group. ${TRUST}`,
    ),
    input,
    items,
    make('p', { class: 'actions' }, !host.isReadOnly && add, more),
  );
  /** @type {Choices | undefined} */
  let last;
  let most = RULES_SHOWN;

  /** Reads the choices again, so that the dialog is current. @param {typeof change} act @param {Rule} [rule] */
  async function open(act, rule) {
    const choices = await askChoices(host.directory);
    if ('ok' in choices) return toast(host.explain(choices));
    const old = rule && choices.rules.find((it) => keyOf(it) === keyOf(rule));
    if (rule && !old) toast('This rule was deleted meanwhile.');
    else if (!host.signal.aborted && !document.querySelector('dialog'))
      // A second click may have come meanwhile.
      act({ host, choices, old, then: reload });
  }

  /** @param {Rule} rule @param {Choices} choices */
  function item(rule, { roles }) {
    const action = (/** @type {string} */ verb, /** @type {typeof change} */ act) =>
      !host.isReadOnly &&
      button(verb, () => open(act, rule), {
        class: 'small',
        'aria-label': `${verb} the rule ${conditionOf(rule)}`,
      });
    const holders = rule.users !== undefined && make('small', null, holdersInWords(rule.users));
    return make(
      'li',
      null,
      make(
        'div',
        null,
        make('b', null, named(conditionOf(rule))),
        ...roleBadges(roles, rule.roles),
        holders,
      ),
      action('Change', change),
      action('Delete', remove),
    );
  }

  function show(choices = last) {
    last = choices;
    if (!choices) return;
    const found = choices.rules.filter((rule) =>
      hasWords([conditionOf(rule), ...rule.roles].join(' '), input.value),
    );
    const shown = found.slice(0, most),
      focused = items.querySelector(':focus')?.ariaLabel;
    update(items, [shown, choices.roles], () => shown.map((rule) => item(rule, choices)));
    if (focused)
      ([...items.querySelectorAll('button')].find((it) => it.ariaLabel === focused) ?? add).focus({
        preventScroll: true,
      });
    element.hidden = choices.roles.length === 0;
    input.hidden = choices.rules.length <= RULES_SHOWN && !input.value;
    more.hidden = shown.length === found.length;
  }
  input.oninput = () => show();
  return { element, show };
}
