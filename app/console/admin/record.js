// A record of the audit log, in sentences.

import { conditionOf } from '../directory/roles/attributes.js';
import { moment } from '../events/event.js';
import { MANAGER_BY } from '../directory/profiles/survey.js';
import { make, named, size, when } from '../parts/page.js';
import { heldInWords } from '../directory/source.js';
import { kindOf } from '../directory/warnings.js';

/**
 * @typedef {import('../parts/page.js').Child} Child
 * @typedef {Record<string, any>} Settings
 * @typedef {{timestamp: string, actor: string | null, token_id: number | null, action: string, directory: string | null,
 *   before: Settings | null, after: Settings | null}} AuditRecord
 */

/** The subject for the first part of an action. @type {Record<string, (object: Settings) => Child[]>} */
const SUBJECTS = {
  directory: ({ name }) => [`The directory ${name}`],
  token: ({ id, name, role }) => [
    `${role === 'setup' ? 'Set-up link' : 'Token'} ${id}, “${name}”,`,
  ],
  webhook: ({ id }) => [`Endpoint ${id}`],
  role: ({ name }) => [`The role ${name}`],
  rule: ({ attribute, value, roles }) => [
    'The rule ',
    named(conditionOf({ attribute, value, roles })),
  ],
  mapping: ({ group, displayName }) =>
    displayName ? ['The group ', named(displayName), ` (${group})`] : [`The group ${group}`],
  domain: ({ name }) => [`The domain ${name}`],
  user: ({ id }) => [`User ${id}`],
  source: ({ held }) => [held ? `The removal of ${heldInWords(held)}` : 'The source'],
  cluster: () => ['The cluster'],
  warning: ({ warnings: [{ kind = '' } = {}] = [] }) => [`The warning “${kindOf(kind).mark}”`],
};
/** These members are part of the first sentence. */
const IN_SUBJECT = [
  'id',
  'name',
  'group',
  'displayName',
  'directory',
  'warnings',
  'held',
  'attribute',
  'value',
];

/** What follows "was", for an action or its second part, if that part does not say it. @type {Record<string, string>} */
const VERBS = {
  updated: 'changed',
  loaded: 'loaded from a backup',
  restored: 'restored from a backup',
  reclaimed: 'reclaimed for this cluster',
  keys_released: 'cleared of its external IDs',
  settled: 'cleared of its open failed requests',
  rotated: 'given a new secret',
  seeked: 'moved to another event',
  synced: 'told to sync',
  'token.deleted': 'revoked',
  'mapping.created': 'given roles',
  'mapping.updated': 'given other roles',
  'mapping.deleted': 'left without roles',
  'source.created': 'connected',
  'source.deleted': 'disconnected',
  proved: 'verified as the customer’s',
  'source.resumed': 'resumed after a restore',
};

/** The sentences for a flag that is set, and for one that is cleared. @type {Record<string, [string, string]>} */
const FLAGS = {
  live: ['It went live.', 'It began a rehearsal.'],
  closed: ['Its provider can send nothing more.', 'It was reopened.'],
  frozen: ['It was frozen.', 'It was thawed.'],
  leavers_lose_groups: ['Leavers lose their groups.', 'Leavers no longer lose all their groups.'],
  checks_sign_ins: ['The application checks sign-ins.', 'The application checks no sign-ins.'],
  paused: ['Delivery was paused.', 'Delivery was resumed.'],
  sync: ['Sync was turned on.', 'Sync was turned off.'],
  verified: ['It is verified.', 'It is no longer verified.'],
  may_map: ['It may give roles and go live.', 'It may not give roles or go live.'],
};
const TRUE_BY_DEFAULT = ['live', 'checks_sign_ins'];

/** Other settings are called by their own names. @type {Record<string, string>} */
const NOUNS = {
  match: 'attribute that matches people',
  quota_bytes: 'quota',
  history_days: 'history’s length in days',
  token_days: 'lifetime of its tokens in days',
  expires: 'expiry',
  url: 'URL',
  return_url: 'return URL',
  batch: 'limit of events in a request',
  paused_by: 'cause of the pause',
  sequence: 'next event',
  externalId: 'external ID',
  customer_id: 'customer ID',
  contact: 'support contact',
  types: 'choice of events',
  admin: 'administrator',
  groups: 'list of groups',
  dns: 'result of the DNS lookup',
  manager_by: 'attribute that identifies managers',
};

