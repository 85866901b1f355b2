// The pages Groups, and one group. Members are found by a filter on users, so a page costs little in any group.

import { groupRoles } from './access.js';
import { ask, explain } from '../parts/api.js';
import { groupLosses } from './consequences.js';
import { labelled, writeDialog } from '../parts/dialog.js';
import { patch } from './editor.js';
import { exportDialog } from './export.js';
import { keepLoaded } from '../parts/feed.js';
import { list } from '../parts/list.js';
import { listPage } from './listing.js';
import {
  badge,
  button,
  count,
  fill,
  href,
  later,
  link,
  make,
  named,
  setText,
  toast,
} from '../parts/page.js';
import { resourcePage } from './resource.js';
import { findResources, nameOf, resourcePath } from './resources.js';
import { mayWrite } from '../session.js';
import { userCell, userSearch } from './users.js';

/** @typedef {import('../parts/page.js').View} View */

const CANDIDATES = 6;
const NAMED_MAX = 100; // Further nested groups are shown by their ids.
const READ_WHOLE_MAX = 1000; // Nested groups show only in the whole list of members, which is read up to this size.

/** @param {string} directory @param {string} id */
const findMembers = (directory, id) =>
  findResources(directory, 'Users', `groups eq ${JSON.stringify(id)}`);

/** @param {View} view */
export function groupsPage(view) {
  const { directory } = view;
  /** A row is made again only when the group's version changes. @param {any} group */
  const members = (group) =>
    later(async () => {
      const { answer, total } = await findMembers(directory, group.id)('', 0, 0);
      return answer.ok ? count(total) : '–';
    });
  listPage(
    view,
    'Groups',
    {
      search: 'Name or external ID',
      find: findResources(directory, 'Groups'),
      empty: [`The directory ${directory} has no groups yet.`],
      columns: [
        {
          title: 'Name',
          cell: (group) => link(href(directory, 'groups', group.id), group.displayName),
        },
        { title: 'External ID', cell: (group) => group.externalId, kind: 'wide' },
        { title: 'Users', cell: members, kind: 'number' },
        { title: 'ID', cell: (group) => group.id, kind: 'number' },
      ],
    },
    button('Export', () => exportDialog(directory)),
  );
}

/** Returns a user as a choice. A member is listed too, so that the search does not seem to miss it. @param {any} user @param {boolean} isMember @param {boolean} isAlone */
const candidate = (user, isMember, isAlone) =>
  make(
    'label',
    null,
    make('input', {
      type: 'radio',
      name: 'member',
      value: user.id,
      disabled: isMember,
      checked: isAlone && !isMember,
    }),
    named(nameOf(user)),
    isMember && badge('already a member'),
    user.active === false && badge('deactivated'),
    make('small', null, user.userName),
  );

/** @param {View} view @param {() => void} reload */
function addMember({ directory, id, signal }, reload) {
  const input = make('input', { type: 'search', maxlength: 64 }),
    choices = make('fieldset', { 'aria-label': 'Users found' });
  const note = make('p', { class: 'quiet', role: 'status' });
  const chosen = () =>
    /** @type {HTMLInputElement | null} */ (choices.querySelector(':checked'))?.value;
  /** @type {string | undefined} */
  let searched;
  const dialog = writeDialog({
    title: ['Add a member'],
    content: [labelled(userSearch(), input), choices, note],
    action: 'Add the member',
    call: () =>
      !chosen() || searched !== input.value
        ? 'Choose a user first.'
        : {
            path: resourcePath(directory, 'Groups', id),
            method: 'PATCH',
            body: patch({ op: 'add', path: 'members', value: [{ value: chosen() }] }),
          },
    done() {
      toast('Added the member.');
      reload();
    },
  });
  input.oninput = keepLoaded(signal, async () => {
    const text = input.value;
    if (text === searched || !input.isConnected) return;
    const { answer, items, total } = await findResources(directory, 'Users')(
      text.trim(),
      0,
      CANDIDATES,
    );
    const within = `groups eq "${id}" and (${items.map((user) => `id eq "${user.id}"`).join(' or ')})`;
    const members =
      items.length > 0
        ? (await findResources(directory, 'Users', within)('', 0, CANDIDATES)).items
        : [];
    searched = text;
    fill(
      choices,
      ...items.map((user) =>
        candidate(
          user,
          members.some((member) => member.id === user.id),
          items.length === 1,
        ),
      ),
    );
    setText(
      note,
      !answer.ok
        ? explain(answer)
        : total === 0
          ? 'Nobody is found.'
          : total > items.length
            ? `These are ${count(items.length)} of ${count(total)} users. Type more to find the others.`
            : '',
    );
    dialog.showCall();
  });
}

