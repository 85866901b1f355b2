// An event in words.

import { titleOf } from '../directory/roles/catalogue.js';
import { count, href, link, make, named } from '../parts/page.js';
import { ENTERPRISE, labelOf } from '../people/resources.js';
import { hasScim } from '../session.js';
import { kindOf } from '../directory/warnings.js';

/**
 * @typedef {import('../parts/page.js').Child} Child
 * @typedef {{id: string, name?: string, displayName?: string, userName?: string, email?: string, externalId?: string}} Party
 * @typedef {import('../directory/roles/catalogue.js').Role} Role
 * @typedef {object} Event
 * @property {string} id
 * @property {string} type
 * @property {string} timestamp
 * @property {string} directory
 * @property {number} sequence
 * @property {number} index
 * @property {string | null} actor
 * @property {{user?: Party, member?: Party, group?: Party, resource?: any, previous?: object, erased?: boolean, live?: boolean,
 *   withdrawn?: boolean, cause?: {type: string, group?: Party},
 *   roles?: string[], previous_roles?: string[] | null, warning?: import('../directory/warnings.js').Warning}} data
 */

const LINES_MAX = 20,
  LETTERS_MAX = 200;

/** For each type, its name in the filter and its verb. @type {Record<string, [string, string]>} */
export const TYPES = {
  'user.created': ['Users created', 'created'],
  'user.updated': ['Users changed', 'changed'],
  'user.deactivated': ['Users deactivated', 'deactivated'],
  'user.reactivated': ['Users reactivated', 'reactivated'],
  'user.deleted': ['Users deleted', 'deleted'],
  'user.roles_changed': ['Roles changed', 'given other roles'],
  'group.created': ['Groups created', 'created'],
  'group.updated': ['Groups changed', 'changed'],
  'group.deleted': ['Groups deleted', 'deleted'],
  'group.member_added': ['Members added', 'added to'],
  'group.member_removed': ['Members removed', 'removed from'],
  'directory.live': ['Going live, and back', 'taken live or back to a rehearsal'],
  'directory.warning': ['Warnings raised', 'given a warning'],
  'directory.warning_ended': ['Warnings ended', 'cleared of a warning'],
};

const isGroup = (/** @type {Party} */ { id }) => id.startsWith('g');

/** @param {string} directory @param {Party} party @param {string} open is the id whose page is open. */
function partyLink(directory, party, open) {
  const { id, name, displayName, userName } = party;
  const text = named(
    name || displayName || userName || (isGroup(party) ? id : `Erased user ${id}`),
  );
  return id === open || (isGroup(party) && !hasScim())
    ? text
    : link(href(directory, isGroup(party) ? 'groups' : 'users', id), text);
}

/** @param {Role[]} catalogue @param {string[]} roles */
const titlesOf = (catalogue, roles) => roles.map((name) => titleOf(catalogue, name)).join(', ');

/** Returns the verb of a change of roles, which names those that the user has now. @param {Role[]} catalogue @param {string[]} roles @param {string[]} before */
const rolesVerb = (catalogue, roles, before) =>
  roles.length === 0
    ? 'left without a role'
    : `${roles.every((role) => before.includes(role)) ? 'left with' : 'given'} the role${roles.length > 1 ? 's' : ''} ${titlesOf(catalogue, roles)}`;

/** Says why an event happened, if the write was about something else. @param {Event} event @param {string} open @returns {Child[]} */
function causeInWords({ type, directory, data: { cause } }, open) {
  const group = cause?.group && partyLink(directory, cause.group, open);
  /** @type {Record<string, Child[]>} */
  const causes = {
    going_live: [
      type === 'user.deactivated'
        ? 'the directory went live, and the provider had not sent this person'
        : 'the directory went live',
    ],
    mapping: ['the roles of the group ', group, ' were changed'],
    group: [
      'the group ',
      group,
      ', which the user was in through a subgroup, was changed or deleted',
    ],
    default_role: ['the default role was changed'],
    rules: ['the rules for roles were changed'],
    role_deleted: ['a role was deleted'],
    last_day: ['the last day in the file has passed'],
    approval: ['a held removal was approved'],
  };
  return cause && causes[cause.type] ? ['Because ', ...causes[cause.type], '.'] : [];
}

/**
 * On the page of its subject, a sentence begins with the verb.
 * @param {Pick<Event, 'type' | 'directory' | 'data'>} event @param {string} open
 * @param {Role[]} [catalogue] has the titles of the roles. @returns {Child[]}
 */
