// Builds the sections of the set-up page that follow the connection, and shows the buttons of the open one.

import { accountPages, UNMATCHED } from '../directory/accounts.js';
import { arrivedOf, unclaimedOf } from '../directory/connection.js';
import { attributesIn } from '../directory/profiles/declared.js';
import { askRoles } from '../directory/roles/catalogue.js';
import { domainEditor } from '../directory/domains.js';
import { endingIn } from './ending.js';
import { fileStep } from './file/file.js';
import {
  asksForSignIn,
  hasWrongKeys,
  lacksEvidence,
  mayStartAgain,
  signInsInWords,
} from '../directory/keys.js';
import { keepLoaded } from '../parts/feed.js';
import { loginsInWords, verifiedNames } from '../directory/logins.js';
import { mappingEditor } from '../directory/roles/mappings.js';
import { askMisses, NO_MISSES } from '../directory/misses.js';
import { overviewIn } from './overview.js';
import { $, counted, make, setText, update } from '../parts/page.js';
import { personCheck } from './person.js';
import {
  firstOpenStep,
  haveAllLeft,
  isReported,
  isRunning,
  riskInWords,
  sectionsOf,
  versionOf,
} from './progress.js';
import { recentIn } from './recent.js';
import { goLive } from '../directory/rehearsal.js';
import { removalIn } from '../directory/removal.js';
import { reviewButton } from '../directory/roles/review.js';
import { peopleReader, roster } from '../directory/roles/roster.js';
import { ruleEditor } from '../directory/roles/rules.js';
import { isDue, stepper, titleIn } from './stepper.js';
import { MANAGER_BY } from '../directory/profiles/survey.js';

/**
 * @typedef {import('../directory/roles/mappings.js').Host} Host
 * @typedef {import('./progress.js').Progress} Progress
 * @typedef {import('./progress.js').Details} Details
 * @typedef {import('./progress.js').Link} Link
 */

/** @type {Record<number, string>} */
const MAPPING_FAILURES = {
  404: 'This group or its roles were removed meanwhile.',
  409: 'Too many groups have roles. Take them from another group first.',
  422: 'One of these roles is no longer offered. Cancel, and choose again.',
};

/** @param {Progress} progress */
function arrivalInWords(progress) {
  const { info, hasArrived } = progress,
    arrived = arrivedOf(info);
  const groups = `there ${info.groups === 1 ? 'is' : 'are'} ${counted(info.groups, 'group')}`;
  if (haveAllLeft(progress))
    return 'Nobody who has arrived is active. Provision the people who should have access.';
  if (arrived === 0 || (!hasArrived && !info.last_request))
    return 'Nobody has arrived yet. This page counts people and groups as they are provisioned.';
  if (!hasArrived)
    return (
      `Nobody has arrived from your provider yet. ${counted(arrived, 'account was', 'accounts were')} added in another way.` +
      (mayStartAgain(info)
        ? ' To see whether your provider leaves any out, choose “Start again” before you provision people.'
        : '')
    );
  // Without keys, an imported user cannot be told from one that the provider has sent.
  const people =
    info.match === 'externalId'
      ? `${counted(arrived, 'person has', 'people have')} arrived`
      : `${counted(arrived, 'account is', 'accounts are')} active, including any older ones`;
  return `${people}, and ${groups}. Compare that with what you assigned.`;
}

/** Shows the results of the steps "Provision people" and "Sign in once". @param {Progress} progress @param {Details} details */
function showResults(progress, details) {
  const { info, hasArrived, provider } = progress,
    { misses } = details;
  setText($('arrived'), arrivalInWords(progress));
  $('arrived').classList.toggle('good', hasArrived && !hasWrongKeys(info));
  $('map-first').hidden = !details.attributes || hasArrived || Boolean(provider?.sendsOnly);
  update(
    $('evidence'),
    [
      info.sign_ins,
      asksForSignIn(info),
      info.live,
      hasWrongKeys(info),
      hasArrived,
      misses,
      provider?.id,
    ],
    () => (asksForSignIn(info) ? signInsInWords(progress, misses) : []),
  );
  const awaitsSignIn =
    hasArrived && !hasWrongKeys(info) && (lacksEvidence(info) || isReported(info, details));
  $('sign-in').querySelector(':scope > a')?.toggleAttribute('hidden', !awaitsSignIn);
}

/**
 * Makes the recommended way to find managers the main button, and returns true if it did. Managers may arrive after
 * the customer has passed their step, so the last step and the overview have the button too.
 * @param {string} open is the section. @param {Progress} progress @param {Details} details
 */