/** @param {string} name @param {any} value @returns {string} */
const textOf = (name, value) =>
  value == null
    ? ''
    : name === 'match' || name === 'manager_by'
      ? (MANAGER_BY[value] ?? value)
      : name === 'quota_bytes'
        ? size(value)
        : name === 'expires'
          ? `${(when(value) || null)?.textContent}`
          : Array.isArray(value)
            ? value.join(', ')
            : value instanceof Object
              ? JSON.stringify(value)
              : `${value}`;

/** For a list, the verb in the present and in the past, and the name of an item. @type {Record<string, string[]>} */
const LISTS = { roles: ['gives', 'gave', 'role'], headers: ['sends', 'sent', 'header'] };

/** @param {AuditRecord} record @param {string} name @returns {Child[]} */
function listInWords({ before, after }, name) {
  const [present, past, item] = LISTS[name];
  /** @param {string[]} items */
  const listed = (items) =>
    items.length === 0
      ? [`no ${item}. `]
      : [`the ${item}${items.length > 1 ? 's' : ''} `, named(items.join(', ')), '. '];
  return [
    ...(after ? [`It now ${present} `, ...listed(after[name] ?? [])] : []),
    ...(before?.[name]?.length > 0 ? [`Until then, it ${past} `, ...listed(before?.[name])] : []),
  ];
}

/** Returns a sentence if the setting changed, or was set at a creation or a deletion. @param {AuditRecord} record @param {string} name @returns {Child[]} */
function settingInWords(record, name) {
  const { before, after } = record;
  const old = textOf(name, before?.[name]),
    now = textOf(name, after?.[name]),
    noun = `The ${NOUNS[name] ?? name.replaceAll('_', ' ')}`;
  if (name === 'manager_by' && before?.manager_by_reset && after && !after.manager_by_reset)
    return [`${noun} was set to `, named(now), '. '];
  if (old === now && !(now && name === 'externalId'))
    // That id tells groups of one name apart.
    return [];
  if (name in LISTS) return listInWords(record, name);
  if (name === 'mass_removal')
    return before && after && !now ? [`The warning “${kindOf(name).mark}” was dismissed. `] : [];
  if (name === 'dns' && (now || old) === 'unchecked') return [];
  if (name === 'manager_by' && !(old && now) && (after ?? before)?.[name] === 'externalId')
    return [];
  if (name === 'manager_by_reset')
    return now ? ['No manager is named until somebody chooses how to find them. '] : [];
  if (name === 'verified' && !after) return before?.verified ? ['It had been verified. '] : [];
  if (name in FLAGS)
    return after && (before || after[name] !== TRUE_BY_DEFAULT.includes(name))
      ? [`${FLAGS[name][after[name] ? 0 : 1]} `]
      : [];
  if (!after) return [`${noun} was `, named(old), '. '];
  if (name === 'externalId') return [`${noun} is `, named(now || old), '. '];
  return old
    ? [`${noun} changed from `, named(old), ' to ', named(now || 'none'), '. ']
    : [`${noun} was set to `, named(now), '. '];
}

/** @param {AuditRecord} record */
export function recordRow(record) {
  const { action, actor, token_id: token, directory } = record,
    [noun, verb] = action.split('.'),
    object = { ...record.before, ...record.after };
  return make(
    'li',
    null,
    moment(record.timestamp),
    make(
      'div',
      null,
      make(
        'span',
        null,
        make('b', null, ...(SUBJECTS[noun]?.({ name: directory, ...object }) ?? [`A ${noun}`])),
        ` was ${VERBS[action] ?? VERBS[verb] ?? verb}`,
        noun !== 'directory' && directory && ` in ${directory}`,
        actor && ` by ${actor}`,
        '. ',
      ),
      token !== null && make('small', null, `Made with token ${token}, “${actor}”. `),
      make(
        'p',
        null,
        ...Object.keys(object)
          .filter((name) => !IN_SUBJECT.includes(name))
          .flatMap((name) => settingInWords(record, name)),
      ),
    ),
  );
}
