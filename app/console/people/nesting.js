// The groups that contain a group. Its members have the roles of all of them.

import {ask} from '../parts/api.js';
import {findResources, resourcePath} from './resources.js';

/** @typedef {import('../directory/roles/mappings.js').Group} Group */

/** Each of these groups costs a request, and a filter may have 4 KiB. */
const LINEAGE_MAX = 100;

/** Returns a group with its roles and sizes, which even a `read` token may ask for. @param {string} directory @param {string} id */
async function askSummary(directory, id) {
  const before = Number(id.slice(1)) - 1;
  const {ok, body} = await ask(`/directories/${directory}/groups?limit=1${before > 0 ? `&after=g${before}` : ''}`);
  return ok && body[0]?.id === id ? /** @type {Group} */ (body[0]) : null;
}

/**
 * Returns a group, and then those that contain it, nearest first. Returns null after a failure, or if they are too many.
 * @param {string} directory @param {string} id
 */
export async function askLineage(directory, id) {
  const ids = [id];
  for (let level = [id]; level.length > 0;) {
    const {answer, items} = await findResources(directory, 'Groups', level.map(it => `members eq "${it}"`).join(' or '))('', 0, LINEAGE_MAX);
    level = items.map(group => group.id).filter(it => !ids.includes(it));
    if (!answer.ok || ids.push(...level) >= LINEAGE_MAX)
      return null;
  }
  const groups = await Promise.all(ids.map(it => askSummary(directory, it)));
  return groups.every(group => group !== null) ? groups : null;
}

/** Returns the ids of the groups among the members of each group, or null. @param {string} directory @param {Group[]} groups */
export async function askSubgroups(directory, groups) {
  /** @type {Map<string, string[]>} */
  const subgroups = new Map(groups.map(({id}) => [id, []]));
  for (const {id} of groups.filter(group => group.groups > 0)) {
    const {ok, body} = await ask(`${resourcePath(directory, 'Groups', id)}?attributes=members`, {timeout: 60000});
    if (!ok)
      return null;
    /** @type {{value: string, type: string}[]} */
    const members = body.members ?? [];
    subgroups.set(id, members.filter(({type}) => type === 'Group').map(({value}) => value));
  }
  return subgroups;
}

/**
 * Returns the groups that a user would still be in if a group lost a member, or were deleted.
 * A user can reach a group in several ways, but `through` names only one. So the ways are followed again from below.
 * @param {import('./access.js').Access} access
 * @param {Map<string, string[]>} subgroups has the lineage of the group. No other group is affected.
 * @param {string} id is the group. @param {string} [member] is missing if the group is deleted.
 */
export function groupsWithout({user, groups}, subgroups, id, member) {
  const kept = new Set(groups.map(group => group.id).filter(it => !subgroups.has(it)));
  const survives = (/** @type {string} */ parent, /** @type {string} */ child) => parent !== id || Boolean(member) && child !== member;
  const isReached = (/** @type {import('./access.js').Group} */ group) => group.direct && survives(group.id, user.id) ||
    subgroups.get(group.id)?.some(child => kept.has(child) && survives(group.id, child));
  for (let size = -1; size !== kept.size;) {
    size = kept.size;
    groups.filter(isReached).forEach(group => kept.add(group.id));
  }
  return groups.filter(group => kept.has(group.id));
}
