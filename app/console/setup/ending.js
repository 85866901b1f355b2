// The set-up page's last step: who loses access at going live, and what needs attention before it.
// Each finding shows its result, and folds its explanation. removal.js and logins.js add findings of their own.

import {reportInWords, unconfirmedInWords, unremovableInWords} from '../directory/application.js';
import {arrivedOf, unclaimedOf} from '../directory/connection.js';
import {asksForSignIn, hasWrongKeys, lacksEvidence} from '../directory/keys.js';
import {$, count, counted, doubtInWords, fold, make, setText, update} from '../parts/page.js';
import {capitalSenderOf, isFile, senderOf} from '../directory/providers.js';
import {afterCorrection, ROLES_REPLACED} from '../directory/rehearsal.js';

/**
 * @typedef {import('./path.js').Progress} Progress
 * @typedef {import('./path.js').Details} Details
 * @typedef {import('./path.js').Link} Link
 */

/** @param {any} info @param {Link} link */
function endInWords(info, {mayMap, vendor}) {
  if (info.live !== false)
    return 'The connection is already live, so there is no rehearsal to end.';
  return mayMap ? '' : `When all looks right, ask ${vendor} to go live.`;
}

/** @param {Progress} progress @param {Link} link */
function lossInWords({info, hasArrived, provider}, {mayMap, vendor}) {
  const accounts = counted(unclaimedOf(info), 'existing account'), names = mayMap ? '' : ` Ask ${vendor} for the names.`;
  if (unclaimedOf(info) > 0 && info.live)
    return `${capitalSenderOf(provider)} has not provisioned ${accounts}. It cannot deactivate such accounts.${names}`;
  if (unclaimedOf(info) > 0)
    return `Going live deactivates ${accounts} that ${senderOf(provider)} has not provisioned.${names}`;
  if (hasWrongKeys(info) && !asksForSignIn(info))
    return 'No account would be deactivated, but the external IDs look wrong. Follow the notice above first.';
  if (hasArrived && lacksEvidence(info))
    return 'No account would be deactivated, but wrong external IDs would lock everybody out. Sign in once first.';
  return 'No account in this directory would be deactivated.';
}

/** Announcements are withdrawn only until the directory has been live. @param {Progress} progress @param {Link} link */
function remediesInWords({info, report, provider}, link) {
  const [employee, renamed, outsider] = isFile(provider) ? ['add the person to your file', 'Listed', 'leave it out of the file']
    : ['assign the person in your provider', 'Assigned', 'do not assign it'];
  const correction = !info.live && !info.was_live && afterCorrection(report);
  const remedy = (/** @type {string} */ who, /** @type {import('../parts/page.js').Child[]} */ ...what) =>
    make('li', null, make('b', null, who), ' ', ...what);
  // An application that never reports never shortens the list, so that must be read without unfolding.
  return [!report?.connected && correction && make('p', {class: 'quiet'}, correction),
    fold('If one of them should stay', make('ul', null,
      remedy('An employee:', `${employee}, with the email that is shown here.`),
      correction && remedy(`${renamed} with another email:`, `correct it in ${senderOf(provider)} or in the application.`),
      remedy('A contractor or a shared login:', `${outsider}. Ask `, link.contact(), ' to keep it. You must then remove it yourself.')),
    report?.connected && correction && make('p', null, correction))];
}

/** @param {Progress} progress @param {Link} link */
function showLoss(progress, link) {
  const {info, report} = progress, unclaimed = unclaimedOf(info);
  setText($('loss-title'), info.live === false ? 'Who loses access' : `Accounts outside ${senderOf(progress.provider)}`);
  setText($('loss'), lossInWords(progress, link));
  $('loss').classList.toggle('marked', unclaimed > 0);
  update($('remedies'), [unclaimed > 0, info.live, info.was_live, report?.connected, progress.provider?.id], () => unclaimed > 0 ? remediesInWords(progress, link) : []);
  $('unclaimed').hidden = info.live !== false && unclaimed === 0;
}

/** @param {Progress} progress @param {Details} details */
function doubtsOf({info, hasArrived, choseFile}, {choices, misses, withoutRole, attributes}) {
  if (!hasArrived && choseFile)
    return [['Nobody has arrived from a file.', 'Follow the step “Send a file” first.']];
  if (!hasArrived)
    return [['Nobody has arrived from your provider.', 'Follow the step “Provision people” first.']];
  const missed = asksForSignIn(info) ? misses.total : 0;
  return [
    choices?.roles.length === 0 ? [] : ROLES_REPLACED,
    withoutRole ? [`${counted(withoutRole, 'person', 'people')} of ${count(arrivedOf(info))} will have no role.`, 'Change that under “Give roles”.'] : [],
    attributes?.doubt() ?? [],
    missed ? [`${counted(missed, 'sign-in')} did not find a person.`, 'The step “Sign in once” has the causes.'] : [],
  ].filter(texts => texts.length > 0);
}

/** @param {Progress} progress @param {Details} details @param {Link} link */
export function showEnding(progress, details, link) {
  const {info, report} = progress, doubts = doubtsOf(progress, details);
  setText($('ending'), endInWords(info, link));
  showLoss(progress, link);
  $('attention').hidden = $('meaning').hidden = info.live !== false;
  update($('unremovable'), [report?.connected, report?.unmanaged, report?.received, report?.sequence === report?.newest, unclaimedOf(info), progress.provider?.id],
    () => [unremovableInWords(report, info, link.contact, progress.provider)]);
  update($('doubts'), [doubts, reportInWords(report)],
    () => [unconfirmedInWords(report), ...doubts.map(doubtInWords)]);
}
