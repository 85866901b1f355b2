// Roles in the list of users: a column, and the selection of those who hold one.

import { ask, askPages, explain } from '../parts/api.js';
import { byPrefix, roleBadges, titleOf } from '../directory/roles/catalogue.js';
import { hasWords } from '../parts/list.js';
import { make } from '../parts/page.js';
import { askResource, findUsers } from './resources.js';
import { askOverview, reviewButton, rolesOf } from '../directory/roles/review.js';

/**
 * @typedef {import('./access.js').Access} Access
 * @typedef {import('../directory/roles/catalogue.js').Role} Role
 * @typedef {import('../parts/list.js').Find} Find
 */

const BY_ROLE = 'role:',
  ROLES_SHOWN = 3;

/** Returns the role that a value of the list's filter selects, or ''. @param {string} value */
export const roleIn = (value) => (value.startsWith(BY_ROLE) ? value.slice(BY_ROLE.length) : '');

/**
 * Reads the holders of a role that match a search. The API selects by no role that waits for going live, so then the browser does.
 * @param {string} directory @param {any} info @param {string} role @param {string} text @param {(found: number) => boolean} goesOn
 */
export async function askRoleHolders(directory, info, role, text, goesOn) {
  const selection = info?.live ? `&role=${encodeURIComponent(role)}` : '';
  const holds = (/** @type {Access} */ access) =>
    rolesOf(access, info?.default_role, info?.match).includes(role);
  /** @type {Access[]} */
  const found = [];
  const matches = (/** @type {Access} */ { user }) =>
    [user.id, user.externalId].includes(text) ||
    hasWords([user.name, user.userName, user.email].join(' '), text);
  const answer = await askPages(
    `/directories/${directory}/access-list?limit=1000${selection}`,
    ({ users }) => goesOn(found.push(...users.filter(holds).filter(matches))),
  );
  return { answer, found };
}

/** Reads only as far as the page needs. @param {string} directory @param {string} role @param {any} info @returns {Find} */
const findHolders = (directory, role, info) => async (text, skip, limit) => {
  const { answer, found } = await askRoleHolders(
    directory,
    info,
    role,
    text,
    (read) => read <= skip + limit,
  );
  const items = await Promise.all(
    found.slice(skip, skip + limit).map(async (access) => {
      const { id, name, userName } = access.user,
        { ok, body } = await askResource(directory, 'Users', `${id}`);
      return { ...(ok ? body : { id: `${id}`, displayName: name, userName }), access };
    }),
  );
  return { answer, items, total: found.length, hasMore: answer.body?.more };
};

/** Adds `access` to the active users, or null if it cannot be read. @param {string} directory @param {any[]} users */
async function addAccess(directory, users) {
  const [first, ...others] = users.filter((user) => user.active !== false && !user.access);
  async function add(/** @type {any} */ user) {
    const { ok, body } = await ask(`/directories/${directory}/access?id=${user.id}`);
    user.access = ok ? body : null;
  }
  if (first) await add(first);
  if (first?.access?.roles !== null || first.access.live === false)
    // Otherwise the directory gives no roles.
    await Promise.all(others.map(add));
}

/**
 * Adds the roles to the filter, and returns the list's search, its column of roles, and the button of the review.
 * @param {import('../parts/page.js').View} view @param {HTMLSelectElement} filter
 */
export function roleHolders({ directory, query, signal }, filter) {
  const review = reviewButton({ directory, signal, explain }),
    wanted = query.get('show') ?? '';
  /** @type {Role[]} */
  let roles = [];
  /** @type {any} */
  let info;

  /** A bound token cannot read the common roles, so it is offered those that it meets. @param {string[]} names */
  function offer(names) {
    const known = new Set([...filter.options].map(({ value }) => value));
    const added = [...new Set(names)]
      .filter((name) => !known.has(BY_ROLE + name))
      .map((name) => ({ name }));
    filter.append(
      ...byPrefix(added).map(({ prefix, members }) =>
        make(
          'optgroup',
          { label: prefix ? `Roles of ${prefix}` : 'Roles' },
          ...members.map(({ name }) =>
            make('option', { value: BY_ROLE + name }, titleOf(roles, name)),
          ),
        ),
      ),
    );
  }

  async function loadRoles() {
    const read = await askOverview(directory);
    if (read.roles.ok) [info, roles] = [read.info, read.roles.body];
    review.hidden = !read.roles.ok;
    for (const option of filter.querySelectorAll('optgroup option'))
      option.textContent = titleOf(roles, `${option.getAttribute('value')}`.slice(BY_ROLE.length));
  }

  /** @type {Find} */
  async function find(...page) {
    const { value } = filter,
      role = roleIn(value);
    if (!info) await loadRoles();
    const found = await (role ? findHolders(directory, role, info) : findUsers(directory, value))(
      ...page,
    );
    await addAccess(directory, found.items);
    const items = found.items.map(({ access, ...user }) => ({
      ...user,
      held: access && rolesOf(access, info?.default_role, info?.match),
      isRehearsed: access?.roles === null,
    }));
    if (!review.hidden)
      offer([...roles.map(({ name }) => name), ...items.flatMap(({ held }) => held ?? [])]);
    return { ...found, items };
  }

  if (roleIn(wanted)) {
    offer([roleIn(wanted)]);
    filter.value = wanted;
  }
  /** @type {import('../parts/list.js').Column} */
  const column = {
    title: 'Roles',
    kind: 'held',
    cell: ({ held, isRehearsed }) =>
      held === null
        ? 'unknown'
        : held?.length > 0 &&
          make(
            'div',
            { class: 'chips' },
            ...roleBadges(roles, held, ROLES_SHOWN),
            isRehearsed && make('span', { class: 'quiet' }, 'after going live'),
          ),
  };
  return { find, column, review };
}
