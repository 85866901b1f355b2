// The managers' part of the step "Send these attributes": the ways to find a manager, and who has none.

import { ask } from '../../parts/api.js';
import {
  badge,
  button,
  count,
  counted,
  fold,
  later,
  make,
  named,
  setText,
  update,
} from '../../parts/page.js';
import { reuseInWords, shortened } from './profiles.js';
import { isReusable, MANAGER_BY, proposalOf } from './survey.js';

/**
 * @typedef {import('./survey.js').Assessment} Assessment
 * @typedef {import('./survey.js').Choice} Choice
 * @typedef {import('./survey.js').Person} Person
 */

const SHOWN_FIRST = 5,
  SHOWN_MORE = 25;
const CHECK_NAME =
  'Check the manager’s name, because a small employee number can equal another person’s SCIM ID.';

/** A profile has no name. @param {string} directory @param {Person} person */
const nameOf = (directory, { id }) =>
  later(async () => {
    const user = (await ask(`/directories/${directory}/access?id=${id}`)).body?.user;
    return shortened(user?.name || user?.userName || `Person ${id}`);
  });

/** Returns a person by whom to check a choice. As far as possible, all choices show the same one. @param {Assessment} assessment @param {string} by */
export const exampleOf = ({ conflict, survey }, by) =>
  conflict?.person.managers[by]
    ? conflict.person
    : survey.people.find(({ managers }) => managers[by]);

/** @param {string} directory @param {Person} person @param {string} by @param {boolean} isInUse */
export function exampleInWords(directory, person, by, isInUse) {
  const { name, userName, email } = person.managers[by];
  return [
    nameOf(directory, person),
    isInUse ? ' reports to ' : ' would report to ',
    make('b', null, named(shortened(name || userName || ''))),
    ...(email ? [' (', named(shortened(email)), ')'] : []),
    '.',
  ];
}

/** @param {string} directory @param {Assessment} assessment @param {Choice} choice @param {(by: string) => unknown} choose */
function choiceItem(directory, assessment, choice, choose) {
  const { by, found } = choice,
    { inUse, sent, findsManagers } = assessment;
  const isInUse = choice === inUse,
    isProposed = choice === proposalOf(assessment),
    person = exampleOf(assessment, by);
  const mark = isInUse
    ? badge('In use', findsManagers ? 'good' : 'warn')
    : isProposed && badge('Recommended', 'good');
  return make(
    'li',
    { class: (isProposed || (isInUse && findsManagers)) && 'preferred' },
    make(
      'div',
      null,
      make(
        'span',
        null,
        make('b', null, `By ${MANAGER_BY[by]}`),
        ' ',
        make('small', null, `${count(found)} of ${count(sent)} found`),
      ),
      mark ||
        button('Use this', () => choose(by), {
          class: 'small',
          'aria-label': `Use this: by ${MANAGER_BY[by]}`,
        }),
    ),
    person && make('p', null, ...exampleInWords(directory, person, by, isInUse)),
    person &&
      choice === assessment.unlikely &&
      make('p', { class: 'caution' }, 'Your provider normally sends no SCIM IDs.'),
    person && choice === assessment.unproven && make('p', { class: 'caution' }, CHECK_NAME),
    isReusable(by) && make('p', { class: found > 0 ? 'caution' : 'quiet' }, reuseInWords(by)),
  );
}

/** @param {string} directory @param {Assessment} assessment @param {boolean} asks */
function adviceOf(directory, assessment, asks) {
  const { conflict, findsManagers, inUse } = assessment;
  if (conflict && asks)
    return make(
      'p',
      { class: !findsManagers && 'marked' },
      make('b', null, 'Who is the manager of ', nameOf(directory, conflict.person), '?'),
      ' Your provider sent “',
      named(shortened(conflict.person.sent ?? '')),
      '”, which fits different people. Choose by the name, not by the count.',
    );
  if (!inUse.by && assessment.choices[0].found > 0)
    return make(
      'p',
      { class: 'marked' },
      'The external IDs have changed, so nobody has a manager until you choose again. Check the names first.',
    );
  if (proposalOf(assessment) || findsManagers) return false;
  if (assessment.isUndecided)
    return make('p', { class: 'marked' }, 'Choose a way below only if it shows the right manager.');
  return make(
    'p',
    { class: 'marked' },
    inUse.found === 0 && 'No manager was found. ',
    'Provision the managers too. The value that names a manager must belong to only one person.',
  );
}

