// Who would lose which role by a change, for the dialog that asks before it.
// The server has no dry run, so the page reads what gives each person a role, and takes the changed part away.

import { askPages } from '../../parts/api.js';
import { inWords, quotedTitle } from './catalogue.js';
import { checkingNote } from '../../parts/dialog.js';
import { counted, fill, make } from '../../parts/page.js';
import { rolesOf } from './review.js';

/**
 * @typedef {import('../../people/access.js').Access} Access
 * @typedef {(access: Access) => Partial<Access>} Change returns the groups, rules or `allowed` that a user would have afterwards.
 * @typedef {object} Scope
 * @property {any} info is the directory, or empty if the token may not read it.
 * @property {import('./catalogue.js').Role[]} roles
 * @property {string[]} atStake are the roles that the change can take away.
 * @property {string | null} [nextDefault] is the default role afterwards, if the change is about that.
 * @property {Access} [only] is the one user whom the change concerns.
 * @typedef {{roles: string[], people: Access[], isLast: boolean}} Loss With `isLast`, nobody keeps these roles.
 */

const LOSSES_SHOWN = 5;
const COUNTING = 'Checking who would lose a role …',
  NOT_COUNTED = 'People may lose roles. They cannot be counted at the moment.';

/** @param {Access} access @param {any} info */
export const rolesNow = (access, info) => rolesOf(access, info.default_role, info.match);

/** @param {Access} access @param {Scope} scope @param {Change} change */
const rolesAfter = (access, { info, nextDefault = info.default_role }, change) =>
  rolesOf({ ...access, ...change(access), roles: null }, nextDefault);

/**
 * Returns the people who have a role that is at stake, or null after a failure.
 * If the change concerns one user, it is enough to find one other holder of each role.
 * @param {string} directory @param {Scope} scope @param {() => boolean} isWanted
 */
async function askHolders(directory, { info, atStake, only }, isWanted) {
  const holders = only ? [only] : [],
    unseen = new Set(atStake);
  if (atStake.length === 0) return holders;
  const selection =
    info.live && atStake.length === 1 ? `&role=${encodeURIComponent(atStake[0])}` : '';
  const { ok } = await askPages(
    `/directories/${directory}/access-list?limit=1000${selection}`,
    ({ users }) => {
      for (const access of users) {
        const held = rolesNow(access, info).filter((role) => atStake.includes(role));
        if (held.length === 0 || access.user.id === only?.user.id) continue;
        holders.push(access);
        held.forEach((role) => unseen.delete(role));
      }
      return isWanted() && (!only || unseen.size > 0);
    },
  );
  return ok ? holders : null;
}

/** Roles that the same people lose are one loss. @param {Scope} scope @param {Access[]} holders @param {Change} change */
function lossesOf(scope, holders, change) {
  const { info, atStake, only } = scope;
  const fates = holders.map((access) => {
    const before = rolesNow(access, info);
    const isConcerned = before.length > 0 && (!only || access === only);
    return { access, before, after: isConcerned ? rolesAfter(access, scope, change) : before };
  });
  /** @type {Map<string, Loss>} */
  const losses = new Map();
  for (const role of atStake) {
    const people = fates
      .filter(({ before, after }) => before.includes(role) && !after.includes(role))
      .map(({ access }) => access);
    const isLast = !fates.some(({ after }) => after.includes(role)),
      key = `${isLast} ${people.map(({ user }) => user.id)}`;
    if (people.length > 0)
      losses.set(key, { roles: [...(losses.get(key)?.roles ?? []), role], people, isLast });
  }
  const demoted = fates.filter(
    ({ before, after }) => after.includes(info.default_role) && !before.includes(info.default_role),
  );
  return {
    losses: [...losses.values()].sort((a, b) => Number(b.isLast) - Number(a.isLast)),
    demoted: demoted.length,
  };
}

/** @param {Access} access */
const nameOf = ({ user }) => `\u2068${user.name || user.userName}\u2069`;

