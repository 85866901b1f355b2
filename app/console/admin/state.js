// The server's state and marks of a directory, in the few words that fit a list.

import { badge, make } from '../parts/page.js';
import { kindOf } from '../directory/warnings.js';

/** The text and the colour of each state's badge. @type {Record<string, [string, string] | undefined>} */
const STATES = {
  good: ['Connected', 'good'],
  waiting: ['Waiting', 'waiting'],
  attention: ['Needs attention', 'warn'],
  blocked: ['Failing', 'bad'],
};

/** @param {string} kind */
const warning = (kind) => kindOf(kind).mark;

/** The words for each mark, the most urgent first. @type {Record<string, string>} */
const MARKS = {
  no_token: 'no token',
  token_expired: 'token expired',
  blocked: 'provider cannot connect',
  cut_off: warning('cut_off'),
  frozen: 'frozen',
  disconnected: 'switched off in the application',
  maybe_left: 'a removal may be missing',
  refused_write: warning('refused'),
  refused_recently: 'failed request',
  keys: warning('keys'),
  sign_ins: warning('sign_ins'),
  application: warning('application'),
  events_held_up: warning('delivery'),
  restored: warning('restored'),
  source: warning('source'),
  skipped: warning('skipped'),
  mass_removal: warning('mass_removal'),
  group_replaced: warning('group_replaced'),
  roles_lost: warning('roles_lost'),
  roles_kept: warning('roles_kept'),
  nobody_active: 'nobody active',
  nearly_full: warning('quota'),
  unclaimed_users: warning('unclaimed'),
  token_expires_soon: 'token expires soon',
  unconfirmed: 'removals under way',
  never_connected: 'never connected',
  no_request_yet: 'no request yet',
};

/** A mark is left out beside one of these, which says the same more exactly. @type {Record<string, string[] | undefined>} */
const IMPLIED_BY = {
  unconfirmed: ['application'],
  cut_off: ['blocked', 'no_token'],
  refused_recently: ['blocked', 'refused_write'],
};

/** @param {string[]} marks */
function marksInWords(marks) {
  const shown = marks.filter((mark) => !IMPLIED_BY[mark]?.some((other) => marks.includes(other)));
  return [
    ...Object.keys(MARKS)
      .filter((mark) => shown.includes(mark))
      .map((mark) => MARKS[mark]),
    ...shown.filter((mark) => !(mark in MARKS)).map((mark) => mark.replaceAll('_', ' ')),
  ];
}

/** The server searches the names of the marks, so this puts them in the place of the list's words. @param {string} text */
export const withMarkNames = (text) =>
  Object.entries(MARKS).reduce(
    (search, [mark, words]) => search.replace(new RegExp(`(?<!\\S)${words}(?!\\S)`, 'i'), mark),
    text,
  );

/** @param {any} info is a directory in a list that has `connection`. */
export const stateBadge = ({ closed, connection }) =>
  closed ? badge('Closed') : badge(...(STATES[connection] ?? ['Unknown', '']));

/** @param {any} info */
export function stateCell(info) {
  const remarks = info.closed
    ? []
    : [
        ...marksInWords(info.marks),
        ...(info.match === 'userName' && info.last_request ? ['matched by user name'] : []),
      ];
  return make(
    'div',
    { class: 'wraps' },
    stateBadge(info),
    !info.closed && make('span', { class: 'quiet' }, info.live === false ? 'Rehearsal' : 'Live'),
    remarks.length > 0 && make('small', null, remarks.join(', ')),
  );
}
