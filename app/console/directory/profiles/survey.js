// Decides how managers should be found, and whether the step "Send these attributes" is done. This module is pure.
//
// A *choice* is a value of `manager_by`. Two choices *conflict* if they name different managers for anybody. That
// happens because small employee numbers are also the SCIM IDs of other people, so finding more managers proves nothing then.

/**
 * @typedef {import('./profiles.js').Manager} Manager
 * @typedef {object} Person is a provisioned, active user.
 * @property {string} id
 * @property {string} [sent] is the value that the provider has sent as the manager.
 * @property {Record<string, Manager>} managers has the manager under each choice that finds one.
 * @typedef {{people: number, example?: string}} Received says how many people have an attribute, and has one of its values.
 * @typedef {{people: Person[], received: Received[]}} Survey covers the whole directory. `received` has the order of the declared attributes.
 * @typedef {{person: Person, between: string[]}} Conflict
 * @typedef {{by: string, found: number, conflict?: Conflict}} Choice
 * @typedef {object} Assessment
 * @property {Survey} survey
 * @property {Choice[]} choices begin with the one that finds the most.
 * @property {Choice} inUse
 * @property {Choice} [recommended] may be the one in use.
 * @property {Choice} [unlikely] is the SCIM ID, if the provider sends none.
 * @property {Choice} [unproven] is the SCIM ID, if it is not known whether the provider sends it.
 * @property {boolean} isSuspect is true if the choice in use has a conflict, and is not what the provider is known to send.
 * @property {boolean} isUndecided is true if a choice finds managers, but none can be recommended.
 * @property {Conflict} [conflict] is the one that the customer should see.
 * @property {number} sent is the number of people for whom a manager was sent.
 * @property {Person[]} withoutManager begins with those whose manager was sent but not found.
 * @property {boolean} findsManagers is true if the choice in use is good enough, or no manager was sent.
 * @property {boolean} isDone
 */

/** The choices, in words. Permanent IDs come first, and so win a tie. @type {Record<string, string>} */
export const MANAGER_BY = {
  externalId: 'external ID',
  id: 'SCIM ID',
  employeeNumber: 'employee number',
  userName: 'user name',
  email: 'email',
};

/** Returns the directory's choice. It is empty after a release of the external IDs has reset it. @param {any} info @returns {string} */
export const managerByOf = (info) => (info.manager_by_reset ? '' : info.manager_by);

/** Returns true if the choice's value can pass to another person. @param {string} by */
export const isReusable = (by) => by === 'userName' || by === 'email';

/** @param {number} part @param {number} whole */
export const isAtLeastHalf = (part, whole) => part > 0 && 2 * part >= whole;

/** A placeholder is an existing member whom the provider has not provisioned. @param {{externalId: string | null}} user @param {string} [match] */
export const isPlaceholder = ({ externalId }, match) => match === 'externalId' && !externalId;

/** @param {Manager | null} manager @param {string} [match] is the directory's setting. */
export const isFound = (manager, match) => Boolean(manager?.id && !isPlaceholder(manager, match));

/** @param {Person[]} people @param {string} by @returns {Choice} */
function choiceOf(people, by) {
  const managed = people.filter(({ managers }) => managers[by]);
  for (const person of managed) {
    const { managers } = person,
      other = Object.keys(managers).find((it) => managers[it].id !== managers[by].id);
    if (other) return { by, found: managed.length, conflict: { person, between: [by, other] } };
  }
  return { by, found: managed.length };
}

/**
 * @param {Survey} survey @param {string} current is the choice in use, or empty if there is none.
 * @param {boolean} [sendsScimIds] says whether the provider names managers by SCIM ID, if that is known.
 * @returns {Assessment}
 */
export function assess(survey, current, sendsScimIds) {
  const { people, received } = survey;
  const choices = Object.keys(MANAGER_BY)
    .map((by) => choiceOf(people, by))
    .sort((a, b) => b.found - a.found);
  const inUse = choices.find(({ by }) => by === current) ?? { by: current, found: 0 };
  // If the provider sends no SCIM IDs, they fit only by accident. No conflict shows that while the real managers are missing.
  const unlikely = choices.find(({ by }) => by === 'id' && sendsScimIds === false);
  const unproven = choices.find(({ by }) => by === 'id' && sendsScimIds === undefined);
  const candidates = choices.filter((choice) => choice.found > 0 && choice !== unlikely);
  const best = candidates.filter(({ found }) => found === candidates[0].found);
  const conflict = best.find((choice) => choice.conflict)?.conflict;
  // An unproven SCIM ID may fit by accident too. So the customer can choose it by the names, but it is never proposed.
  const favourite = best.includes(inUse) ? inUse : best.find((choice) => choice !== unproven);
  const recommended = conflict
    ? candidates.find(({ by }) => by === 'id' && sendsScimIds)
    : favourite;

  const notFound = people.filter(({ sent, managers }) => sent && !managers[current]),
    sent = inUse.found + notFound.length;
  const isOutdone = candidates.some(
    (choice) => choice !== unproven && !choice.conflict && choice.found > inUse.found,
  );
  const isSuspect =
    Boolean(inUse.conflict) &&
    (inUse === unlikely || (Boolean(sendsScimIds) && recommended?.by === 'id' && current !== 'id'));
  const findsManagers =
    sent === 0 || (isAtLeastHalf(inUse.found, sent) && !isOutdone && !isSuspect);
  return {
    survey,
    choices,
    inUse,
    recommended,
    unlikely,
    unproven,
    isSuspect,
    sent,
    findsManagers,
    conflict: inUse.conflict ?? conflict,
    isUndecided: !recommended && best.length > 0,
    withoutManager: [...notFound, ...people.filter((person) => !person.sent)],
    isDone:
      findsManagers &&
      received.every((attribute) => isAtLeastHalf(attribute.people, people.length)),
  };
}

/** Returns the recommended choice, unless it is in use. @param {Assessment} assessment */
export const proposalOf = ({ recommended, inUse }) =>
  recommended === inUse ? undefined : recommended;
