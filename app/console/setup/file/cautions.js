// What the administrator should check before applying a file.

import { inWords, quoted } from '../../directory/roles/catalogue.js';
import { columnsWith, pairsOf } from './columns.js';
import { counted } from '../../parts/page.js';

/**
 * @typedef {import('./plan.js').Plan} Plan
 * @typedef {import('../../directory/roles/mappings.js').Group} Group
 * @typedef {Pick<import('../../directory/roles/mappings.js').Choices, 'mapped' | 'rules'>} Givers are the groups and rules that give roles.
 * @typedef {{people: number, isExact: boolean, groups: Group[], byRules: number, unchecked: number}} RoleLoss
 *   `people` lose one of the `groups`. `byRules` counts those who get another value in an attribute that a rule reads.
 *   If it is not known what gives roles, `unchecked` counts all whose changes could cost one.
 */

/** @type {Record<string, string[] | undefined>} */
const DOUBTS = {
  cut: [
    'The end of the file seems to be missing.',
    'Was it copied completely? People in the lost part would lose access.',
  ],
  many_missing: [
    'Many people are missing from this file.',
    'Was the export filtered? Everybody who is missing loses access.',
  ],
  team: [
    'A whole department or group is missing from this file.',
    'Was the export filtered? Everybody who is missing loses access.',
  ],
  old: [
    'People who had left are back without a new start date.',
    'Is this an old file? They would get access again.',
  ],
  groups: [
    'Many people leave their groups, or groups are deleted.',
    'Is the column for groups complete? People lose the roles that these groups give.',
  ],
};

/** The fields of a file that a rule can read. */
const RULED = ['department', 'title'];

/** Counts the people who may get another value in one of these fields. @param {Plan | undefined} plan @param {string[]} names */
function changesIn(plan, names) {
  if (!plan || names.length === 0) return 0;
  const unlisted = plan.counts.change - plan.lists.change.length;
  return (
    unlisted +
    plan.lists.change.filter(({ fields = [] }) => fields.some((field) => names.includes(field)))
      .length
  );
}

/** @param {Plan['group_losses']} losses */
const peopleIn = (losses) => losses.reduce((sum, { people }) => sum + people, 0);

/**
 * Counts the people who keep their access, but may lose a role.
 * @param {Plan | undefined} plan @param {Givers | undefined} givers @returns {RoleLoss}
 */
export function roleLossOf(plan, givers) {
  const { mapped = [], rules = [] } = givers ?? {},
    ids = new Set(mapped.map(({ id }) => id));
  // An entry without groups stands for all losses that did not fit into the answer.
  const losses =
    plan?.group_losses.filter(({ groups }) =>
      groups.length === 0 ? ids.size > 0 : groups.some((id) => ids.has(id)),
    ) ?? [];
  const lost = new Set(losses.flatMap(({ groups }) => groups));
  const attributes = rules.map(({ attribute }) => attribute.split(':').at(-1)?.toLowerCase());
  return {
    people: peopleIn(losses),
    isExact: losses.every(({ groups }) => groups.length > 0),
    groups: mapped.filter(({ id }) => lost.has(id)),
    byRules: changesIn(
      plan,
      RULED.filter((name) => attributes.includes(name)),
    ),
    unchecked: givers ? 0 : peopleIn(plan?.group_losses ?? []) + changesIn(plan, RULED),
  };
}

/** @param {RoleLoss} loss */
function lossInWords({ people, isExact, groups }) {
  const names =
    groups.length > 0 ? `: ${inWords(groups.map(({ displayName }) => quoted(displayName)))}` : '';
  return [
    `${isExact ? '' : 'Up to '}${counted(people, 'person loses', 'people lose')} a group that gives a role${names}.`,
    'If that is not intended, check the column for groups.',
  ];
}

/** @param {Plan} plan @param {string} confirmed */
function newColumnsInWords({ settings }, confirmed) {
  const used = new Set(pairsOf(settings.columns).map(({ name }) => name));
  const gone = new Set(
    pairsOf(confirmed).flatMap(({ name }) => (name && !used.has(name) ? [quoted(name)] : [])),
  );
  return [
    'This file has other columns than the last one.',
    `${gone.size > 0 ? `It does without ${inWords([...gone])}. ` : ''}Check under “Columns” how each is used.`,
  ];
}

/**
 * Returns each caution's finding and sequel, the most important first.
 * @param {Plan} plan @param {RoleLoss} loss @param {string} [confirmed] is the setting for columns that did not fit this file.
 */
export function cautionsOf(plan, loss, confirmed) {
  const lacks = (/** @type {string[]} */ ...fields) =>
    columnsWith(plan.columns, ...fields).length === 0;
  const unknown = plan.statuses.filter(({ meaning }) => !meaning).length;
  return [
    ...plan.doubts
      .filter((doubt) => doubt !== 'groups' || loss.people === 0)
      .map(
        (doubt) =>
          DOUBTS[doubt] ?? ['This file may be wrong.', 'Check the lists before you apply it.'],
      ),
    loss.people > 0 && lossInWords(loss),
    loss.byRules > 0 && [
      `Up to ${counted(loss.byRules, 'person', 'people')} may lose a role that a department or job title gives.`,
      'They are listed under “Get new details”.',
    ],
    loss.unchecked > 0 && [
      `Up to ${counted(loss.unchecked, 'person', 'people')} may lose a role.`,
      'Groups, departments and job titles can give roles. Check the lists “Leave a group” and “Get new details”.',
    ],
    lacks('name', 'given', 'family') && [
      'No column is used for names.',
      'People would be shown by their email or ID. Choose the names under “Columns”.',
    ],
    unknown > 0 && [
      `${counted(unknown, 'status is', 'statuses are')} not understood.`,
      'Such rows change nothing, even for a leaver. Choose the meaning below.',
    ],
    lacks('active', 'blocked', 'end') && [
      'No column says who has left.',
      'So only people who are missing from the file lose access.',
    ],
    confirmed !== undefined && newColumnsInWords(plan, confirmed),
  ].filter((caution) => caution !== false);
}
