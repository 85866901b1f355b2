// A user's roles, each with the groups that give it.

import {ask, askAll} from '../api.js';
import {keepLoaded} from '../feed.js';
import {titleOf} from '../mappings.js';
import {counted, href, link, make, named, update} from '../page.js';
import {who} from '../session.js';

/**
 * @typedef {import('../page.js').Child} Child
 * @typedef {{id: string, displayName: string, direct: boolean, roles: string[], through?: string}} Group
 * @typedef {{allowed: boolean, roles: string[] | null, groups: Group[], more_groups?: boolean, live?: boolean}} Access
 */

const WAYS_MAX = 3, STEPS_MAX = 5;

/** Returns the way from the user to a group, as in `Platform in Engineering`. @param {string} directory @param {Group[]} groups @param {Group} last */
function wayTo(directory, groups, last) {
  const unseen = new Map(groups.map(group => [group.id, group]));
  /** @type {Child[]} */
  const steps = [];
  for (let group = unseen.get(last.id); group; group = unseen.get(group.through ?? '')) {
    unseen.delete(group.id);
    steps.unshift(link(href(directory, 'groups', group.id), named(group.displayName)));
  }
  if (steps.length > STEPS_MAX)
    steps.splice(1, steps.length - 2, '…');
  return steps.flatMap((step, i) => [i > 0 && ' in ', step]);
}

/** @param {string} directory @param {Access} access @param {string} role @returns {Child[]} */
function reasonFor(directory, {groups, more_groups}, role) {
  const sources = groups.filter(({roles}) => roles?.includes(role));
  if (sources.length === 0)   // The group that gives the role may be missing from a list that was cut.
    return [!more_groups && ', by default'];
  return [...sources.slice(0, WAYS_MAX).flatMap((group, i) => [i > 0 ? ', and through ' : ', through ', ...wayTo(directory, groups, group)]),
    sources.length > WAYS_MAX && `, and through ${counted(sources.length - WAYS_MAX, 'more group')}`];
}

/** Returns the roles that the user's groups will give after a rehearsal, or null. @param {Access} access */
function rehearsedRoles({live, allowed, groups}) {
  const roles = live === false && allowed ? [...new Set(groups.flatMap(group => group.roles))] : [];
  return roles.length > 0 ? roles : null;
}

/** Returns the roles of the view's user, and keeps them up to date. A directory without roles shows nothing. @param {import('../page.js').View} view */
export function userRoles({directory, id, signal}) {
  const container = make('div', {class: 'access'}), quiet = (/** @type {string} */ text) => make('p', {class: 'quiet'}, text);
  keepLoaded(signal, async () => {
    const answer = await ask(`/directories/${directory}/access?id=${id}`);
    /** @type {Access | null} */
    const access = answer.ok ? {...answer.body, roles: answer.body.roles ?? rehearsedRoles(answer.body)} : null;
    const catalogue = access?.roles?.length && !who.directory ? await askAll('/roles') : null, roles = catalogue?.ok ? catalogue.body : [];
    update(container, [access, roles], () => access && !access.roles ? [] : [make('h2', null, answer.body.roles === null ? 'Roles after going live' : 'Roles'),
      !access?.roles ? quiet('The roles cannot be read at the moment.')
        : access.roles.length === 0 ? quiet(access.allowed ? 'No group gives the user a role.' : 'A disabled user has no role.')
          : make('ul', {class: 'plain'}, ...access.roles.map(role => make('li', null,
            make('span', null, make('b', null, named(titleOf(roles, role))), ...reasonFor(directory, access, role)))))]);
  }, 5000);
  return container;
}
