// The steps of the set-up page, from connecting to going live: which of them a link has, and which are done.
// In a rehearsal, users that were imported with keys count as arrived once the directory changes after the provider's
// token was created. The page cannot tell them apart from then on, so the keys must be released after such an import.

import {accountPages, UNMATCHED} from '../directory/accounts.js';
import {reportInWords} from '../directory/application.js';
import {arrivedOf, unclaimedOf} from '../directory/connection.js';
import {attributesIn} from '../directory/profiles/declared.js';
import {domainEditor} from '../directory/domains.js';
import {showEnding} from './ending.js';
import {fileStep} from './file/file.js';
import {asksForSignIn, hasWrongKeys, lacksEvidence, mayStartAgain, signInsInWords} from '../directory/keys.js';
import {keepLoaded} from '../parts/feed.js';
import {loginsInWords, NONE_VERIFIED, verifiedNames, withoutLogin} from '../directory/logins.js';
import {mappingEditor, sourcesInUse} from '../directory/roles/mappings.js';
import {askMisses, NO_MISSES, openReports} from '../directory/misses.js';
import {$, count, counted, doubtInWords, make, setText, update} from '../parts/page.js';
import {personCheck} from './person.js';
import {isFile, senderOf} from '../directory/providers.js';
import {recentIn} from './recent.js';
import {goLive} from '../directory/rehearsal.js';
import {removalIn} from '../directory/removal.js';
import {reviewButton} from '../directory/roles/review.js';
import {peopleReader, roster} from '../directory/roles/roster.js';
import {ruleEditor} from '../directory/roles/rules.js';
import {isDue, stepper, titleIn} from './stepper.js';
import {MANAGER_BY} from '../directory/profiles/survey.js';
import {warns} from '../directory/warnings.js';

/**
 * @typedef {import('../directory/roles/mappings.js').Host} Host
 * @typedef {import('../directory/providers.js').Provider} Provider
 * @typedef {{info: any, isConnected: boolean, hasArrived: boolean, hasTokens: boolean, risk: string, provider?: Provider,
 *   isHealthy: boolean, delivery?: import('../directory/connection.js').Delivery, domains?: import('../directory/domains.js').Domain[],
 *   report?: import('../directory/application.js').Report, declared?: import('../directory/profiles/profiles.js').Declared[],
 *   source?: import('../directory/source.js').Source, choseFile: boolean, fileObstacle: string, hasNewToken: boolean}} Progress
 *   `risk` is that of the setting for leavers. `domains` is set only if the page has their step.
 *   `choseFile` puts the step for files in the place of those that connect a provider.
 * @typedef {{mayMap: boolean, vendor: string, contact: () => Node, reload: () => Promise<unknown>}} Link
 * @typedef {object} Details are what only a link with `may_map` can read.
 * @property {import('../directory/misses.js').Misses} misses
 * @property {import('../directory/roles/mappings.js').Choices} [choices]
 * @property {import('../directory/roles/roster.js').Person[] | null} [people]
 * @property {number} [withoutRole] is a number of people.
 * @property {ReturnType<attributesIn>} [attributes] is their step, if the vendor has declared any.
 * @property {string} [listed] is the version of the directory from which the people were read.
 * @property {string} [lastMissed] is the time up to which the misses were read.
 * @property {number} [lastRemoval] is the sequence of the newest removal in the lists of recent events.
 */

/** @type {Record<number, string>} */
const MAPPING_FAILURES = {
  404: 'This group or its roles were removed meanwhile.',
  409: 'Too many groups have roles. Take them from another group first.',
  422: 'One of these roles is no longer offered. Cancel, and choose again.',
};

/** A directory can be live from its creation. Its page leads through the steps until people arrive. @param {any} info */
export const isRunning = info => info.live !== false && Boolean(info.last_request) && info.users > unclaimedOf(info);
/** @param {any} info @param {Details} details */
const isReported = (info, {misses}) => openReports(misses.newest, info).length > 0 || warns(info, 'sign_ins');

/** Returns a text that changes whenever the people or their roles may have changed. @param {any} info @param {Details} details */
function versionOf(info, {choices}) {
  const {roles, mapped, rules} = choices ?? {};
  return JSON.stringify([info.modified, info.live, info.default_role, unclaimedOf(info), roles, mapped, rules]);
}

