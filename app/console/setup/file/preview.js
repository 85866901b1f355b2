// The preview of one chosen file, with the choices that decide how it is read. Each change of a choice repeats it.

import {mayRetry, sleep} from '../../parts/api.js';
import {columnChoices, inPageWords, settingChoices} from './columns.js';
import {button, counted, doubtInWords, fill, make, named, setText, update} from '../../parts/page.js';
import {doubtOf, lastDayInWords, planLists, remarksOf, totalsOf} from './plan.js';
import {identityQuestions, statusQuestions} from './questions.js';
import {askPreview} from './upload.js';

/**
 * @typedef {import('../../parts/api.js').Answer} Answer
 * @typedef {import('./plan.js').Plan} Plan
 * @typedef {import('../../directory/source.js').Host & {remedyForIds: () => import('../../parts/page.js').Child[]}} Host
 */

/** Arrow keys change a choice several times in a row, and one preview serves them all. */
const PAUSE_MS = 300;
const SETTINGS = ['columns', 'dates', 'encoding', 'statuses'];

/** Says why a file was refused. @param {Host} host @param {Answer} answer @returns {import('../../parts/page.js').Child[]} */
export function refusalInWords(host, answer) {
  const {status, body: {reason, detail}} = answer;
  if (reason === 'other_ids')
    return [make('div', null, make('p', null, make('b', null, 'The IDs in this file do not fit the people who are here.'), ' ', inPageWords(detail)),
      make('p', null, ...host.remedyForIds()))];
  if (status === 413)
    return ['This file is too large for the server, or for a proxy on the way. Export fewer columns, or ask support.'];
  if (status === 414)
    return ['There are too many choices for one request. Choose the file again, and answer fewer questions at a time.'];
  if (status === 501)
    return ['Files cannot be received at the moment. Try again later, or ask support.'];
  if (status === 429 && reason !== 'frozen')
    return ['Another file is still being read. Please try again in a minute.'];
  return [[400, 409, 422].includes(status) && detail ? inPageWords(detail) : host.explain(answer)];
}

/** Keeps the control that has the focus at its place on the screen, although the parts above it change. @param {() => void} change */
function withoutJump(change) {
  const focused = document.activeElement, top = focused?.getBoundingClientRect().top ?? 0;
  change();
  if (focused?.matches('select, input') && focused.getClientRects().length > 0 && top >= 0 && top < innerHeight)
    scrollBy(0, focused.getBoundingClientRect().top - top);
}

/**
 * @param {Host} host @param {import('./dropzone.js').Chosen} file
 * @param {Record<string, string>} stored are the settings of the last confirmed file.
 * @param {{browse: () => void, discard: () => void, onChange: () => void}} step `onChange` is called when `plan` may have changed.
 */
export function previewOf(host, file, stored, {browse, discard, onChange}) {
  /** The answer for the present choices. @type {Answer | undefined} */
  let answer;
  let version = 0, isAsking = false, isClosed = false, agreedPlan = '';

  const lists = planLists(), questions = identityQuestions(repeat), statuses = statusQuestions(stored.statuses ?? '', repeat);
  const columns = columnChoices(stored.columns, () => {
    questions.forget();
    repeat();
  });
  const settings = settingChoices(stored, name => {
    if (name === 'encoding')
      [columns, questions].forEach(part => part.forget());
    repeat();
  });
  const title = make('h3', {tabindex: -1}, named(file.name)), state = make('small', {role: 'status'});
  const problem = make('div', {class: 'notice', role: 'alert'}), totals = make('ul', {class: 'figures', 'aria-label': 'Totals'});
  const cautions = make('div'), remarks = make('div'), agrees = make('input', {type: 'checkbox'});
  const consent = make('label', {class: 'marked consent'}, agrees, make('span', null, 'This file is complete and current'));
  const body = make('div', {hidden: true}, totals, cautions, lists.leavers, questions.element, statuses.element, remarks, lists.others,
    settings.element, columns.element, consent);
  const element = make('div', {id: 'plan'},
    make('div', {class: 'chosen'}, make('div', null, title, state),
      make('span', {class: 'actions'}, button('Choose another file', browse, {class: 'small'}), button('Cancel', discard, {class: 'small'}))),
    problem, body);

  /** @returns {Plan | undefined} */
  const plan = () => answer?.ok ? answer.body : undefined;

  /** @param {Answer} refusal */
  function showRefusal(refusal) {
    const isBesideChoice = refusal.status === 422 && SETTINGS.includes(refusal.body.setting);
    fill(problem, ...isBesideChoice ? ['This file cannot be read yet. Look at the marked choice below.'] : refusalInWords(host, refusal),
      mayRetry(refusal) && button('Try again', () => {
        title.focus();
        repeat();
      }, {class: 'small'}));
  }

  /** @param {Answer} newest */
  function show(newest) {
    const shown = plan(), {setting, detail} = newest.body;
    const messageFor = (/** @type {string} */ name) => newest.status === 422 && setting === name ? inPageWords(detail) : '';
    setText(state, shown ? `${counted(shown.rows, 'row')}. This is a preview.` : 'It cannot be applied yet.');
    if (!shown)
      showRefusal(newest);
    fill(totals, ...shown ? totalsOf(shown) : []);
    update(cautions, [shown?.doubts, shown?.next_end], () => shown ? [...shown.doubts.map(doubtOf).map(doubtInWords), lastDayInWords(shown)] : []);
    fill(remarks, ...shown ? remarksOf(shown) : []);
    lists.show(shown);
    questions.show(shown);
    statuses.show(shown, messageFor('statuses'));
    settings.show(newest.body, messageFor);
    columns.show(newest.body, messageFor('columns'));
    columns.element.open ||= newest.body.reason === 'other_ids';
    consent.hidden = !shown?.doubts.length;
    if (shown?.plan !== agreedPlan)   // The box was ticked for other changes.
      agrees.checked = false;
    agreedPlan = shown?.plan ?? '';
    body.hidden &&= !shown && !setting && !newest.body.columns?.length;
  }

  /** A directory reads one file at a time, so a newer choice waits for the request that is under way. */
  async function repeat() {
    version++;
    answer = undefined;
    element.classList.add('busy');
    setText(state, 'Reading the file …');
    onChange();
    if (isAsking)
      return;
    isAsking = true;
    while (!answer && !isClosed && !host.signal.aborted) {
      await sleep(body.hidden ? 0 : PAUSE_MS);
      const own = version, isWanted = () => own === version && !isClosed && !host.signal.aborted;
      const newest = await askPreview({
        directory: host.directory, content: file.content, isWanted,
        query: {...settings.query(), ...columns.query(), ...statuses.query(), ...questions.query()},
        onWait: () => setText(state, 'Waiting for its turn …'),
      });
      if (!isWanted())
        continue;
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
    element, title, file, plan, repeat,
    /** Returns the box that must still be ticked, if there is one. */
    missingConsent: () => !consent.hidden && !agrees.checked && agrees,
    /** Returns the query that confirms the plan. @param {Plan} shown */
    confirmation: shown => ({...shown.settings, ...questions.query(), confirm: shown.plan}),
    close() {
      isClosed = true;
      element.remove();
    },
  };
}
