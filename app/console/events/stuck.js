// Events that hold up webhooks, in words. A failure has only ids, so the names come from the directory's history.

import { ask, mayRetry, pathOf } from '../parts/api.js';
import { sentence } from './event.js';
import { keepLoaded } from '../parts/feed.js';
import { link, make, named, update } from '../parts/page.js';

/**
 * @typedef {import('./event.js').Event} Event
 * @typedef {import('./webhook.js').Failure} Failure
 * @typedef {import('./webhook.js').Webhook} Webhook
 */

const LOOKUPS_MAX = 5; // for one load of a page
const KEPT_MS = 10000; // Names are read again, because they may have been erased.

/** @type {Record<string, string>} */
const SYNC_WORDS = {
  'sync.page': 'a page of the sync',
  'sync.finished': 'the end of the sync',
  'sync.directories': 'the list of directories after a restore',
};

/** Returns true if a message of a sync fails. It cannot be skipped. @param {Failure} failure */
export const isOfSync = ({ type = '' }) => type in SYNC_WORDS;

/** Returns true if the failure is known to concern one certain event. @param {Failure} failure */
export const isKnown = (failure) => Boolean(failure.type) && !failure.through && !isOfSync(failure);

/** Returns the user and groups of the event, or else of a later one about the same ones. @param {Failure} failure */
async function askParties({ directory, sequence, type, subject = '', group }) {
  const ids = subject.startsWith('g')
    ? `group=${subject}`
    : `user=${subject}${group ? `&group=${group}` : ''}`;
  /** @type {Event[]} */
  const events =
    (await ask(`${pathOf(directory)}/events?${ids}&type=${type}&order=desc&limit=10`)).body
      .events ?? [];
  return events.findLast(
    ({ sequence: other, data }) =>
      other >= sequence &&
      (data.user ?? data.member ?? data.group)?.id === subject &&
      (!group || data.group?.id === group),
  )?.data;
}

/** @param {Failure} failure @returns {Event['data']} */
const partiesByIds = ({ subject: id, group }) =>
  !id
    ? {}
    : {
        ...(id.startsWith('g') ? { member: { id } } : { user: { id, name: `User ${id}` } }),
        group: group ? { id: group } : undefined,
      };

/** Returns what a page needs to tell of failures: `learn` looks up a few names, and `words` uses those that are known. */
export function stuckEvents() {
  /** @type {Map<string, {at: number, data?: Event['data']}>} */
  const found = new Map();
  const keyOf = (/** @type {Failure} */ { directory, sequence, type }) =>
    `${directory} ${sequence} ${type}`;
  const ageOf = (/** @type {Failure} */ failure) =>
    Date.now() - (found.get(keyOf(failure))?.at ?? 0);
  /** The display name of each directory that has been asked for, or null. @type {Map<string, string | null>} */
  const titles = new Map();
  /** @param {Failure[]} failures */
  const learnTitles = (failures) =>
    [...new Set(failures.map(({ directory }) => directory))]
      .filter((name) => name && !titles.has(name))
      .slice(0, LOOKUPS_MAX)
      .map(async (name) => {
        const answer = await ask(`/directories/${name}`);
        if (!mayRetry(answer)) titles.set(name, answer.body?.display_name ?? null);
      });
  /** @param {Failure[]} failures */
  const learnParties = (failures) =>
    failures
      .filter((failure) => isKnown(failure) && failure.subject && ageOf(failure) > KEPT_MS)
      .sort((a, b) => ageOf(b) - ageOf(a))
      .slice(0, LOOKUPS_MAX)
      .map(async (failure) =>
        found.set(keyOf(failure), { data: await askParties(failure), at: Date.now() }),
      );
  return {
    /** @param {Failure[]} failures */
    learn: (failures) => Promise.all([...learnParties(failures), ...learnTitles(failures)]),
    /** @param {Failure} failure */
    customer: ({ directory }) =>
      named(titles.get(directory) ? `${titles.get(directory)} (${directory})` : directory),
    /** @param {Failure} failure */
    words(failure) {
      const { directory, sequence, through, type } = failure,
        data = found.get(keyOf(failure))?.data ?? partiesByIds(failure);
      if (type && isOfSync(failure))
        return make('span', null, make('b', null, SYNC_WORDS[type]), ` (${type})`);
      if (through || !type)
        return make(
          'span',
          null,
          through ? `events ${sequence} to ${through}, as one batch` : `event ${sequence}`,
        );
      return make(
        'span',
        null,
        `event ${sequence}: `,
        make(
          'b',
          null,
          ...(type === 'events.lost'
            ? ['Events expired before they were sent']
            : sentence({ type, directory, data }, '')),
        ),
        ' (',
        ...(data.user?.userName ? [make('bdi', null, data.user.userName), ', '] : []),
        `${type})`,
      );
    },
  };
}

/**
 * Returns no endpoints if they cannot be read, so that the pages of directories work without them.
 * @param {string} [directory] leaves out the backlogs of the others. @returns {Promise<Webhook[]>}
 */
const askWebhooks = (directory) =>
  ask(`/webhooks${directory ? `?backlog_of=${directory}` : ''}`).then(({ ok, body }) =>
    ok ? body : [],
  );

/**
 * Only staff can resume a paused endpoint, so they must see it. Returns a note on the paused endpoints that serve
 * all directories, and keeps it up to date. The others mark their directory's row once an event waits.
 * @param {AbortSignal} signal
 */
export function pausedNotes(signal) {
  const element = make('div', { role: 'status' });
  keepLoaded(
    signal,
    async () => {
      const webhooks = await askWebhooks('default'); // Without a name, the server would count every directory's backlog.
      const ids = webhooks
        .filter(({ paused, directory }) => paused && !directory)
        .map(({ id }) => id);
      update(element, ids, () =>
        ids.map((id) =>
          make(
            'p',
            { class: 'marked' },
            link('#/webhooks', `Endpoint ${id}`),
            ' is paused, so it gets no events from any directory, not even about people who have left. Customers see the delay on their set-up pages, unless another endpoint serves them.',
          ),
        ),
      );
    },
    5000,
  );
  return element;
}

/** Returns a note for each endpoint that holds up the directory. @param {string} directory @param {ReturnType<stuckEvents>} stuck */
export async function heldUpNotes(directory, stuck) {
  const webhooks = (await askWebhooks(directory)).filter(
    (webhook) => (webhook.directory ?? directory) === directory,
  );
  const failureAt = (/** @type {Webhook} */ { failing }) =>
    failing.find(
      (failure) => failure.directory === directory || failure.type === 'sync.directories',
    );
  await stuck.learn(webhooks.flatMap((webhook) => failureAt(webhook) ?? []));
  return webhooks.map((webhook) => {
    const failure = failureAt(webhook),
      endpoint = link('#/webhooks', `endpoint ${webhook.id}`);
    return webhook.paused
      ? make('p', { class: 'marked' }, 'No events are sent to ', endpoint, ' while it is paused.')
      : failure &&
          make(
            'p',
            { class: 'marked' },
            isOfSync(failure) ? 'Messages for ' : 'Events for ',
            endpoint,
            ' are held up at ',
            stuck.words(failure),
            '.',
          );
  });
}
