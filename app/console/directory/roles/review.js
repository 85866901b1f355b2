// The access review: who has which role, and what gives it. The console and the set-up page share this.

import { ask, askPages, mayRetry } from '../../parts/api.js';
import { askReport, outsidersOf } from '../application.js';
import { conditionOf } from './attributes.js';
import { askRoles } from './catalogue.js';
import { labelled, openDialog } from '../../parts/dialog.js';
import { askDomains } from '../domains.js';
import { ownsOf } from '../logins.js';
import { button, count, counted, download, fill, make, setText, toast } from '../../parts/page.js';
import { csvOf, LOCAL_SEPARATOR } from '../../parts/spreadsheet.js';

/** @typedef {import('../../people/access.js').Access} Access */

export const COLUMNS = [
  'id',
  'name',
  'userName',
  'email',
  'externalId',
  'role',
  'role_title',
  'given_by',
  'in_effect',
];
const OUTSIDE_DOMAINS = 'the email is in no verified domain, so the person may have no login';

/**
 * Returns a user's roles. Until a directory has been live, the answer has none, so they are worked out from its groups
 * and rules; with `more_groups`, some may then be missing. An unmatched user gets none, because going live deactivates it.
 * @param {Access} access @param {string | null} [defaultRole] @param {string} [match] is the directory's setting.
 */
export function rolesOf(
  { user, allowed, roles, groups, rules = [], more_groups },
  defaultRole,
  match,
) {
  if (roles || !allowed || (match === 'externalId' && !user.externalId)) return roles ?? [];
  const given = [...new Set([...groups, ...rules].flatMap((source) => source.roles))].sort();
  return given.length === 0 && defaultRole && !more_groups ? [defaultRole] : given;
}

/** Names each group, and for a nested one also the group that the user is in. @param {Access['groups']} groups */
function groupsInWords(groups) {
  const directNames = new Map();
  // Groups come nearest first, so `through` names an earlier one.
  return groups.map(({ id, displayName, through, roles }) => {
    const direct = directNames.get(through);
    directNames.set(id, direct ?? displayName);
    return { roles, text: `group “${displayName}”${direct ? ` through “${direct}”` : ''}` };
  });
}

/** Returns the groups and rules that give a user this role, in words. @param {Access} access @param {string} role */
export function sourcesOf({ groups, rules = [], more_groups }, role) {
  const gives = (/** @type {{roles: string[]}} */ { roles }) => roles.includes(role);
  const sources = [
    ...groupsInWords(groups)
      .filter(gives)
      .map(({ text }) => text),
    ...rules.filter(gives).map((rule) => `rule ${conditionOf(rule)}`),
  ];
  if (more_groups) return [...sources, 'perhaps groups that are too many to list'];
  return sources.length > 0 ? sources : ['default role'];
}

/**
 * Reads the roles and the directory. A bound token cannot read the directory, and gets an empty `info`.
 * @param {string} directory
 */
export async function askOverview(directory) {
  const answer = await ask(`/directories/${directory}`),
    isBound = answer.status === 403;
  const info = answer.ok ? answer.body : {};
  const roles = answer.ok || isBound ? await askRoles(directory, true) : answer;
  return { info, roles };
}

/** Returns what an auditor must know of the account itself, or ''. @param {Access & {confirmed?: boolean}} access @param {string} [match] */
function caveatOf({ user, live, confirmed }, match) {
  if (!user.externalId && match === 'externalId')
    return live
      ? 'the provider does not manage this account'
      : 'going live deactivates this account';
  if (!user.externalId && !match && !live) return 'going live may deactivate this account';
  return confirmed === false ? 'the provider has not confirmed this account since a restore' : '';
}

/**
 * Returns a row for each role of a user, or one row without a role.
 * @param {Access} access @param {Map<string, string>} titles @param {{match?: string, default_role?: string | null}} info
 * @param {(email?: string | null) => boolean} [owns] is given if a login needs a verified domain.
 */
export function rowsOf(access, titles, { match, default_role }, owns) {
  const { id, name, userName, email, externalId } = access.user;
  const caveat = [caveatOf(access, match), owns && !owns(email) && OUTSIDE_DOMAINS]
    .filter(Boolean)
    .join(', and ');
  const effect = (access.roles ? 'yes' : 'after going live') + (caveat && `, but ${caveat}`);
  const rows = rolesOf(access, default_role, match).map((role) => [
    role,
    titles.get(role),
    sourcesOf(access, role).join(', '),
    effect,
  ]);
  if (!access.roles && access.more_groups && access.live === false)
    rows.push(['', '', 'unknown, because the person is in too many groups', effect]);
  if (rows.length === 0) rows.push(['', '', '', caveat]);
  return rows.map((row) => [id, name, userName, email, externalId, ...row]);
}

