// The pages Users, and one user.

import {userRoles} from './access.js';
import {writeDialog} from '../parts/dialog.js';
import {edit, patch} from './editor.js';
import {exportDialog} from './export.js';
import {roleHolders} from './holders.js';
import {list} from '../parts/list.js';
import {badge, button, fill, heading, href, link, make, named, toast} from '../parts/page.js';
import {userProfile} from './profile.js';
import {searchRefusals} from '../admin/refusals.js';
import {resourcePage} from './resource.js';
import {emailOf, ENTERPRISE, findUsers, nameOf, resourcePath, SELECTIONS} from './resources.js';
import {hasScim, maySupport, mayWrite} from '../session.js';

/** @typedef {import('../parts/page.js').View} View */

/** @type {import('../parts/list.js').Column[]} */
const JOB = [
  {title: 'Title', cell: user => user.title, kind: 'wide'},
  {title: 'Department', cell: user => user[ENTERPRISE]?.department, kind: 'wide'},
];

export const userSearch = () => hasScim() ? 'Any part of a name, user name or email' : 'The beginning of a name or email';

/** @param {string} directory @param {any} user */
export const userCell = (directory, user) => make('div', {class: 'two'},
  make('div', null, link(href(directory, 'users', user.id), nameOf(user)), user.active === false && badge('deactivated')),
  make('small', null, [...new Set([user.userName, emailOf(user)])].filter(Boolean).join(' · ')));

/** @param {View} view */
export function usersPage(view) {
  const {directory, query} = view;
  const filter = make('select', {'aria-label': 'Which users'}, ...[...SELECTIONS].filter(([, [, , plain]]) => plain || hasScim()).map(
    ([value, [text]]) => make('option', {value, selected: value === query.get('show')}, text)));
  const holders = hasScim() ? roleHolders(view, filter) : null;
  fill(view.root,
    heading('Users', [], holders?.review,
      button('Export', () => exportDialog(directory)),
      mayWrite() && button('Add user', () => edit(directory, 'Users'), {class: 'primary'})),
    list(view, {
      name: 'Users', one: 'user', search: userSearch(), filter, notFound: searchRefusals(directory),
      find: holders?.find ?? ((...page) => findUsers(directory, filter.value)(...page)),
      empty: [`The directory ${directory} has no users yet. `, maySupport() && link(href(directory), 'Connect a provider')],
      columns: [
        {title: 'Name', cell: user => userCell(directory, user)},
        ...holders ? [...JOB, holders.column] : [],
        {title: 'Id', cell: user => user.id, kind: 'number'},
      ],
    }).element);
}

/** Asks before it deactivates or reactivates a user. @param {string} directory @param {any} user @param {() => void} reload */
function toggle(directory, user, reload) {
  const active = user.active === false, verb = active ? 'Reactivate' : 'Deactivate';
  return button(verb, () => writeDialog({
    title: [`${verb} `, named(nameOf(user)), '?'], action: `${verb} the user`,
    content: [make('p', null, `Applications see the user as ${active ? 'active' : 'deactivated'}. `,
      !active && 'Its groups stay, unless leavers lose them in this directory. ',
      active && !user.externalId ? 'It has no externalId, so it may be matched to the next person provisioned with its user name or email.'
        : 'A connected provider may change this back.')],
    call: () => ({
      path: resourcePath(directory, 'Users', user.id), method: 'PATCH',
      body: hasScim() ? patch({op: 'replace', path: 'active', value: active}) : {active},
    }),
    done() {
      toast(`${verb}d `, named(nameOf(user)), '.');
      reload();
    },
  }));
}

/** @param {View} view */
export function userPage(view) {
  const {directory} = view, memberships = make('div');
  resourcePage(view, 'Users', {
    section: make('section', {hidden: !hasScim()}, hasScim() && userRoles(view), memberships, hasScim() && userProfile(view)),
    action: (user, reload) => toggle(directory, user, reload),
    show(user) {
      /** @type {{value: string, display: string}[]} */
      const groups = user.groups ?? [];
      if (user.active === false)
        view.root.querySelector('h1')?.append(badge('deactivated'));
      fill(memberships, make('h2', null, 'Groups'), groups.length === 0 ? make('p', {class: 'quiet'}, 'The user is in no group.')
        : make('ul', {class: 'chips'}, ...groups.map(({value, display}) => make('li', null, link(href(directory, 'groups', value), display)))));
    },
  });
}