export function sentence({ type, directory, data }, open, catalogue = []) {
  const { user, member, group, erased, live, roles, previous_roles, warning } = data;
  if (warning)
    return [
      `The warning “${kindOf(warning.kind).mark}” ${type === 'directory.warning' ? 'began' : 'ended'}`,
    ];
  if (live !== undefined && type === 'directory.live')
    return [`The directory was taken ${live ? 'live' : 'back to a rehearsal'}`];
  const subject = user ?? member ?? group;
  const verb = erased
    ? 'erased'
    : data.withdrawn
      ? 'withdrawn from the list of existing members'
      : roles && type === 'user.roles_changed'
        ? rolesVerb(catalogue, roles, previous_roles ?? [])
        : (TYPES[type]?.[1] ?? type.split('.')[1]);
  if (!subject)
    return [
      `The directory was ${verb}`,
      ['directory.loaded', 'directory.restored'].includes(type) && ' from a backup',
    ];
  const object = group && group !== subject ? [' ', partyLink(directory, group, open)] : [];
  return subject.id === open
    ? [verb[0].toUpperCase() + verb.slice(1), ...object]
    : [
        isGroup(subject) && 'The group ',
        partyLink(directory, subject, open),
        ` was ${verb}`,
        ...object,
      ];
}

/** Returns a value on one line, as in `ann@example.org (work, primary)`. @param {unknown} value @returns {string} */
function textOf(value) {
  if (Array.isArray(value)) return value.map(textOf).join('; ');
  if (typeof value !== 'object' || value === null) return `${value ?? ''}`;
  const { value: main, ...rest } = /** @type {Record<string, unknown>} */ (value);
  const notes = Object.entries(rest)
    .map(([key, part]) => (part === true ? key : part === false ? `not ${key}` : textOf(part)))
    .join(', ');
  return main === undefined ? notes : textOf(main) + (notes && ` (${notes})`);
}

/** Returns label and text of each simple or multi-valued attribute. @param {[string, unknown][]} entries @returns {[string, string][]} */
const leavesOf = (entries, above = '') =>
  entries.flatMap(([key, value]) =>
    value && typeof value === 'object' && !Array.isArray(value)
      ? leavesOf(
          Object.entries(value),
          !above && [ENTERPRISE, 'name'].includes(key) ? '' : `${above}${labelOf(key)} › `,
        )
      : [[above + labelOf(key), textOf(value)]],
  );

/** Returns a line for each attribute that changed. The sentence has told of `active`. @param {Event} event */
function differences({ data: { resource = {}, previous = {} } }) {
  const isListed = (/** @type {[string, unknown]} */ [key]) =>
    Object.hasOwn(previous, key) && key !== 'active' && key !== 'schemas';
  const [old, now] = [previous, resource].map(
    (attributes) => new Map(leavesOf(Object.entries(attributes).filter(isListed))),
  );
  const paths = [...new Set([...old.keys(), ...now.keys()])].filter(
    (path) => (old.get(path) ?? '') !== (now.get(path) ?? ''),
  );
  const shown = (text = '') =>
    !text
      ? make('i', null, 'none')
      : named(text.length > LETTERS_MAX ? `${text.slice(0, LETTERS_MAX)}…` : text);
  return [
    ...paths
      .slice(0, LINES_MAX)
      .map((path) =>
        make('p', null, shown(path), ': ', shown(old.get(path)), ' → ', shown(now.get(path))),
      ),
    paths.length > LINES_MAX && make('p', null, `and ${count(paths.length - LINES_MAX)} more`),
  ];
}

/** @param {string} time */
export const moment = (time) =>
  make(
    'time',
    { datetime: time },
    new Date(time).toLocaleString('en-GB', { dateStyle: 'medium', timeStyle: 'medium' }),
  );

/** Returns an event as an item of a list. @param {Event} event @param {import('../parts/page.js').View} view @param {Role[]} catalogue */
export function eventRow(event, { directory, id }, catalogue) {
  const { user, withdrawn, previous_roles: before } = event.data,
    cause = causeInWords(event, id);
  const known =
    event.type === 'user.deleted' &&
    !id &&
    !withdrawn &&
    [...new Set([user?.userName, user?.email, user?.externalId])].filter(Boolean);
  return make(
    'li',
    null,
    moment(event.timestamp),
    make(
      'div',
      null,
      make(
        'span',
        null,
        ...sentence(event, id, catalogue),
        ...(event.actor ? [' by ', named(event.actor)] : []),
      ),
      make(
        'small',
        null,
        event.directory !== directory && `${event.directory}, `,
        `event ${event.sequence}`,
      ),
      event.type === 'directory.warning' && make('p', null, event.data.warning?.message),
      withdrawn && make('p', null, 'The application corrected its own list. Nobody lost access.'),
      cause.length > 0 && make('p', null, ...cause),
      before && make('p', null, `Before: ${titlesOf(catalogue, before) || 'no role'}`),
      ...differences(event),
      known && make('p', null, ...known.flatMap((text, i) => [i > 0 && ' · ', named(`${text}`)])),
    ),
  );
}
