// The preview of one chosen file, with the choices that decide how it is read. Each change of a choice repeats it.

import { mayRetry, sleep } from '../../parts/api.js';
import { cautionsOf, roleLossOf } from './cautions.js';
import { quoted } from '../../directory/roles/catalogue.js';
import { columnChoices, columnsWith, pairsOf } from './columns.js';
import {
  button,
  counted,
  doubtInWords,
  fill,
  make,
  named,
  setText,
  update,
} from '../../parts/page.js';
import { planLists, remarksOf, totalsOf } from './plan.js';
import { identityQuestions } from './questions.js';
import { ranked } from '../../parts/ranked.js';
import { settingChoices } from './settings.js';
import { statusChoices } from './statuses.js';
import { askPreview } from './upload.js';
import { inPageWords } from '../../directory/words.js';

/**
 * @typedef {import('../../parts/api.js').Answer} Answer
 * @typedef {import('./plan.js').Plan} Plan
 * @typedef {import('../../directory/source.js').Host & {remedyForIds: () => import('../../parts/page.js').Child[]}} Host
 */

/** Arrow keys change a choice several times in a row, and one preview serves them all. */
const PAUSE_MS = 300;
const SETTINGS = ['columns', 'dates', 'encoding', 'statuses'];

/** Says why the IDs of a file were refused. @param {Host} host @param {Answer} answer @param {Record<string, string>} stored */
function otherIdsInWords(host, { body }, stored) {
  const confirmed = pairsOf(stored.columns).find(({ field }) => field === 'externalId')?.name;
  const [chosen] = columnsWith(body.columns ?? [], 'externalId');
  const isSwitch = confirmed && chosen && chosen.name !== confirmed;
  const check = !confirmed
    ? 'They came from an earlier file or provider. To use this file, '
    : isSwitch
      ? `The “Permanent ID” is now ${quoted(chosen.name)}, and the last file had ${quoted(confirmed)}. If that column is still there, ` +
        'choose it again below. Only to change the IDs for good, '
      : 'Export the file as before, or check below which column is the “Permanent ID”. Only if the IDs have changed for good, ';
  return make(
    'p',
    null,
    make('b', null, 'The IDs in this file do not fit the people who are here.'),
    ' ',
    check,
    ...host.remedyForIds(),
  );
}

/**
 * Says why a file was refused.
 * @param {Host} host @param {Answer} answer @param {Record<string, string>} stored @returns {import('../../parts/page.js').Child[]}
 */
export function refusalInWords(host, answer, stored) {
  const {
    status,
    body: { reason, detail },
  } = answer;
  if (reason === 'other_ids') return [otherIdsInWords(host, answer, stored)];
  if (status === 413)
    return [
      'This file is too large for the server, or for a proxy on the way. Export fewer columns, or ask support.',
    ];
  if (status === 414)
    return [
      'There are too many choices for one request. Choose the file again, and answer fewer questions at a time.',
    ];
  if (status === 501)
    return ['Files cannot be received at the moment. Try again later, or ask support.'];
  if (status === 429 && reason !== 'frozen')
    return ['Another file is still being read. Please try again in a minute.'];
  return [[400, 409, 422].includes(status) && detail ? inPageWords(detail) : host.explain(answer)];
}

/** Keeps the control that has the focus at its place on the screen, although the parts above it change. @param {() => void} change */
function withoutJump(change) {
  const focused = document.activeElement,
    top = focused?.getBoundingClientRect().top ?? 0;
  change();
  if (
    focused?.matches('select, input') &&
    focused.getClientRects().length > 0 &&
    top >= 0 &&
    top < innerHeight
  )
    scrollBy(0, focused.getBoundingClientRect().top - top);
}

/**
 * @param {Host} host @param {import('./dropzone.js').Chosen} file
 * @param {Record<string, string>} stored are the settings of the last confirmed file.
 * @param {{browse: () => void, discard: () => void, onChange: () => void, givers: () => import('./cautions.js').Givers | undefined}} step
 *   `onChange` is called when `plan` may have changed. `givers` returns nothing while they are not known.
 */
