// The failed requests of a directory's provider, and the sign-ins that missed their user.

import {ask, pathOf} from '../parts/api.js';
import {inPlainWords} from '../directory/connection.js';
import {hasWords, list} from '../parts/list.js';
import {reasonsIn, timesOf} from '../directory/misses.js';
import {remedyFor} from '../directory/notices.js';
import {count, href, later, link, make, named, when} from '../parts/page.js';
import {reasonOf} from '../directory/reports.js';

/** @typedef {import('../directory/misses.js').Miss} Miss */

/** Refusals and missed sign-ins have only a user's id. @param {string} directory @param {string} id */
const nameOfUser = (directory, id) => later(async () => {
  const {ok, status, body} = await ask(`${pathOf(directory)}/users/${id}`);
  return ok ? body.name : `${status === 404 ? 'Deleted user' : 'User'} ${id}`;
});

/** @param {string} directory @param {import('../directory/connection.js').Refusal} refusal */
function refusalCell(directory, refusal) {
  const {method, path, status, scimType, detail, token, time} = refusal;
  const [, kind, id] = /the (user|group) (g?\d+) has it already/.exec(detail) ?? [];
  return make('div', {class: 'refusal'}, make('b', null, inPlainWords(refusal).what),
    make('p', null, detail, id && ' · ',
      id && link(href(directory, `${kind}s`, id), 'Open ', kind === 'user' ? nameOfUser(directory, id) : 'that group')),
    refusal.clue && make('p', {class: 'marked'}, `The set-up page tells the customer: ${inPlainWords(refusal).advice}`),
    make('small', null, when(time), refusal.count > 1 && `, ${count(refusal.count)} times`,
      ` · ${method} ${path.replace(/^.*?\/scim\/v2(?=\/)/, '')} · ${status} ${scimType ?? ''} · token ${token}`));
}

/** @param {import('../parts/page.js').View} view */
export const refusalList = view => list(view, {
  name: 'Failed requests', one: 'failed request', search: 'Any part of a name or reason', everyMs: 2000, empty: ['No request has failed.'],
  notFound: () => ['No failed request has this name. It may not be provisioned: check that it is assigned in the provider.'],
  async find(text, skip, limit) {
    const answer = await ask(`${pathOf(view.directory)}/refusals`);
    /** @type {import('../directory/connection.js').Refusal[]} */
    const all = answer.ok ? answer.body : [];
    const items = all.filter(refusal => hasWords(`${inPlainWords(refusal).what} ${refusal.subject ?? ''} ${refusal.detail}`, text));
    return {answer, items: items.slice(skip, skip + limit), total: items.length};
  },
  columns: [{title: 'Newest first', cell: refusal => refusalCell(view.directory, refusal)}],
}).element;

/** @param {string} directory @param {Miss} miss */
const missItem = (directory, miss) => make('li', null, make('span', null,
  miss.user ? link(href(directory, 'users', miss.user), nameOfUser(directory, miss.user)) : 'An unknown person',
  ...miss.reason ? [` was reported with ${miss.reason} `] : [' was looked up as “', named(miss.key), '” ']), timesOf(miss));

/** @param {string} directory @param {Miss[]} all @param {import('../directory/providers.js').Provider} [provider] */
export const missList = (directory, all, provider) => [make('h2', null, 'Missed sign-ins'),
  all.some(({reason}) => !reason) &&
    make('p', {class: 'quiet'}, 'Each lookup had the email of a user, but not that user’s externalId.'),
  make('ul', {class: 'plain people', 'aria-label': 'Missed sign-ins'}, ...all.map(miss => missItem(directory, miss))),
  ...reasonsIn(all).flatMap(reason => [make('h3', null, reason),
    make('p', {class: 'quiet'}, `The sign-in ${reasonOf(reason).cause}. The set-up page tells the customer:`),
    ...remedyFor(reasonOf(reason), provider)])];

/** Returns what a search that found no user or group shows. @param {string} directory */
export const searchRefusals = directory => (/** @type {string} */ text) =>
  ['Nothing is found. ', link(`${href(directory)}?${new URLSearchParams({q: text})}`, 'Search the failed requests')];
