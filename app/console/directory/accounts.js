// Lists of accounts that somebody must review. They come from /users, because a set-up link cannot use SCIM.

import { ask, askAll, nextQuery } from '../parts/api.js';
import { keepLoaded } from '../parts/feed.js';
import {
  button,
  count,
  counted,
  download,
  make,
  named,
  setText,
  toast,
  update,
} from '../parts/page.js';
import { csvOf } from '../parts/spreadsheet.js';

/**
 * @typedef {import('./roles/mappings.js').Host} Host
 * @typedef {{query: string, label: string, file: string}} Selection
 */

const SHOWN_FIRST = 10,
  SHOWN_MORE = 50,
  SHOWN_MAX = 1000,
  POLL_MS = 5000;
/** @type {Selection} */
export const UNMATCHED = {
  query: 'claimed=false',
  label: 'Accounts that the provider has not provisioned',
  file: 'unmatched',
};

/** @param {Host} host @param {Selection} selection */
export const accountsPath = ({ directory }, { query }) =>
  `/directories/${directory}/users?${query}`;

/** @param {{name: string, email?: string}[]} users @param {{label: string}} selection */
export const accountList = (users, { label }) =>
  make(
    'ul',
    { class: 'plain people', 'aria-label': label },
    ...users.map(({ name, email }) =>
      make('li', null, named(name), ' ', email && make('small', null, named(email))),
    ),
  );

/** Returns a button that saves the whole selection for a spreadsheet. @param {Host} host @param {Selection} selection */
export const downloadButton = (host, selection) =>
  button(
    'Download the list',
    async () => {
      const answer = await askAll(accountsPath(host, selection)),
        columns = ['id', 'name', 'email'];
      if (!answer.ok) return toast(host.explain(answer));
      const rows = answer.body.map((/** @type {any} */ user) =>
        columns.map((column) => user[column]),
      );
      download(`${host.directory}-${selection.file}.csv`, csvOf([columns, ...rows]));
    },
    { class: 'small' },
  );

/**
 * Returns the first accounts, which are kept up to date, and a function that reads them again.
 * @param {Host} host @param {Selection} selection @param {() => number | undefined} total returns their number if it is known. At 0, nothing is read.
 */
export function accountPages(host, selection, total) {
  let most = SHOWN_FIRST;
  const names = make('div'),
    note = make('span'),
    more = button(
      'Show more',
      () => {
        most = Math.min(most + SHOWN_MORE, SHOWN_MAX);
        reload();
      },
      { class: 'small', 'aria-label': 'Show more accounts' },
    );
  const element = make(
    'div',
    null,
    names,
    make(
      'div',
      { class: 'pager' },
      note,
      make('span', { class: 'actions' }, more, downloadButton(host, selection)),
    ),
  );
  const reload = keepLoaded(
    host.signal,
    async () => {
      element.hidden = total() === 0;
      if (element.hidden) return;
      const answer = await ask(`${accountsPath(host, selection)}&limit=${most}`),
        users = answer.ok ? answer.body : [],
        all = total();
      const isCut = all ? users.length < all : Boolean(nextQuery(answer));
      update(names, users, () => [accountList(users, selection)]);
      more.hidden = !isCut || most === SHOWN_MAX;
      setText(
        note,
        !answer.ok
          ? 'The names cannot be read at the moment.'
          : !isCut
            ? counted(users.length, 'account')
            : all
              ? `${count(users.length)} of ${count(all)}`
              : `The first ${count(users.length)}`,
      );
    },
    POLL_MS,
  );
  return { element, reload };
}
