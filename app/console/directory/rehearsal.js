// The end of a rehearsal: going live. The console and the set-up page share this.

import { accountList, accountsPath, downloadButton, UNMATCHED } from './accounts.js';
import { affectedInWords, settle } from './affected.js';
import { ask, mayRetry, problemOf, sleep } from '../parts/api.js';
import { askReport, unconfirmedInWords, unremovableInWords } from './application.js';
import { titleOf } from './roles/catalogue.js';
import { arrivedOf, askConnection } from './connection.js';
import { attributesNotice } from './profiles/declared.js';
import { checkingNote, openDialog, writeDialog } from '../parts/dialog.js';
import { askDomains } from './domains.js';
import { findingList } from './findings.js';
import { asksForSignIn, hasWrongKeys, lacksEvidence } from './keys.js';
import { loginsInWords } from './logins.js';
import { askChoices, gapsOf, givesRoles, sourcesInUse } from './roles/mappings.js';
import {
  askMisses,
  atRiskInWords,
  causeInWords,
  earlierInWords,
  openReports,
  reasonsIn,
  recentInWords,
} from './misses.js';
import { button, count, counted, doubtInWords, fill, fold, make, toast } from '../parts/page.js';
import { isFile } from './providers.js';
import { removalNotice } from './removal.js';
import { askPeople } from './roles/roster.js';
import { waitingNotice } from './waiting.js';
import { warns } from './warnings.js';

/**
 * @typedef {import('./roles/mappings.js').Host} Host
 * @typedef {import('./connection.js').Connection} Connection
 * @typedef {object} Known is what only the set-up page knows.
 * @property {string} [warning] is one more reason to wait.
 * @property {boolean} [needsDomains] is true if logins are known to need a verified domain. A claim shows that too.
 * @property {import('./providers.js').Provider} [provider] is the one that the customer has chosen.
 * @typedef {NonNullable<Awaited<ReturnType<askReview>>>} Review
 */

const NAMED_IN_DIALOG = 5;
/** If counting takes longer, the dialog opens meanwhile. */
const COUNTING_MS = 1500;
/** The server answers with these problems if going live would deactivate somebody whom the dialog has not shown, or should have spared. */
const OUTDATED = ['list-changed', 'creation-refused'];

/** A finding and its cause. Only the application knows people's present roles, so nobody can be named. */
export const ROLES_REPLACED = [
  'Existing administrators may be demoted.',
  'The roles that people now have in the application may be replaced by those given here.',
];

/**
 * Only an application that reports withdraws an outdated announcement, in its job's next run.
 * @param {import('./application.js').Report} [report]
 */
export const afterCorrection = (report) =>
  report?.connected
    ? 'If you have just corrected an email, wait until the name has gone from the list before you go live. That can take ten minutes. If it stays, ask support.'
    : 'This list may not change when you correct an email, or when support agrees to keep somebody. In that case, ask support whether the person stays.';

/** What the dialog says while the IDs are in doubt: if the application checks sign-ins, and if it does not. */
const UNPROVEN_IDS = {
  finding: 'No sign-in has shown that the external IDs are right.',
  harm: 'lock everybody out',
  consent: 'Go live without a successful sign-in',
  reminder: 'Sign in once first, or tick the box to go live without that.',
};
const WRONG_IDS = {
  finding: 'The external IDs look wrong.',
  harm: 'give a newcomer the account of a leaver',
  consent: 'Go live with these external IDs',
  reminder: 'Correct the external IDs first, or tick the box to go live with them.',
};

/** @param {{name: string}[]} people */
function namesOf(people) {
  const names = people.slice(0, NAMED_IN_DIALOG).map(({ name }) => `\u2068${name}\u2069`),
    more = people.length - names.length;
  return `${names.join(', ')}${more > 0 ? ` and ${count(more)} more` : ''}`;
}

/** Returns the unmatched people whom the provider has tried to provision. @param {Connection} connection */
const refusedIn = ({ people }) => people.filter(({ lost }) => lost === 'creation');

