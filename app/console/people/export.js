// Saving a directory as a file that `rollcallctl import` reads.

import {ask, curl, explain, pathOf} from '../parts/api.js';
import {openDialog} from '../parts/dialog.js';
import {button, counted, curlFooter, download, fill, make, showCurl, toast} from '../parts/page.js';
import {resourcePath} from './resources.js';
import {hasScim} from '../session.js';

/** @typedef {import('../parts/api.js').Answer} Answer */

const timeout = 600000, AS_CSV = {headers: {Accept: 'text/csv'}, timeout};

/** Returns the last answer, with all users and then all groups as NDJSON. @param {string} directory @param {(lines: number) => boolean} goesOn */
async function askScim(directory, goesOn) {
  /** @type {string[]} */
  const lines = [];
  /** @param {import('./resources.js').Type} type @param {string} query @returns {Promise<Answer>} */
  async function read(type, query) {
    for (let cursor = ''; ;) {
      const answer = await ask(`${resourcePath(directory, type)}?${query}&cursor=${encodeURIComponent(cursor)}`, {timeout});
      for (const resource of answer.body?.Resources ?? [])
        lines.push(`${JSON.stringify(resource)}\n`);
      cursor = answer.body?.nextCursor;
      if (!cursor || !goesOn(lines.length))
        return answer;
    }
  }
  const users = await read('Users', 'count=1000&excludedAttributes=groups');
  const last = users.ok ? await read('Groups', 'count=10') : users;
  return last.ok ? {...last, body: lines} : last;
}

/** @param {string} directory */
export function exportDialog(directory) {
  const notice = make('div', {class: 'notice', role: 'alert'}), progress = make('p', {role: 'status'}), footer = curlFooter();
  const csvPath = `${pathOf(directory)}/users`;
  let isBusy = false;
  /** @param {string} name @param {() => Promise<Answer>} read */
  async function save(name, read) {
    if (isBusy)
      return;
    isBusy = true;
    fill(progress, 'Reading …');
    const answer = await read();
    isBusy = false;
    fill(progress);
    if (!answer.ok || !dialog.open)
      return void fill(notice, explain(answer));
    download(name, [answer.body].flat());
    dialog.close();
    toast(`Exported ${name}.`);
  }
  const goesOn = (/** @type {number} */ lines) => fill(progress, `Read ${counted(lines, 'resource')} …`) && dialog.open;
  showCurl(footer, curl(csvPath, AS_CSV));
  const dialog = openDialog([`Export ${directory}`],
    // The byte order mark tells a spreadsheet that the file is UTF-8.
    make('p', null, button('CSV', () => save(`${directory}.csv`, async () => {
      const answer = await ask(csvPath, AS_CSV);
      return answer.ok ? {...answer, body: ['\ufeff', answer.body]} : answer;
    })), ' Id, name and email of all users, for a spreadsheet.'),
    hasScim() && make('p', null, button('NDJSON', () => save(`${directory}.ndjson`, () => askScim(directory, goesOn))),
      ' Users and groups, with all attributes and members.'),
    progress, notice, footer, make('div', {class: 'actions'}, button('Cancel', () => dialog.close())));
}
