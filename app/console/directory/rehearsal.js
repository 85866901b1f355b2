// The end of a rehearsal: going live. The console and the set-up page share this.

import {accountList, accountsPath, downloadButton, UNCLAIMED} from './accounts.js';
import {ask, mayRetry, sleep} from '../parts/api.js';
import {askReport, unconfirmedInWords, unremovableInWords} from './application.js';
import {titleOf} from './roles/catalogue.js';
import {arrivedOf, unclaimedOf} from './connection.js';
import {attributesNotice} from './profiles/declared.js';
import {openDialog, writeDialog} from '../parts/dialog.js';
import {askDomains} from './domains.js';
import {asksForSignIn, hasWrongKeys, lacksEvidence} from './keys.js';
import {loginsInWords} from './logins.js';
import {askChoices, gapsOf, givesRoles, sourcesInUse} from './roles/mappings.js';
import {askMisses, atRiskInWords, causeInWords, earlierInWords, openReports, reasonsIn, recentInWords} from './misses.js';
import {button, count, counted, fill, make, toast} from '../parts/page.js';
import {isFile} from './providers.js';
import {removalNotice} from './removal.js';
import {askPeople} from './roles/roster.js';
import {warns} from './warnings.js';

/** @typedef {import('./roles/mappings.js').Host} Host */

const NAMED_IN_DIALOG = 5;
/** If counting takes longer, the dialog opens meanwhile. */
const COUNTING_MS = 1500;

/** A finding and its cause. Only the application knows people's present roles, so nobody can be named. */
export const ROLES_REPLACED = ['Existing administrators may be demoted.',
  'Roles that people have in the application now may be replaced by those given here.'];

/**
 * Only an application that reports withdraws an outdated announcement, in its job's next run.
 * @param {import('./application.js').Report} [report]
 */
export const afterCorrection = report => report?.connected
  ? 'After a correction, wait until the name has gone from the list before you go live. That can take ten minutes. If it stays, ask support.'
  : 'The list may keep the old entry of a member whose email was corrected, or whom the application keeps. Ask support whether that member stays.';

/** What the dialog says while the IDs are in doubt: if the application checks sign-ins, and if it does not. */
const UNPROVEN_IDS = {
  finding: 'No sign-in has shown that the external IDs are right.', harm: 'lock everybody out',
  consent: 'Go live without a successful sign-in', reminder: 'Sign in once first, or tick the box to go live without that.',
};
const WRONG_IDS = {
  finding: 'The external IDs look wrong.', harm: 'give a newcomer the account of a leaver',
  consent: 'Go live with these external IDs', reminder: 'Correct the external IDs first, or tick the box to go live with them.',
};

/** @param {import('./roles/mappings.js').Choices} choices @returns {string[]} */
const warningsOf = choices => [...arrivedOf(choices.info) > 0 ? [] : ['The provider has provisioned no active user, so nobody would be active.'], ...gapsOf(choices)];

/** @param {import('./roles/mappings.js').Choices} choices */
function replacementNotice(choices) {
  const {roles, defaultRole} = choices, [finding, cause] = ROLES_REPLACED;
  const who = sourcesInUse(choices).length > 0 ? 'Everybody without a role from a group or rule' : 'Everybody';
  return roles.length > 0 && make('p', {class: 'marked'}, make('b', null, finding), ` ${cause}`,
    defaultRole && ` ${who} gets the role “\u2068${titleOf(roles, defaultRole)}\u2069”.`);
}

/** A failed change may have been a removal, or may have stopped the provider's sync. @param {any} info @param {import('../parts/api.js').Answer} refusals */
function failureNotice(info, refusals) {
  const hasClue = refusals.ok && refusals.body.some((/** @type {import('./connection.js').Refusal} */ it) => it.clue && !it.changed_since);
  return (hasClue || warns(info, 'refused')) && make('p', {class: 'marked'}, make('b', null, 'A change from the provider has failed.'),
    ' A leaver may still be active. Look at the failed requests first.');
}

/**
 * Counts and names the people who get no role.
 * @param {import('./roles/mappings.js').Choices} choices @param {import('./roles/roster.js').Person[] | null} everybody
 */
function rolelessInWords(choices, everybody) {
  const people = everybody?.filter(({lacksRole}) => lacksRole);
  if (!people)
    return make('p', {class: 'marked'}, 'The people without a role cannot be counted at the moment.');
  const names = people.slice(0, NAMED_IN_DIALOG).map(({name}) => `\u2068${name}\u2069`), more = people.length - names.length;
  return people.length > 0 && make('p', {class: 'marked'}, make('b', null, `${counted(people.length, 'person', 'people')} will have no role`),
    givesRoles(choices) ? `: ${names.join(', ')}${more > 0 ? ` and ${count(more)} more` : ''}.`
      : ' from the provider, because no group or rule gives one.');
}

/**
 * Returns an element that names the people without a role or a login, or will once they are read.
 * @param {import('./roles/mappings.js').Choices} choices @param {import('./domains.js').Domain[]} [domains]
 */