/** Names the people who are on the list only because their provisioning failed. @param {Connection} connection */
export function refusedInWords(connection) {
  const people = refusedIn(connection);
  return (
    people.length > 0 &&
    doubtInWords([
      `Provisioning failed for ${namesOf(people)}.`,
      `Going live would deactivate ${people.length === 1 ? 'that account' : 'those accounts'}, so it is not possible yet. ` +
        'Correct the cause that the failed requests show, and have the provider try again.',
    ])
  );
}

/** @param {import('./roles/mappings.js').Choices} choices */
function replacementNotice(choices) {
  const { roles, defaultRole } = choices,
    [finding, cause] = ROLES_REPLACED;
  const who =
    sourcesInUse(choices).length > 0
      ? 'Everybody without a role from a group or rule'
      : 'Everybody';
  return (
    roles.length > 0 &&
    make(
      'p',
      { class: 'marked' },
      make('b', null, finding),
      ` ${cause}`,
      defaultRole && ` ${who} gets the role “\u2068${titleOf(roles, defaultRole)}\u2069”.`,
    )
  );
}

/** @param {Connection} connection */
const blockInWords = ({ state }) =>
  state === 'blocked' &&
  doubtInWords([
    'The connection does not work.',
    'No changes arrive, so people who have left keep their access, and this list may be out of date. Repair the connection first.',
  ]);

/**
 * A failed change may have been a removal, or may have made the provider stop.
 * @param {Host} host @param {Review} review
 */
function lostInWords(host, { choices: { info }, connection, refusals }) {
  if (connection.people_total > 0)
    return make(
      'div',
      { class: 'marked' },
      make(
        'p',
        null,
        make('b', null, 'Some people may have the wrong access,'),
        ' and going live does not change that. Send them again from the provider first.',
      ),
      ...affectedInWords(host, connection),
    );
  return (
    (warns(info, 'refused') || refusals.some((it) => it.clue && it.open)) &&
    doubtInWords([
      'A change from the provider has failed.',
      'Somebody who has left may still be active. Look at the failed requests first.',
    ])
  );
}

/**
 * Counts and names the people who get no role.
 * @param {import('./roles/mappings.js').Choices} choices @param {import('./roles/roster.js').Person[] | null} everybody
 */
function rolelessInWords(choices, everybody) {
  const people = everybody?.filter(({ lacksRole }) => lacksRole);
  if (!people)
    return make(
      'p',
      { class: 'marked' },
      'The people without a role cannot be counted at the moment.',
    );
  return (
    people.length > 0 &&
    make(
      'p',
      { class: 'marked' },
      make('b', null, `${counted(people.length, 'person', 'people')} will have no role`),
      givesRoles(choices)
        ? `: ${namesOf(people)}.`
        : ' from the provider, because no group or rule gives one.',
    )
  );
}

/**
 * Returns an element that names the people without a role or a login, or will once they are read.
 * @param {import('./roles/mappings.js').Choices} choices @param {import('./domains.js').Domain[]} [domains]
 */
async function peopleNotice(choices, domains) {
  const mayLackRoles = !choices.defaultRole && choices.roles.length > 0;
  if (!mayLackRoles && !domains) return undefined;
  const logins = (/** @type {import('./roles/roster.js').Person[] | null} */ people) =>
    domains ? loginsInWords(choices.info.name, domains, people) : [];
  const element = make(
    'div',
    { role: 'status' },
    ...logins([]),
    checkingNote(`Counting the people without a ${domains ? 'login' : 'role'} …`),
  );
  let isLate = false;
  const counting = askPeople(choices.info, () => !isLate || element.isConnected).then((people) =>
    fill(element, mayLackRoles && rolelessInWords(choices, people), ...logins(people)),
  );
  await Promise.race([counting, sleep(COUNTING_MS)]);
  isLate = true;
  return element;
}

/** Tells a customer with wrong keys why it cannot go live, and leads to the notice. @param {string} harm */
function stopForKeys(harm) {
  const dialog = openDialog(
    ['You cannot go live yet'],
    make('p', null, `The external IDs look wrong, so going live could ${harm}.`),
    make(
      'div',
      { class: 'actions' },
      button(
        'Show what to do',
        () => {
          dialog.close();
          document.querySelector('.warning')?.querySelector('h2')?.focus();
        },
        { class: 'primary' },
      ),
    ),
  );
}

