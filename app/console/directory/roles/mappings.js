// Giving roles to a directory's groups. The console and the set-up page share this editor.

import { ask, askAll, nextQuery } from '../../parts/api.js';
import { withUsers } from './attributes.js';
import { askRoles, faultOf, inWords, quotedTitle, rolePicker, titleOf } from './catalogue.js';
import { writeDialog } from '../../parts/dialog.js';
import { keepLoaded } from '../../parts/feed.js';
import { TYPING_MS } from '../../parts/list.js';
import { editNotice } from './losses.js';
import {
  badge,
  button,
  count,
  counted,
  fill,
  make,
  named,
  setText,
  toast,
  update,
  when,
} from '../../parts/page.js';

/**
 * @typedef {import('../../parts/api.js').Answer} Answer
 * @typedef {import('./catalogue.js').Role} Role
 * @typedef {import('./attributes.js').Rule} Rule
 * @typedef {{id: string, displayName: string, externalId?: string | null, members: number, users: number, groups: number, roles: string[],
 *   replaced?: boolean, version?: string, active_users?: number, active_users_partial?: boolean}} Group Only a group with roles has the last four.
 * @typedef {{roles: Role[], mapped: Group[], rules: Rule[], rulesTag: string, defaultRole: string | null,
 *   info: any}} Choices `rulesTag` is the ETag of the rules.
 * @typedef {{group: string, displayName: string, externalId: string, roles: string[], expires: string, version: string}} Waiting
 * @typedef {object} Host is the page that shows the editor.
 * @property {string} directory
 * @property {AbortSignal} signal
 * @property {(answer: Answer) => string} explain says why a request failed.
 * @property {boolean} [isForCustomer]
 * @property {() => Node} [contact] names whom the customer can ask.
 * @property {() => boolean} [sendsFiles] returns true if the people come from files.
 * @property {boolean} [isReadOnly]
 */

const POLL_MS = 5000,
  SHOWN_FIRST = 10,
  SHOWN_MORE = 50,
  PAGE_MAX = 1000,
  GAPS_NAMED = 8;
/** A search reads this many matches, so that a group with exactly that name can be listed first. */
const RANKED = 5000;

/** @param {{was_live: boolean}} info */
export const rehearsalInWords = ({ was_live }) =>
  was_live
    ? 'The connection has been live before, so a change of roles takes effect at once.'
    : 'Roles take effect once the connection has gone live.';

/** @param {Choices} choices */
export const effectOf = ({ info }) =>
  info.live === false ? rehearsalInWords(info) : 'Saving changes the roles here at once.';

/** @param {Choices} choices */
export const givesRoles = ({ mapped, rules, defaultRole }) =>
  mapped.length + rules.length > 0 || Boolean(defaultRole);

/** @param {Group} group */
const hasActive = ({ active_users = 0, active_users_partial }) =>
  active_users > 0 || Boolean(active_users_partial);

/** Returns the groups and rules that give their roles to somebody. @param {Choices} choices */
export const sourcesInUse = ({ mapped, rules }) => [
  ...mapped.filter(hasActive),
  ...rules.filter(({ users }) => users),
];

/** @param {Group} group */
function sizeOf({ users, groups, active_users, active_users_partial }) {
  const subgroups = counted(groups, 'subgroup');
  if (active_users === undefined)
    return [(users || !groups) && counted(users, 'member'), groups && `everybody in ${subgroups}`]
      .filter(Boolean)
      .join(', and ');
  const active = `${active_users_partial ? 'at least ' : ''}${active_users === 0 ? 'no active person' : counted(active_users, 'active person', 'active people')}`;
  return groups
    ? `${active}, including those of ${subgroups}`
    : users > active_users
      ? `${active}, and ${count(users - active_users)} deactivated`
      : active;
}

/** Groups of one name differ in the provider's ID. That of a file's group only repeats the name. @param {{externalId?: string | null}} group */
const keyOf = ({ externalId }) =>
  externalId && !externalId.startsWith('file:') && `External ID: \u2068${externalId}\u2069`;

/**
 * Returns what should be known before a group or a rule gets these roles.
 * @param {Choices} choices @param {'group' | 'rule'} noun
 * @param {Group | Rule | undefined} old is its entry in the choices. @param {string[]} wanted
 */