/**
 * Saves the review, but never a part of it. It is read page by page, so it can include changes that arrive meanwhile.
 * @param {import('./mappings.js').Host} host @param {string} separator
 * @param {boolean} needsDomains is true if logins are known to need a verified domain. A claim shows that too.
 */
async function downloadReview({ directory, explain }, separator, needsDomains) {
  const bar = make('progress', { 'aria-label': 'People read' }),
    note = make('p', { role: 'status' }, 'Reading …');
  const notice = make('div', { class: 'notice', role: 'alert' });
  const dialog = openDialog(
    ['Access review'],
    bar,
    note,
    notice,
    make(
      'div',
      { class: 'actions' },
      button('Cancel', (event) => event.detail < 2 && dialog.close()),
    ),
  );
  function fail(/** @type {import('../../parts/api.js').Answer} */ answer) {
    bar.hidden = note.hidden = true;
    fill(notice, 'No file was saved. ', explain(answer));
  }
  const [{ info, roles }, claims] = await Promise.all([
    askOverview(directory),
    askDomains(directory),
  ]);
  if (!roles.ok) return fail(roles);
  if (mayRetry(claims)) return fail(claims);
  const owns =
    claims.ok && (needsDomains || claims.body.length > 0) ? ownsOf(claims.body) : undefined;
  const titles = new Map(
    roles.body.map((/** @type {any} */ role) => [role.name, role.display_name]),
  );
  /** @type {unknown[][][]} */
  const people = [];
  const answer = await askPages(`/directories/${directory}/access-list?limit=1000`, ({ users }) => {
    for (const access of users) people.push(rowsOf(access, titles, info, owns));
    const total = info.active_users && Math.max(info.active_users, people.length);
    if (total) Object.assign(bar, { max: total, value: people.length });
    setText(
      note,
      `Read ${count(people.length)}${total ? ` of ${counted(total, 'person', 'people')}` : ''} …`,
    );
    return dialog.open;
  });
  if (!dialog.open) return;
  if (!answer.ok) return fail(answer);
  download(
    `${directory}-access-${new Date().toISOString().slice(0, 10)}.csv`,
    csvOf([COLUMNS, ...people.flat()], separator),
  );
  dialog.close();
  toast(
    `Saved the roles of ${counted(people.length, 'person', 'people')}. People whom only the application knows are not listed.`,
  );
}

/** @param {string} directory */
async function askOmissions(directory) {
  const [info, report] = await Promise.all([
    ask(`/directories/${directory}`),
    askReport(directory),
  ]);
  const total = info.ok && report.ok ? outsidersOf(report.body, info.body) : undefined;
  if (!total)
    return make(
      'p',
      null,
      'It omits members whom only the application knows, such as owners or guests. ',
      total === 0 ? 'No such member is known.' : 'Their number is not known here.',
    );
  return make(
    'p',
    { class: 'marked' },
    `It omits ${counted(total, 'member')} whom only the application knows, such as owners or guests.`,
  );
}

/** Returns the choice between commas and semicolons, and a function that reads it. */
export function separatorField() {
  const select = make(
    'select',
    null,
    make('option', { value: ',' }, 'Commas'),
    make('option', { value: ';' }, 'Semicolons'),
  );
  select.value = LOCAL_SEPARATOR;
  const element = make(
    'div',
    null,
    labelled('Separator', select),
    make(
      'p',
      { class: 'quiet' },
      'If your spreadsheet shows everything in one column, choose the other separator.',
    ),
  );
  return { element, read: () => select.value };
}

/** @param {import('./mappings.js').Host} host @param {boolean} needsDomains */
function askForSeparator(host, needsDomains) {
  const omissions = make(
    'div',
    { role: 'status' },
    make('p', null, 'Counting the members whom it omits …'),
  );
  askOmissions(host.directory).then((text) => fill(omissions, text));
  const separator = separatorField();
  function confirm() {
    dialog.close();
    downloadReview(host, separator.read(), needsDomains);
  }
  const dialog = openDialog(
    ['Download the access review'],
    make(
      'p',
      null,
      make('b', null, 'This CSV file describes the directory, and not the application.'),
      ' It lists the active people, their roles, and what gives each role. The application may have given some of them no login. ' +
        'The last column says whether a role is in effect, and names any doubt, such as an email outside the verified domains.',
    ),
    omissions,
    separator.element,
    make(
      'div',
      { class: 'actions' },
      button('Cancel', (event) => event.detail < 2 && dialog.close()),
      button('Download', (event) => event.detail < 2 && confirm(), { class: 'primary' }),
    ),
  );
}

/**
 * Returns the button, which is hidden until its page has read the roles.
 * @param {import('./mappings.js').Host} host @param {() => boolean} [needsDomains]
 */
export const reviewButton = (host, needsDomains = () => false) =>
  button('Download access review', () => askForSeparator(host, needsDomains()), { hidden: true });
