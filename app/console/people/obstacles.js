// Why a person cannot get in, or may still get in: the notices on a user's page.

import { ask } from '../parts/api.js';
import { askReport } from '../directory/application.js';
import { askConnection } from '../directory/connection.js';
import { keepLoaded } from '../parts/feed.js';
import { counted, doubtInWords, href, link, make, update } from '../parts/page.js';
import { RANK, ranked } from '../parts/ranked.js';
import { namesOnlySome, reportedPerson, waitingTotal } from '../directory/waiting.js';

/** What it means for the user that a request of the provider failed, by the connection's `lost`. @type {Record<string, string[]>} */
const LOST = {
  removal: [
    'The provider tried to remove this person, but its request failed.',
    'The user is still active. If the person has left, deactivate the user here.',
  ],
  change: [
    'The provider tried to change this user, but its request failed.',
    'The attributes or roles here may be out of date until the provider sends the user again.',
  ],
  unknown: [
    'This person may have left.',
    'The provider asked about the user while it could not connect, as it does before a removal. Ask the customer, or have the provider send the user again.',
  ],
  creation: [
    'The provider tried to add this person, but its request failed.',
    'The account stays unmatched until the customer has corrected that, and the provider has tried again.',
  ],
};

/** @param {string} directory @param {any} user @param {string} [lost] */
function lostNotice(directory, { userName }, lost) {
  const notice = lost && doubtInWords(LOST[lost] ?? LOST.change);
  if (notice)
    notice.append(
      ' ',
      link(`${href(directory)}?${new URLSearchParams({ q: userName })}`, 'See the failed requests'),
    );
  return notice;
}

/** @param {any} info @param {{active: boolean, externalId?: string | null}} user */
function unmatchedNotice({ match, live }, { active, externalId }) {
  if (match !== 'externalId' || externalId || !active) return undefined;
  return doubtInWords(
    live
      ? [
          'This account is unmatched.',
          'The provider has not sent this person, and so cannot remove the account when the person leaves.',
        ]
      : [
          'Going live will deactivate this account.',
          'It is unmatched: the provider has not sent this person. To keep the account, the customer must assign the person there.',
        ],
  );
}

/** The API names only the first people, so a user who is not named may be concerned too. @param {string} directory @param {string} text */
const perhapsNotice = (directory, text) =>
  make(
    'p',
    { class: 'quiet' },
    `${text} Not all are named, and this person may be among them. `,
    link(href(directory), 'See the overview'),
  );

/** Returns the most important notice, with the others folded, and keeps them up to date. @param {import('../parts/page.js').View} view */
export function userObstacles({ directory, id, signal }) {
  const container = make('div', { role: 'status' }),
    path = `/directories/${directory}`;
  keepLoaded(
    signal,
    async () => {
      const [access, info, connection, report] = await Promise.all([
        ask(`${path}/access?id=${id}`),
        ask(path),
        askConnection(directory),
        askReport(directory),
      ]);
      if (!access.ok) return update(container, null, () => []);
      /** @type {Partial<import('../directory/connection.js').Connection>} */
      const { people = [], people_total = 0 } = connection.body;
      const { user } = access.body,
        lost = people.find((person) => `${person.id}` === id)?.lost,
        reported = reportedPerson(report.body, user);
      const notices = [
        {
          rank: lost === 'removal' ? RANK.blocks : RANK.doubts,
          element: lostNotice(directory, user, lost),
        },
        { rank: RANK.harms, element: reported },
        { rank: RANK.doubts, element: unmatchedNotice(info.body, user) },
        {
          rank: RANK.informs,
          element:
            user.active &&
            !lost &&
            people_total > people.length &&
            perhapsNotice(
              directory,
              `The provider’s requests about ${counted(people_total, 'person', 'people')} failed.`,
            ),
        },
        {
          rank: RANK.informs,
          element:
            user.active &&
            !reported &&
            namesOnlySome(report.body) &&
            perhapsNotice(
              directory,
              `${counted(waitingTotal(report.body), 'person is', 'people are')} waiting to get into the application.`,
            ),
        },
      ];
      update(
        container,
        notices.map(({ element }) => element && element.textContent),
        () => ranked(notices),
      );
    },
    5000,
  );
  return container;
}