function warningsOf(choices, noun, old, wanted) {
  const { roles, mapped, rules, defaultRole } = choices;
  if (!givesRoles(choices) && wanted.length > 0)
    return [
      `This is the first ${noun} with a role. ` +
        'Everybody outside it will have no role, so begin with your administrators.',
    ];
  return (old?.roles ?? [])
    .filter((name) => !wanted.includes(name))
    .flatMap((name) => {
      const alsoGives = (/** @type {Group | Rule} */ other) =>
        other !== old && other.roles.includes(name);
      const title = quotedTitle(roles, name);
      const cause = rules.some(alsoGives)
        ? `No other group or rule gives anybody the role ${title}`
        : mapped.some(alsoGives)
          ? `No other group with the role ${title} has an active member`
          : `This is the last ${noun} with the role ${title}`;
      return sourcesInUse(choices).some(alsoGives)
        ? []
        : `${cause}. Afterwards, ${name === defaultRole ? 'only people without another role' : 'nobody'} will have it.`;
    });
}

/** Returns a sentence about the roles that nobody gets, if there are any. @param {Choices} choices */
export function gapsOf(choices) {
  const { roles, rules, defaultRole } = choices,
    given = new Set(sourcesInUse(choices).flatMap((source) => source.roles));
  const start =
    rules.length > 0 ? 'No group or rule gives anybody' : 'No group with active members has';
  const titles = roles
    .filter(({ name }) => !given.has(name) && name !== defaultRole)
    .map(({ name }) => quotedTitle(roles, name));
  return titles.length === 0
    ? []
    : [
        `${start} the role${titles.length > 1 ? 's' : ''} ${titles
          .slice(0, GAPS_NAMED)
          .join(', ')}${
          titles.length > GAPS_NAMED ? ` and ${titles.length - GAPS_NAMED} more` : ''
        }.`,
      ];
}

/**
 * Returns the part of a dialog that says what other roles for a group or a rule would mean, and a function that shows it for some roles.
 * @param {string} directory @param {Choices} choices @param {'group' | 'rule'} noun @param {Group | Rule | undefined} old
 */
export function effectNotice(directory, choices, noun, old) {
  const notice = editNotice(directory, {
    info: choices.info,
    roles: choices.roles,
    atStake: old?.roles ?? [],
  });
  /** @param {string[]} wanted @param {import('./losses.js').Change} change @param {boolean} [isMoved] is true if a rule gets another condition. */
  const show = (wanted, change, isMoved) =>
    notice.show(
      warningsOf(choices, noun, old, wanted),
      isMoved || old?.roles.some((role) => !wanted.includes(role)) ? change : null,
      !isMoved,
    );
  return { element: notice.element, show };
}

/** Returns the sentence that follows a conflict. @param {Role[]} roles @param {string[]} stored */
export const storedInWords = (roles, stored) =>
  stored.length === 0
    ? 'It now gives no role.'
    : `It now gives ${inWords(stored.map((name) => quotedTitle(roles, name)))}.`;

/** A write applies only to the roles that were shown. @param {{version?: string}} [mapping] @returns {Record<string, string>} */
const conditionOn = (mapping) =>
  !mapping ? { 'If-None-Match': '*' } : mapping.version ? { 'If-Match': mapping.version } : {};

