// A directory's settings about people: how they are matched, what leavers keep, and whether it is live.

import {explain} from '../api.js';
import {unclaimedOf} from '../connection.js';
import {writeDialog} from '../dialog.js';
import {mayStartAgain, notesSignIns, startAgain} from '../keys.js';
import {button, counted, facts, href, link, make, toast} from '../page.js';
import {goLive} from '../rehearsal.js';
import {isAdmin, maySupport, mayWrite} from '../session.js';

/** @typedef {{match?: string, leavers_lose_groups?: boolean, live?: boolean}} Settings */

/** Each setting is a box, which stands for `on` if it is ticked. `off` is the server's default. */
const BOXES = /** @type {const} */ ([
  {name: 'match', on: 'externalId', off: 'userName', title: 'Match people by externalId',
    help: 'The provider must send its own key for each person. A newcomer with a leaver’s name then gets a new account.'},
  {name: 'live', on: false, off: true, title: 'Begin with a rehearsal',
    help: 'Roles wait, and existing accounts keep their access, until you or the customer go live.'},
  {name: 'leavers_lose_groups', on: true, off: false, title: 'Leavers lose their groups',
    help: 'This is right for Okta, and wrong for Entra ID. The set-up page proposes it.'},
]);
/** @type {Settings} */
const PROPOSED = {match: 'externalId', live: false};

/** A cluster below format 7 does not show these settings, and refuses them. @param {Settings} info */
export const hasIdentity = info => info.match !== undefined;

/** Returns the boxes of a directory, or of a new one, and a function that reads the changes. @param {Settings} [old] */
export function identityFields(old) {
  const boxes = BOXES.filter(({name}) => !old || name !== 'live')
    .map(box => ({...box, input: make('input', {type: 'checkbox', checked: (old ?? PROPOSED)[box.name] === box.on})}));
  const read = () => boxes.filter(({name, on, input}) => input.checked !== (old?.[name] === on))
    .map(({name, on, off, input}) => [name, input.checked ? on : off]);
  return {
    element: make('fieldset', {class: 'choices', 'aria-label': 'People'},
      ...boxes.map(({input, title, help}) => make('label', null, input, make('span', null, title, ' ', make('small', null, help))))),
    read,
  };
}

/** @param {any} info @param {() => void} reload */
function edit(info, reload) {
  const {element, read} = identityFields(info);
  writeDialog({
    title: [`Matching in ${info.name}`], action: 'Save',
    content: [element, info.match !== 'externalId' && info.users > 0 && make('p', {class: 'marked'},
      'Before you match by externalId, have the provider send its stable key for everybody. Afterwards it cannot replace a key.')],
    call: () => read().length === 0 ? 'Nothing is changed.' : {path: `/directories/${info.name}`, method: 'PATCH', body: Object.fromEntries(read())},
    done() {
      toast('Saved.');
      reload();
    },
  });
}

/** @param {any} info @param {() => void} reload */
const goBack = ({name}, reload) => writeDialog({
  title: [`Go back to a rehearsal in ${name}?`], action: 'Go back', danger: true,
  content: [make('p', null, 'Your application is told, and then also admits people whom the provider has not provisioned. ' +
    'Deactivated users stay deactivated, and roles keep following the groups.')],
  call: () => ({path: `/directories/${name}`, method: 'PATCH', body: {live: false}}),
  done: reload,
});

/** Returns the section of a directory's page. @param {import('../page.js').View} view @param {any} info @param {() => void} reload */
export function identitySection({directory, signal}, info, reload) {
  if (!hasIdentity(info))
    return [];
  const {live, match} = info, byKey = match === 'externalId', users = href(directory, 'users');
  const mayRelease = isAdmin() ? notesSignIns(info) : maySupport() && mayStartAgain(info);
  return [make('div', {class: 'pager'}, make('h2', null, live ? 'Live' : 'Rehearsal'), isAdmin() && make('div', {class: 'actions'},
    button('Matching', () => edit(info, reload), {class: 'small'}),
    live ? button('Rehearse', () => goBack(info, reload), {class: 'small'})
      : button('Go live', () => goLive({directory, signal, explain}, reload), {class: 'small primary'}))),
  facts([['Matched by', match], ['Leavers', `${info.leavers_lose_groups ? 'lose' : 'keep'} their groups`],
    ['Unmatched', byKey && link(`${users}?show=unclaimed`, counted(unclaimedOf(info), 'account'))],
    ['Forgotten?', byKey && live && mayWrite() &&
      link(`${users}?show=forgotten`, 'Find a user to reactivate')]]),
  mayRelease && make('p', null,
    button('Release keys', () => startAgain({directory, signal, explain}, reload), {class: 'small warns'}))];
}
