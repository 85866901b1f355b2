// Who gets no new login, because the email is in no verified domain.
// Only the application knows who is a member already, so the list includes such people, and says that they stay.

import { accountList } from './accounts.js';
import { domainOf } from '../parts/hostnames.js';
import { button, count, counted, download, fold, make } from '../parts/page.js';
import { csvOf } from '../parts/spreadsheet.js';

/**
 * @typedef {import('./domains.js').Domain} Domain
 * @typedef {import('./roles/roster.js').Person} Person
 */

const NAMED = 5;
export const NONE_VERIFIED = 'No domain is verified, so nobody gets a new login.';

/** @param {Domain[]} domains */
export const verifiedNames = (domains) =>
  domains.filter(({ verified }) => verified).map(({ name }) => name);

/** Returns a function that does what the clients' `owns` does. @param {Domain[]} domains */
export function ownsOf(domains) {
  const spellings = new Set(
    domains
      .filter(({ verified }) => verified)
      .flatMap(({ name, unicode_name = name }) => [name, unicode_name]),
  );
  return (/** @type {string | null | undefined} */ email) => spellings.has(domainOf(email));
}

/** @param {Person[]} people @param {Domain[]} domains */
export function withoutLogin(people, domains) {
  const owns = ownsOf(domains);
  return people.filter(({ email }) => !owns(email));
}

/**
 * Names the first of these people, and offers all in a file.
 * @param {string} directory @param {Domain[]} domains @param {Person[] | null} [everybody] is null if reading them failed.
 * @param {boolean} [isFolded] puts the names behind a disclosure.
 */
export function loginsInWords(directory, domains, everybody, isFolded) {
  const people = withoutLogin(everybody ?? [], domains);
  const save = () =>
    download(
      `${directory}-no-login.csv`,
      csvOf([['name', 'email'], ...people.map(({ name, email }) => [name, email])]),
    );
  const names = [
    make('p', null, 'Anybody who is already a member with such an email stays one.'),
    accountList(people.slice(0, NAMED), { label: 'People who get no login' }),
    people.length > NAMED &&
      make(
        'p',
        { class: 'pager' },
        `and ${count(people.length - NAMED)} more`,
        button('Download these people', save, { class: 'small' }),
      ),
  ];
  return [
    verifiedNames(domains).length === 0 && make('p', { class: 'marked' }, NONE_VERIFIED),
    everybody === null &&
      make('p', { class: 'marked' }, 'The people who get no login cannot be listed at the moment.'),
    people.length > 0 &&
      make(
        'div',
        { class: isFolded && 'marked' },
        make(
          'p',
          null,
          make('b', null, `${counted(people.length, 'person gets', 'people get')} no login`),
          ', because their email is in no verified domain.',
        ),
        ...(isFolded ? [fold('Who they are', ...names)] : names),
      ),
  ];
}