/** @param {Host} host @param {Choices} choices @param {Group} group @param {() => void} then */
function chooseRoles({ directory, explain, isForCustomer }, choices, group, then) {
  const path = `/directories/${directory}/mappings/${group.id}`,
    form = make('div');
  let { old, picker } = showStored();

  function showStored() {
    const old = choices.mapped.find(({ id }) => id === group.id),
      picker = rolePicker(choices.roles, old?.roles ?? []);
    const effect = effectNotice(directory, choices, 'group', old);
    picker.element.onchange = () => {
      const roles = picker.chosen();
      effect.show(roles, ({ groups }) => ({
        groups: groups.map((it) => (it.id === group.id ? { ...it, roles } : it)),
      }));
    };
    fill(
      form,
      make(
        'p',
        null,
        `This group has ${sizeOf(old ?? group)}. ${effectOf(choices)} Deactivated people get no role.`,
      ),
      picker.element,
      effect.element,
    );
    return { old, picker };
  }

  const dialog = writeDialog({
    title: ['Roles of ', named(group.displayName)],
    action: 'Save',
    explainPlainly: isForCustomer ? explain : undefined,
    content: [make('p', { class: 'quiet' }, keyOf(group)), form],
    call() {
      const roles = picker.chosen();
      // Unlike a DELETE, a PUT without roles gets 412 too if somebody else has taken the roles away.
      return (
        (old && roles.length === 0 ? '' : faultOf(roles)) || {
          path,
          method: 'PUT',
          headers: conditionOn(old),
          body: { roles },
        }
      );
    },
    async conflict() {
      const fresh = await askChoices(directory);
      if ('ok' in fresh) return void dialog.warn(explain(fresh));
      choices = fresh;
      ({ old, picker } = showStored());
      dialog.showCall();
      dialog.warn(
        `Somebody else changed the roles of this group meanwhile, so nothing of yours was saved. ${storedInWords(
          choices.roles,
          old?.roles ?? [],
        )} Choose again if you still want a change.`,
      );
      then();
    },
    done() {
      toast('Saved the roles of ', named(group.displayName), '.');
      then();
    },
  });
}

/** Returns the choices, or else the answer that failed. @param {string} directory @returns {Promise<Choices | Answer>} */
export async function askChoices(directory) {
  const path = `/directories/${directory}`;
  const answers = await Promise.all([
    ask(path),
    askAll(`${path}/mappings`),
    askRoles(directory, true),
    ask(`${path}/rules`),
  ]);
  const [info, mappings, roles, rules] = answers;
  return (
    answers.find((answer) => !answer.ok) ?? {
      roles: roles.body,
      mapped: mappings.body.map((/** @type {any} */ mapping) => ({
        ...mapping,
        id: mapping.group,
      })),
      rules: await withUsers(info.body, rules.body.rules),
      rulesTag: rules.headers.get('ETag')?.replace('W/', '') ?? '', // A proxy that compresses makes the tag weak.
      defaultRole: info.body.default_role,
      info: info.body,
    }
  );
}

/**
 * Reads groups whose names contain the text, until more than `wanted` have no role.
 * @param {string} directory @param {string} text @param {number} wanted @param {() => boolean} goesOn
 */
async function askGroups(directory, text, wanted, goesOn) {
  /** @type {Group[]} */
  const groups = [];
  for (let query = new URLSearchParams(text ? { search: text } : {}); ;) {
    query.set('limit', `${text || groups.length > 0 ? PAGE_MAX : SHOWN_MORE}`);
    const answer = await ask(
        `/directories/${directory}/groups?${`${query}`.replaceAll('+', '%20')}`,
      ),
      next = nextQuery(answer);
    groups.push(...(answer.ok ? answer.body : []));
    if (!next || !goesOn() || groups.filter(({ roles }) => roles.length === 0).length > wanted)
      return { answer, groups, isAll: !next };
    query = next;
  }
}

/** Returns a list that shows its first groups, and more on request. @param {string} title @param {((group: Group) => void) | null} open @param {() => void} reload */
function groupList(title, open, reload) {
  const items = make('ul', { class: 'plain', 'aria-label': title }),
    more = button(
      'Show more',
      () => {
        list.most += SHOWN_MORE;
        reload();
      },
      { class: 'small', 'aria-label': `Show more of the ${title.toLowerCase()}` },
    );
  /** @param {Group} group @param {Role[]} roles */
  const item = (group, roles, verb = group.roles.length > 0 ? 'Change roles' : 'Choose roles') =>
    make(
      'li',
      null,
      make(
        'div',
        null,
        make('b', null, named(group.displayName)),
        ...group.roles.map((name) => badge(titleOf(roles, name), 'role')),
        group.replaced && badge('sent with another ID', 'warn'),
        make(
          'small',
          { id: `about-${group.id}` },
          sizeOf(group),
          keyOf(group) && ` · ${keyOf(group)}`,
        ),
      ),
      open &&
        button(verb, () => open(group), {
          class: 'small',
          'data-group': group.id,
          'aria-label': `${verb} of ${group.displayName}`,
          'aria-describedby': `about-${group.id}`,
        }),
    );
  const list = {
    most: SHOWN_FIRST,
    element: make('div', { hidden: true }, make('h3', null, title), items, more),
    /** @param {Group[]} groups @param {Role[]} roles */
    show(groups, roles) {
      const shown = groups.slice(0, list.most);
      update(items, [shown, roles], () => shown.map((group) => item(group, roles)));
      [list.element.hidden, more.hidden] = [groups.length === 0, groups.length === shown.length];
    },
  };
  return list;
}

