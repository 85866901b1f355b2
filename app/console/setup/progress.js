// How far a customer has come: which steps of the set-up page its link has, and which of them are done.

import { titleOf } from '../directory/roles/catalogue.js';
import { arrivedOf, unclaimedOf } from '../directory/connection.js';
import { asksForSignIn, lacksEvidence } from '../directory/keys.js';
import { verifiedNames } from '../directory/logins.js';
import { sourcesInUse } from '../directory/roles/mappings.js';
import { openReports } from '../directory/misses.js';
import { count } from '../parts/page.js';
import { isDue } from './stepper.js';
import { warns } from '../directory/warnings.js';

/**
 * @typedef {import('../directory/providers.js').Provider} Provider
 * @typedef {{info: any, connection: import('../directory/connection.js').Connection,
 *   isConnected: boolean, hasArrived: boolean, hasTokens: boolean, risk: string, provider?: Provider,
 *   isHealthy: boolean, delivery?: import('../directory/connection.js').Delivery, domains?: import('../directory/domains.js').Domain[],
 *   report?: import('../directory/application.js').Report, declared?: import('../directory/profiles/profiles.js').Declared[],
 *   source?: import('../directory/source.js').Source, choseFile: boolean, fileObstacle: string, hasNewToken: boolean}} Progress
 *   `risk` is that of the setting for leavers. `domains` is set only if the page has their step.
 *   `choseFile` puts the step for files in the place of those that connect a provider.
 * @typedef {{mayMap: boolean, vendor: string, contact: () => Node, reload: () => Promise<unknown>,
 *   onSection: (id: string) => void}} Link `onSection` is called whenever the open section is shown.
 * @typedef {object} Details are what only a link with `may_map` can read.
 * @property {import('../directory/misses.js').Misses} misses
 * @property {import('../directory/roles/mappings.js').Choices} [choices]
 * @property {import('../directory/roles/roster.js').Person[] | null} [people]
 * @property {number} [withoutRole] is a number of people.
 * @property {ReturnType<typeof import('../directory/profiles/declared.js').attributesIn>} [attributes] is their step, if the vendor has declared any.
 * @property {string} [listed] is the version of the directory from which the people were read.
 * @property {string} [lastMissed] is the time up to which the misses were read.
 * @property {number} [lastRemoval] is the sequence of the newest removal in the lists of recent events.
 */

/**
 * A directory can be live from its creation. Its page leads through the steps until the provider has sent people.
 * @param {import('../directory/connection.js').Facts} facts
 */
export const isRunning = ({ info, connection }) =>
  info.live !== false && info.users > unclaimedOf(info) && Boolean(connection?.wrote);
/** The only person who has arrived may be the one with whom the customer has tested a removal. @param {Progress} progress */
export const haveAllLeft = ({ info, connection }) =>
  Boolean(connection.wrote) && arrivedOf(info) === 0 && info.users > info.active_users;
/** @param {any} info @param {Details} details */
export const isReported = (info, { misses }) =>
  openReports(misses.newest, info).length > 0 || warns(info, 'sign_ins');

/** Returns a text that changes whenever the people or their roles may have changed. @param {any} info @param {Details} details */
export function versionOf(info, { choices }) {
  const { roles, mapped, rules } = choices ?? {};
  return JSON.stringify([
    info.modified,
    info.live,
    info.default_role,
    unclaimedOf(info),
    roles,
    mapped,
    rules,
  ]);
}

/** @param {any} info @param {Details} details */
export function isUpToDate(info, details) {
  const hasPeople = !details.choices || details.listed === versionOf(info, details);
  const hasAttributes = details.attributes?.isUpToDate(info) ?? true;
  return hasPeople && hasAttributes && details.lastMissed === info.sign_ins.last_missed;
}

/**
 * The last member of a mapped group may leave long after the set-up. That does not undo the step.
 * @param {Progress} progress @param {Details} details
 */
function hasGivenRoles(progress, { choices }) {
  const { info } = progress;
  if (info.default_role && info.groups === 0) return true;
  if (!choices) return false;
  const sources = isRunning(progress)
    ? [...choices.mapped, ...choices.rules]
    : sourcesInUse(choices);
  return sources.length > 0;
}

/** Returns the sections that the page offers now. @param {Progress} progress @param {Details} details @param {Link} link */
export function sectionsOf(progress, details, { mayMap }) {
  const { info, isConnected, hasArrived, hasTokens, risk, provider, domains, source, choseFile } =
    progress;
  const { choices, attributes } = details,
    hasRoles = hasGivenRoles(progress, details),
    runs = isRunning(progress);
  /** @type {(import('./stepper.js').Section | false)[]} */
  const sections = [
    runs && { id: 'people' },
    { id: 'choose', isDone: Boolean(provider || info.last_request) && !risk },
    choseFile && {
      id: 'file',
      isDone: source?.type === 'file' && hasArrived,
      isRoutine: true,
      result: count(arrivedOf(info)),
    },
    !choseFile && {
      id: 'connect',
      isDone: isConnected,
      waits: !provider?.isSource,
      result: provider?.id === 'scim' ? '' : provider?.name,
    },
    !choseFile && { id: 'arrive', isDone: hasArrived, result: count(arrivedOf(info)) },
    attributes !== undefined && { id: 'attributes', isDone: attributes.isDone(), isOptional: true },
    domains !== undefined && { id: 'domains', isDone: verifiedNames(domains).length > 0 },
    asksForSignIn(info) && {
      id: 'sign-in',
      isDone: !lacksEvidence(info) && !isReported(info, details),
      waits: true,
    },
    mayMap &&
      choices?.roles.length !== 0 && {
        id: 'roles',
        isDone: hasArrived && hasRoles && !warns(info, 'roles_lost'),
      },
    !runs && { id: 'end', isDone: false },
    !runs && mayMap && arrivedOf(info) > 0 && { id: 'people' },
    hasTokens && { id: 'tokens' },
  ];
  return sections.flatMap((section) => section || []);
}

/** @param {Progress} progress @param {Details} details @param {Link} link */
export const firstOpenStep = (progress, details, link) =>
  sectionsOf(progress, details, link).find((step) => step.isDone === false && isDue(step));

/** Returns the titles of the roles whose groups all lack an active member. @param {Details} details */
export function vacantRoles({ choices }) {
  if (!choices) return [];
  const given = new Set([
    choices.defaultRole,
    ...sourcesInUse(choices).flatMap(({ roles }) => roles),
  ]);
  const mapped = new Set(choices.mapped.flatMap(({ roles }) => roles));
  return [...mapped.difference(given)].map(
    (role) => `“\u2068${titleOf(choices.roles, role)}\u2069”`,
  );
}

/** @param {string} risk */
export const riskInWords = (risk) => risk && `${risk} Change that under “Choose your provider”.`;
