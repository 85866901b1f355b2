// The failed requests of a directory's provider, and the sign-ins that missed their user.

import { settle } from '../directory/affected.js';
import { ask, explain, pathOf } from '../parts/api.js';
import { askConnection } from '../directory/connection.js';
import { inPlainWords, standingOf } from '../directory/failures.js';
import { hasWords, list } from '../parts/list.js';
import { reasonsIn, timesOf } from '../directory/misses.js';
import { remedyFor } from '../directory/notices.js';
import { button, count, href, later, link, make, named, when } from '../parts/page.js';
import { reasonOf } from '../directory/reports.js';
import { maySupport } from '../session.js';

/**
 * @typedef {import('../directory/misses.js').Miss} Miss
 * @typedef {import('../directory/connection.js').Refusal} Refusal
 */

/** Refusals and missed sign-ins have only a user's id. @param {string} directory @param {string} id */
const nameOfUser = (directory, id) =>
  later(async () => {
    const { ok, status, body } = await ask(`${pathOf(directory)}/users/${id}`);
    return ok ? body.name : `${status === 404 ? 'Deleted user' : 'User'} ${id}`;
  });

/** Returns a link for each user or group whose id the server's text has. @param {string} directory @param {string} detail */
const linksIn = (directory, detail) =>
  [...detail.matchAll(/\bthe (user|group) (g?\d+)\b/g)].flatMap(([, kind, id]) => [
    ' · ',
    link(
      href(directory, `${kind}s`, id),
      'Open ',
      kind === 'user' ? nameOfUser(directory, id) : 'that group',
    ),
  ]);

/** @param {string} directory @param {Refusal} refusal */
function refusalCell(directory, refusal) {
  const { method, path, status, scimType, detail, token, time, subject } = refusal,
    { what, advice } = inPlainWords(refusal);
  return make(
    'div',
    { class: 'refusal' },
    make('b', null, what),
    standingOf(refusal),
    make('p', null, detail.replaceAll('`', ''), ...linksIn(directory, detail)),
    refusal.clue && make('p', { class: 'marked' }, `The set-up page tells the customer: ${advice}`),
    make(
      'small',
      null,
      when(time),
      refusal.count > 1 && `, ${count(refusal.count)} times`,
      ...(subject && !what.includes(subject) ? [' · about ', named(subject)] : []),
      ` · ${method} ${path.replace(/^.*?\/scim\/v2(?=\/)/, '')} · ${status} ${scimType ?? ''} · token ${token}`,
    ),
  );
}

/** @param {string} directory @param {string} text */
const historyLink = (directory, text) =>
  link(`${href(directory, 'history')}?${new URLSearchParams({ q: text })}`, 'Search the history');

/** @param {import('../parts/page.js').View} view */
export function refusalList(view) {
  const { directory } = view;
  const dismiss = button('Dismiss failed requests', () => settle({ directory, explain }), {
    class: 'small',
    hidden: true,
  });
  const { element } = list(view, {
    name: 'Failed requests',
    one: 'failed request',
    search: 'Any part of a name or reason',
    everyMs: 2000,
    empty: ['No request has failed.'],
    notFound: (text) => [
      'No failed request has this name. The person may not be assigned in the provider, or may have been deleted. ',
      historyLink(directory, text),
    ],
    async find(text, skip, limit) {
      const [
        answer,
        {
          body: { state },
        },
      ] = await Promise.all([ask(`${pathOf(directory)}/refusals`), askConnection(directory)]);
      /** @type {Refusal[]} */
      const all = answer.ok ? answer.body : [];
      const items = all.filter((refusal) =>
        hasWords(`${inPlainWords(refusal).what} ${refusal.subject ?? ''} ${refusal.detail}`, text),
      );
      dismiss.hidden = !maySupport() || state === 'blocked' || !all.some(({ open }) => open);
      return { answer, items: items.slice(skip, skip + limit), total: items.length };
    },
    columns: [{ title: 'Newest first', cell: (refusal) => refusalCell(directory, refusal) }],
  });
  return make('div', null, element, dismiss);
}

/** @param {string} directory @param {Miss} miss */
const missItem = (directory, miss) =>
  make(
    'li',
    null,
    make(
      'span',
      null,
      miss.user
        ? link(href(directory, 'users', miss.user), nameOfUser(directory, miss.user))
        : 'An unknown person',
      ...(miss.reason
        ? [` could not be looked up: ${reasonOf(miss.reason).label} `]
        : [' was looked up as “', named(miss.key), '” ']),
    ),
    timesOf(miss),
  );

/** @param {string} directory @param {Miss[]} all @param {import('../directory/providers.js').Provider} [provider] */
export const missList = (directory, all, provider) => [
  make('h2', null, 'Missed sign-ins'),
  all.some(({ reason }) => !reason) &&
    make(
      'p',
      { class: 'quiet' },
      'These sign-ins had the email of a user, but another external ID.',
    ),
  make(
    'ul',
    { class: 'plain people', 'aria-label': 'Missed sign-ins' },
    ...all.map((miss) => missItem(directory, miss)),
  ),
  ...reasonsIn(all).flatMap((reason) => [
    make('h3', null, `Cause: ${reasonOf(reason).label}`),
    make(
      'p',
      { class: 'quiet' },
      `The sign-in ${reasonOf(reason).cause}. The set-up page tells the customer:`,
    ),
    ...remedyFor(reasonOf(reason), provider),
  ]),
];

/** Returns what a search that found no user or group shows. @param {string} directory */
export const searchRefusals = (directory) => (/** @type {string} */ text) => [
  'Nothing is found. ',
  link(`${href(directory)}?${new URLSearchParams({ q: text })}`, 'Search the failed requests'),
];
