// The set-up page's last step: who loses access at going live, and what needs attention before it.

import { reportInWords, unconfirmedInWords, unremovableInWords } from '../directory/application.js';
import { arrivedOf, unclaimedOf } from '../directory/connection.js';
import { findingList } from '../directory/findings.js';
import { asksForSignIn, hasWrongKeys, lacksEvidence } from '../directory/keys.js';
import { $, count, counted, doubtInWords, fold, make, setText, update } from '../parts/page.js';
import { haveAllLeft, isRunning, vacantRoles } from './progress.js';
import { capitalSenderOf, isFile, senderOf } from '../directory/providers.js';
import { afterCorrection, refusedInWords, ROLES_REPLACED } from '../directory/rehearsal.js';
import { waitingNotice } from '../directory/waiting.js';

/**
 * @typedef {import('./progress.js').Progress} Progress
 * @typedef {import('./progress.js').Details} Details
 * @typedef {import('./progress.js').Link} Link
 */

/** @param {any} info @param {Link} link */
function endInWords(info, { mayMap, vendor }) {
  if (info.live !== false)
    return 'The connection is already live, so this step needs nothing from you.';
  return mayMap ? '' : `When all looks right, ask ${vendor} to go live.`;
}

/** @param {Progress} progress @param {Link} link */
function lossInWords({ info, hasArrived, provider }, { mayMap, vendor }) {
  const accounts = counted(unclaimedOf(info), 'existing account'),
    names = mayMap ? '' : ` Ask ${vendor} for the names.`;
  if (unclaimedOf(info) > 0 && info.live)
    return `${capitalSenderOf(provider)} has not provisioned ${accounts}. It cannot deactivate such accounts.${names}`;
  if (unclaimedOf(info) > 0)
    return `Going live deactivates ${accounts} that ${senderOf(provider)} has not provisioned.${names}`;
  if (hasWrongKeys(info) && !asksForSignIn(info))
    return 'No account would be deactivated, but the external IDs look wrong. Follow the notice above first.';
  if (hasArrived && lacksEvidence(info))
    return 'No account would be deactivated, but wrong external IDs would lock everybody out. Sign in once first.';
  return 'No account would be deactivated.';
}

/** Announcements are withdrawn only until the directory has been live. @param {Progress} progress @param {Link} link */
function remediesInWords({ info, report, provider }, link) {
  const [employee, renamed, outsider] = isFile(provider)
    ? ['add the person to your file', 'Listed', 'leave it out of the file']
    : ['assign the person in your provider', 'Assigned', 'do not assign it'];
  const correction = !info.live && !info.was_live && afterCorrection(report);
  const remedy = (
    /** @type {string} */ who,
    /** @type {import('../parts/page.js').Child[]} */ ...what
  ) => make('li', null, make('b', null, who), ' ', ...what);
  // An application that never reports never shortens the list, so that must be read without unfolding.
  return [
    !report?.connected && correction && make('p', { class: 'quiet' }, correction),
    fold(
      'If one of them should stay',
      make(
        'ul',
        null,
        remedy('An employee:', `${employee}, with the email that is shown here.`),
        correction &&
          remedy(
            `${renamed} with another email:`,
            `correct it in ${senderOf(provider)} or in the application.`,
          ),
        remedy(
          'A contractor or a shared login:',
          `${outsider}. Ask `,
          link.contact(),
          ' to keep it. When it is no longer needed, you must remove it yourself.',
        ),
      ),
      report?.connected && correction && make('p', null, correction),
    ),
  ];
}

/** @param {Progress} progress @param {Link} link */
function showLoss(progress, link) {
  const { info, report } = progress,
    unclaimed = unclaimedOf(info);
  setText(
    $('loss-title'),
    info.live === false ? 'Who loses access' : `Accounts outside ${senderOf(progress.provider)}`,
  );
  setText($('loss'), lossInWords(progress, link));
  update(
    $('remedies'),
    [unclaimed > 0, info.live, info.was_live, report?.connected, progress.provider?.id],
    () => (unclaimed > 0 ? remediesInWords(progress, link) : []),
  );
  $('unclaimed').hidden = info.live !== false && unclaimed === 0;
}

