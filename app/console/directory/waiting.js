// The people whom the application has not let in, or has not removed, as its report lists them: why, and what to do.

import { count, counted, href, link, make, named } from '../parts/page.js';

/**
 * @typedef {import('./application.js').Report} Report
 * @typedef {{label: string, why: string, customer: string, staff: string}} Reason `why` is a sentence, and the last two say what to do.
 */

const LEAVER = 'still_member';
const ASK_SUPPORT = 'Ask support to sort this out.';

/** The most urgent reason comes first. @type {Record<string, Reason | undefined>} */
const REASONS = {
  still_member: {
    label: 'Left, but still has access',
    why: 'The application has not removed this person yet.',
    customer: 'If this lasts, remove the person in the application, or tell support.',
    staff:
      'Check the errors of the application’s job. The application may be refusing to remove its last owner.',
  },
  pending: {
    label: 'Not processed yet',
    why: 'The application has not finished the last change to this person.',
    customer: 'It tries again by itself. If this lasts, tell support.',
    staff: 'If this lasts, check the errors of the application’s job.',
  },
  email: {
    label: 'No usable email',
    why: 'The email is missing, or has a capital letter that the application cannot match.',
    customer: 'Give the person an email in lower case, and send the person again.',
    staff: 'Ask the customer to correct the email.',
  },
  staff: {
    label: 'Staff login',
    why: 'The login with this email belongs to the application’s own staff.',
    customer: 'Ask support to add the person.',
    staff: 'Add the member by hand in the application.',
  },
  conflict: {
    label: 'Email in use',
    why: 'The login with this email is blocked, or belongs to another member.',
    customer: `Check that no two people have this email. ${ASK_SUPPORT}`,
    staff: 'Decide in the application whose login it is.',
  },
  seat: {
    label: 'No free seat',
    why: 'All seats in the application are taken.',
    customer: 'Add a seat, or remove somebody who no longer needs one.',
    staff: 'The customer needs another seat.',
  },
  restored: {
    label: 'Not sent since the restore',
    why: 'The data was restored from a backup, and this person has not been sent since.',
    customer: 'Send the person again.',
    staff: 'Ask the customer to send everybody again.',
  },
  removed: {
    label: 'Removed in the application',
    why: 'Somebody removed this person in the application.',
    customer: 'If the person should return, invite them in the application, and confirm that.',
    staff:
      'If the person should return, an administrator invites them in the application, and confirms that.',
  },
  former: {
    label: 'Email of a former member',
    why: 'The login with this email belonged to another member.',
    customer:
      'If it is the same person, invite them in the application, and confirm that. If not, ask support to free the email.',
    staff:
      'If it is the same person, an administrator invites them and confirms that. If not, remove the email from the old login.',
  },
  owner: {
    label: 'Email of an owner',
    why: 'An owner has this email, and has not verified it.',
    customer: 'If it is the same person, invite them in the application, and confirm that.',
    staff:
      'If it is the same person, an administrator invites them in the application, and confirms that.',
  },
  unverified: {
    label: 'Email not verified',
    why: 'A login has this email, but nobody has verified it.',
    customer: 'Invite the person in the application.',
    staff: 'An administrator invites the person in the application.',
  },
  domain: {
    label: 'Domain not verified',
    why: 'The email is in no verified domain.',
    customer: 'Verify the domain, or invite the person in the application.',
    staff: 'Ask the customer to verify the domain, or to invite the person.',
  },
};

/** The server stores a reason that it does not know as `other`. @param {string} name @returns {Reason} */
const reasonOf = (name) =>
  REASONS[name] ?? {
    label: 'Another reason',
    why: 'The application has a reason that this page does not know.',
    customer: ASK_SUPPORT,
    staff: 'The application’s own status has it.',
  };

/** @param {string} name @param {boolean} [isForCustomer] */
function explained(name, isForCustomer) {
  const { why, customer, staff } = reasonOf(name);
  return `${why} ${isForCustomer ? customer : staff}`;
}

