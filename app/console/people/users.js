// The pages Users, and one user.

import {userRoles} from './access.js';
import {activationButton} from './activation.js';
import {exportDialog} from './export.js';
import {roleHolders} from './holders.js';
import {listPage} from './listing.js';
import {userObstacles} from './obstacles.js';
import {badge, button, fill, href, link, make} from '../parts/page.js';
import {userProfile} from './profile.js';
import {resourcePage} from './resource.js';
import {emailOf, ENTERPRISE, findUsers, nameOf, SELECTIONS} from './resources.js';
import {hasScim, maySupport} from '../session.js';

/** @typedef {import('../parts/page.js').View} View */

/** @type {import('../parts/list.js').Column[]} */
const JOB = [
  {title: 'Title', cell: user => user.title, kind: 'wide'},
  {title: 'Department', cell: user => user[ENTERPRISE]?.department, kind: 'wide'},
];

export const userSearch = () => hasScim() ? 'Name, email or external ID' : 'The beginning of a name or email';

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
  const selection = () => ({show: filter.value, title: filter.selectedOptions[0].text, text: view.root.querySelector('input')?.value.trim() ?? ''});
  listPage(view, 'Users', {
    search: userSearch(), filter,
    find: holders?.find ?? ((...page) => findUsers(directory, filter.value)(...page)),
    empty: [`The directory ${directory} has no users yet. `, maySupport() && link(href(directory), 'Connect a provider')],
    columns: [
      {title: 'Name', cell: user => userCell(directory, user)},
      ...holders ? [...JOB, holders.column] : [],
      {title: 'ID', cell: user => user.id, kind: 'number'},
    ],
  }, holders?.review, button('Export', () => exportDialog(directory, selection())));
}

/** @param {View} view */
export function userPage(view) {
  const {directory} = view, memberships = make('div');
  resourcePage(view, 'Users', {
    section: make('section', {hidden: !hasScim()}, hasScim() && userRoles(view), memberships, hasScim() && userProfile(view)),
    notices: hasScim() ? userObstacles(view) : undefined,
    action: (user, reload) => activationButton(view, user, reload),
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
