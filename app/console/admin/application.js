// The application's report on a directory's page.

import { writeDialog } from '../parts/dialog.js';
import { button, counted, facts, make, toast, when } from '../parts/page.js';
import { maySupport } from '../session.js';
import { reportedPeople } from '../directory/waiting.js';
import { kindOf } from '../directory/warnings.js';

/** @typedef {import('../directory/application.js').Report} Report */

/** @param {string} directory @param {Report} report @param {() => unknown} reload */
const dismiss = (directory, { connected }, reload) =>
  writeDialog({
    title: ['Dismiss the report?'],
    action: 'Dismiss the report',
    danger: true,
    content: [
      make(
        'p',
        null,
        `Do this if your application no longer sends reports. ${kindOf('application').dismissal}`,
      ),
      !connected &&
        make(
          'p',
          { class: 'marked' },
          'The set-up page will no longer say that the application has disconnected this customer.',
        ),
    ],
    call: () => ({ path: `/directories/${directory}/warnings/application`, method: 'DELETE' }),
    done() {
      toast('The report is dismissed.');
      reload();
    },
  });

/** @param {Report} report */
function summaryOf({ connected, unconfirmed_since: since }) {
  if (connected === null)
    return make(
      'p',
      { class: 'quiet' },
      'No report has arrived, so nobody checks that leavers lose their access. Your developers can switch reports on in the application.',
    );
  if (!connected)
    return make('p', { class: 'marked' }, 'The application has disconnected this customer.');
  if (since)
    return make(
      'p',
      { class: 'marked' },
      'Removals have been unconfirmed since ',
      when(since),
      '. If this lasts, check that the application’s periodic job runs, and read its errors.',
    );
  return make('p', null, 'The application has confirmed the removals that it could match.');
}

/**
 * Returns the section, which is empty until the report has been read.
 * @param {string} directory @param {Report | undefined} report @param {() => unknown} reload
 */
export function reportSection(directory, report, reload) {
  if (!report) return [];
  const { connected, received, remaining, unmanaged } = report,
    people = reportedPeople(report, { directory });
  return [
    make(
      'div',
      { class: 'pager' },
      make('h2', null, 'Application’s report'),
      received &&
        maySupport() &&
        button('Dismiss report', () => dismiss(directory, report, reload), { class: 'small' }),
    ),
    summaryOf(report),
    received &&
      facts([
        ['Received', when(received)],
        ['Still have access', connected && counted(remaining ?? 0, 'leaver')],
        ['Outside the provider', connected && counted(unmanaged ?? 0, 'member')],
      ]),
    people && make('h3', null, 'People who wait, or should be out'),
    people,
  ];
}