/** @param {any} info @param {Details} details */
function isUpToDate(info, details) {
  const hasPeople = !details.choices || details.listed === versionOf(info, details);
  const hasAttributes = details.attributes?.isUpToDate(info) ?? true;
  return hasPeople && hasAttributes && details.lastMissed === info.sign_ins.last_missed;
}

/**
 * The last member of a mapped group may leave long after the set-up. That does not undo the step.
 * @param {any} info @param {Details} details
 */
function hasGivenRoles(info, {choices}) {
  if (info.default_role && info.groups === 0)
    return true;
  if (!choices)
    return false;
  const sources = isRunning(info) ? [...choices.mapped, ...choices.rules] : sourcesInUse(choices);
  return sources.length > 0;
}

/** Returns the sections that the page offers now. @param {Progress} progress @param {Details} details @param {Link} link */
function sectionsOf({info, isConnected, hasArrived, hasTokens, risk, provider, domains, source, choseFile}, details, {mayMap}) {
  const {choices, attributes} = details, hasRoles = hasGivenRoles(info, details);
  /** @type {(import('./stepper.js').Section | false)[]} */
  const sections = [
    isRunning(info) && {id: 'people'},
    {id: 'choose', isDone: Boolean(provider || info.last_request) && !risk},
    choseFile && {id: 'file', isDone: source?.type === 'file' && hasArrived, isRoutine: true, result: count(arrivedOf(info))},
    !choseFile && {id: 'connect', isDone: isConnected, waits: !provider?.isSource, result: provider?.id === 'scim' ? '' : provider?.name},
    !choseFile && {id: 'arrive', isDone: hasArrived, result: count(arrivedOf(info))},
    attributes !== undefined && {id: 'attributes', isDone: attributes.isDone(), isOptional: true},
    domains !== undefined && {id: 'domains', isDone: verifiedNames(domains).length > 0},
    asksForSignIn(info) && {id: 'sign-in', isDone: !lacksEvidence(info) && !isReported(info, details), waits: true},
    mayMap && choices?.roles.length !== 0 && {id: 'roles', isDone: hasArrived && hasRoles && !warns(info, 'roles_lost')},
    !isRunning(info) && {id: 'end', isDone: false},
    !isRunning(info) && mayMap && arrivedOf(info) > 0 && {id: 'people'},
    hasTokens && {id: 'tokens'},
  ];
  return sections.flatMap(section => section || []);
}

/** @param {Progress} progress @param {Details} details @param {Link} link */
const firstOpenStep = (progress, details, link) => sectionsOf(progress, details, link).find(step => step.isDone === false && isDue(step));

/** @param {Progress} progress */
function arrivalInWords({info, hasArrived}) {
  const arrived = arrivedOf(info);
  const groups = `there ${info.groups === 1 ? 'is' : 'are'} ${counted(info.groups, 'group')}`;
  if (!info.last_request || arrived === 0)
    return 'Nobody has arrived yet. This page counts people and groups as they are provisioned.';
  if (!hasArrived)
    return `${counted(arrived, 'account is', 'accounts are')} older than your token, and nothing has arrived since.` +
      (mayStartAgain(info) ? ' If they were imported, start again, so that you see whom your provider omits.' : '');
  // Without keys, an imported user cannot be told from one that the provider has sent.
  const people = info.match === 'externalId' ? `${counted(arrived, 'person has', 'people have')} arrived`
    : `${counted(arrived, 'account is', 'accounts are')} active, including any older ones`;
  return `${people}, and ${groups}. Compare that with what you assigned.`;
}

