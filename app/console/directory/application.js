// The application's report on whether leavers have lost their access, in words for a customer's administrator.

import { ask } from '../parts/api.js';
import { unclaimedOf } from './connection.js';
import { counted, make, when } from '../parts/page.js';
import { capitalSenderOf, senderOf } from './providers.js';

/**
 * @typedef {object} Report Until the application reports, all but `newest` is null.
 * @property {boolean | null} connected
 * @property {number | null} sequence
 * @property {number | null} remaining
 * @property {number | null} unmanaged
 * @property {string | null} received
 * @property {string | null} unconfirmed_since
 * @property {{user: string, reason: string, name?: string | null}[] | null} [people] is missing for a link that may not see names.
 * @property {Record<string, number> | null} [totals] counts the people by reason.
 * @property {number} newest is the directory's sequence when the report was read.
 */

const WHO = 'owners, contractors or people whose email is not verified';

/** @param {string | null} [time] */
const textOf = (time) => (when(time ?? '') || null)?.textContent;

/** @param {string} directory */
export const askReport = (directory) => ask(`/directories/${directory}/report`);

/**
 * Returns the least number of members who have no account in the directory, or nothing if the application does not report.
 * `unmanaged` also counts the members whose accounts the provider has not provisioned.
 * @param {Report | undefined} report @param {any} info
 */
export const outsidersOf = (report, info) =>
  report?.connected ? Math.max(0, (report.unmanaged ?? 0) - unclaimedOf(info)) : undefined;

/**
 * Says whom the provider cannot remove after going live.
 * @param {Report | undefined} report @param {any} info @param {() => import('../parts/page.js').Child} contact names whom to ask.
 * @param {{id: string}} [provider]
 */
export function unremovableInWords(report, info, contact, provider) {
  const total = outsidersOf(report, info);
  if (!report || total === undefined)
    return make(
      'p',
      { class: 'quiet' },
      `This page does not know whether the application has members whom ${senderOf(provider)} cannot remove. Ask `,
      contact(),
      '.',
    );
  const isOutdated = report.sequence !== report.newest;
  const counting = `The application counted on ${textOf(report.received)}${isOutdated ? ', before the latest changes' : ''}.`;
  if (total === 0)
    return make(
      'p',
      { class: 'quiet' },
      `No member is known whom ${senderOf(provider)} cannot remove. ${counting}`,
    );
  // A member who is provisioned leaves the unclaimed accounts at once, but stays in `unmanaged` until the next report.
  return make(
    'p',
    { class: 'marked' },
    make(
      'b',
      null,
      `${capitalSenderOf(provider)} ${isOutdated ? 'may be unable to' : 'cannot'} remove ${counted(total, 'member')}.`,
    ),
    ` They may be ${WHO}, and they keep their access when they leave. Ask `,
    contact(),
    ' who they are.',
    make(
      'small',
      null,
      ` ${counting}`,
      isOutdated && ' The number may include people who have just arrived.',
    ),
  );
}

/** @param {string | null} since */
const delayInWords = (since) =>
  `The application has not yet confirmed the latest removals.${since ? ` They have waited since ${textOf(since)}.` : ''} ` +
  'If that takes over ten minutes, tell support.';

/**
 * Says what the report means. A missing report raises no doubt, because an application need not report.
 * @param {Report | undefined} report is missing if it could not be read.
 * @param {number} [lastRemoval] is the sequence of the newest removal on the page, which an earlier reading cannot confirm.
 * @param {{id: string}} [provider]
 * @returns {{text: string, isInDoubt?: boolean, isPartial?: boolean}} `isPartial` means that the confirmation omits some members.
 */
export function reportInWords(report, lastRemoval = 0, provider = undefined) {
  if (!report || report.connected === null)
    return {
      text: 'The application has not reported whether people who left have lost their access. Check that there.',
    };
  const { connected, remaining, unmanaged } = report;
  const time = textOf(report.received);
  if (!connected)
    return {
      text: `On ${time}, the application stopped following ${senderOf(provider)}. People who leave may keep their access.`,
      isInDoubt: true,
    };
  if (remaining)
    return {
      text: `On ${time}, ${counted(remaining, 'person', 'people')} who had left still had access. If this lasts, tell support.`,
      isInDoubt: true,
    };
  if (report.unconfirmed_since || lastRemoval > report.newest)
    return { text: delayInWords(report.unconfirmed_since), isInDoubt: true };
  if (unmanaged)
    return {
      text:
        `On ${time}, the application had applied the removals that it could match. ` +
        `It has ${counted(unmanaged, 'member')} whom ${senderOf(provider)} does not manage, such as ${WHO}. ` +
        'They keep their access when they leave. Review them there.',
      isPartial: true,
    };
  return { text: `On ${time}, the application had applied all removals so far.` };
}

/** Says before going live that a removal has not taken effect in the application, or may not. @param {Report | undefined} report */
export function unconfirmedInWords(report) {
  const { text, isInDoubt } = reportInWords(report);
  return isInDoubt && make('p', { class: 'marked' }, text);
}
