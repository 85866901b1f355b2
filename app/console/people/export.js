// Saving the listed users for a spreadsheet, or a whole directory as a file that `rollcallctl import` reads.

import { ask, askAll, explain } from '../parts/api.js';
import { openDialog } from '../parts/dialog.js';
import { askRoleHolders, roleIn } from './holders.js';
import { button, counted, download, fill, make, named, toast } from '../parts/page.js';
import {
  emailOf,
  filterOf,
  fromPlain,
  nameOf,
  plainQuery,
  resourcePath,
  SELECTIONS,
} from './resources.js';
import { askOverview, separatorField } from '../directory/roles/review.js';
import { hasScim } from '../session.js';
import { csvOf } from '../parts/spreadsheet.js';

/**
 * @typedef {import('../parts/api.js').Answer} Answer
 * @typedef {{show: string, title: string, text: string}} Selection has the value and the title of the list's filter, and its search.
 * @typedef {(read: number) => boolean} Progress returns false if the reading is to stop.
 */

const COLUMNS = ['id', 'name', 'email', 'active', 'userName'],
  USERS = 'count=1000&excludedAttributes=groups';

/** Returns the last answer, with all resources as its body. @param {string} path has a query. @param {Progress} goesOn @returns {Promise<Answer>} */
async function askResources(path, goesOn) {
  const resources = [];
  for (let cursor = ''; ;) {
    const answer = await ask(`${path}&cursor=${encodeURIComponent(cursor)}`, { timeout: 600000 });
    if (!answer.ok) return answer;
    resources.push(...(answer.body.Resources ?? []));
    cursor = answer.body.nextCursor;
    if (!cursor || !goesOn(resources.length)) return { ...answer, body: resources };
  }
}

/** Returns the lines of all users and then all groups. @param {string} directory @param {Progress} goesOn */
async function askNdjson(directory, goesOn) {
  const users = await askResources(`${resourcePath(directory, 'Users')}?${USERS}`, goesOn);
  const groups = users.ok
    ? await askResources(`${resourcePath(directory, 'Groups')}?count=10`, (read) =>
        goesOn(users.body.length + read),
      )
    : users;
  return groups.ok
    ? {
        ...groups,
        body: [...users.body, ...groups.body].map((resource) => `${JSON.stringify(resource)}\n`),
      }
    : groups;
}

/** Returns the users of all pages of the list. @param {string} directory @param {Selection} selection @param {Progress} goesOn @returns {Promise<Answer>} */
async function askUsers(directory, { show, text }, goesOn) {
  const [, within, query] = SELECTIONS.get(show) ?? [],
    role = roleIn(show);
  if (!hasScim()) {
    const answer = await askAll(`/users?${plainQuery(text, query)}`.replaceAll('+', '%20'));
    return answer.ok
      ? { ...answer, body: answer.body.map((/** @type {any} */ user) => fromPlain(user)) }
      : answer;
  }
  if (role) {
    const { info, roles } = await askOverview(directory);
    if (!roles.ok) return roles;
    const { answer, found } = await askRoleHolders(directory, info, role, text, goesOn);
    return answer.ok
      ? {
          ...answer,
          body: found.map(({ user: { id, name, email, userName } }) => ({
            id,
            displayName: name,
            emails: [{ value: email }],
            userName,
          })),
        }
      : answer;
  }
  const filter = filterOf('Users', text, within);
  return askResources(
    `${resourcePath(directory, 'Users')}?${USERS}${filter && `&filter=${encodeURIComponent(filter)}`}`,
    goesOn,
  );
}

/** As in the API, a user name that is an email stands in for a missing email. @param {any} user */
const rowOf = (user) => [
  user.id,
  nameOf(user),
  emailOf(user) ?? (/^[^\s@#]+@[^\s@]+$/.test(user.userName) ? user.userName : ''),
  user.active === false ? 'no' : 'yes',
  user.userName,
];

/** @param {Selection} selection */
const selectionInWords = ({ show, title, text }) =>
  !show && !text
    ? ['All users']
    : [
        'The users of the list',
        ...(show ? [' with the filter “', named(title), '”'] : []),
        ...(text ? [show ? ' and' : ' with', ' the search “', named(text), '”'] : []),
      ];

/** @param {string} directory @param {Selection} [selection] */
export function exportDialog(directory, selection = { show: '', title: '', text: '' }) {
  const notice = make('div', { class: 'notice', role: 'alert' }),
    progress = make('p', { role: 'status' }),
    separator = separatorField();
  let isBusy = false;
  /** @param {string} name @param {() => Promise<Answer>} read */
  async function save(name, read) {
    if (isBusy) return;
    isBusy = true;
    fill(progress, 'Reading …');
    const answer = await read();
    isBusy = false;
    fill(progress);
    if (!answer.ok || !dialog.open) return void fill(notice, explain(answer));
    download(name, answer.body);
    dialog.close();
    toast(`Exported ${name}.`);
  }
  /** @type {Progress} */
  const goesOn = (read) =>
    fill(progress, `Read ${counted(read, 'entry', 'entries')} …`) && dialog.open;
  async function askCsv() {
    const answer = await askUsers(directory, selection, goesOn);
    return answer.ok
      ? { ...answer, body: csvOf([COLUMNS, ...answer.body.map(rowOf)], separator.read()) }
      : answer;
  }
  const dialog = openDialog(
    [`Export ${directory}`],
    make('h3', null, 'For a spreadsheet'),
    make(
      'p',
      null,
      ...selectionInWords(selection),
      '. Each has its ID, name, email and user name, and whether it is active.',
    ),
    separator.element,
    make(
      'p',
      null,
      button('CSV', () => save(`${directory}.csv`, askCsv)),
    ),
    ...(hasScim()
      ? [
          make('h3', null, 'For an import into another directory'),
          make('p', null, 'All users and groups, with all attributes and members.'),
          make(
            'p',
            null,
            button('NDJSON', () => save(`${directory}.ndjson`, () => askNdjson(directory, goesOn))),
          ),
        ]
      : []),
    progress,
    notice,
    make(
      'div',
      { class: 'actions' },
      button('Cancel', () => dialog.close()),
    ),
  );
}