/** Says whether all works, unless the status or the report does. @param {Progress} progress @param {Details} details @param {Link} link */
function verdictOf(progress, details, link) {
  const {info, isHealthy, delivery, risk, domains} = progress, {vendor, mayMap} = link;
  if (info.live === false)
    return {text: 'These people stay active when you go live, with these roles. Check your administrators first.'};
  if (!isHealthy || mayMap && !details.choices)
    return {text: ''};
  if (isReported(info, details) || details.misses.recent > 0)
    return {text: 'A recent sign-in failed. “Sign in once” has the cause and the remedy.'};
  if (lacksEvidence(info))
    return {text: 'The connection is already live, but no sign-in has shown that the external IDs are right. ' +
      `Sign in now, and tell ${vendor} at once if that fails.`};
  if (risk)
    return {text: riskInWords(risk)};
  const step = firstOpenStep(progress, details, link);
  if (step)
    return {text: `The connection is live, but the step “${titleIn(step.id).textContent}” is still open.` +
      (step.id === 'domains' ? ` ${NONE_VERIFIED}` : '')};
  if (!delivery || mayMap && !isUpToDate(info, details))
    return {text: 'This page has not yet read the latest changes.'};
  if (details.withoutRole === info.active_users && details.withoutRole)
    return {text: 'The connection is live, but nobody has a role. Change that under “Give roles”.'};
  if (delivery.oldest_waiting)
    return {text: 'The latest changes are on their way to the application.'};
  if (reportInWords(progress.report, details.lastRemoval).isInDoubt)
    return {text: ''};
  const lacksAttributes = mayMap && details.attributes?.isDone() === false;
  const done = lacksAttributes ? 'The connection is live.' : `${mayMap ? 'You are done' : 'You are done with the steps of this link'}: the connection is live.`;
  if (progress.report?.unmanaged)
    return {text: `${done} But ${senderOf(progress.provider)} cannot remove some members.`};
  if (details.misses.atRisk.length > 0)
    return {text: `${done} But check the people under “Sign in once”, whose sign-ins failed earlier.`};
  if (domains && withoutLogin(details.people ?? [], domains).length > 0)
    return {text: `${done} But some people’s emails are in no verified domain. They are listed below.`};
  if (details.choices?.mapped.length && sourcesInUse(details.choices).length === 0)
    return {text: `${done} But all groups with roles are empty now.`};
  return {text: done, isGood: !lacksAttributes};
}

/** @param {string} risk */
const riskInWords = risk => risk && `${risk} Change that under “Choose your provider”.`;

/** Leaves out unknown numbers. @param {[label: string, number?: number, shouldBeZero?: boolean][]} figures */
function showTotals(figures) {
  update($('totals'), figures, () => figures.map(([label, number, shouldBeZero]) => number !== undefined &&
    make('li', {class: shouldBeZero && number > 0 && 'warn'}, `${label} `, make('b', null, count(number)))));
}

/** @param {Progress} progress @param {Details} details @param {Link} link */
function showResults(progress, details, link) {
  const {info, hasArrived, provider} = progress, {misses, withoutRole} = details;
  const unclaimed = unclaimedOf(info), isByKey = info.match === 'externalId', verdict = verdictOf(progress, details, link);
  setText($('arrived'), arrivalInWords(progress));
  $('arrived').classList.toggle('good', hasArrived && !hasWrongKeys(info));
  update($('evidence'), [info.sign_ins, asksForSignIn(info), info.live, hasWrongKeys(info), hasArrived, misses, provider?.id],
    () => asksForSignIn(info) ? signInsInWords(progress, misses) : []);
  const awaitsSignIn = hasArrived && !hasWrongKeys(info) && (lacksEvidence(info) || isReported(info, details));
  $('sign-in').querySelector(':scope > a')?.toggleAttribute('hidden', !awaitsSignIn);
  setText($('verdict'), verdict.text);
  $('verdict').classList.toggle('good', Boolean(verdict.isGood));
  const doubt = isRunning(info) && link.mayMap && details.attributes?.doubt() || [];
  update($('incomplete'), doubt, () => [doubtInWords(doubt)]);
  $('map-first').hidden = !details.attributes || hasArrived || Boolean(provider?.sendsOnly);
  showTotals([['People', arrivedOf(info) + (info.live ? unclaimed : 0)], ['Groups', info.groups], ['No role', withoutRole, true]]);
  setText($('forgotten'), isByKey && info.live && info.active_users < info.users
    ? `If going live deactivated somebody by mistake, ask ${link.vendor} to reactivate the account before you ${
      isFile(provider) ? 'add the person to your file' : 'assign the person'}.` : '');
}

/** The lists of who loses access and of who gets no login move to the overview once the connection runs. @param {any} info */
function placeLists(info) {
  const parent = $(isRunning(info) ? 'people' : 'end');
  if ($('unclaimed').parentElement === parent)
    return;
  if (isRunning(info)) {
    parent.append($('no-login'), $('unclaimed'));
  } else {
    $('attention').before($('unclaimed'));
    $('attention').append($('no-login'));
  }
}