export function previewOf(host, file, stored, { browse, discard, onChange, givers }) {
  /** The answer for the present choices. @type {Answer | undefined} */
  let answer;
  let version = 0,
    isAsking = false,
    isClosed = false,
    agreedChanges = '';

  const lists = planLists(),
    questions = identityQuestions(repeat),
    statuses = statusChoices(stored.statuses ?? '', repeat);
  const columns = columnChoices(stored.columns, () => {
    questions.forget();
    repeat();
  });
  const settings = settingChoices(stored, (name) => {
    if (name === 'encoding') [columns, questions].forEach((part) => part.forget());
    repeat();
  });
  const title = make('h3', { tabindex: -1 }, named(file.name)),
    state = make('small', { role: 'status' });
  const problem = make('div', { class: 'notice', role: 'alert' }),
    totals = make('ul', { class: 'figures', 'aria-label': 'Totals' });
  const cautions = make('div', { id: 'cautions' }),
    remarks = make('div'),
    agrees = make('input', { type: 'checkbox' }),
    statement = make('span');
  const consent = make('label', { class: 'marked consent' }, agrees, statement);
  const body = make(
    'div',
    { hidden: true },
    totals,
    cautions,
    lists.leavers,
    questions.element,
    columns.endings,
    statuses.element,
    remarks,
    lists.others,
    settings.element,
    columns.element,
    consent,
  );
  const element = make(
    'div',
    { id: 'plan' },
    make(
      'div',
      { class: 'chosen' },
      make('div', null, title, state),
      make(
        'span',
        { class: 'actions' },
        button('Choose another file', browse, { class: 'small' }),
        button('Cancel', discard, { class: 'small' }),
      ),
    ),
    problem,
    body,
  );

  /** @returns {Plan | undefined} */
  const plan = () => (answer?.ok ? answer.body : undefined);

  /** @param {Answer} refusal */
  function showRefusal(refusal) {
    const isBesideChoice = refusal.status === 422 && SETTINGS.includes(refusal.body.setting);
    setText(
      state,
      `It cannot be applied yet.${isBesideChoice ? ' Look at the marked choice below.' : ''}`,
    );
    fill(
      problem,
      ...(isBesideChoice ? [] : refusalInWords(host, refusal, stored)),
      mayRetry(refusal) &&
        button(
          'Try again',
          () => {
            title.focus();
            repeat();
          },
          { class: 'small' },
        ),
    );
  }

  /** Shows what depends on the groups' roles too. They may be read later than the plan. */
  function showRisks() {
    if (!answer) return;
    const shown = plan(),
      loss = roleLossOf(shown, givers()),
      texts = shown ? cautionsOf(shown, loss, columns.areNew() ? stored.columns : undefined) : [];
    update(totals, [shown?.counts, shown?.rows_without_id, loss.people], () =>
      shown ? totalsOf(shown, loss.people) : [],
    );
    update(cautions, texts, () =>
      ranked(texts.map((text, rank) => ({ rank, element: doubtInWords(text) }))),
    );
    const costsRoles = loss.people + loss.byRules + loss.unchecked > 0;
    consent.hidden = !shown?.doubts.length && !costsRoles;
    setText(
      statement,
      `This file is complete and current${costsRoles ? ', and any loss of roles is intended' : ''}`,
    );
    const changes = `${shown?.plan} ${loss.people} ${loss.byRules} ${loss.unchecked}`;
    if (changes !== agreedChanges)
      // The box was ticked for other changes.
      agrees.checked = false;
    agreedChanges = changes;
  }

  /** @param {Answer} newest */
  function show(newest) {
    const shown = plan(),
      { setting, detail } = newest.body;
    const messageFor = (/** @type {string} */ name) =>
      newest.status === 422 && setting === name ? inPageWords(detail) : '';
    if (shown) setText(state, `${counted(shown.rows, 'row')}. This is a preview.`);
    else showRefusal(newest);
    showRisks();
    fill(remarks, ...(shown ? remarksOf(shown) : []));
    lists.show(shown);
    questions.show(shown);
    statuses.show(shown, messageFor('statuses'));
    settings.show(newest.body, messageFor);
    columns.show(newest.body, messageFor('columns'));
    columns.element.open ||= newest.body.reason === 'other_ids';
    body.hidden &&= !shown && !setting && !newest.body.columns?.length;
  }

  /** A directory reads one file at a time, so a newer choice waits for the request that is under way. */
  async function repeat() {
    version++;
    answer = undefined;
    element.classList.add('busy');
    setText(state, 'Reading the file …');
    onChange();
    if (isAsking) return;
    isAsking = true;
    while (!answer && !isClosed && !host.signal.aborted) {
      await sleep(body.hidden ? 0 : PAUSE_MS);
      const own = version,
        isWanted = () => own === version && !isClosed && !host.signal.aborted;
      const newest = await askPreview({
        directory: host.directory,
        content: file.content,
        isWanted,
        query: {
          ...settings.query(),
          ...columns.query(),
          ...statuses.query(),
          ...questions.query(),
        },
        onWait: () => setText(state, 'Waiting for its turn …'),
      });
      if (!isWanted() || columns.follow(newest.body)) continue;
      answer = newest;
      element.classList.remove('busy');
      withoutJump(() => {
        fill(problem);
        show(newest);
        onChange();
      });
    }
    isAsking = false;
  }

  return {
    element,
    title,
    file,
    plan,
    repeat,
    showRisks,
    /** Returns the box that must still be ticked, if there is one. */
    missingConsent: () => !consent.hidden && !agrees.checked && agrees,
    /** Returns the query that confirms the plan. @param {Plan} shown */
    confirmation: (shown) => ({ ...shown.settings, ...questions.query(), confirm: shown.plan }),
    close() {
      isClosed = true;
      element.remove();
    },
  };
}
