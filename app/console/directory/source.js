// The state of a directory's source, and what can be done with it. The console and the set-up page share this.

import { ask, serverNow } from '../parts/api.js';
import { openDialog, writeDialog } from '../parts/dialog.js';
import {
  button,
  count,
  counted,
  facts,
  make,
  named,
  setText,
  toast,
  update,
  when,
} from '../parts/page.js';
import { providerOf } from './providers.js';

/**
 * @typedef {import('../parts/api.js').Answer} Answer
 * @typedef {{id: string, users: number, groups: number, memberships: number}} Held
 * @typedef {{type: string, state: string, error: string | null, held: Held | null} & Record<string, any>} Source
 * @typedef {import('./roles/mappings.js').Host & {mayChange: boolean, reload: () => unknown, sendFile?: () => void}} Host
 *   `sendFile` opens the step for files, on a page that has it.
 */

/** @param {string} directory */
export const sourcePath = (directory) => `/directories/${directory}/source`;

/** The details of conflicts and invalid bodies are meant for the customer. @param {Host} host @param {Answer} answer */
function reasonOf({ explain }, answer) {
  const { type, reason, detail } = answer.body ?? {},
    name = `${type}`.split('/').at(-1);
  if (name === 'conflict' || name === 'invalid-body')
    return `Not done: ${detail.replace(/^approve: |`/g, '')}.`;
  return name === 'too-many-requests' && reason !== 'frozen'
    ? 'That was asked for too often. Try again in a minute.'
    : explain(answer);
}

/** Explains a hold that another selection has caused. @param {Held} held */
const scopeNotice = ({ id }) =>
  id.startsWith('scope-') &&
  make(
    'p',
    null,
    'The selection has changed, and the new one leaves these out. Until you approve it or go back to the earlier one, ' +
      'no change arrives except the deactivations in your provider.',
  );

/** @param {Host} host @param {Omit<import('../parts/dialog.js').Write, 'done'>} write @param {string} success */
export const sourceDialog = (host, write, success) =>
  writeDialog({
    ...write,
    explainPlainly: host.isForCustomer ? (answer) => reasonOf(host, answer) : undefined,
    done() {
      toast(success);
      host.reload();
    },
  });

/** @param {Host} host */
export async function readNow(host) {
  const answer = await ask(`${sourcePath(host.directory)}/run`, { method: 'POST', body: {} });
  toast(answer.ok ? 'A run was requested.' : reasonOf(host, answer));
  host.reload();
}

/** @param {Held} held */
export const heldInWords = ({ users, groups, memberships }) =>
  new Intl.ListFormat('en-GB').format(
    [
      users && counted(users, 'user'),
      groups && counted(groups, 'group'),
      memberships && counted(memberships, 'membership'),
    ].flatMap((text) => text || []),
  );

/** A file's approval deactivates at most this many people. */
const FILE_APPROVAL_MAX = 1000;

/** Lists the held removals. The approval names the set that is listed, even if a later run holds another. @param {Host} host @param {Source} source */
export async function reviewRemovals(host, source) {
  // The groups and memberships of a file follow from its people, or need the file.
  const isFile = source.type === 'file',
    held = /** @type {Held} */ ({ ...source.held, ...(isFile && { groups: 0, memberships: 0 }) });
  const isTooMany = isFile && held.users > FILE_APPROVAL_MAX;
  const path = sourcePath(host.directory),
    answer = await ask(`${path}/held`),
    { id, users, groups, memberships } = answer.body;
  if (host.signal.aborted || document.querySelector('dialog'))
    // Another click may have come meanwhile.
    return;
  if (id !== held.id) {
    toast(
      answer.ok || answer.status === 404
        ? 'The removals have just changed. Look again.'
        : host.explain(answer),
    );
    return void host.reload();
  }
  const nameOf = (/** @type {any} */ it) => it.displayName || it.userName || `ID ${it.id}`;
  /** @param {string} title @param {number} total @param {any[]} items @param {(item: any) => string[]} textsOf */
  const part = (title, total, items, textsOf) =>
    total > 0 &&
    make(
      'div',
      null,
      make('h3', null, `${title}: ${count(total)}`),
      make(
        'ul',
        { class: 'plain people' },
        ...items
          .map(textsOf)
          .map(([name, more]) =>
            make('li', null, named(name), ' ', more && make('small', null, named(more))),
          ),
      ),
      total > items.length &&
        make(
          'p',
          { class: 'marked' },
          `${count(total - items.length)} of these cannot be listed here.${isFile ? '' : ' An approval includes them.'}`,
        ),
    );
  const list = make(
    'div',
    { class: 'choices', tabindex: 0, role: 'group', 'aria-label': 'Removals' },
    part(isFile ? 'People to deactivate' : 'Users to deactivate', held.users, users, (user) => [
      nameOf(user),
      user.userName,
    ]),
    part('Groups to delete, with their roles', held.groups, groups, (group) => [nameOf(group)]),
    part('Memberships to end', held.memberships, memberships, ({ group, member }) => [
      nameOf(member),
      `in ${nameOf(group)}`,
    ]),
  );
  if (!host.mayChange || isTooMany) {
    const dialog = openDialog(
      ['Held removals'],
      isTooMany &&
        make(
          'p',
          null,
          'So many people can only be removed by applying the file under “Send a file”.',
        ),
      list,
      make(
        'div',
        { class: 'actions' },
        button('Close', () => dialog.close()),
      ),
    );
    return;
  }
  const agrees = make('input', { type: 'checkbox' });
  sourceDialog(
    host,
    {
      title: ['Approve these removals?'],
      action: 'Approve',
      danger: true,
      content: [
        scopeNotice(held),
        make(
          'p',
          null,
          `If any of these should stay, cancel, ${isFile ? 'and send a file that has them' : 'correct the selection or the reading account’s rights, and read again'}.`,
        ),
        list,
        make(
          'label',
          null,
          agrees,
          isFile
            ? `Deactivate ${counted(held.users, 'person', 'people')}`
            : `Remove ${heldInWords(held)}`,
        ),
      ],
      call: () =>
        agrees.checked
          ? { path: `${path}/run`, method: 'POST', body: { approve: id } }
          : 'Tick the box to confirm the removals.',
    },
    isFile
      ? 'Approved. They lose their access in a moment.'
      : 'Approved. The next run removes them, if exactly these are still missing.',
  );
}

/** What else to do when a source is disconnected. @type {Record<string, string>} */
const LEFTOVERS = {
  google: 'Also delete the delegation in Google’s Admin console.',
  ldap: 'Stop the connector or revoke its token first, or its next run connects again.',
  file: 'The settings are forgotten, and another file is accepted only after you start again, or support has cleared the old IDs. Also stop any job that sends files.',
};

/** @param {Host} host @param {Source} source */
const disconnect = (host, { type }) =>
  sourceDialog(
    host,
    {
      title: ['Disconnect?'],
      action: 'Disconnect',
      danger: true,
      content: [
        make(
          'p',
          null,
          'Users and groups stay as they are, so people who leave later are not deactivated. ',
          LEFTOVERS[type],
        ),
      ],
      call: () => ({ path: sourcePath(host.directory), method: 'DELETE' }),
    },
    'Disconnected.',
  );

/** @param {Source} source */
const scheduleOf = ({ type, paused, running, requested, every }) =>
  paused
    ? 'Reading is paused after a restore.'
    : running
      ? 'Reading …'
      : type === 'file'
        ? 'A leaver keeps access until the last day that a file has given, or else until the next file.'
        : !every && type === 'ldap'
          ? 'It is read only when somebody starts the connector.'
          : requested
            ? 'A run is waiting to begin.'
            : every
              ? `It is read every ${every % 60 ? counted(every, 'second') : counted(every / 60, 'minute')}.`
              : '';

/** Returns when the last file came, and when the next is due. @param {Source} source @returns {[string, HTMLElement][]} */
export function datesOfFiles({ last_run: run, every }) {
  const dueMs = Date.parse(run) + 1000 * every,
    last = when(run),
    due = last && every > 0 && when(new Date(dueMs).toISOString());
  return last && due
    ? [
        ['Last file', last],
        [dueMs < serverNow() ? 'Next file was due' : 'Next file due', due],
      ]
    : [];
}

/** Returns a function that shows a source in `parent`, or hides that. @param {HTMLElement} parent @param {Host} host */
export function sourceIn(parent, host) {
  const title = make('h2'),
    details = make('div'),
    schedule = make('p', { class: 'quiet' }),
    actions = make('div', { class: 'actions' });
  parent.append(title, details, schedule, actions);
  return (/** @type {Source | undefined} */ source) => {
    parent.hidden = !source;
    if (!source) return;
    const {
      type,
      admin,
      groups,
      error,
      held,
      approved,
      counts,
      paused,
      last_run: run,
      last_success: success,
    } = source;
    const isFile = type === 'file',
      dates = isFile ? datesOfFiles(source) : [],
      { sendFile } = host;
    const mayRun =
      host.mayChange &&
      (paused ? !host.isForCustomer : type === 'google' || (!isFile && source.every > 0));
    setText(title, providerOf([], source)?.name ?? type);
    setText(schedule, scheduleOf(source));
    update(
      details,
      [admin, groups, error, held, approved, run, success, counts, dates[1]?.[0]],
      () => [
        error && !(isFile && host.isForCustomer) && make('p', { class: 'notice' }, named(error)), // The customer's status has a file's error.
        held &&
          !isFile &&
          make(
            'p',
            { class: 'marked' },
            `Missing: ${heldInWords(held)}. ${approved ? 'Their removal is approved, and follows with the next run' : 'Their removal needs approval'}.`,
          ),
        held && !approved && scopeNotice(held),
        facts([
          ['Reads as', admin && named(admin)],
          ['Groups', groups?.join('\n')],
          ...dates,
          ['Last run', !isFile && (when(run) || 'never')],
          ['Last success', (!isFile || error) && (when(success) || 'never')],
          [
            'Found',
            !isFile &&
              counts?.users > 0 &&
              `${counted(counts.users, 'user')}, ${counted(counts.groups, 'group')}`,
          ],
        ]),
      ],
    );
    update(actions, [type, held, approved, mayRun, paused], () => [
      held &&
        !approved &&
        !isFile &&
        button('Review removals', () => reviewRemovals(host, source), { class: 'small primary' }),
      isFile && sendFile && button('Send a file', sendFile, { class: 'small' }),
      mayRun &&
        button(paused ? 'Resume' : 'Read now', (event) => event.detail < 2 && readNow(host), {
          class: 'small',
        }),
      host.mayChange &&
        button('Disconnect', () => disconnect(host, source), { class: 'small warns' }),
    ]);
  };
}