/**
 * Shows the application's report in the overview. A directory whose users were all deleted has no overview, so a doubt
 * then stands above the steps.
 * @param {Progress} progress @param {Details} details
 */
function showReport({info, report, provider}, {lastRemoval}) {
  const {text, isInDoubt, isPartial} = reportInWords(report, lastRemoval, provider), element = $('report');
  element.hidden = !isRunning(info) && !(info.live && isInDoubt);
  element.className = isInDoubt || isPartial ? 'marked' : 'quiet';
  setText(element, element.hidden ? '' : text);
  const above = $(isRunning(info) ? 'verdict' : 'warnings');
  if (above.nextElementSibling !== element)
    above.after(element);
}

/**
 * Makes the recommended way to find managers the main button, and returns true if it did. Managers may arrive after
 * the customer has passed their step, so the last step and the overview have the button too.
 * @param {string} open is the section. @param {any} info @param {Details} details
 */
function showProposal(open, info, {attributes}) {
  const isRelevant = open === 'attributes' || open === (isRunning(info) ? 'people' : 'end') && !attributes?.isDone();
  const by = isRelevant && attributes?.proposal(), element = $('find-managers');
  if (!by && document.activeElement === element)
    titleIn(open).focus();
  element.hidden = !by;
  if (!by)
    return false;
  setText(element, `Find managers by ${MANAGER_BY[by]}`);
  element.onclick = event => event.detail < 2 && attributes?.choose(by);   // The first click may have been for “Continue”.
  $('next').classList.remove('primary');
  return true;
}

/** @param {string} open is the section. @param {Progress} progress @param {Details} details @param {Link} link */
function showActions(open, progress, details, link) {
  const {info, hasArrived, isHealthy} = progress, {mayMap} = link, due = firstOpenStep(progress, details, link);
  const couldHelp = arrivedOf(info) > 0 && !(isReported(info, details) && hasArrived);
  const offersNewStart = mayMap && mayStartAgain(info) && couldHelp && !hasWrongKeys(info);   // That notice has its own button.
  const proposes = showProposal(open, info, details);
  $('start-again').hidden = !offersNewStart || !['arrive', 'sign-in'].includes(open);
  $('go-live').hidden = open !== 'end' || !mayMap || info.live !== false;
  // A file's groups are often mere departments, so the default role may be all that its people need.
  const isReady = due?.id === 'end' || due?.id === 'roles' && progress.choseFile && Boolean(info.default_role);
  $('go-live').classList.toggle('primary', isReady && !hasWrongKeys(info) && !proposes);
  $('preview').hidden = $('go-live').hidden || !hasArrived;
  $('review').hidden = open !== 'people' || !details.choices;
  $('change-roles').hidden = open !== 'people' || !details.choices?.roles.length;
  $('change-roles').classList.toggle('primary', isHealthy && !due && !proposes);
}