/** @param {Host} host @param {Waiting} mapping @param {Role[]} roles @param {() => void} reload */
function forgetRoles({ directory, explain, isForCustomer }, mapping, roles, reload) {
  const path = `/directories/${directory}/mappings`,
    what = make('p');
  const showStored = () =>
    setText(
      what,
      `If the provider sends this group again, it will no longer get ${inWords(mapping.roles.map((name) => quotedTitle(roles, name)))} back.`,
    );
  showStored();
  const dialog = writeDialog({
    title: ['Forget the roles of ', named(mapping.displayName), '?'],
    action: 'Forget the roles',
    danger: true,
    content: [what],
    call: () => ({
      path: `${path}/${mapping.group}`,
      method: 'DELETE',
      headers: conditionOn(mapping),
    }),
    async conflict() {
      const answer = await askAll(`${path}?waiting=true`);
      const stored =
        answer.ok &&
        answer.body.find((/** @type {Waiting} */ { group }) => group === mapping.group);
      mapping = stored || mapping;
      showStored();
      dialog.showCall();
      dialog.warn(
        !answer.ok
          ? explain(answer)
          : stored
            ? 'These roles changed meanwhile, so nothing was forgotten. Check them, and confirm again.'
            : 'These roles no longer wait for the group.',
      );
      reload();
    },
    done: reload,
    explainPlainly: isForCustomer ? explain : undefined,
  });
}

/**
 * Returns the list of the mappings that wait for a deleted group.
 * @param {Host} host @param {Waiting[]} mappings @param {Role[]} roles @param {() => void} reload
 */
function waitingList(host, mappings, roles, reload) {
  const drop = (/** @type {Waiting} */ mapping) => forgetRoles(host, mapping, roles, reload);
  const item = (/** @type {Waiting} */ it) =>
    make(
      'li',
      null,
      make(
        'div',
        null,
        make('b', null, named(it.displayName)),
        ...it.roles.map((name) => badge(titleOf(roles, name), 'role')),
        make('small', null, 'Until ', when(it.expires), keyOf(it) && ` · ${keyOf(it)}`),
      ),
      !host.isReadOnly &&
        button('Forget roles', () => drop(it), {
          class: 'small',
          'aria-label': `Forget roles of ${it.displayName}`,
        }),
    );
  return mappings.length === 0
    ? []
    : [
        make('h3', null, 'Deleted groups'),
        make(
          'p',
          null,
          'If the provider sends one of these groups again in time, the group gets its roles back.',
        ),
        make('ul', { class: 'plain', 'aria-label': 'Deleted groups' }, ...mappings.map(item)),
      ];
}

/** @param {Choices} choices */
const summaryOf = ({ roles, mapped, rules, defaultRole, info }) =>
  roles.length === 0
    ? 'There are no roles to choose from yet.'
    : `People get the roles of all their groups, also through subgroups${rules.length > 0 ? ', and of rules' : ''}. ${
        defaultRole
          ? `Everybody else has the role ${quotedTitle(roles, defaultRole)}.`
          : mapped.length + rules.length > 0
            ? 'Everybody else has no role.'
            : 'No group has a role.'
      }${info.live === false ? ` ${rehearsalInWords(info)}` : ''}`;

/** @param {Choices} choices */
function searchHint({ info, mapped }) {
  if (info.groups <= SHOWN_FIRST) return '';
  return `There are ${count(info.groups)} groups.${mapped.length === 0 ? ' Search for that of your administrators first.' : ''}`;
}

