// The head of the set-up page's section "People and roles": whether all works, and the totals.

import { reportInWords } from '../directory/application.js';
import { arrivedOf, unclaimedOf } from '../directory/connection.js';
import { findingList } from '../directory/findings.js';
import { lacksEvidence } from '../directory/keys.js';
import { NONE_VERIFIED, withoutLogin } from '../directory/logins.js';
import { $, count, doubtInWords, make, setText, update } from '../parts/page.js';
import {
  firstOpenStep,
  isReported,
  isRunning,
  isUpToDate,
  riskInWords,
  vacantRoles,
} from './progress.js';
import { isFile, senderOf } from '../directory/providers.js';
import { titleIn } from './stepper.js';
import { waitingNotice, waitingTotal } from '../directory/waiting.js';

/**
 * @typedef {import('./progress.js').Progress} Progress
 * @typedef {import('./progress.js').Details} Details
 * @typedef {import('./progress.js').Link} Link
 */

/** Says whether all works, unless the status or the report does. @param {Progress} progress @param {Details} details @param {Link} link */
function verdictOf(progress, details, link) {
  const { info, isHealthy, delivery, risk, domains } = progress,
    { vendor, mayMap } = link;
  if (info.live === false)
    return {
      text: 'These people stay active when you go live, with these roles. Check your administrators first.',
    };
  if (!isHealthy || (mayMap && !details.choices)) return { text: '' };
  if (isReported(info, details) || details.misses.recent > 0)
    return { text: 'A recent sign-in failed. “Sign in once” has the cause and the remedy.' };
  if (lacksEvidence(info))
    return {
      text:
        'The connection is already live, but no sign-in has shown that the external IDs are right. ' +
        `Sign in now, and tell ${vendor} at once if that fails.`,
    };
  if (risk) return { text: riskInWords(risk) };
  const step = firstOpenStep(progress, details, link);
  if (step)
    return {
      text:
        `The connection is live, but the step “${titleIn(step.id).textContent}” is still open.` +
        (step.id === 'domains' ? ` ${NONE_VERIFIED}` : ''),
    };
  if (!delivery || (mayMap && !isUpToDate(info, details)))
    return { text: 'This page has not yet read the latest changes.' };
  if (details.withoutRole === info.active_users && details.withoutRole)
    return {
      text: 'The connection is live, but nobody has a role. Change that under “Give roles”.',
    };
  if (delivery.oldest_waiting)
    return { text: 'The latest changes are on their way to the application.' };
  if (reportInWords(progress.report, details.lastRemoval).isInDoubt) return { text: '' };
  const lacksAttributes = mayMap && details.attributes?.isDone() === false;
  const done = lacksAttributes
    ? 'The connection is live.'
    : `${mayMap ? 'You are done' : 'You are done with the steps of this link'}: the connection is live.`;
  const vacant = vacantRoles(details);
  if (waitingTotal(progress.report) > 0)
    return { text: 'The connection is live, but the application has not let everybody in.' };
  if (vacant.length > 0)
    return {
      text: `The connection is live, but nobody has the role ${new Intl.ListFormat('en', { type: 'disjunction' }).format(vacant)}. Check the members under “Give roles”.`,
    };
  if (progress.report?.unmanaged)
    return { text: `${done} But ${senderOf(progress.provider)} cannot remove some members.` };
  if (details.misses.atRisk.length > 0)
    return {
      text: `${done} But check the people under “Sign in once”, whose sign-ins failed earlier.`,
    };
  if (domains && withoutLogin(details.people ?? [], domains).length > 0)
    return {
      text: `${done} But some people’s emails are in no verified domain. They are listed below.`,
    };
  return { text: done, isGood: !lacksAttributes };
}

/** Leaves out unknown numbers. @param {[label: string, number?: number, shouldBeZero?: boolean][]} figures */
function showTotals(figures) {
  update($('totals'), figures, () =>
    figures.map(
      ([label, number, shouldBeZero]) =>
        number !== undefined &&
        make(
          'li',
          { class: shouldBeZero && number > 0 && 'warn' },
          `${label} `,
          make('b', null, count(number)),
        ),
    ),
  );
}

/**
 * Returns a function that shows the overview.
 * @param {import('../directory/roles/mappings.js').Host} host @param {Link} link @param {HTMLElement} noLogin lists who gets no login.
 */
export function overviewIn(host, link, noLogin) {
  const findings = findingList(),
    report = make('p', { id: 'report', role: 'status' }),
    reported = make('div', null, report);
  const waiting = make('div'),
    incomplete = make('div', { id: 'incomplete' });
  $('verdict').after(findings.element);

  /**
   * A directory whose users were all deleted has no overview, so a doubt of the application then stands above the steps.
   * @param {Progress} progress @param {Details} details
   */
  function showReport(progress, { lastRemoval }) {
    const { text, isInDoubt, isPartial } = reportInWords(
        progress.report,
        lastRemoval,
        progress.provider,
      ),
      runs = isRunning(progress);
    report.hidden = !runs && !(progress.info.live && isInDoubt);
    report.className = isInDoubt || isPartial ? 'marked' : 'quiet';
    setText(report, report.hidden ? '' : text);
    if (!runs && $('warnings').nextElementSibling !== reported) $('warnings').after(reported);
  }

  return (/** @type {Progress} */ progress, /** @type {Details} */ details) => {
    const { info, provider } = progress,
      runs = isRunning(progress),
      verdict = verdictOf(progress, details, link);
    setText($('verdict'), verdict.text);
    $('verdict').classList.toggle('good', Boolean(verdict.isGood));
    showReport(progress, details);
    const doubt = (link.mayMap && details.attributes?.doubt()) || [];
    update(incomplete, doubt, () => [doubtInWords(doubt)]);
    update(
      waiting,
      [progress.report?.connected, progress.report?.people, progress.report?.totals],
      () => [waitingNotice(progress.report, host)],
    );
    findings.show(runs ? [reported, waiting, noLogin, incomplete] : []);
    showTotals([
      ['People', arrivedOf(info) + (info.live ? unclaimedOf(info) : 0)],
      ['Groups', info.groups],
      ['No role', details.withoutRole, true],
    ]);
    setText(
      $('forgotten'),
      info.match === 'externalId' && info.live && info.active_users < info.users
        ? `If going live deactivated somebody by mistake, ask ${link.vendor} to reactivate the account before you ${
            isFile(provider) ? 'add the person to your file' : 'assign the person'
          }.`
        : '',
    );
  };
}
