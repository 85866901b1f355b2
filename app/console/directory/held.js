// The people whose changes a nightly file has held, with the decisions that need no file. The console and the set-up page share this.

import { ask } from '../parts/api.js';
import { inWords, quoted } from './roles/catalogue.js';
import { button, count, counted, fold, make, named, toast, update } from '../parts/page.js';
import { reviewRemovals, sourcePath } from './source.js';

/**
 * @typedef {import('./source.js').Source} Source
 * @typedef {{id: string, userName?: string, displayName: string}} Person
 * @typedef {Record<'users' | 'groups' | 'returns' | 'questions' | 'transfers', Person[] | undefined> & {memberships: {member: Person}[]}} Lists
 * @typedef {import('./source.js').Host & {write?: (call: import('../parts/api.js').Call) => Promise<import('../parts/api.js').Answer>}} Host
 *   `write` sends a request that changes a user, on a page that may.
 */

/** The drop zone below must stay in sight, so further names are folded. */
const NAMED = 3,
  RETURNS_SHOWN = 2;
const REACTIVATION = {
  schemas: ['urn:ietf:params:scim:api:messages:2.0:PatchOp'],
  Operations: [{ op: 'replace', path: 'active', value: true }],
};

/** @param {Person} person */
const nameOf = ({ id, userName, displayName }) => displayName || userName || `ID ${id}`;
/** @param {Person} person @param {...import('../parts/page.js').Child} more */
const itemOf = (person, ...more) =>
  make(
    'li',
    null,
    make(
      'span',
      null,
      named(nameOf(person)),
      ' ',
      person.userName && make('small', null, named(person.userName)),
    ),
    ...more,
  );
/** @param {HTMLElement[]} items */
const listOf = (items) => make('ul', { class: 'plain people' }, ...items);

/** @param {Person[]} people @param {number} total */
function namesOf(people, total) {
  const names = people.slice(0, NAMED).map((person) => `\u2068${nameOf(person)}\u2069`);
  return inWords(
    total > names.length ? [...names, counted(total - names.length, 'other')] : names,
    NAMED + 1,
  );
}

/** @param {Host} host @param {Person} person */
function returnButton(host, person) {
  const { directory, write } = host;
  return (
    write &&
    button(
      'Give access',
      async (event) => {
        if (event.detail > 1)
          // The next person's button may have taken this one's place.
          return;
        const answer = await write({
          path: `/directories/${directory}/scim/v2/Users/${person.id}`,
          method: 'PATCH',
          body: REACTIVATION,
        });
        toast(
          answer.ok
            ? `${quoted(nameOf(person))} has access again. Groups and other details follow with the next file.`
            : host.explain(answer),
        );
        host.reload();
      },
      { class: 'small', 'aria-label': `Give access to ${nameOf(person)}` },
    )
  );
}

/** @param {Host} host @param {Source} source @param {Person[]} users */
function removalsOf(host, source, users) {
  const total = source.held?.users ?? 0;
  return (
    total > 0 &&
    make(
      'div',
      { class: 'removals' },
      make('p', null, make('b', null, 'Missing, but still active: '), `${namesOf(users, total)}.`),
      button('Review removals', () => reviewRemovals(host, source), { class: 'small' }),
    )
  );
}

/** @param {Host} host @param {Person[]} people @param {boolean} isUnfolded */
function returnsOf(host, people, isUnfolded) {
  const items = people.map((person) => itemOf(person, returnButton(host, person))),
    rest = items.splice(RETURNS_SHOWN);
  return (
    items.length > 0 &&
    make(
      'div',
      null,
      make('p', null, make('b', null, 'Had left, but active in the file:')),
      listOf(items),
      rest.length > 0 &&
        Object.assign(fold(`${count(rest.length)} more`, listOf(rest)), {
          className: 'returns',
          open: isUnfolded,
        }),
    )
  );
}

/** @param {Host} host @param {string} title @param {Person[]} people */
const undecidedOf = ({ isForCustomer }, title, people) =>
  people.length > 0 &&
  make(
    'div',
    null,
    make(
      'p',
      null,
      make('b', null, `${title}: `),
      `${namesOf(people, people.length)}. ${isForCustomer ? 'Choose' : 'The customer must choose'} the file to decide.`,
    ),
    people.length > NAMED &&
      fold(`All ${count(people.length)}`, listOf(people.map((person) => itemOf(person)))),
  );

/** Returns an element that names who waits, and a function that shows a source in it. @param {Host} host */
export function heldChanges(host) {
  const element = make('section', {
    class: 'held',
    'aria-label': 'Who waits',
    tabindex: -1,
    hidden: true,
  });
  let seen = '';

  /** @param {Source} source @param {import('./source.js').Held} held @param {Lists} lists */
  function render(
    source,
    held,
    { users = [], groups = [], memberships, returns = [], questions = [], transfers = [] },
  ) {
    const hadFocus = element.contains(document.activeElement),
      isUnfolded = Boolean(element.querySelector('.returns[open]'));
    // The memberships of missing people end with their removal, and so do the groups that only they are in.
    const members = new Map(memberships.map(({ member }) => [member.id, member]));
    users.forEach(({ id }) => members.delete(id));
    update(
      element,
      [held, users, groups, [...members.keys()], returns, questions, transfers],
      () => [
        removalsOf(host, source, users),
        returnsOf(host, returns, isUnfolded),
        undecidedOf(host, 'The ID has changed, or may have passed to somebody else', questions),
        undecidedOf(host, 'Leaving, or only moving to another job', transfers),
        undecidedOf(host, 'Would leave a group', [...members.values()]),
        held.users === 0 && undecidedOf(host, 'Groups that are no longer in the file', groups),
      ],
    );
    element.hidden = !element.hasChildNodes();
    if (hadFocus && !element.contains(document.activeElement))
      element.focus({ preventScroll: true });
  }

  /** @param {Source} [source] */
  async function show(source) {
    const held = source?.type === 'file' && !source.running && source.held,
      key = JSON.stringify([held, source?.run]);
    if (key === seen) return;
    seen = key;
    element.hidden ||= !held;
    if (!held) return;
    const answer = await ask(`${sourcePath(host.directory)}/held`);
    if (key !== seen) return;
    if (answer.ok) render(source, held, answer.body);
    else seen = ''; // The next poll reads again.
  }
  return { element, show };
}