/** Returns the finding that nobody has arrived, if that is so. @param {Progress} progress */
function absenceOf(progress) {
  const [sender, step] = progress.choseFile
    ? ['a file', 'Send a file']
    : ['your provider', 'Provision people'];
  return progress.hasArrived
    ? []
    : [
        haveAllLeft(progress)
          ? 'Nobody who has arrived is active.'
          : `Nobody has arrived from ${sender}.`,
        `Follow the step “${step}” first.`,
      ];
}

/** Returns the findings about the people who have arrived. Each is empty if it does not hold. @param {Progress} progress @param {Details} details */
function doubtsOf({ info, hasArrived }, details) {
  if (!hasArrived) return {};
  const { choices, misses, withoutRole, attributes } = details,
    missed = asksForSignIn(info) ? misses.total : 0,
    vacant = vacantRoles(details);
  return {
    vacant: vacant.length > 0 && [
      `Nobody will have the role ${new Intl.ListFormat('en', { type: 'disjunction' }).format(vacant)}.`,
      'No group that gives it has an active member. Check that under “Give roles”.',
    ],
    roleless: withoutRole && [
      `${counted(withoutRole, 'person', 'people')} of ${count(arrivedOf(info))} will have no role.`,
      'Change that under “Give roles”.',
    ],
    missed: missed && [
      `${counted(missed, 'sign-in')} did not find a person.`,
      'The step “Sign in once” has the causes.',
    ],
    attributes: attributes?.doubt(),
    replaced: choices?.roles.length !== 0 && ROLES_REPLACED,
  };
}

/**
 * Returns a function that shows the step. Once the connection runs, the overview has the lists of people.
 * @param {import('../directory/roles/mappings.js').Host} host @param {Link} link
 * @param {{removal: HTMLElement, noLogin: HTMLElement}} others are the findings that other files fill.
 */
export function endingIn(host, link, { removal, noLogin }) {
  const findings = findingList();
  /** @type {Record<string, HTMLElement>} */
  const slots = {};
  $('attention').append(findings.element);

  /** @param {string} name @param {unknown} data @param {() => import('../parts/page.js').Child} build */
  function slot(name, data, build) {
    update((slots[name] ??= make('div')), data, () => [build()]);
    return slots[name];
  }
  const doubt = (
    /** @type {string} */ name,
    /** @type {string[] | false | 0 | undefined} */ texts,
  ) => slot(name, texts || [], () => doubtInWords(texts || []));

  return (/** @type {Progress} */ progress, /** @type {Details} */ details) => {
    const { info, connection, report, provider } = progress,
      doubts = doubtsOf(progress, details),
      runs = isRunning(progress);
    setText($('ending'), endInWords(info, link));
    showLoss(progress, link);
    $('attention').hidden = $('meaning').hidden = info.live !== false;
    if (runs && $('unclaimed').parentElement !== $('people')) $('people').append($('unclaimed'));
    else if (!runs && $('unclaimed').parentElement !== $('end'))
      $('attention').before($('unclaimed'));
    // The main button may offer a way to find managers, so its reason must be in sight.
    const attributes = doubt('attributes', doubts.attributes),
      proposes = Boolean(details.attributes?.proposal());
    findings.show(
      runs
        ? []
        : [
            slot('refused', connection.people, () => refusedInWords(connection)),
            doubt('absence', absenceOf(progress)),
            slot('unconfirmed', reportInWords(report), () => unconfirmedInWords(report)),
            doubt('vacant', doubts.vacant),
            ...(proposes ? [attributes] : []),
            slot('waiting', [report?.connected, report?.people, report?.totals], () =>
              waitingNotice(report, host),
            ),
            doubt('missed', doubts.missed),
            noLogin,
            removal,
            doubt('roleless', doubts.roleless),
            slot(
              'unremovable',
              [
                report?.connected,
                report?.unmanaged,
                report?.received,
                report?.sequence === report?.newest,
                unclaimedOf(info),
                provider?.id,
              ],
              () => unremovableInWords(report, info, link.contact, provider),
            ),
            ...(proposes ? [] : [attributes]),
            doubt('replaced', doubts.replaced),
          ],
    );
  };
}
