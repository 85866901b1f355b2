// The sign-ins that found nobody: reading them, and what the customer is told.

import { ask, serverNow } from '../parts/api.js';
import { remedyFor } from './notices.js';
import { count, counted, make, named, when } from '../parts/page.js';
import { reasonOf } from './reports.js';
import { checksSignIns } from './warnings.js';

/**
 * @typedef {import('./providers.js').Provider} Provider
 * @typedef {{time: string, count: number, key: string, user: string, reason?: string, person?: any, isDeleted?: boolean}} Miss
 *   A report has a `reason` in place of a key. `person` is the user, once it has been read.
 * @typedef {object} Misses
 * @property {Miss[]} newest has the newest of each reason.
 * @property {number} total counts the recent ones, whoever has signed in since.
 * @property {number} recent counts the recent ones that no successful sign-in has followed.
 * @property {Miss} [last] is the last of those.
 * @property {Miss[]} atRisk has the last recent miss of each person, whoever has signed in since.
 */

const SHOWN_PER_REASON = 3,
  RECENT_MS = 7 * 86400e3;
/** @type {Misses} */
export const NO_MISSES = { newest: [], total: 0, recent: 0, atRisk: [] };

/** @param {Miss} miss */
const isRecent = ({ time }) => Date.parse(time) > serverNow() - RECENT_MS;
/** A miss no longer matters if its person has left, or has since been provisioned with that key. @param {Miss} miss */
const isObsolete = ({ key, person, isDeleted }) =>
  isDeleted || (Boolean(person) && (!person.active || person.externalId === key));

/** @param {Miss[]} misses */
const sumOf = (misses) => misses.reduce((sum, miss) => sum + miss.count, 0);

/** Returns null after a failure. @param {any} info @returns {Promise<Misses | null>} */
export async function askMisses(info) {
  const { name: directory, sign_ins } = info;
  if (!checksSignIns(info) || !sign_ins.last_missed) return NO_MISSES;
  const answer = await ask(`/directories/${directory}/sign-ins`);
  if (!answer.ok) return null;
  /** @type {Miss[]} */
  const all = answer.body;
  const shown = all.filter(
    (miss) => all.filter(({ reason }) => reason === miss.reason).indexOf(miss) < SHOWN_PER_REASON,
  );
  const recent = all.filter(isRecent);
  const answers = new Map();
  for (const miss of [...shown, ...recent].filter(({ user }) => user)) {
    if (!answers.has(miss.user))
      answers.set(miss.user, await ask(`/directories/${directory}/access?id=${miss.user}`));
    const { status, body } = answers.get(miss.user);
    Object.assign(miss, { person: body?.user, isDeleted: status === 404 });
  }
  const relevant = recent.filter((miss) => !isObsolete(miss));
  const open = relevant.filter(({ time }) => time > (sign_ins.last_found ?? ''));
  const atRisk = relevant.filter(
    (miss) => miss === relevant.find(({ user }) => user === miss.user),
  );
  return { newest: shown, total: sumOf(relevant), recent: sumOf(open), last: open[0], atRisk };
}

/** Returns the reports that no sign-in with a key has followed. @param {Miss[]} misses @param {any} info */
export function openReports(misses, info) {
  const found = info.sign_ins.last_found ?? '',
    lookedUp = misses.find(({ reason }) => !reason)?.time ?? '';
  return misses.filter(
    (miss) => miss.reason && !isObsolete(miss) && miss.time > found && miss.time > lookedUp,
  );
}

/** @param {Miss[]} misses */
export const reasonsIn = (misses) => [...new Set(misses.flatMap(({ reason }) => reason ?? []))];
/** @param {string} reason */
export const causeInWords = (reason) =>
  make('p', { class: 'marked' }, `A sign-in ${reasonOf(reason).cause}.`);
/** @param {Miss} miss */
export const timesOf = (miss) =>
  make('small', null, when(miss.time), miss.count > 1 && `, ${count(miss.count)} times`);
/** @param {Miss} miss */
const nameOf = ({ person }) =>
  person ? named(person.name || person.userName) : 'An unknown person';

/** Counts the recent misses that are not mended. @param {Misses | null} misses */
export function recentInWords(misses) {
  if (!misses)
    return make('p', { class: 'marked' }, 'The missed sign-ins cannot be counted at the moment.');
  const { last } = misses;
  return (
    last &&
    make(
      'p',
      { class: 'marked' },
      make('b', null, `${counted(misses.recent, 'recent sign-in')} matched nobody.`),
      ' The last was on ',
      when(last.time),
      ...(last.person ? [', by ', nameOf(last)] : []),
      '. Once live, such sign-ins are refused.',
    )
  );
}

/** @param {Miss[]} misses */
const missList = (misses) =>
  make(
    'ul',
    { class: 'plain people', 'aria-label': 'Missed sign-ins' },
    ...misses.map((miss) => make('li', null, nameOf(miss), timesOf(miss))),
  );

/**
 * The server records when a sign-in last succeeded, but not whose. So everybody with a recent miss is named.
 * @param {Misses} misses
 */
export const atRiskInWords = ({ atRisk }) =>
  atRisk.length > 0 &&
  make(
    'div',
    null,
    make(
      'p',
      null,
      make('b', null, 'Check these people.'),
      ' A sign-in of each failed to match in the last week, and a live ' +
        'connection refuses such sign-ins. This page cannot tell whether theirs have matched since.',
    ),
    missList(atRisk),
  );

/**
 * The misses before the last successful sign-in keep no step open, but their remedies stay within reach.
 * @param {Miss[]} misses @param {any} info @param {Provider} [provider]
 */
export function earlierInWords(misses, info, provider) {
  const open = openReports(misses, info),
    reports = misses.filter((miss) => miss.reason && !isObsolete(miss) && !open.includes(miss));
  const ofKeys = misses.filter(
    (miss) => !miss.reason && !isObsolete(miss) && miss.time <= (info.sign_ins.last_found ?? ''),
  );
  return (
    reports.length + ofKeys.length > 0 &&
    make(
      'details',
      null,
      make('summary', null, 'Earlier missed sign-ins'),
      make('p', null, 'If these people have not signed in since, ask them to try again.'),
      ofKeys.length > 0 && missList(ofKeys),
      ...reportsInWords(reports, provider),
    )
  );
}

/** Returns the cause, the people and the remedy of each reason. @param {Miss[]} reports @param {Provider} [provider] */
export const reportsInWords = (reports, provider) =>
  reasonsIn(reports).flatMap((reason) => [
    causeInWords(reason),
    missList(reports.filter((report) => report.reason === reason)),
    ...remedyFor(reasonOf(reason), provider),
  ]);

/** Returns the two IDs of the last miss with a key, if they still differ. @param {Miss[]} misses */
export function wrongKeyInWords(misses) {
  const miss = misses.find(({ reason }) => !reason),
    sent = miss?.person?.externalId;
  if (!sent || sent === miss.key) return false;
  return make(
    'p',
    null,
    make('b', null, nameOf(miss)),
    ' signed in with the external ID “',
    named(miss.key),
    '”, but the provider has sent “',
    named(sent),
    '”. The two must be equal.',
  );
}
