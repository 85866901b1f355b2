// What people lose if staff remove a user, a group or a membership.

import { ask } from '../parts/api.js';
import { lossNotice, rolesNow } from '../directory/roles/losses.js';
import { askLineage, askSubgroups, groupsWithout } from './nesting.js';
import { askOverview } from '../directory/roles/review.js';

/** @param {string} directory @param {string} id */
const askAccess = (directory, id) => ask(`/directories/${directory}/access?id=${id}`);

/** Says which roles a user loses by being deactivated or deleted. @param {string} directory @param {string} id */
export const userLosses = (directory, id) =>
  lossNotice(directory, async () => {
    const [{ info, roles }, { ok, body: only }] = await Promise.all([
      askOverview(directory),
      askAccess(directory, id),
    ]);
    return ok && roles.ok
      ? {
          info,
          roles: roles.body,
          only,
          atStake: rolesNow(only, info),
          change: () => ({ allowed: false }),
        }
      : null;
  });

/**
 * Says who loses which role if a group loses a member, or is deleted.
 * @param {string} directory @param {string} id @param {string} [member] is a user or a group, or missing for a deletion.
 */
export const groupLosses = (directory, id, member) =>
  lossNotice(directory, async () => {
    const [{ info, roles }, lineage, user] = await Promise.all([
      askOverview(directory),
      askLineage(directory, id, true),
      member && !member.startsWith('g') ? askAccess(directory, member) : undefined,
    ]);
    if (!roles.ok || !lineage || user?.ok === false) return null;
    const atStake = [...new Set(lineage.flatMap((group) => group.roles))];
    const subgroups = await askSubgroups(directory, atStake.length > 0 ? lineage : []);
    return (
      subgroups && {
        info,
        roles: roles.body,
        atStake,
        only: user?.body,
        change: (access) => ({ groups: groupsWithout(access, subgroups, id, member) }),
      }
    );
  });
