// The groups that contain a group. Its members have the roles of all of them.

import { ask, askPages } from '../parts/api.js';
import { findResources, resourcePath } from './resources.js';
import { maySupport, who } from '../session.js';

/** @typedef {{id: string, displayName: string, roles: string[], groups?: number}} Group `groups` counts the subgroups, if that is known. */

/** Each of these groups costs a request, and a filter may have 4 KiB. */
const LINEAGE_MAX = 100;

/** Returns a group with its roles and sizes. @param {string} directory @param {string} id */
async function askSummary(directory, id) {
  const before = Number(id.slice(1)) - 1;
  const { ok, body } = await ask(
    `/directories/${directory}/groups?limit=1${before > 0 ? `&after=g${before}` : ''}`,
  );
  return ok && body[0]?.id === id ? /** @type {Group} */ (body[0]) : null;
}

/**
 * Returns the groups of one active user who is in a group, none if no such user is found, or null after a failure.
 * @param {string} directory @param {string} id @param {boolean} isThorough also searches the subgroups, which reads all users.
 * @returns {Promise<Group[] | null>}
 */
async function askGroupsOfMember(directory, id, isThorough) {
  const {
    answer,
    items: [user],
  } = await findResources(directory, 'Users', `groups eq "${id}" and active eq true`)('', 0, 1);
  if (user)
    return (await ask(`/directories/${directory}/access?id=${user.id}`)).body.groups ?? null;
  if (!answer.ok || !isThorough) return answer.ok ? [] : null;
  /** @type {import('./access.js').Access | undefined} */
  let member;
  const { ok } = await askPages(`/directories/${directory}/access-list?limit=1000`, ({ users }) => {
    member = users.find((/** @type {import('./access.js').Access} */ { groups }) =>
      groups.some((group) => group.id === id),
    );
    return !member;
  });
  return ok ? (member?.groups ?? []) : null;
}

/**
 * Returns a group, and then those that contain it, nearest first. Returns null after a failure, or if they are too many.
 *
 * The server takes a `write` token's request for /groups as that of a provider with a wrong URL, and would show the connection as blocked.
 * So such a token learns the roles from a member, and gets an empty list if it finds none.
 * @param {string} directory @param {string} id @param {boolean} [isThorough] looks for that member in the subgroups too.
 */
export async function askLineage(directory, id, isThorough = false) {
  const ids = [id];
  for (let level = [id]; level.length > 0;) {
    const { answer, items } = await findResources(
      directory,
      'Groups',
      level.map((it) => `members eq "${it}"`).join(' or '),
    )('', 0, LINEAGE_MAX);
    level = items.map((group) => group.id).filter((it) => !ids.includes(it));
    if (!answer.ok || ids.push(...level) >= LINEAGE_MAX) return null;
  }
  const known =
    maySupport() || who.role === 'read'
      ? undefined
      : await askGroupsOfMember(directory, id, isThorough);
  if (known === null || known?.length === 0) return known;
  const groups = await Promise.all(
    ids.map((it) =>
      known ? (known.find((group) => group.id === it) ?? null) : askSummary(directory, it),
    ),
  );
  return groups.every((group) => group !== null) ? groups : null;
}

/** Returns the ids of the groups among the members of each group, or null. @param {string} directory @param {Group[]} groups */
export async function askSubgroups(directory, groups) {
  /** @type {Map<string, string[]>} */
  const subgroups = new Map(groups.map(({ id }) => [id, []]));
  for (const { id } of groups.filter((group) => group.groups !== 0)) {
    const { ok, body } = await ask(`${resourcePath(directory, 'Groups', id)}?attributes=members`, {
      timeout: 60000,
    });
    if (!ok) return null;
    /** @type {{value: string, type: string}[]} */
    const members = body.members ?? [];
    subgroups.set(
      id,
      members.filter(({ type }) => type === 'Group').map(({ value }) => value),
    );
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
export function groupsWithout({ user, groups }, subgroups, id, member) {
  const kept = new Set(groups.map((group) => group.id).filter((it) => !subgroups.has(it)));
  const survives = (/** @type {string} */ parent, /** @type {string} */ child) =>
    parent !== id || (Boolean(member) && child !== member);
  const isReached = (/** @type {import('./access.js').Group} */ group) =>
    (group.direct && survives(group.id, user.id)) ||
    subgroups.get(group.id)?.some((child) => kept.has(child) && survives(group.id, child));
  for (let size = -1; size !== kept.size;) {
    size = kept.size;
    groups.filter(isReached).forEach((group) => kept.add(group.id));
  }
  return groups.filter((group) => kept.has(group.id));
}