/** @param {View} view @param {string} member @param {string} name @param {() => void} reload */
const removeButton = ({ directory, id }, member, name, reload) =>
  button(
    'Remove',
    () =>
      writeDialog({
        title: ['Remove ', named(name), ' from this group?'],
        action: 'Remove the member',
        danger: true,
        content: [
          make(
            'p',
            null,
            'Only the membership ends. A connected provider may add the member again.',
          ),
          groupLosses(directory, id, member).element,
        ],
        call: () => ({
          path: resourcePath(directory, 'Groups', id),
          method: 'PATCH',
          body: patch({ op: 'remove', path: `members[value eq "${member}"]` }),
        }),
        done() {
          toast('Removed ', named(name), '.');
          reload();
        },
      }),
    { class: 'small', 'aria-label': `Remove ${name}` },
  );

/** Lists the groups among the members. @param {View} view @param {HTMLElement} place @param {() => void} reload */
async function showNested(view, place, reload) {
  const { directory, id } = view;
  const answer = await ask(`${resourcePath(directory, 'Groups', id)}?attributes=members`, {
    timeout: 60000,
  });
  /** @type {{value: string, type: string}[]} */
  const members = answer.body?.members ?? [],
    groups = members.filter(({ type }) => type === 'Group');
  const within = groups
    .slice(0, NAMED_MAX)
    .map(({ value }) => `id eq "${value}"`)
    .join(' or ');
  const { items } = within
    ? await findResources(directory, 'Groups', within)('', 0, NAMED_MAX)
    : { items: [] };
  const item = (
    /** @type {string} */ value,
    name = items.find((group) => group.id === value)?.displayName ?? value,
  ) =>
    make(
      'li',
      { class: 'pager' },
      link(href(directory, 'groups', value), name),
      mayWrite() && removeButton(view, value, name, reload),
    );
  fill(
    place,
    !answer.ok && explain(answer),
    within &&
      make(
        'section',
        null,
        make('h2', null, 'Groups among the members'),
        make('ul', { class: 'plain' }, ...groups.map(({ value }) => item(value))),
      ),
  );
  return groups.length;
}

/** @param {View} view */
export function groupPage(view) {
  const { directory, id } = view,
    nested = make('div');
  const members = list(view, {
    name: 'Members',
    one: 'member',
    search: userSearch(),
    find: findMembers(directory, id),
    empty: ['No user is a member.'],
    columns: [
      { title: 'Name', cell: (user) => userCell(directory, user) },
      { title: 'ID', cell: (user) => user.id, kind: 'number' },
      ...(mayWrite()
        ? [
            {
              title: 'Actions',
              kind: 'buttons',
              cell: (/** @type {any} */ user) => removeButton(view, user.id, nameOf(user), reload),
            },
          ]
        : []),
    ],
  });
  const reload = () => void members.reload();
  resourcePage(view, 'Groups', {
    section: make(
      'section',
      { class: 'main' },
      groupRoles(view),
      make('h2', null, 'Members'),
      members.element,
      nested,
    ),
    action: () => button('Add member', () => addMember(view, reload)),
    async show() {
      const { total } = await findMembers(directory, id)('', 0, 0);
      if (total <= READ_WHOLE_MAX) await showNested(view, nested, reload);
      else
        fill(
          nested,
          button(
            'Look for groups among the members',
            async () =>
              (await showNested(view, nested, reload)) || nested.append('No group is a member.'),
            { class: 'small' },
          ),
        );
    },
  });
}
