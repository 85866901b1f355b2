// The people whose access may be wrong because a request of the provider failed, and the button that dismisses such failures.

import { sleep } from '../parts/api.js';
import { askConnection } from './connection.js';
import { writeDialog } from '../parts/dialog.js';
import { button, count, counted, href, link, make, named, toast, update } from '../parts/page.js';
import { warns } from './warnings.js';

/**
 * @typedef {import('./connection.js').Connection} Connection
 * @typedef {import('./roles/mappings.js').Host & {mayList: boolean, maySettle?: boolean, reload?: () => unknown}} Host
 *   `mayList` is true if the token may list people and roles. `maySettle` is true for staff who may dismiss warnings.
 */

const POLL_MS = 1000;

/** Each text follows the person's name. @type {Record<string, string | undefined>} */
const LOSSES = {
  creation: 'could not be provisioned, and is still unmatched.',
  removal: 'is still active, because the deactivation or deletion failed.',
  change: 'is still active and unchanged, because a change failed.',
  unknown:
    'is still active, and may have left. The provider asked about this person while it could not connect.',
};

/** Returns what failed for a user, to follow the name, or nothing. @param {Connection | undefined} connection @param {string | number} id */
export function lossOf(connection, id) {
  const person = connection?.people.find((it) => `${it.id}` === `${id}`);
  return person && (LOSSES[person.lost] ?? LOSSES.change);
}

/** Names the people, as far as the token may see them. @param {Pick<Host, 'directory' | 'isForCustomer'>} host @param {Connection} connection */
export function affectedInWords({ directory, isForCustomer }, { people, people_total: total }) {
  const more = total - people.length;
  if (people.length === 0)
    return [
      total > 0 &&
        make(
          'p',
          null,
          `A failed request concerns ${counted(total, 'person', 'people')}. Look for the names among the failed requests, or ask support.`,
        ),
    ];
  return [
    make(
      'ul',
      { class: 'plain people', 'aria-label': 'People to check' },
      ...people.map(({ id, name, lost }) =>
        make(
          'li',
          null,
          make(
            'span',
            null,
            make(
              'b',
              null,
              isForCustomer ? named(name) : link(href(directory, 'users', `${id}`), named(name)),
            ),
            ` ${LOSSES[lost] ?? LOSSES.change}`,
          ),
        ),
      ),
    ),
    more > 0 && make('p', null, `And ${count(more)} more.`),
  ];
}

/** A set-up link may not dismiss while a removal or a change is known to be lost. @param {Host} host @param {any} info */
const maySettle = (host, info) =>
  host.isForCustomer ? host.mayList && !warns(info, 'refused') : host.maySettle;

/**
 * Asks before it dismisses the failed requests. More may fail while the dialog is open, so it keeps its list of people up to date.
 * @param {Pick<Host, 'directory' | 'explain' | 'isForCustomer' | 'reload'>} host
 */
export async function settle({ directory, explain, isForCustomer, reload }) {
  const first = await askConnection(directory),
    people = make('div');
  if (!first.ok) return toast(explain(first));
  if (document.querySelector('dialog[open]'))
    // Another click may have come meanwhile.
    return;
  const show = (/** @type {Connection} */ connection) =>
    update(people, [connection.people, connection.people_total], () => [
      connection.people_total > 0 &&
        make(
          'p',
          { class: 'marked' },
          'First check in the provider which access these people should have.',
        ),
      ...affectedInWords({ directory, isForCustomer }, connection),
    ]);
  show(first.body);
  people.ariaLive = 'polite';
  writeDialog({
    title: ['Dismiss the failed requests?'],
    action: 'Dismiss them',
    explainPlainly: isForCustomer ? explain : undefined,
    content: [
      make(
        'p',
        null,
        'This dismisses all failed requests so far, and the list of people to check. It deactivates and changes nobody.',
      ),
      people,
    ],
    call: () => ({ path: `/directories/${directory}/warnings/refused`, method: 'DELETE' }),
    done: () => reload?.(),
  });
  for (await sleep(POLL_MS); people.isConnected; await sleep(POLL_MS)) {
    const { ok, body } = await askConnection(directory);
    if (ok) show(body);
  }
}

/** Returns the button, if the token may use it. @param {Host} host @param {any} info */
export const settleButton = (host, info) =>
  maySettle(host, info) && button('Dismiss', () => settle(host), { class: 'small' });
