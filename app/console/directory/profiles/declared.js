// The set-up page's optional step "Send these attributes", and what the last step and its dialog say about it.
// survey.js makes the decisions.

import { ask } from '../../parts/api.js';
import { managerChoices } from './managers.js';
import {
  badge,
  count,
  counted,
  doubtInWords,
  fill,
  fold,
  make,
  named,
  setText,
  toast,
  update,
} from '../../parts/page.js';
import { askDeclared, askSurvey, isManager, reuseInWords, shortened } from './profiles.js';
import { providerNamed } from '../providers.js';
import { canSend, cautionsFor, instructionsFor } from './sending.js';
import {
  assess,
  isAtLeastHalf,
  isReusable,
  MANAGER_BY,
  managerByOf,
  proposalOf,
} from './survey.js';

/**
 * @typedef {import('./profiles.js').Declared} Declared
 * @typedef {import('../providers.js').Provider} Provider
 * @typedef {import('./survey.js').Assessment} Assessment
 * @typedef {import('./survey.js').Survey} Survey
 * @typedef {import('../../setup/progress.js').Link} Link
 * @typedef {import('../roles/mappings.js').Host} Host
 * @typedef {{kind: 'good' | 'warn' | 'idle', label: string, text: string, example?: string}} State is that of an attribute's row.
 */

/** After a reading, the page rests for this multiple of the time that it took. */
const REST = 5;
const UNREADABLE = 'The attributes cannot be checked at the moment.',
  READING = 'Checking the attributes …';
const SEE_STEP = 'See the step “Send these attributes”.';

/** @param {number} part @param {Survey} survey */
const shareInWords = (part, { people }) =>
  `${count(part)} of ${counted(people.length, 'person', 'people')}`;

// --- what is missing ---

/** Returns a finding and its sequel, or nothing if the step is done. @param {Assessment} assessment @param {Declared[]} declared */
function doubtOf(assessment, declared) {
  const { survey, withoutManager, findsManagers, isDone } = assessment,
    proposal = proposalOf(assessment);
  if (isDone) return [];
  if (survey.people.length === 0) return ['No attributes have arrived.', SEE_STEP];
  const managers = assessment.isSuspect
    ? 'People may have the wrong manager.'
    : `${shareInWords(withoutManager.length, survey)} ${withoutManager.length === 1 ? 'has' : 'have'} no manager.`;
  const rare = declared.filter(
    (_, i) => !isAtLeastHalf(survey.received[i].people, survey.people.length),
  );
  const labels = rare
    .filter((attribute) => !isManager(attribute))
    .map(({ label }) => `“\u2068${label}\u2069”`);
  const findings = [
    (!findsManagers || rare.some(isManager)) && managers,
    labels.length > 0 &&
      `Most people lack ${labels.length === 1 ? 'the attribute' : 'the attributes'} ${new Intl.ListFormat('en').format(labels)}.`,
  ];
  const sequels = [
    proposal && `By ${MANAGER_BY[proposal.by]}, ${count(proposal.found)} would have a manager.`,
    proposal && isReusable(proposal.by) && reuseInWords(proposal.by),
    SEE_STEP,
  ];
  return [findings, sequels].map((texts) => texts.filter(Boolean).join(' '));
}

/**
 * Returns an element for the dialog of going live, which says what is missing once `reading` has ended.
 * @param {any} info @param {Provider} [provider]
 */
export function attributesNotice(info, provider = providerNamed(info.provider)) {
  const element = make('div', { 'aria-live': 'polite' });
  const isWanted = () => element.closest('dialog')?.open ?? true; // The reading begins before the dialog opens.
  async function read() {
    const declared = await askDeclared(info.name);
    if (declared?.length === 0) return;
    fill(element, doubtInWords([READING]));
    const survey = declared && (await askSurvey(info, declared, isWanted));
    fill(
      element,
      doubtInWords(
        survey
          ? doubtOf(assess(survey, managerByOf(info), provider?.sendsScimIds), declared)
          : [UNREADABLE],
      ),
    );
  }
  return { element, reading: read() };
}

// --- the rows ---

/** @param {Assessment} assessment @returns {State} */
function managersState({ survey, sent, inUse, recommended, conflict, isUndecided, findsManagers }) {
  const text = `Received for ${shareInWords(sent, survey)}, and found for ${inUse.found === 0 ? 'none' : count(inUse.found)}.`;
  if (recommended ? recommended !== inUse : (conflict || isUndecided) && !findsManagers)
    return { kind: 'warn', label: 'Needs your choice', text };
  if (!findsManagers)
    return { kind: 'warn', label: inUse.found === 0 ? 'Not found' : 'Too few found', text };
  if (!isAtLeastHalf(sent, survey.people.length)) return { kind: 'warn', label: 'Too few', text };
  return { kind: 'good', label: inUse.found < sent ? 'Partly found' : 'Found', text };
}