/** @param {Scope} scope @param {Loss} loss @param {boolean} saysLast */
function lossInWords({ roles }, loss, saysLast) {
  const { people } = loss,
    isOne = people.length === 1,
    hasSeveral = loss.roles.length > 1;
  const what = `the role${hasSeveral ? 's' : ''} ${inWords(loss.roles.map((name) => quotedTitle(roles, name)))}`;
  const verb =
    people[0].roles === null
      ? `will not get ${what} after going live`
      : `${isOne ? 'loses' : 'lose'} ${what}`;
  // A person's list of groups is cut if it is very long, and a missing group may give the role too.
  const unsure = people.filter(({ more_groups }) => more_groups).length;
  return make(
    'p',
    null,
    make(
      'b',
      null,
      `${isOne ? nameOf(people[0]) : counted(people.length, 'person', 'people')} ${verb}`,
    ),
    isOne ? '.' : `: ${inWords(people.map(nameOf))}.`,
    unsure > 0
      ? ` ${counted(unsure, 'person is', 'people are')} in too many groups to be sure.`
      : saysLast && loss.isLast && ` Nobody else has ${hasSeveral ? 'them' : 'it'}.`,
  );
}

/**
 * Returns a paragraph for each loss.
 * @param {Scope} scope @param {Access[]} holders @param {Change} change
 * @param {boolean} [saysLast] is false if the dialog says itself that nobody keeps a role.
 */
function lossesInWords(scope, holders, change, saysLast = true) {
  const { losses, demoted } = lossesOf(scope, holders, change);
  const unnamed = losses.slice(LOSSES_SHOWN).flatMap(({ roles }) => roles).length;
  const notes = [
    unnamed > 0 && `People also lose ${counted(unnamed, 'other role')}.`,
    demoted > 0 &&
      `${counted(demoted, 'person gets', 'people get')} the default role ${quotedTitle(scope.roles, scope.info.default_role)} instead.`,
  ];
  return [
    ...losses.slice(0, LOSSES_SHOWN).map((loss) => lossInWords(scope, loss, saysLast)),
    ...notes.filter(Boolean).map((text) => make('p', null, text)),
  ];
}

/**
 * Returns the part of a form that says who loses which role, and a function that shows it for the present choice.
 * The holders are read once, when a choice first takes a role away.
 * @param {string} directory @param {Scope} scope
 */
export function editNotice(directory, scope) {
  const element = make('div', { role: 'alert' });
  /** @type {Promise<Access[] | null> | undefined} */
  let reading;
  let turns = 0;
  /**
   * @param {string[]} warnings are known without reading.
   * @param {Change | null} change is null if it takes no role away.
   * @param {boolean} isWhole is false if other people may get the role by the same change.
   */
  async function show(warnings, change, isWhole) {
    const turn = ++turns;
    function showLines(/** @type {HTMLElement[]} */ losses, isCounting = false) {
      const lines = [...losses, ...warnings.map((text) => make('p', null, text))];
      fill(
        element,
        lines.length > 0 && make('div', { class: 'marked' }, ...lines),
        isCounting && checkingNote(COUNTING),
      );
    }
    showLines([], Boolean(change));
    if (!change) return;
    const holders = await (reading ??= askHolders(directory, scope, () => element.isConnected));
    if (turn === turns)
      showLines(
        holders
          ? lossesInWords(scope, holders, change, isWhole && warnings.length === 0)
          : [make('p', null, NOT_COUNTED)],
      );
  }
  return { element, show };
}

/**
 * Returns the part of a dialog that says who loses which role, and a function that reads that again.
 * @param {string} directory @param {() => Promise<Scope & {change: Change} | null>} askScope returns null after a failure.
 */
export function lossNotice(directory, askScope) {
  const element = make('div', { role: 'status' });
  async function reload() {
    fill(element, checkingNote(COUNTING));
    const scope = await askScope(),
      holders = scope && (await askHolders(directory, scope, () => element.isConnected));
    const lines =
      scope && holders
        ? lossesInWords(scope, holders, scope.change)
        : [make('p', null, NOT_COUNTED)];
    fill(
      element,
      lines.length > 0
        ? make('div', { class: 'marked' }, ...lines)
        : Boolean(scope?.atStake.length) && make('p', null, 'Nobody loses a role.'),
    );
  }
  reload();
  return { element, reload };
}