/** Returns the editor, which keeps itself up to date. @param {Host} host @param {(choices: Choices) => void} [onLoad] */
export function mappingEditor(host, onLoad) {
  const { directory, signal, explain } = host;
  const input = make('input', {
    type: 'search',
    maxlength: 64,
    'aria-label': 'Find a group',
    placeholder: 'Find a group by any part of its name',
  });
  const rule = make('p', null, 'Loading …'),
    notice = make('div', { class: 'notice', role: 'alert' }),
    note = make('p', { class: 'quiet', role: 'status' });
  const [mapped, others] = ['Groups with roles', 'Groups without roles'].map((title) =>
    groupList(title, host.isReadOnly ? null : open, () => reload()),
  );
  const gaps = make('p', { class: 'marked' }),
    waiting = make('div');
  const body = make(
    'div',
    { hidden: true },
    gaps,
    input,
    note,
    mapped.element,
    others.element,
    waiting,
  );
  const asked = () => input.value.trim();
  let typing = 0;

  /** Reads the choices again, so that the dialog's warnings are about the present. @param {Group} group */
  async function open(group) {
    const choices = await askChoices(directory);
    if ('ok' in choices) toast(explain(choices));
    else if (!signal.aborted && !document.querySelector('dialog'))
      // A second click may have come meanwhile.
      chooseRoles(host, choices, group, reload);
  }

  async function load() {
    const text = asked(),
      lower = text.toLowerCase(),
      isWanted = () => text === asked() && !signal.aborted;
    const wanted = Math.max(others.most, text ? RANKED : 0);
    const [choices, { answer, groups, isAll }] = await Promise.all([
      askChoices(directory),
      askGroups(directory, text, wanted, isWanted),
    ]);
    const deleted = await askAll(`/directories/${directory}/mappings?waiting=true`);
    if (!isWanted())
      // Another load follows.
      return;
    rule.hidden = body.hidden;
    if ('ok' in choices || !answer.ok)
      return setText(notice, explain('ok' in choices ? choices : answer));
    const matching = choices.mapped.filter((group) =>
      group.displayName.toLowerCase().includes(lower),
    );
    const details = new Map(choices.mapped.map((group) => [group.id, group]));
    const all = new Map(
      [...matching, ...groups].map((group) => [group.id, details.get(group.id) ?? group]),
    );
    const rank = (/** @type {Group} */ group) => Number(group.displayName.toLowerCase() !== lower);
    const found = [...all.values()].sort((a, b) => rank(a) - rank(b)),
      focused = document.activeElement?.getAttribute('data-group');
    mapped.show(
      found.filter(({ roles }) => roles.length > 0),
      choices.roles,
    );
    others.show(
      found.filter(({ roles }) => roles.length === 0),
      choices.roles,
    );
    if (deleted.ok)
      update(waiting, [deleted.body, choices.roles], () =>
        waitingList(host, deleted.body, choices.roles, reload),
      );
    if (focused)
      // The group may have moved to the other list.
      /** @type {HTMLElement | null} */ (body.querySelector(`[data-group="${focused}"]`))?.focus({
        preventScroll: true,
      });
    [rule.hidden, body.hidden] = [false, choices.roles.length === 0];
    setText(notice, '');
    setText(rule, summaryOf(choices));
    setText(gaps, choices.mapped.length + choices.rules.length > 0 ? gapsOf(choices).join() : '');
    onLoad?.(choices);
    setText(
      note,
      found.length === 0
        ? `No ${text ? 'such ' : ''}group has arrived. ${
            host.sendsFiles?.()
              ? 'Groups come from the columns of your file that are used as “Groups”.'
              : 'Groups must be assigned to the application in the provider.'
          }`
        : text
          ? `${isAll ? '' : 'At least '}${count(found.length)} found`
          : searchHint(choices),
    );
  }

  input.oninput = () => {
    mapped.most = others.most = SHOWN_FIRST;
    clearTimeout(typing);
    typing = window.setTimeout(reload, TYPING_MS);
  };
  const reload = keepLoaded(signal, load, POLL_MS);
  return { element: make('div', { class: 'mappings' }, rule, notice, body), reload };
}
