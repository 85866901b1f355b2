// The roles of a user or a group, each with the groups and rules that give it.

import { ask } from '../parts/api.js';
import { conditionOf } from '../directory/roles/attributes.js';
import { askTitles, titleOf } from '../directory/roles/catalogue.js';
import { keepLoaded } from '../parts/feed.js';
import { askLineage } from './nesting.js';
import { counted, href, link, make, named, update } from '../parts/page.js';
import { rolesOf } from '../directory/roles/review.js';

/**
 * @typedef {import('../parts/page.js').Child} Child
 * @typedef {{id: string, displayName: string, direct: boolean, roles: string[], through?: string}} Group
 * @typedef {{allowed: boolean, roles: string[] | null, groups: Group[], more_groups?: boolean, live?: boolean,
 *   rules?: import('../directory/roles/attributes.js').Rule[], user: import('../events/event.js').Party}} Access
 */

const WAYS_MAX = 3,
  STEPS_MAX = 5;

/** Returns the way from the user to a group, as in `Platform in Engineering`. @param {string} directory @param {Group[]} groups @param {Group} last */
function wayTo(directory, groups, last) {
  const unseen = new Map(groups.map((group) => [group.id, group]));
  /** @type {Child[]} */
  const steps = [];
  for (let group = unseen.get(last.id); group; group = unseen.get(group.through ?? '')) {
    unseen.delete(group.id);
    steps.unshift(link(href(directory, 'groups', group.id), named(group.displayName)));
  }
  if (steps.length > STEPS_MAX) steps.splice(1, steps.length - 2, '…');
  return steps.flatMap((step, i) => [i > 0 && ' in ', step]);
}

/** @param {string} directory @param {Access} access @param {string} role @returns {Child[]} */
function reasonFor(directory, { groups, rules = [], more_groups }, role) {
  const sources = groups.filter(({ roles }) => roles?.includes(role));
  const byRules = rules
    .filter(({ roles }) => roles.includes(role))
    .flatMap((rule, i) => [
      i + sources.length > 0 ? ', and by the rule ' : ', by the rule ',
      named(conditionOf(rule)),
    ]);
  if (sources.length + byRules.length === 0)
    // The group that gives the role may be missing from a cut list.
    return [!more_groups && ', by default'];
  return [
    ...sources
      .slice(0, WAYS_MAX)
      .flatMap((group, i) => [
        i > 0 ? ', and through ' : ', through ',
        ...wayTo(directory, groups, group),
      ]),
    sources.length > WAYS_MAX &&
      `, and through ${counted(sources.length - WAYS_MAX, 'more group')}`,
    ...byRules,
  ];
}

/** Returns the roles that the user gets when the directory first goes live, or null. @param {string} directory @param {Access} access */
async function rehearsedRoles(directory, access) {
  if (access.live !== false) return null;
  const { default_role, match } = (await ask(`/directories/${directory}`)).body ?? {};
  const roles = rolesOf(access, default_role, match);
  return roles.length > 0 ? roles : null;
}

const quiet = (/** @type {string} */ text) => make('p', { class: 'quiet' }, text);

/** Returns the roles that the view's group gives its members, and keeps them up to date. @param {import('../parts/page.js').View} view */
export function groupRoles({ directory, id, signal }) {
  const container = make('div', { class: 'access' });
  keepLoaded(
    signal,
    async () => {
      const lineage = await askLineage(directory, id),
        names = [...new Set(lineage?.flatMap((group) => group.roles))];
      const sources = lineage?.map(({ id, displayName, roles }) => ({ id, displayName, roles }));
      const roles = names.length > 0 ? await askTitles(directory, names) : [];
      /** @param {string} role */
      function item(role) {
        const source = sources?.find((group) => group.roles.includes(role));
        return make(
          'li',
          null,
          make(
            'span',
            null,
            make('b', null, named(titleOf(roles, role))),
            ...(source && source.id !== id
              ? [
                  ', because this group is in ',
                  link(href(directory, 'groups', source.id), named(source.displayName)),
                ]
              : []),
          ),
        );
      }
      update(container, [sources, roles], () => [
        make('h2', null, 'Roles of its members'),
        !sources
          ? quiet('The roles cannot be read at the moment.')
          : sources.length === 0
            ? quiet('Your token can read the roles only of groups with an active user.')
            : names.length === 0
              ? quiet('This group gives no role.')
              : make('ul', { class: 'plain' }, ...names.map(item)),
      ]);
    },
    5000,
  );
  return container;
}

/** Returns the roles of the view's user, and keeps them up to date. A directory without roles shows nothing. @param {import('../parts/page.js').View} view */
export function userRoles({ directory, id, signal }) {
  const container = make('div', { class: 'access' });
  keepLoaded(
    signal,
    async () => {
      const answer = await ask(`/directories/${directory}/access?id=${id}`);
      /** @type {Access | null} */
      const access = answer.ok
        ? {
            ...answer.body,
            roles: answer.body.roles ?? (await rehearsedRoles(directory, answer.body)),
          }
        : null;
      const roles = access?.roles?.length ? await askTitles(directory, access.roles) : [];
      update(container, [access, roles], () =>
        access && !access.roles
          ? []
          : [
              make('h2', null, answer.body.roles === null ? 'Roles after going live' : 'Roles'),
              !access?.roles
                ? quiet('The roles cannot be read at the moment.')
                : access.roles.length === 0
                  ? quiet(
                      access.allowed
                        ? 'No group or rule gives the user a role.'
                        : 'A deactivated user has no role.',
                    )
                  : make(
                      'ul',
                      { class: 'plain' },
                      ...access.roles.map((role) =>
                        make(
                          'li',
                          null,
                          make(
                            'span',
                            null,
                            make('b', null, named(titleOf(roles, role))),
                            ...reasonFor(directory, access, role),
                          ),
                        ),
                      ),
                    ),
            ],
      );
    },
    5000,
  );
  return container;
}
