// The questions whether an ID still means the same person.
// A preview no longer lists a question that was answered. It stays here, so that the answer can be changed.

import { badge, button, count, make, named, setText, update } from '../../parts/page.js';
import { idOf } from './plan.js';

/**
 * @typedef {import('./plan.js').Plan} Plan
 * @typedef {import('./plan.js').Question} Question
 */

const SHOWN_AT_ONCE = 20;

/**
 * @param {string} name is that of the group of radio buttons.
 * @param {boolean} isChecked @param {() => void} onchange @param {...import('../../parts/page.js').Child} label
 */
const option = (name, isChecked, onchange, ...label) =>
  make(
    'label',
    null,
    make('input', { type: 'radio', name, checked: isChecked, onchange }),
    make('span', null, ...label),
  );

/** On a phone, an email is best broken before its domain. @param {string} email */
const emailOf = (email) =>
  make('bdi', null, ...email.split(/(?=@)/).flatMap((part) => [part, make('wbr')]));

/** @param {string} title @param {{name: string | null, email: string | null}} person @param {import('../../parts/page.js').Child} [mark] */
const personOf = (title, { name, email }, mark) =>
  make(
    'div',
    { class: 'person' },
    make('small', null, title),
    make('div', null, make('b', null, named(name ?? 'No name')), mark),
    emailOf(email ?? 'No email'),
  );

/** Returns the questions about ids that may have passed to another person. @param {() => void} onChange */
export function identityQuestions(onChange) {
  /** @type {Map<string, Question>} */
  const questions = new Map();
  /** @type {Map<string, 'same' | 'other'>} */
  const answers = new Map();
  let most = SHOWN_AT_ONCE;
  const list = make('div'),
    more = button('', showMore, { class: 'small' });
  const element = make(
    'div',
    { class: 'part', id: 'questions' },
    make('h3', null, 'Is this the same person?'),
    make(
      'p',
      { class: 'quiet' },
      'An ID may have passed to somebody else. Without an answer, its account stays as it is.',
    ),
    list,
    more,
  );

  /** @param {Question} question @param {number} index */
  function questionOf(question, index) {
    const { externalId: id, user, starts_later: startsLater } = question;
    const created = `A new account is created${startsLater ? ' once the start date has come' : ''}.`;
    /** @param {'same' | 'other'} value @param {string} title @param {string} effect */
    const answer = (value, title, effect) =>
      option(
        `question-${index}`,
        answers.get(id) === value,
        () => {
          answers.set(id, value);
          onChange();
        },
        title,
        ' ',
        make('small', null, effect),
      );
    return make(
      'fieldset',
      { class: 'question' },
      make('legend', null, 'ID ', named(idOf(id))),
      make(
        'div',
        { class: 'pair' },
        personOf('Until now', user, !user.active && badge('has left')),
        personOf('In this file', question),
      ),
      user.ends &&
        user.active &&
        make(
          'p',
          null,
          make(
            'b',
            null,
            'The file also says that ',
            named(user.name ?? 'the earlier person'),
            ' has left.',
          ),
          ' That account keeps its access until you answer.',
        ),
      make(
        'div',
        { class: 'answers' },
        answer(
          'same',
          'The same person',
          user.active
            ? 'The account gets the new details.'
            : 'The account is active again, with the new details.',
        ),
        answer(
          'other',
          'Another person',
          user.active ? `The old account loses access. ${created}` : created,
        ),
      ),
    );
  }

  function render() {
    const shown = [...questions.values()].slice(0, most);
    element.hidden = shown.length === 0;
    update(list, shown, () => shown.map(questionOf));
    more.hidden = shown.length === questions.size;
    setText(more, `Show more questions (${count(questions.size - shown.length)})`);
  }

  function showMore() {
    most += SHOWN_AT_ONCE;
    render();
    list.children[most - SHOWN_AT_ONCE]?.querySelector('input')?.focus();
  }

  /** @param {Plan} [plan] */
  function show(plan) {
    const asked = new Map(plan?.lists.questions.map((question) => [question.externalId, question]));
    for (const id of questions.keys()) if (!asked.has(id) && !answers.has(id)) questions.delete(id);
    asked.forEach((question, id) => questions.set(id, question));
    render();
  }

  /** Other columns may put other people under these ids, so their answers must not carry over. */
  function forget() {
    answers.clear();
    delete list.dataset.key;
  }

  function query() {
    const ids = (/** @type {string} */ wanted) =>
      [...answers]
        .filter(([, answer]) => answer === wanted)
        .map(([id]) => id)
        .join();
    return Object.fromEntries(
      ['same', 'other'].map((answer) => [answer, ids(answer)]).filter(([, list]) => list),
    );
  }
  return { element, show, forget, query };
}