/** Builds the step for roles, and returns a function that reloads it. @param {Host} host @param {Details} details @param {() => void} onRead */
function buildRoles(host, details, onRead) {
  const rules = ruleEditor(host, make('h3', {hidden: true}, 'Rules'), () => editor.reload());
  /** @type {Host['explain']} */
  const explain = answer => MAPPING_FAILURES[answer.status] ?? host.explain(answer);
  const fold = $('rules'), editor = mappingEditor({...host, explain}, choices => {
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
  const list = roster(person.input, async ({userName, email}) => {
    await person.check(userName ?? email);
    person.element.scrollIntoView({block: 'nearest'});
  });
  const accounts = accountPages(host, UNMATCHED, () => unclaimedOf(progress().info));
  $('person').append(person.element, list.element);
  $('loss').after(accounts.element);
  $('review').append(Object.assign(reviewButton(host, () => Boolean(progress().domains)), {hidden: false}));
  const readRecent = recentIn($('recent'), host, () => details.choices?.roles ?? [], lastRemoval => {
    details.lastRemoval = lastRemoval;
    onRead();
  });
  const readPeople = peopleReader(host.signal, (people, version) => {
    const roles = details.choices?.roles ?? [];
    details.listed = version;
    details.people = people;
    details.withoutRole = roles.length > 0 ? people?.filter(({lacksRole}) => lacksRole).length : undefined;
    list.show(people, roles);
    onRead();
  });
  const readMisses = keepLoaded(host.signal, async () => {
    const {info} = progress(), misses = await askMisses(info);
    if (!misses) {
      seen = '';   // The next poll reads again.
      return;
    }
    details.misses = misses;
    details.lastMissed = info.sign_ins.last_missed;
    onRead();
  });
  return (/** @type {string} */ open) => {
    const {info, hasArrived, delivery, domains, report} = progress();
    const version = versionOf(info, details);
    const {last_found: found, last_missed: missed} = info.sign_ins;
    const key = [version, hasArrived, asksForSignIn(info), lacksEvidence(info), hasWrongKeys(info), missed, found >= missed,
      delivery?.oldest_waiting, domains && verifiedNames(domains), report?.received, report?.unconfirmed_since].join();
    $('recent').hidden = open !== 'people' || info.live === false;
    readRecent([open, version, delivery?.oldest_waiting].join());
    list.element.hidden = !details.choices;
    if (details.choices && (open === 'people' || open === 'end' && hasArrived))
      readPeople(info, version);
    if (key === seen)
      return;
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
  const editor = domainEditor({...host, mayChange: true, reload: link.reload,
    ifTaken: () => ['It may be another account of your company. Please contact ', link.contact(), '.']});
  /** @param {Progress} progress */
  function show({domains}) {
    if (!domains)
      return;
    if (!editor.element.isConnected)
      $('domains').append(editor.element);
    editor.show(domains);
    update($('no-login'), [verifiedNames(domains), details.listed], () => [...loginsInWords(host.directory, domains, details.people, true),
      !link.mayMap && make('p', {class: 'quiet'}, `People outside your verified domains get no new login. Ask ${link.vendor} for the names.`)]);
  }
  return {show, suggest: editor.suggest};
}

/** Builds the sections. @param {import('./file/preview.js').Host} host @param {Link} link @param {() => Progress} progress */
export function setupPath(host, link, progress) {
  /** @type {Details} */
  const details = {misses: NO_MISSES};
  const steps = stepper(show);
  const reloadRoles = link.mayMap ? buildRoles(host, details, show) : undefined;
  const refresh = link.mayMap ? buildPeople(host, progress, details, show) : undefined;
  const domains = buildDomains(host, details, link);
  const file = fileStep(host, progress, show);
  const showRemoval = removalIn($('removal'), host.signal, progress, link.mayMap);
  if (!link.mayMap)
    $('person').append(make('p', null, `To see names and give roles, ask ${link.vendor} for a link that allows it.`));

  function show() {
    if (host.signal.aborted)
      return;
    const now = progress();
    if (now.declared?.length)
      details.attributes ??= attributesIn($('attributes'), host, link, progress, show);
    const sections = sectionsOf(now, details, link);
    showResults(now, details, link);
    showEnding(now, details, link);
    placeLists(now.info);
    showReport(now, details);
    domains.show(now);
    file.show(isRunning(now.info));
    // Whoever has sent a file before most likely returns to send the next one.
    const open = steps.show(sections, sections.filter(isDue)[0].id, now.choseFile && now.source?.type === 'file' ? 'file' : undefined);
    showActions(open, now, details, link);
    file.showActions(open === 'file');
    refresh?.(open);
    showRemoval(open === 'end');
    details.attributes?.show();
    if (open === 'domains' && link.mayMap)
      domains.suggest(now.info);
  }

  /** @param {string} id */
  const open = id => host.signal.aborted || steps.open(progress().choseFile && ['connect', 'arrive'].includes(id) ? 'file' : id);
  async function afterGoingLive() {
    await Promise.all([link.reload(), reloadRoles?.()]);
    open(isRunning(progress().info) ? 'people' : 'end');
  }
  $('preview').onclick = () => open('people');
  $('change-roles').onclick = () => open('roles');
  $('go-live').onclick = () => goLive(host, afterGoingLive,
    {warning: riskInWords(progress().risk), needsDomains: Boolean(progress().domains), provider: progress().provider});
  return {show, open, discardFile: file.discard};
}
