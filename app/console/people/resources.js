// Reading users and groups by SCIM. Without SCIM, users come from /users, and are given the same shape.

import { ask, nextQuery, pathOf } from '../parts/api.js';
import { hasScim } from '../session.js';

/**
 * @typedef {import('../parts/list.js').Find} Find
 * @typedef {'Users' | 'Groups'} Type
 */

export const CUSTOM = 'urn:ietf:params:scim:schemas:extension:custom:2.0:User';
export const ENTERPRISE = 'urn:ietf:params:scim:schemas:extension:enterprise:2.0:User';
const SEARCHED = {
  Users: [
    'displayName',
    'userName',
    'name.formatted',
    'name.givenName',
    'name.familyName',
    'emails.value',
  ],
  Groups: ['displayName'],
};
const WORDS_MAX = 6; // A filter may have 4 KiB.

/** @param {string} directory @param {Type} type @param {string} [id] */
export const resourcePath = (directory, type, id) =>
  `${pathOf(directory)}${hasScim() ? `/scim/v2/${type}` : '/users'}${id ? `/${encodeURIComponent(id)}` : ''}`;

/** @type {Map<string, string>} */
const LABELS = new Map([
  [CUSTOM, 'Custom attributes'],
  ['id', 'ID'],
  ['externalId', 'External ID'],
  ['formatted', 'In full'],
]);
/** Turns `givenName` into `Given name`. The URN of an extension stays as it is. @param {string} key */
export const labelOf = (key) =>
  LABELS.get(key) ??
  (key.includes(':')
    ? key
    : key
        .replace(/(?<=[a-z])[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`)
        .replace(/^./, (letter) => letter.toUpperCase()));

/** Returns the name that /users would show. @param {any} resource @returns {string} */
export const nameOf = ({ displayName, name, userName }) =>
  displayName ||
  name?.formatted ||
  [name?.givenName, name?.familyName].filter(Boolean).join(' ') ||
  userName ||
  '(no name)';
/** @param {{emails?: {value?: string, type?: string, primary?: boolean}[]}} user */
export function emailOf({ emails }) {
  const real = emails?.filter(({ value }) => !/#EXT#/i.test(value ?? '')) ?? [];
  return (
    real.find(({ primary }) => primary) ??
    real.find(({ value, type }) => value && /^work$/i.test(type ?? '')) ??
    real[0]
  )?.value;
}

/** @param {{id: number, name: string, email?: string, active?: boolean}} user @param {string | null} [version] */
export const fromPlain = ({ id, name, email, active = true }, version) => ({
  id: `${id}`,
  displayName: name,
  ...(email && { emails: [{ value: email }] }),
  active,
  meta: { version },
});

/** Returns the resource that a successful answer holds. @param {import('../parts/api.js').Answer} answer @returns {any} */
export const resourceOf = ({ body, headers }) =>
  hasScim() ? body : fromPlain(body, headers.get('ETag'));

/** Reads one resource, without a group's members. @param {string} directory @param {Type} type @param {string} id */
export const askResource = (directory, type, id) =>
  ask(resourcePath(directory, type, id) + (type === 'Groups' ? '?excludedAttributes=members' : ''));

/**
 * Returns a filter for resources that have each word somewhere, or the text as their id or external ID.
 * Commas and apostrophes separate words too, so that “Lee, Ann” is found, and O'Brien with either apostrophe.
 * @param {Type} type @param {string} text @param {string} [within] is a filter that always applies.
 */
export function filterOf(type, text, within = '') {
  if (!text) return within;
  const whole = text.toWellFormed(),
    words = (whole.match(/[^\s,'’ʼ]+/g) ?? [whole]).slice(0, WORDS_MAX);
  const hasWords = words
    .map(
      (word) =>
        `(${SEARCHED[type].map((name) => `${name} co ${JSON.stringify(word)}`).join(' or ')})`,
    )
    .join(' and ');
  const ways = [
    ...(/^g?\d+$/.test(text) ? [`id eq "${text}"`] : []),
    `externalId eq ${JSON.stringify(whole)}`,
    hasWords,
  ];
  return `${within && `${within} and `}(${ways.join(' or ')})`;
}

/** @param {string} directory @param {Type} type @param {string} [within] is a filter that always applies. @returns {Find} */
export const findResources = (directory, type, within) =>
  !hasScim()
    ? findPlain
    : async (text, skip, limit) => {
        const filter = filterOf(type, text, within);
        const answer = await ask(
          `${resourcePath(directory, type)}?${filter && `filter=${encodeURIComponent(filter)}&`}` +
            `startIndex=${skip + 1}&count=${limit}&excludedAttributes=${type === 'Users' ? 'groups' : 'members'}`,
          { timeout: 60000 },
        );
        return { answer, items: answer.body?.Resources ?? [], total: answer.body?.totalResults };
      };

/** The choices of the page Users: title, SCIM filter, and the query of /users if it has one. @type {Map<string, [string, string, Record<string, string>?]>} */
export const SELECTIONS = new Map([
  ['', ['All users', '', {}]],
  ['active', ['Active users', 'active eq true', { active: 'true' }]],
  ['disabled', ['Deactivated users', 'active eq false', { active: 'false' }]],
  ['unclaimed', ['Active, unmatched', 'active eq true and not (externalId pr)']],
  ['forgotten', ['Deactivated, never matched', 'active eq false and not (externalId pr)']],
]);

/** @param {string} directory @param {string} selection @returns {Find} */
export function findUsers(directory, selection) {
  const [, filter, query] = SELECTIONS.get(selection) ?? [];
  return hasScim()
    ? findResources(directory, 'Users', filter)
    : (...page) => findPlain(...page, query);
}

/** @param {string} text @param {Record<string, string>} [filter] */
export const plainQuery = (text, filter) =>
  new URLSearchParams({ ...filter, ...(text && { prefix: text }) });

/**
 * /users finds beginnings only, and has no offset, so this follows its links past the skipped users.
 * @param {string} text @param {number} skip @param {number} limit @param {Record<string, string>} [filter]
 */
async function findPlain(text, skip, limit, filter) {
  let query = plainQuery(text, filter),
    total = NaN;
  for (query.set('count', 'true'); ;) {
    query.set('limit', `${Math.min(skip, 1000) || limit}`);
    const answer = await ask(`/users?${`${query}`.replaceAll('+', '%20')}`),
      next = nextQuery(answer);
    total ||= Number(answer.headers.get('Rollcall-Total'));
    if (!answer.ok || skip === 0 || !next)
      return {
        answer,
        total,
        items:
          answer.ok && skip === 0
            ? answer.body.map((/** @type {any} */ user) => fromPlain(user))
            : [],
      };
    skip -= answer.body.length;
    query = next;
  }
}