function showProposal(open, progress, { attributes }) {
  const isRelevant =
    open === 'attributes' ||
    (open === (isRunning(progress) ? 'people' : 'end') && !attributes?.isDone());
  const by = isRelevant && attributes?.proposal(),
    element = $('find-managers');
  if (!by && document.activeElement === element) titleIn(open).focus();
  element.hidden = !by;
  if (!by) return false;
  setText(element, `Find managers by ${MANAGER_BY[by]}`);
  element.onclick = (event) => event.detail < 2 && attributes?.choose(by); // The first click may have been for “Continue”.
  $('next').classList.remove('primary');
  return true;
}

/** @param {string} open is the section. @param {Progress} progress @param {Details} details @param {Link} link */
function showActions(open, progress, details, link) {
  const { info, hasArrived, isHealthy } = progress,
    { mayMap } = link,
    due = firstOpenStep(progress, details, link);
  const couldHelp = arrivedOf(info) > 0 && !(isReported(info, details) && hasArrived);
  const offersNewStart = mayMap && mayStartAgain(info) && couldHelp && !hasWrongKeys(info); // That notice has its own button.
  const proposes = showProposal(open, progress, details);
  $('start-again').hidden = !offersNewStart || !['arrive', 'sign-in'].includes(open);
  $('go-live').hidden = open !== 'end' || !mayMap || info.live !== false;
  // A file's groups are often mere departments, so the default role may be all that its people need.
  const isReady =
    due?.id === 'end' || (due?.id === 'roles' && progress.choseFile && Boolean(info.default_role));
  $('go-live').classList.toggle(
    'primary',
    isReady && progress.connection.people_total === 0 && !hasWrongKeys(info) && !proposes,
  );
  $('preview').hidden = $('go-live').hidden || !hasArrived;
  $('review').hidden = open !== 'people' || !details.choices;
  $('change-roles').hidden = open !== 'people' || !details.choices?.roles.length;
  $('change-roles').classList.toggle('primary', isHealthy && !due && !proposes);
}

/** Builds the step for roles, and returns a function that reloads it. @param {Host} host @param {Details} details @param {() => void} onRead */
function buildRoles(host, details, onRead) {
  const rules = ruleEditor(host, make('h3', { hidden: true }, 'Rules'), () => editor.reload());
  /** @type {Host['explain']} */
  const explain = (answer) => MAPPING_FAILURES[answer.status] ?? host.explain(answer);
  const fold = $('rules'),
    editor = mappingEditor({ ...host, explain }, (choices) => {
      if (choices.rules.length > 0 && !details.choices?.rules.length)
        fold.toggleAttribute('open', true);
      details.choices = choices;
      rules.show(choices);
      fold.hidden = rules.element.hidden;
      onRead();
    });
  fold.before(editor.element);
  fold.append(rules.element);
  return editor.reload;
}

/**
 * Builds the lists of people. Returns a function that reads again what a change of the directory has outdated.
 * @param {Host} host @param {() => Progress} progress @param {Details} details @param {() => void} onRead
 */
function buildPeople(host, progress, details, onRead) {
  let seen = '';
  const person = personCheck(host, progress);
  const list = roster(person.input, async ({ userName, email }) => {
    await person.check(userName ?? email);
    person.element.scrollIntoView({ block: 'nearest' });
  });
  const accounts = accountPages(host, UNMATCHED, () => unclaimedOf(progress().info));
  $('person').append(person.element, list.element);
  $('loss').after(accounts.element);
  $('review').append(
    Object.assign(
      reviewButton(host, () => Boolean(progress().domains)),
      { hidden: false },
    ),
  );
  const readRecent = recentIn(
    $('recent'),
    host,
    () => details.choices?.roles ?? [],
    (lastRemoval) => {
      details.lastRemoval = lastRemoval;
      onRead();
    },
  );
  const readPeople = peopleReader(host.signal, (people, version) => {
    const roles = details.choices?.roles ?? [];
    details.listed = version;
    details.people = people;
    details.withoutRole =
      roles.length > 0 ? people?.filter(({ lacksRole }) => lacksRole).length : undefined;
    list.show(people, roles);
    onRead();
  });
  const readMisses = keepLoaded(host.signal, async () => {
    const { info } = progress(),
      misses = await askMisses(info);
    if (!misses) {
      seen = ''; // The next poll reads again.
      return;
    }
    details.misses = misses;
    details.lastMissed = info.sign_ins.last_missed;
    onRead();
  });
  return (/** @type {string} */ open) => {
    const { info, connection, hasArrived, delivery, domains, report } = progress();
    const version = versionOf(info, details);
    const { last_found: found, last_missed: missed } = info.sign_ins;
    const key = [
      version,
      hasArrived,
      asksForSignIn(info),
      lacksEvidence(info),
      hasWrongKeys(info),
      missed,
      found,
      delivery?.oldest_waiting,
      domains && verifiedNames(domains),
      report?.received,
      report?.unconfirmed_since,
      JSON.stringify([connection.people, report?.people, report?.totals]),
    ].join();
    $('recent').hidden = open !== 'people';
    readRecent([open, version, delivery?.oldest_waiting].join());
    list.element.hidden = !details.choices;
    if (details.choices && (open === 'people' || (open === 'end' && hasArrived)))
      readPeople(info, version);
    if (key === seen) return;
    seen = key;
    person.check();
    accounts.reload();
    readMisses();
  };
}

