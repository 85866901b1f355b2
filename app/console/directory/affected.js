// The people whose access may be wrong because a request of the provider failed, and the button that dismisses such failures.

import {writeDialog} from '../parts/dialog.js';
import {button, count, counted, href, link, make, named} from '../parts/page.js';
import {warns} from './warnings.js';

/**
 * @typedef {import('./connection.js').Connection} Connection
 * @typedef {import('./roles/mappings.js').Host & {mayList: boolean, maySettle?: boolean, reload?: () => unknown}} Host
 *   `mayList` is true if the token may list people and roles. `maySettle` is true for staff who may dismiss warnings.
 */

/** Each text follows the person's name. @type {Record<string, string | undefined>} */
const LOSSES = {
  creation: 'could not be provisioned, and is still unmatched.',
  removal: 'is still active, because the deactivation or deletion failed.',
  change: 'is still active and unchanged, because a change failed.',
  unknown: 'is still active, and may have left. The provider asked about this person while it could not connect.',
};

/** Returns what failed for a user, to follow the name, or nothing. @param {Connection | undefined} connection @param {string | number} id */
export function lossOf(connection, id) {
  const person = connection?.people.find(it => `${it.id}` === `${id}`);
  return person && (LOSSES[person.lost] ?? LOSSES.change);
}

/** Names the people, as far as the token may see them. @param {Pick<Host, 'directory' | 'isForCustomer'>} host @param {Connection} connection */
export function affectedInWords({directory, isForCustomer}, {people, people_total: total}) {
  const more = total - people.length;
  if (people.length === 0)
    return [total > 0 && make('p', null, `A failed request concerns ${counted(total, 'person', 'people')}. Look for the names among the failed requests, or ask support.`)];
  return [
    make('ul', {class: 'plain people', 'aria-label': 'People to check'}, ...people.map(({id, name, lost}) => make('li', null, make('span', null,
      make('b', null, isForCustomer ? named(name) : link(href(directory, 'users', `${id}`), named(name))), ` ${LOSSES[lost] ?? LOSSES.change}`)))),
    more > 0 && make('p', null, `And ${count(more)} more.`)];
}

/** A set-up link may not dismiss while a removal or a change is known to be lost. @param {Host} host @param {any} info */
const maySettle = (host, info) => host.isForCustomer ? host.mayList && !warns(info, 'refused') : host.maySettle;

/** @param {Pick<Host, 'directory' | 'explain' | 'isForCustomer' | 'reload'>} host */
export const settle = ({directory, explain, isForCustomer, reload}) => writeDialog({
  title: ['Dismiss the failed requests?'], action: 'Dismiss them', explainPlainly: isForCustomer ? explain : undefined,
  content: [make('p', null, 'This dismisses all failed requests so far, and the list of people to check. It deactivates and changes nobody.'),
    make('p', {class: 'marked'}, 'First check in the provider that everybody who is named should keep their access.')],
  call: () => ({path: `/directories/${directory}/warnings/refused`, method: 'DELETE'}),
  done: () => reload?.(),
});

/** Returns the button, if the token may use it. @param {Host} host @param {any} info */
export const settleButton = (host, info) => maySettle(host, info) && button('Dismiss', () => settle(host), {class: 'small'});
