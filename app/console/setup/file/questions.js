// What only the administrator can say about a file: who is who, and what an unknown status means.
// A preview no longer lists what was answered. It stays here, so that the answer can be changed.

import {badge, button, count, make, named, setText, update} from '../../parts/page.js';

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
  make('label', null, make('input', {type: 'radio', name, checked: isChecked, onchange}), make('span', null, ...label));

/** On a phone, an email is best broken before its domain. @param {string} email */
const emailOf = email => make('bdi', null, ...email.split(/(?=@)/).flatMap(part => [part, make('wbr')]));

/** @param {string} title @param {{name: string | null, email: string | null}} person @param {import('../../parts/page.js').Child} [mark] */
const personOf = (title, {name, email}, mark) => make('div', {class: 'person'},
  make('small', null, title), make('div', null, make('b', null, named(name ?? 'No name')), mark), emailOf(email ?? 'No email'));

/** Returns the questions about ids that may have passed to another person. @param {() => void} onChange */
export function identityQuestions(onChange) {
  /** @type {Map<string, Question>} */
  const questions = new Map();
  /** @type {Map<string, 'same' | 'other'>} */
  const answers = new Map();
  let most = SHOWN_AT_ONCE;
  const list = make('div'), more = button('', showMore, {class: 'small'});
  const element = make('div', {class: 'part', id: 'questions'}, make('h3', null, 'Is this the same person?'),
    make('p', {class: 'quiet'}, 'An ID may have passed to somebody else. Without an answer, its account stays as it is.'),
    list, more);

  /** @param {Question} question @param {number} index */
  function questionOf(question, index) {
    const {externalId: id, user} = question;
    /** @param {'same' | 'other'} value @param {string} title @param {string} effect */
    const answer = (value, title, effect) => option(`question-${index}`, answers.get(id) === value, () => {
      answers.set(id, value);
      onChange();
    }, title, ' ', make('small', null, effect));
    return make('fieldset', {class: 'question'}, make('legend', null, 'ID ', named(id)),
      make('div', {class: 'pair'}, personOf('Until now', user, !user.active && badge('has left')), personOf('In this file', question)),
      make('div', {class: 'answers'},
        answer('same', 'The same person', user.active ? 'The account gets the new details.' : 'The account is active again, with the new details.'),
        answer('other', 'Another person', user.active ? 'The old account loses access, and a new one is created.' : 'A new account is created.')));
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
    const asked = new Map(plan?.lists.questions.map(question => [question.externalId, question]));
    for (const id of questions.keys())
      if (!asked.has(id) && !answers.has(id))
        questions.delete(id);
    asked.forEach((question, id) => questions.set(id, question));
    render();
  }

  /** Other columns may put other people under these ids, so their answers must not carry over. */
  function forget() {
    answers.clear();
    delete list.dataset.key;
  }

  function query() {
    const ids = (/** @type {string} */ wanted) => [...answers].filter(([, answer]) => answer === wanted).map(([id]) => id).join();
    return Object.fromEntries(['same', 'other'].map(answer => [answer, ids(answer)]).filter(([, list]) => list));
  }
  return {element, show, forget, query};
}

/** Returns the choices for statuses. @param {string} stored is the confirmed setting. @param {() => void} onChange */
export function statusQuestions(stored, onChange) {
  /** Each status's meaning, which is empty until it is chosen. */
  const meanings = new Map(stored.split(',').filter(Boolean).map(pair => /** @type {[string, string]} */ (pair.split('='))));
  const list = make('div'), problem = make('p', {class: 'notice', role: 'alert'});
  const element = make('div', {class: 'part', id: 'statuses'}, make('h3', null, 'What do these statuses mean?'),
    make('p', {class: 'quiet'}, 'A row with an unexplained status changes nothing. Your choices also hold for later files.'), problem, list);

  /** @param {string} status @param {number} index */
  function rowOf(status, index) {
    /** @param {string} meaning @param {string} title */
    const choice = (meaning, title) => option(`status-${index}`, meanings.get(status) === meaning, () => {
      meanings.set(status, meaning);
      onChange();
    }, title);
    const answers = /[,=]/.test(status) ? [make('small', null, 'Rename this status in the file, without “,” and “=”.')]
      : [choice('active', 'Has access'), choice('inactive', 'Has no access')];
    return make('div', {class: 'status', role: 'group', 'aria-label': `Status ${status}`}, make('b', null, named(status)), ...answers);
  }

  /** @param {Plan | undefined} plan @param {string} message says what is wrong with these choices. */
  function show(plan, message) {
    const unknown = plan?.unknown_statuses ?? [];
    for (const [status, meaning] of meanings)
      if (!meaning && !unknown.includes(status))
        meanings.delete(status);
    for (const status of unknown)
      meanings.set(status, meanings.get(status) ?? '');
    element.hidden = meanings.size === 0 && !message;
    setText(problem, message);
    update(list, [...meanings.keys()], () => [...meanings.keys()].map(rowOf));
  }

  function query() {
    const statuses = [...meanings].filter(([, meaning]) => meaning).map(pair => pair.join('=')).join();
    return statuses ? {statuses} : undefined;
  }
  return {element, show, query};
}