/** @param {Declared} attribute @param {number} index @param {Assessment} [assessment] @param {Provider} [provider] @returns {State} */
function stateOf(attribute, index, assessment, provider) {
  const { people = 0, example } = assessment?.survey.received[index] ?? {};
  if (people === 0 && !canSend(attribute, provider))
    return {
      kind: 'idle',
      label: 'Not available',
      text: provider?.isSource
        ? 'This connection cannot copy it.'
        : `${provider?.name} cannot send it.`,
    };
  if (!assessment) return { kind: 'idle', label: 'Not checked', text: '' };
  if (people === 0) return { kind: 'warn', label: 'Not received yet', text: '' };
  if (isManager(attribute)) return managersState(assessment);
  const isEnough = isAtLeastHalf(people, assessment.survey.people.length);
  return {
    kind: isEnough ? 'good' : 'warn',
    label: isEnough ? 'Received' : 'Too few',
    text: `Received for ${shareInWords(people, assessment.survey)}`,
    example,
  };
}

/** @param {Declared[]} declared @param {number} index @param {HTMLElement} managers */
function attributeRow(declared, index, managers) {
  const attribute = declared[index],
    result = make('div', { role: 'status' }),
    steps = make('div'),
    how = fold('How to send it', steps);
  const element = make('li', null, result, isManager(attribute) && managers, how);

  /** @param {Assessment} [assessment] @param {Provider} [provider] */
  function show(assessment, provider) {
    const state = stateOf(attribute, index, assessment, provider),
      { kind, label, text, example } = state;
    element.dataset.state = kind;
    update(result, state, () => [
      make('h3', null, named(attribute.label)),
      badge(label, kind),
      text &&
        make(
          'p',
          { class: 'quiet' },
          text,
          ...(example ? [', such as “', named(shortened(example)), '”.'] : []),
        ),
    ]);
    how.hidden = !canSend(attribute, provider);
    update(steps, provider?.id ?? '', () =>
      how.hidden ? [] : instructionsFor(attribute, declared, provider),
    );
  }
  return { element, show };
}

// --- the step ---

/** Keeps a survey of the directory. @param {AbortSignal} signal @param {Declared[]} declared @param {() => void} onRead */
function surveyReader(signal, declared, onRead) {
  /** It is null after a failure. @type {Survey | null | undefined} */
  let survey;
  /** @type {{of: string, assessment: Assessment} | undefined} */
  let last;
  let version = '',
    restUntil = 0;
  const versionOf = (/** @type {any} */ info) =>
    [info.modified, info.active_users, info.unclaimed_users, info.match].join();

  /** @param {any} info */
  async function read(info) {
    const began = Date.now();
    if (versionOf(info) === version || began < restUntil) return;
    restUntil = Infinity;
    survey = await askSurvey(info, declared, () => !signal.aborted);
    [version, last] = [survey ? versionOf(info) : '', undefined];
    onRead();
    restUntil = Date.now() + REST * (Date.now() - began);
  }

  /** @param {{info: any, provider?: Provider}} progress */
  function assessed({ info, provider }) {
    const of = `${managerByOf(info)} ${provider?.id}`;
    if (survey && last?.of !== of)
      last = { of, assessment: assess(survey, managerByOf(info), provider?.sendsScimIds) };
    return last?.assessment;
  }
  return {
    read,
    assessed,
    hasFailed: () => survey === null,
    isUpToDate: (/** @type {any} */ info) => versionOf(info) === version,
  };
}

/**
 * @param {HTMLElement} section @param {Host} host @param {Link} link
 * @param {() => import('../../setup/progress.js').Progress} progress @param {() => void} onRead
 */
export function attributesIn(section, host, link, progress, onRead) {
  const { declared = [] } = progress(),
    reader = surveyReader(host.signal, declared, onRead),
    assessed = () => reader.assessed(progress());
  const managers = managerChoices(host.directory, choose),
    rows = declared.map((_, index) => attributeRow(declared, index, managers.element));
  const trouble = make('p', { class: 'quiet' }),
    cautions = make('ul', { class: 'plain cautions quiet' });
  section.append(
    trouble,
    make('ul', { class: 'plain rows' }, ...rows.map(({ element }) => element)),
    cautions,
  );

  /** @param {string} by */
  async function choose(by) {
    const answer = await ask(`/directories/${host.directory}`, {
      method: 'PATCH',
      body: { manager_by: by },
    });
    toast(answer.ok ? `Managers are now found by their ${MANAGER_BY[by]}.` : host.explain(answer));
    await link.reload();
  }

  /** Says why the step is not ticked, if it is not. */
  function doubt() {
    const assessment = assessed();
    if (!link.mayMap)
      return [
        'The attributes are not checked.',
        `To see what has arrived, ask ${link.vendor} for a link that allows it.`,
      ];
    return assessment ? doubtOf(assessment, declared) : [reader.hasFailed() ? UNREADABLE : READING];
  }

  /** Returns the choice that the main button should apply. */
  function proposal() {
    const assessment = assessed();
    return assessment && proposalOf(assessment)?.by;
  }

  function show() {
    const { info, provider } = progress(),
      assessment = assessed();
    setText(trouble, assessment ? '' : doubt().join(' '));
    for (const row of rows) row.show(assessment, provider);
    managers.show(assessment);
    update(cautions, provider?.id ?? '', () => cautionsFor(declared, provider));
    if (link.mayMap) reader.read(info);
  }
  return {
    show,
    doubt,
    proposal,
    choose,
    isDone: () => Boolean(assessed()?.isDone),
    isUpToDate: reader.isUpToDate,
  };
}