/**
 * Builds the step for domains, and the list of who gets no login.
 * @param {Host} host @param {Details} details @param {Link} link
 */
function buildDomains(host, details, link) {
  const editor = domainEditor({
    ...host,
    mayChange: true,
    reload: link.reload,
    ifTaken: () => [
      'It may be another account of your company. Please contact ',
      link.contact(),
      '.',
    ],
  });
  const noLogin = make('div', { id: 'no-login' });
  /** @param {Progress} progress */
  function show({ domains }) {
    if (!domains) return;
    if (!editor.element.isConnected) $('domains').append(editor.element);
    editor.show(domains);
    update(noLogin, [verifiedNames(domains), details.listed], () => [
      ...loginsInWords(host.directory, domains, details.people, true),
      !link.mayMap &&
        make(
          'p',
          { class: 'quiet' },
          `People outside your verified domains get no new login. Ask ${link.vendor} for the names.`,
        ),
    ]);
  }
  return { show, noLogin, suggest: editor.suggest };
}

/** Some links may not see what gives roles. That is then known only if there are no roles. @param {Host} host */
function hiddenGivers({ directory }) {
  let hasNoRoles = false;
  askRoles(directory, true).then(({ ok, body }) => {
    hasNoRoles = ok && body.length === 0;
  });
  return () => (hasNoRoles ? { mapped: [], rules: [] } : undefined);
}

/** Builds the sections. @param {import('./file/preview.js').Host} host @param {Link} link @param {() => Progress} progress */
export function setupPath(host, link, progress) {
  /** @type {Details} */
  const details = { misses: NO_MISSES };
  const steps = stepper(show);
  const reloadRoles = link.mayMap ? buildRoles(host, details, show) : undefined;
  const refresh = link.mayMap ? buildPeople(host, progress, details, show) : undefined;
  const domains = buildDomains(host, details, link);
  const file = fileStep(host, progress, show, {
    mayMap: link.mayMap,
    givers: link.mayMap ? () => details.choices : hiddenGivers(host),
  });
  const removal = make('div', { id: 'removal', role: 'status' }),
    showRemoval = removalIn(removal, host.signal, progress, link.mayMap);
  const showEnding = endingIn(host, link, { removal, noLogin: domains.noLogin }),
    showOverview = overviewIn(host, link, domains.noLogin);
  if (!link.mayMap)
    $('person').append(
      make('p', null, `To see names and give roles, ask ${link.vendor} for a link that allows it.`),
    );

  function show() {
    if (host.signal.aborted) return;
    const now = progress();
    if (now.declared?.length)
      details.attributes ??= attributesIn($('attributes'), host, link, progress, show);
    const sections = sectionsOf(now, details, link);
    showResults(now, details);
    domains.show(now);
    showEnding(now, details);
    showOverview(now, details);
    file.show(isRunning(now));
    // Whoever has sent a file before most likely returns to send the next one.
    const open = steps.show(
      sections,
      sections.filter(isDue)[0].id,
      now.choseFile && now.source?.type === 'file' ? 'file' : undefined,
    );
    showActions(open, now, details, link);
    file.showActions(open === 'file');
    refresh?.(open);
    showRemoval(open === 'end');
    details.attributes?.show();
    if (open === 'domains' && link.mayMap) domains.suggest(now.info);
    link.onSection(open);
  }

  /** @param {string} id */
  const open = (id) =>
    host.signal.aborted ||
    steps.open(progress().choseFile && ['connect', 'arrive'].includes(id) ? 'file' : id);
  async function afterGoingLive() {
    await Promise.all([link.reload(), reloadRoles?.()]);
    open(isRunning(progress()) ? 'people' : 'end');
  }
  $('preview').onclick = () => open('people');
  $('change-roles').onclick = () => open('roles');
  $('go-live').onclick = () => {
    const { risk, domains: claims, provider } = progress();
    goLive(host, afterGoingLive, {
      warning: riskInWords(risk),
      needsDomains: Boolean(claims),
      provider,
    });
  };
  return { show, open, discardFile: file.discard };
}