async function peopleNotice(choices, domains) {
  const mayLackRoles = !choices.defaultRole && choices.roles.length > 0;
  if (!mayLackRoles && !domains)
    return false;
  const logins = (/** @type {import('./roles/roster.js').Person[] | null} */ people) => domains ? loginsInWords(choices.info.name, domains, people) : [];
  const element = make('div', {role: 'status'}, ...logins([]), make('p', null, `Counting the people without a ${domains ? 'login' : 'role'} …`));
  let isLate = false;
  const counting = askPeople(choices.info, () => !isLate || element.isConnected)
    .then(people => fill(element, mayLackRoles && rolelessInWords(choices, people), ...logins(people)));
  await Promise.race([counting, sleep(COUNTING_MS)]);
  isLate = true;
  return element;
}

/** Tells a customer with wrong keys why it cannot go live, and leads to the notice. @param {string} harm */
function refuse(harm) {
  const dialog = openDialog(['You cannot go live yet'],
    make('p', null, `The external IDs look wrong, so going live could ${harm}.`),
    make('div', {class: 'actions'}, button('Show what to do', () => {
      dialog.close();
      document.querySelector('.warning')?.querySelector('h2')?.focus();
    }, {class: 'primary'})));
}

/**
 * Reads who would be deactivated, and asks before it goes live.
 * @param {Host} host @param {() => unknown} then @param {string} [warning] is one more reason to wait.
 * @param {boolean} [needsDomains] is true if logins are known to need a verified domain. A claim shows that too.
 * @param {import('./providers.js').Provider} [provider] is the one that the customer has chosen.
 */
export async function goLive(host, then, warning, needsDomains, provider) {
  const {directory, signal, explain, isForCustomer, contact = () => 'the application’s developers'} = host;
  const [choices, claims, report, refusals, first] = await Promise.all([askChoices(directory), askDomains(directory), askReport(directory),
    ask(`/directories/${directory}/refusals`), ask(`${accountsPath(host, UNCLAIMED)}&limit=${NAMED_IN_DIALOG}`)]);
  if ('ok' in choices || !first.ok && unclaimedOf(choices.info) > 0)
    return toast(explain('ok' in choices ? choices : first));
  const failed = [claims, report, refusals].find(mayRetry);
  if (failed)
    return toast(explain(failed));
  const domains = claims.ok && (needsDomains || claims.body.length > 0) ? claims.body : undefined;
  const reported = report.ok ? report.body : undefined;
  const removal = removalNotice(choices.info, provider), attributes = attributesNotice(choices.info, provider);
  const searching = Promise.race([Promise.all([removal.reading, attributes.reading]), sleep(COUNTING_MS)]);
  const misses = await askMisses(choices.info), people = await peopleNotice(choices, domains);
  await searching;
  if (choices.info.live || signal.aborted || document.querySelector('dialog'))   // Another click may have come meanwhile.
    return then();
  const doubt = asksForSignIn(choices.info) ? UNPROVEN_IDS : WRONG_IDS;
  if (isForCustomer && hasWrongKeys(choices.info))
    return refuse(doubt.harm);
  const isUnproven = lacksEvidence(choices.info), risks = make('input', {type: 'checkbox'});
  const total = unclaimedOf(choices.info), agrees = make('input', {type: 'checkbox'});
  const sender = isFile(provider) ? 'your file' : 'the provider';
  const losses = total === 0 ? [make('p', null, 'Nobody is deactivated.')] : [
    make('p', null, make('b', null, `This deactivates ${counted(total, 'account')}`), ` that ${sender} has not provisioned:`), accountList(first.body, UNCLAIMED),
    total > first.body.length && make('p', {class: 'pager'}, `and ${count(total - first.body.length)} more`, downloadButton(host, UNCLAIMED)),
    !choices.info.was_live && make('p', null, afterCorrection(reported))];
  writeDialog({
    title: ['Go live?'], action: 'Go live', danger: total > 0 || isUnproven,
    explainPlainly: isForCustomer ? explain : undefined,
    content: [make('p', null, `From now on, ${sender} decides who is active${
      givesRoles(choices) ? ', and with which roles' : ''}. `,
      isForCustomer ? 'You cannot undo this here.' : 'Going back activates nobody again.'), ...losses,
    unremovableInWords(reported, choices.info, contact, provider), removal.element, unconfirmedInWords(reported),
    failureNotice(choices.info, refusals), replacementNotice(choices), people, attributes.element,
    ...[...warningsOf(choices), warning].map(text => text && make('p', {class: 'marked'}, text)),
    recentInWords(misses), ...reasonsIn(openReports(misses?.newest ?? [], choices.info)).map(causeInWords),
    misses && (atRiskInWords(misses) || earlierInWords(misses.newest, choices.info)),
    isUnproven && make('p', {class: 'marked'}, make('b', null, doubt.finding),
      ` If they are wrong, going live can ${doubt.harm}.`),
    isUnproven && make('label', null, risks, doubt.consent),
    total > 0 && make('label', null, agrees, `Deactivate ${counted(total, 'account')}`)],
    call() {
      if (total > 0 && !agrees.checked)
        return 'Tick the box to confirm the deactivation.';
      if (isUnproven && !risks.checked)
        return doubt.reminder;
      return {path: `/directories/${directory}`, method: 'PATCH', body: {live: true}};
    },
    done() {
      toast('The connection is live.');
      then();
    },
  });
}