/**
 * Says whose provisioning has failed. Dismissing settles every failed request, so it is offered only if it hides no lost change.
 * @param {Host} host @param {Review} review @param {() => unknown} reviewAgain
 */
function stopForCreations(host, { choices, connection }, reviewAgain) {
  const people = refusedIn(connection),
    mayDismiss = people.length === connection.people_total && !warns(choices.info, 'refused');
  function dismiss() {
    dialog.close();
    settle({ ...host, reload: reviewAgain });
  }
  const dialog = openDialog(
    ['You cannot go live yet'],
    refusedInWords(connection),
    people.length > NAMED_IN_DIALOG &&
      accountList(people, { label: 'People whose provisioning failed' }),
    fold(
      'If they should lose their access',
      ...(mayDismiss
        ? [
            make(
              'p',
              null,
              'Dismiss the failed requests. You then see who would be deactivated, and can still cancel.',
            ),
            button('Dismiss the failed requests', dismiss, { class: 'small' }),
          ]
        : [
            make(
              'p',
              null,
              'Other requests have failed too. Repair those first, and then return here.',
            ),
          ]),
    ),
    make(
      'div',
      { class: 'actions' },
      button('Close', () => dialog.close(), { class: 'primary', autofocus: true }),
    ),
  );
}

/** Reads all that the dialog shows. After a failure it says why, and returns nothing. @param {Host} host @param {Known} known */
async function askReview(host, { needsDomains, provider }) {
  const { directory, explain } = host;
  const [choices, claims, report, refusals, connection, list] = await Promise.all([
    askChoices(directory),
    askDomains(directory),
    askReport(directory),
    ask(`/directories/${directory}/refusals`),
    askConnection(directory),
    ask(`${accountsPath(host, UNMATCHED)}&limit=${NAMED_IN_DIALOG}&count=true`),
  ]);
  if ('ok' in choices) return void toast(explain(choices));
  const failed =
    [list, connection].find(({ ok }) => !ok) ?? [claims, report, refusals].find(mayRetry);
  if (failed) return void toast(explain(failed));
  const { info } = choices,
    domains = claims.ok && (needsDomains || claims.body.length > 0) ? claims.body : undefined;
  const removal = removalNotice(info, provider),
    attributes = attributesNotice(info, provider);
  const searching = Promise.race([
    Promise.all([removal.reading, attributes.reading]),
    sleep(COUNTING_MS),
  ]);
  const misses = await askMisses(info),
    people = await peopleNotice(choices, domains);
  await searching;
  return {
    choices,
    misses,
    people,
    removal: removal.element,
    attributes: attributes.element,
    connection: /** @type {Connection} */ (connection.body),
    report: report.ok ? report.body : undefined,
    refusals: /** @type {import('./connection.js').Refusal[]} */ (refusals.ok ? refusals.body : []),
    // The number, the names and the index come from one answer, so that they describe the same list.
    total: info.match === 'externalId' ? Number(list.headers.get('Rollcall-Total')) : 0,
    names: list.body,
    index: list.index,
  };
}

/** @param {Host} host @param {Review} review @param {string} sender */
function lossesInWords(host, { choices, report, total, names }, sender) {
  return total === 0
    ? [make('p', null, 'Nobody is deactivated.')]
    : [
        make(
          'p',
          null,
          make('b', null, `This deactivates ${counted(total, 'account')}`),
          ` that ${sender} has not provisioned:`,
        ),
        accountList(names, UNMATCHED),
        total > names.length &&
          make(
            'p',
            { class: 'pager' },
            `and ${count(total - names.length)} more`,
            downloadButton(host, UNMATCHED),
          ),
        !choices.info.was_live && make('p', { class: 'quiet' }, afterCorrection(report)),
      ];
}

/** @param {any} info */
const doubtOf = (info) => (asksForSignIn(info) ? UNPROVEN_IDS : WRONG_IDS);