/** Returns the fold that lists who has no manager. @param {string} directory */
function lackList(directory) {
  const summary = make('summary'),
    list = make('ul', { class: 'plain' }),
    more = make('button', { type: 'button', class: 'small' }, 'Show more');
  const element = make('details', { class: 'lacking' }, summary, list, more);
  let limit = SHOWN_FIRST,
    wasOpened = false;

  /** @param {Assessment} assessment */
  function show(assessment) {
    const { withoutManager, inUse, sent } = assessment,
      shown = withoutManager.slice(0, limit);
    element.hidden = shown.length === 0;
    // Once the choice finds some managers, the missing ones are the next thing to mend.
    if (!wasOpened && inUse.found > 0 && inUse.found < sent) element.open = wasOpened = true;
    setText(summary, `${counted(withoutManager.length, 'person has', 'people have')} no manager`);
    update(list, shown, () =>
      shown.map((person) =>
        make(
          'li',
          null,
          nameOf(directory, person),
          ' ',
          make(
            'small',
            null,
            ...(person.sent
              ? ['“', named(shortened(person.sent)), '” was not found']
              : ['none was sent']),
          ),
        ),
      ),
    );
    more.hidden = withoutManager.length <= limit;
    more.onclick = () => {
      limit += SHOWN_MORE;
      show(assessment);
      if (more.hidden) summary.focus({ preventScroll: true });
    };
  }
  return { element, show };
}

/** @param {string} directory @param {(by: string) => unknown} choose */
export function managerChoices(directory, choose) {
  const advice = make('div'),
    lacking = lackList(directory);
  const prominent = make('ul', { class: 'plain ways', 'aria-label': 'Ways to find a manager' }),
    others = make('ul', { class: 'plain ways' });
  const element = make(
    'div',
    { class: 'managers', tabindex: -1, hidden: true },
    advice,
    prominent,
    lacking.element,
    fold('Other ways to find a manager', others),
  );
  /** The choice that the visitor has made on this page. */
  let answer = '';

  /** @param {string} by */
  function answerWith(by) {
    answer = by;
    choose(by);
  }

  /** @param {Assessment} [assessment] */
  function show(assessment) {
    element.hidden = !assessment?.sent;
    if (!assessment?.sent) return;
    const { choices, inUse, recommended, sent } = assessment,
      hadFocus = element.contains(document.activeElement);
    const isAnswered = answer === inUse.by && assessment.findsManagers,
      asks = Boolean(assessment.conflict) && !recommended && !isAnswered;
    const showsAll = asks || (assessment.isUndecided && !isAnswered);
    const isProminent = (/** @type {Choice} */ choice) =>
      choice.found > 0 && (showsAll || choice === inUse || choice === recommended);
    const items = (/** @type {boolean} */ wanted) =>
      choices
        .filter((choice) => isProminent(choice) === wanted)
        .map((choice) => choiceItem(directory, assessment, choice, answerWith));
    const key = [
      choices,
      inUse.by,
      recommended?.by,
      assessment.unlikely?.by,
      assessment.unproven?.by,
      sent,
      asks,
      showsAll,
      choices.map(({ by }) => exampleOf(assessment, by)),
    ];
    update(advice, key, () => [adviceOf(directory, assessment, asks)]);
    update(prominent, key, () => items(true));
    update(others, key, () => items(false));
    lacking.show(assessment);
    if (hadFocus && !element.contains(document.activeElement))
      element.focus({ preventScroll: true });
  }
  return { element, show };
}
