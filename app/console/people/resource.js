// What the pages of users and of groups share: the heading, the attributes, the history and the raw JSON.

import { curl, mayRetry } from '../parts/api.js';
import { edit, erase, remove } from './editor.js';
import { keepLoaded } from '../parts/feed.js';
import { askPast, eventList } from '../events/history.js';
import { failure } from '../parts/list.js';
import {
  badge,
  button,
  curlFooter,
  facts,
  fill,
  heading,
  make,
  showCurl,
  when,
} from '../parts/page.js';
import { askResource, ENTERPRISE, labelOf, nameOf, resourceOf } from './resources.js';
import { mayWrite } from '../session.js';

/** @typedef {import('../parts/page.js').Child} Child */

/** @param {unknown} value @returns {Child} */
function describe(value) {
  if (Array.isArray(value))
    return make(
      'ul',
      { class: 'plain' },
      ...value.map((element) => make('li', null, describe(element))),
    );
  if (typeof value !== 'object' || value === null)
    return value === true ? 'yes' : value === false ? 'no' : `${value}`;
  const { value: main, type, primary, ...rest } = /** @type {Record<string, unknown>} */ (value);
  const notes = [
    typeof type === 'object' ? JSON.stringify(type) : type,
    primary === true && 'primary',
  ]
    .filter(Boolean)
    .join(', ');
  return make(
    'div',
    null,
    main !== undefined && describe(main),
    ' ',
    notes && make('small', null, notes),
    Object.keys(rest).length > 0 && facts(pairsOf(rest)),
  );
}

/** @param {object} attributes @returns {[string, Child][]} */
const pairsOf = (attributes) =>
  Object.entries(attributes ?? {}).map(([key, value]) => [labelOf(key), describe(value)]);

/** Returns all attributes but the groups, which have a section of their own. @param {any} resource */
function attributesOf(resource) {
  const { name, meta, [ENTERPRISE]: enterprise, ...rest } = resource;
  delete rest.schemas;
  delete rest.groups;
  const { formatted, ...parts } = name ?? {};
  return facts([
    ['Full name', formatted],
    ...pairsOf(parts),
    ...pairsOf(rest),
    ...pairsOf(enterprise),
    ['Created', when(meta.created)],
    ['Modified', when(meta.lastModified)],
  ]);
}

/**
 * Shows one resource, and keeps it up to date. Of a deleted one it shows what its last event has.
 * @param {import('../parts/page.js').View} view @param {import('./resources.js').Type} type
 * @param {{action: (resource: any, reload: () => void) => Child, section: HTMLElement, show: (resource: any) => void,
 *   notices?: HTMLElement}} own `notices` stand above the attributes.
 */
export function resourcePage(view, type, { action, section, show, notices }) {
  const { root, directory, id, signal } = view,
    title = `${type.slice(0, -1)} ${id}`;
  const head = make('div', null, heading(title, []));
  const notice = make('div', { class: 'notice', role: 'alert' }),
    attributes = make('section'),
    raw = make('pre', { tabindex: 0 });
  const footer = curlFooter(),
    details = make('details', { class: 'raw' }, make('summary', null, 'Raw JSON'), raw, footer);
  const timeline = eventList(view, { most: 25, none: 'The history has nothing about this.' });
  const body = make(
    'div',
    { hidden: true },
    notices,
    make('div', { class: 'columns' }, attributes, section),
    make('section', null, make('h2', null, 'History'), timeline.element),
    details,
  );
  let shown = '',
    wasPresent = false;
  fill(root, head, notice, body);

  /** @param {any} resource @param {boolean} isDeleted @returns {Child[]} */
  const actions = (resource, isDeleted) => [
    ...(isDeleted
      ? []
      : [
          button('Edit', () => edit(directory, type, resource, reload)),
          action(resource, reload),
          button('Delete', () => remove(directory, type, resource), { class: 'warns' }),
        ]),
    type === 'Users' &&
      button('Erase', () => erase(directory, resource, isDeleted), { class: 'warns' }),
  ];

  /** @param {any} resource is missing if the user was erased. @param {boolean} isDeleted @param {boolean} [isWithdrawn] */
  function showResource(resource, isDeleted, isWithdrawn) {
    const focused = [...head.querySelectorAll('h1, button')].findIndex((e) => e.matches(':focus'));
    fill(
      head,
      heading(
        resource ? nameOf(resource) : title,
        [],
        ...(resource && mayWrite() ? actions(resource, isDeleted) : []),
      ),
    );
    /** @type {HTMLElement | undefined} */ (head.querySelectorAll('h1, button')[focused])?.focus();
    fill(
      attributes,
      ...(resource
        ? [make('h2', null, isDeleted ? 'Last attributes' : 'Attributes'), attributesOf(resource)]
        : [make('p', { class: 'quiet' }, 'This user was erased. The history keeps only the ID.')]),
    );
    [body.hidden, details.hidden] = [false, !resource];
    if (!isDeleted) return show(resource);
    section.remove();
    head
      .querySelector('h1')
      ?.append(badge(!resource ? 'erased' : isWithdrawn ? 'withdrawn' : 'deleted'));
  }

  const reload = keepLoaded(signal, async () => {
    const present = await askResource(directory, type, id),
      isGone = present.status === 404;
    const past = isGone ? await askPast(view, { limit: 1 }) : null,
      [last] = past?.body?.events ?? [];
    const isDeleted = last?.type === `${type.slice(0, -1).toLowerCase()}.deleted`;
    const answer = past && isDeleted ? past : present;
    fill(
      notice,
      ...(isGone && wasPresent
        ? ['Somebody deleted this meanwhile.']
        : answer.ok
          ? []
          : failure(answer, reload)),
    );
    if (past && mayRetry(past))
      notice.append(' The history could not be read.', button('Try again', reload));
    if (isGone && !isDeleted) {
      [body.hidden, shown] = [true, ''];
      head.querySelector('.actions')?.remove();
    }
    const json = JSON.stringify(isDeleted ? last.data : answer.body, null, 2);
    if (!answer.ok || json === shown || signal.aborted) return;
    wasPresent ||= !isDeleted;
    raw.textContent = shown = json;
    showCurl(footer, curl(answer.path));
    showResource(
      isDeleted ? last.data.resource : resourceOf(answer),
      isDeleted,
      last?.data.withdrawn,
    );
  });
}
