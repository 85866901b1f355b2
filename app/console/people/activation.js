// Deactivating and reactivating a user. Both dialogs say what becomes of the user's groups in this directory.

import { ask } from '../parts/api.js';
import { inWords, quoted } from '../directory/roles/catalogue.js';
import { userLosses } from './consequences.js';
import { checkingNote, writeDialog } from '../parts/dialog.js';
import { patch } from './editor.js';
import { askPast } from '../events/history.js';
import { button, fill, make, named, toast } from '../parts/page.js';
import { findResources, nameOf, resourcePath } from './resources.js';
import { hasScim } from '../session.js';

/**
 * @typedef {import('../parts/page.js').Child} Child
 * @typedef {import('../parts/page.js').View} View
 * @typedef {{displayName?: string}[]} Groups
 */

const GROUPS_MAX = 1000;

/** @param {Groups} groups */
const groupsInWords = (groups) =>
  `the group${groups.length > 1 ? 's' : ''} ${inWords(groups.map(({ displayName }) => quoted(`${displayName}`)))}`;

/** Returns the groups that the user is a direct member of, or null. @param {View} view */
async function askGroups({ directory, id }) {
  const { answer, items } = await findResources(directory, 'Groups', `members eq "${id}"`)(
    '',
    0,
    GROUPS_MAX,
  );
  return answer.ok ? items : null;
}

/** Follows the rule of raft/directory/scim/members.c. @param {View} view @returns {Promise<Child[]>} */
async function groupsOfLeaver(view) {
  const [{ ok, body: info }, groups] = await Promise.all([
    ask(`/directories/${view.directory}`),
    askGroups(view),
  ]);
  if (groups?.length === 0) return [];
  if (!ok || !groups)
    return [
      make(
        'p',
        { class: 'marked' },
        'The user may also be removed from groups, which reactivating does not undo. This page cannot check that.',
      ),
    ];
  const stays = (/** @type {any} */ group) =>
    !info.leavers_lose_groups && (info.match !== 'externalId' || Boolean(group.externalId));
  const lost = groups.filter((group) => !stays(group)),
    kept = groups.filter(stays);
  // After a change of provider, the old groups have no external ID either, but keep their leavers. The API does not mark them.
  const mayAwaitTakeover = !info.leavers_lose_groups && !info.live && info.was_live;
  return [
    lost.length > 0 &&
      make(
        'p',
        null,
        make('b', null, `The user is removed from ${groupsInWords(lost)}.`),
        ' Reactivating does not undo that.',
        mayAwaitTakeover && ' Only groups of an earlier provider keep the user.',
      ),
    kept.length > 0 && make('p', null, `The user stays in ${groupsInWords(kept)}.`),
  ];
}

/** Reads the history back to the last deactivation. @param {View} view @returns {Promise<Child[]>} */
async function groupsOfReturner(view) {
  const [past, groups] = await Promise.all([
    askPast(view, { type: 'user.deactivated,group.member_removed', limit: GROUPS_MAX }),
    askGroups(view),
  ]);
  /** @type {import('../events/event.js').Event[]} */
  const events = past.ok ? past.body.events : [];
  const deactivation = events.find(({ type }) => type === 'user.deactivated');
  const left = events.flatMap(({ index, data: { group } }) =>
    group && index >= (deactivation?.index ?? 0) ? [group] : [],
  );
  const gone = [...new Map(left.map((group) => [group.id, group])).values()].filter(
    ({ id }) => !groups?.some((group) => group.id === id),
  );
  return [
    gone.length > 0 &&
      make(
        'p',
        { class: 'marked' },
        make('b', null, `The user is no longer in ${groupsInWords(gone)}.`),
        ` Reactivating brings back neither ${gone.length > 1 ? 'these groups nor their' : 'this group nor its'} roles.`,
      ),
    groups &&
      groups.length > 0 &&
      make(
        'p',
        null,
        `The user is still in ${groupsInWords(groups)}, and gets any roles that ${groups.length > 1 ? 'they give' : 'it gives'}.`,
      ),
    gone.length === 0 &&
      (!groups || !deactivation) &&
      make('p', null, 'Any groups that the user was removed from do not come back.'),
    groups?.length === 0 && make('p', null, 'The user is in no group now.'),
  ];
}

/** @param {Promise<Child[]>} reading */
function whenRead(reading) {
  const element = make('div', { role: 'status' }, checkingNote('Checking the groups …'));
  reading.then((children) => fill(element, ...children));
  return element;
}

/** @param {View} view @returns {Child[]} */
const deactivationInWords = (view) => [
  make(
    'p',
    null,
    'Applications are told to take this person’s access away. A connected provider may reactivate the user.',
  ),
  ...(hasScim()
    ? [userLosses(view.directory, view.id).element, whenRead(groupsOfLeaver(view))]
    : []),
];

/** @param {View} view @param {any} user @returns {Child[]} */
const reactivationInWords = (view, user) => [
  make(
    'p',
    null,
    'Applications are told that this person is active again. ',
    user.externalId
      ? 'A connected provider may deactivate the user.'
      : 'The user has no external ID, so the next person whom a provider sends with this user name or email may get this account.',
  ),
  hasScim() && whenRead(groupsOfReturner(view)),
];

/** Returns the button that asks, and then deactivates or reactivates. @param {View} view @param {any} user @param {() => void} reload */
export function activationButton(view, user, reload) {
  const active = user.active === false,
    verb = active ? 'Reactivate' : 'Deactivate';
  return button(verb, () =>
    writeDialog({
      title: [`${verb} `, named(nameOf(user)), '?'],
      action: `${verb} the user`,
      content: active ? reactivationInWords(view, user) : deactivationInWords(view),
      call: () => ({
        path: resourcePath(view.directory, 'Users', user.id),
        method: 'PATCH',
        body: hasScim() ? patch({ op: 'replace', path: 'active', value: active }) : { active },
      }),
      done() {
        toast(`${verb}d `, named(nameOf(user)), '.');
        reload();
      },
    }),
  );
}