/** Returns the reasons to wait, the most important first. @param {Host} host @param {Review} review @param {Known} known */
function findingsOf(host, review, { warning, provider }) {
  const { contact = () => 'the application’s developers' } = host;
  const { choices, connection, report, misses } = review,
    { info } = choices,
    doubt = doubtOf(info),
    list = findingList(true);
  list.show(
    [
      blockInWords(connection),
      lostInWords(host, review),
      arrivedOf(info) === 0 &&
        doubtInWords(['Nobody has been provisioned,', 'so nobody would be active.']),
      lacksEvidence(info) &&
        doubtInWords([doubt.finding, `If they are wrong, going live can ${doubt.harm}.`]),
      unconfirmedInWords(report),
      ...gapsOf(choices).map((gap) => doubtInWords([gap])),
      waitingNotice(report, host),
      review.removal,
      unremovableInWords(report, info, contact, provider),
      review.people,
      recentInWords(misses),
      ...reasonsIn(openReports(misses?.newest ?? [], info)).map(causeInWords),
      warning && make('p', { class: 'marked' }, warning),
      review.attributes,
      replacementNotice(choices),
      misses && (atRiskInWords(misses) || earlierInWords(misses.newest, info)),
    ].flatMap((finding) => (finding ? [make('div', null, finding)] : [])),
  );
  return list.element;
}

/**
 * @param {Host} host @param {Review} review @param {Known} known @param {boolean} hasChanged
 * @param {{done: () => unknown, outdated: () => unknown}} on
 */
function confirm(host, review, known, hasChanged, on) {
  const { directory, explain, isForCustomer } = host,
    { choices, total, index } = review;
  const isUnproven = lacksEvidence(choices.info),
    doubt = doubtOf(choices.info),
    sender = isFile(known.provider) ? 'your file' : 'the provider';
  const risks = make('input', { type: 'checkbox' }),
    agrees = make('input', { type: 'checkbox' });
  const lead = make(
    'div',
    { tabindex: -1, class: 'lead' },
    hasChanged &&
      make(
        'p',
        { class: 'notice' },
        'The list of accounts has changed, so nobody was deactivated. Check it again.',
      ),
    make(
      'p',
      null,
      `From now on, ${sender} decides who is active${givesRoles(choices) ? ', and with which roles' : ''}. `,
      isForCustomer ? 'You cannot undo this here.' : 'Going back activates nobody again.',
    ),
  );
  writeDialog({
    title: ['Go live?'],
    action: 'Go live',
    danger: total > 0 || isUnproven,
    explainPlainly: isForCustomer ? explain : undefined,
    content: [
      lead,
      ...lossesInWords(host, review, sender),
      findingsOf(host, review, known),
      isUnproven && make('label', null, risks, doubt.consent),
      total > 0 && make('label', null, agrees, `Deactivate ${counted(total, 'account')}`),
    ],
    call() {
      if (total > 0 && !agrees.checked) return 'Tick the box to confirm the deactivation.';
      if (isUnproven && !risks.checked) return doubt.reminder;
      return {
        path: `/directories/${directory}`,
        method: 'PATCH',
        body: { live: true, seen: index },
      };
    },
    recover(answer) {
      const isOutdated = OUTDATED.includes(problemOf(answer) ?? '');
      if (isOutdated) on.outdated();
      return isOutdated;
    },
    done() {
      toast('The connection is live.');
      on.done();
    },
  });
  // The focus on a tick box would scroll the names out of sight.
  lead.focus({ preventScroll: true });
  lead.closest('dialog')?.scrollTo(0, 0);
}

/**
 * Reads who would be deactivated, and asks before it goes live.
 * @param {Host} host @param {() => unknown} then @param {Known} [known]
 * @param {boolean} [hasChanged] is true if the list has changed since the last dialog showed it.
 * @returns {Promise<void>}
 */
export async function goLive(host, then, known = {}, hasChanged = false) {
  const review = await askReview(host, known);
  if (!review) return;
  const { info } = review.choices;
  if (info.live || host.signal.aborted || document.querySelector('dialog[open]'))
    // Another click may have come meanwhile.
    return void then();
  if (host.isForCustomer && hasWrongKeys(info)) return stopForKeys(doubtOf(info).harm);
  if (refusedIn(review.connection).length > 0)
    return stopForCreations(host, review, () => goLive(host, then, known));
  confirm(host, review, known, hasChanged, {
    done: then,
    outdated() {
      toast('The connection is not live yet.');
      goLive(host, then, known, true);
    },
  });
}
