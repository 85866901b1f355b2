// The attributes that the vendor has declared, and people's values and managers. The console and the set-up page share this.

import { ask, askPages, mayRetry } from '../../parts/api.js';
import { isFound, isPlaceholder, MANAGER_BY } from './survey.js';

/**
 * @typedef {{name: string, label: string, path: string}} Declared
 * @typedef {{sent: string, id: string | null, externalId: string | null, name: string | null, userName: string | null, email: string | null}} Manager
 * @typedef {{id: string, externalId: string | null, attributes: Record<string, string | null>, manager: Manager | null}} Profile
 */

const PAGE = 1000,
  VALUE_LENGTH = 60;

/** A profile has the manager even if the vendor has not declared it. @type {Declared} */
export const MANAGER = { name: 'manager', label: 'Manager', path: '' };

/** @param {string} value */
export const shortened = (value) =>
  [...value].length > VALUE_LENGTH ? `${[...value].slice(0, VALUE_LENGTH).join('')}…` : value;
/** @param {string} by */
export const reuseInWords = (by) =>
  `If a manager’s ${MANAGER_BY[by]} passes to another person, that person inherits the reports. A permanent ID is safer.`;

/** @param {Declared} attribute */
export const isManager = ({ name }) => name.toLowerCase() === 'manager';
/** @param {Profile} profile @param {Declared} attribute */
export const valueIn = (profile, attribute) =>
  isManager(attribute) ? profile.manager?.sent : profile.attributes[attribute.name];

/**
 * Returns undefined if the request should be repeated.
 * @param {string} directory @returns {Promise<Declared[] | undefined>}
 */
export async function askDeclared(directory) {
  const answer = await ask(`/directories/${directory}/attributes`);
  return answer.ok ? answer.body : mayRetry(answer) ? undefined : [];
}

/**
 * Passes on the profile of each provisioned person. Returns false if the list is incomplete.
 * @param {any} info @param {string} by @param {() => boolean} isWanted @param {(profile: Profile) => void} take
 */
async function askProfiles({ name, match }, by, isWanted, take) {
  const { ok, body } = await askPages(
    `/directories/${name}/profiles?limit=${PAGE}&by=${by}`,
    ({ users }) => {
      for (const profile of users) if (!isPlaceholder(profile, match)) take(profile);
      return isWanted();
    },
  );
  return ok && !body.more;
}

/** @param {import('./survey.js').Received} received @param {string | null} [value] */
function tally(received, value) {
  if (!value) return;
  received.people++;
  received.example ??= value;
}

/**
 * Reads everybody under each choice, because a sample could miss a conflict. Returns null after a failure.
 * @param {any} info @param {Declared[]} declared @param {() => boolean} isWanted
 * @returns {Promise<import('./survey.js').Survey | null>}
 */
export async function askSurvey(info, declared, isWanted) {
  /** @type {Map<string, import('./survey.js').Person>} */
  const people = new Map();
  const received = declared.map(() => ({ people: 0 })),
    sent = received[declared.findIndex(isManager)];

  /** The provider may change a manager between two passes, which is no conflict. @param {string} by @param {Profile} profile */
  function noteManager(by, { id, manager }) {
    const person = people.get(id);
    if (person && manager && manager.sent === person.sent && isFound(manager, info.match))
      person.managers[by] = manager;
  }

  const [first, ...others] = Object.keys(MANAGER_BY);
  let isComplete = await askProfiles(info, first, isWanted, (profile) => {
    people.set(profile.id, { id: profile.id, sent: sent && profile.manager?.sent, managers: {} });
    declared.forEach((attribute, i) => tally(received[i], valueIn(profile, attribute)));
    noteManager(first, profile);
  });
  for (const by of sent?.people ? others : [])
    isComplete &&= await askProfiles(info, by, isWanted, (profile) => noteManager(by, profile));
  return isComplete ? { people: [...people.values()], received } : null;
}