/** Returns the reasons that somebody has, each with its number of people. @param {Report} [report] @returns {[string, number][]} */
function totalsOf(report) {
  const totals = (report?.connected && report.totals) || {};
  return [...new Set([...Object.keys(REASONS), ...Object.keys(totals)])].flatMap((reason) =>
    totals[reason] > 0 ? [[reason, totals[reason]]] : [],
  );
}

/** A pending person may be a member already, or a leaver. @param {string} reason */
const isWaiting = (reason) => reason !== LEAVER && reason !== 'pending';

/** Returns the number of active people whom the application has not let in. @param {Report} [report] */
export const waitingTotal = (report) =>
  totalsOf(report).reduce((sum, [reason, total]) => (isWaiting(reason) ? sum + total : sum), 0);

/** Returns true if the report counts waiting people whom it does not name. @param {Report} [report] */
export const namesOnlySome = (report) =>
  waitingTotal(report) > (report?.people ?? []).filter(({ reason }) => isWaiting(reason)).length;

/**
 * Returns the report's reason for a user, unless the user's state has outdated it.
 * @param {Report | undefined} report @param {{id: string | number, active?: boolean}} user
 */
export function reasonFor(report, { id, active = true }) {
  const reason = report?.connected
    ? report.people?.find(({ user }) => `${user}` === `${id}`)?.reason
    : undefined;
  return reason === 'pending' || active !== (reason === LEAVER) ? reason : undefined;
}

/**
 * Says what the report has about one user, or nothing.
 * @param {Report | undefined} report @param {{id: string | number, active?: boolean}} user @param {boolean} [isForCustomer]
 */
export function reportedPerson(report, user, isForCustomer) {
  const reason = reasonFor(report, user);
  const finding =
    user.active === false
      ? 'This person still has access to the application.'
      : 'This person is waiting to get into the application.';
  return (
    reason !== undefined &&
    make(
      'p',
      { class: 'marked' },
      make(
        'b',
        null,
        reason === 'pending' ? 'This person is not up to date in the application.' : finding,
      ),
      ` ${explained(reason, isForCustomer)}`,
    )
  );
}

/**
 * Lists the report's people by reason, or returns nothing if it has none. A link that may not see names gets the numbers.
 * @param {Report | undefined} report @param {{directory: string, isForCustomer?: boolean}} host
 */
export function reportedPeople(report, { directory, isForCustomer }) {
  const totals = totalsOf(report);
  /** @param {[string, number]} entry */
  function part([reason, total]) {
    const people = (report?.people ?? []).filter(
        (person) => person.reason === reason && person.name,
      ),
      more = total - people.length;
    const names = people.flatMap(({ user, name }, i) => [
      i > 0 && ', ',
      isForCustomer
        ? named(`${name}`)
        : link(href(directory, 'users', `${user}`), named(`${name}`)),
    ]);
    return make(
      'li',
      null,
      make('b', null, `${reasonOf(reason).label}: ${counted(total, 'person', 'people')}`),
      people.length > 0 && make('p', null, ...names, more > 0 && ` and ${count(more)} more`),
      make('p', { class: 'quiet' }, explained(reason, isForCustomer)),
    );
  }
  return (
    totals.length > 0 &&
    make(
      'ul',
      { class: 'plain reasons', 'aria-label': 'People in the application’s report' },
      ...totals.map(part),
    )
  );
}

/**
 * Returns a notice that counts who is waiting, and folds the names. It is nothing if nobody waits.
 * @param {Report | undefined} report @param {{directory: string, isForCustomer?: boolean}} host
 */
export function waitingNotice(report, host) {
  const total = waitingTotal(report);
  return (
    total > 0 &&
    make(
      'div',
      { class: 'marked' },
      make(
        'p',
        null,
        make(
          'b',
          null,
          `${counted(total, 'person is', 'people are')} waiting to get into the application.`,
        ),
      ),
      make(
        'details',
        null,
        make('summary', null, 'Who is waiting, and why'),
        reportedPeople(report, host),
      ),
    )
  );
}
