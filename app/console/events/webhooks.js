// The page Webhooks: each endpoint with its backlog and its failures. The feed tells nothing of them, so the page polls.

import { allowed, ask, curl, sleep } from '../parts/api.js';
import { moment } from './event.js';
import { keepLoaded } from '../parts/feed.js';
import { failure } from '../parts/list.js';
import {
  badge,
  button,
  count,
  counted,
  curlFooter,
  duration,
  facts,
  fill,
  heading,
  href,
  link,
  make,
  named,
  showCurl,
} from '../parts/page.js';
import { isAdmin } from '../session.js';
import { isKnown, isOfSync, stuckEvents } from './stuck.js';
import {
  create,
  edit,
  pauseOrResume,
  remove,
  replay,
  retry,
  rotate,
  skip,
  sync,
  test,
} from './webhook.js';

/**
 * @typedef {import('./webhook.js').Webhook} Webhook
 * @typedef {import('./webhook.js').Failure} Failure
 * @typedef {{now: number, reload: () => void, fails: (id: number, failure: Failure) => boolean,
 *   stuck: ReturnType<stuckEvents>}} Context `now` is the server's time.
 */

const PERIOD_MS = 1000;
const WHY_PAUSED = {
  request: 'An administrator paused it.',
  410: 'The receiver answered 410 Gone.',
  restore: 'Rollcall was restored from a backup.',
  name_reused:
    'Its directory was deleted, and another one got the name. Resume it only if this receiver may have that customer’s data.',
};

/** @param {import('./webhook.js').Outcome} outcome */
const outcome = ({ status, answer, error }) =>
  make(
    'span',
    null,
    status ? `Answered ${status} ` : 'No answer ',
    (answer || error) && make('code', null, named(answer || error || '')),
  );

/** @param {Webhook} webhook @param {Failure} failed @param {Context} context */
function failureRow(webhook, failed, { now, reload, fails, stuck }) {
  const { directory, sequence, since, next_try: next } = failed,
    wait = Date.parse(next) - now;
  const where =
    failed.type === 'sync.directories'
      ? 'All directories'
      : link(href(directory, 'history'), stuck.customer(failed));
  async function askToSkip() {
    await stuck.learn([failed]);
    if (!document.querySelector('dialog'))
      // A second click may have come meanwhile.
      skip(webhook, failed, stuck.words(failed), () => fails(webhook.id, failed), reload);
  }
  return make(
    'li',
    { 'data-key': `${directory} ${sequence}` },
    make(
      'div',
      null,
      make('span', null, where, ', ', stuck.words(failed)),
      make('div', null, outcome(failed)),
      make(
        'p',
        null,
        'Failing since ',
        moment(since),
        webhook.paused
          ? '. No next try while paused.'
          : wait < 1000
            ? '. Next try now.'
            : `. Next try in ${duration(wait)}.`,
        isOfSync(failed)
          ? ' It cannot be skipped.'
          : isAdmin() &&
              !isKnown(failed) &&
              ' You can skip the failing event once Rollcall has found out which it is.',
      ),
    ),
    isAdmin() &&
      isKnown(failed) &&
      button('Skip', askToSkip, {
        class: 'small warns',
        'aria-label': `Skip event ${sequence} of ${directory}`,
      }),
  );
}

/** @param {Webhook} webhook @param {Context} context */
function card(webhook, context) {
  const {
    id,
    url,
    directory,
    types,
    batch,
    paused,
    paused_by: cause,
    waiting,
    oldest_waiting: oldest,
    failing,
    last_test: tested,
  } = webhook;
  const unlisted = webhook.failing_directories - failing.length;
  /** @param {string} text @param {import('./webhook.js').Action} action */
  const act = (text, action, kind = '') =>
    (isAdmin() || action === sync) &&
    button(text, () => action(webhook, context.reload), { class: `small ${kind}` });
  return make(
    'section',
    { class: 'endpoint', 'aria-label': `Endpoint ${id}` },
    make(
      'h2',
      null,
      url,
      make('small', null, `Endpoint ${id}`),
      paused ? badge('paused', 'warn') : failing.length > 0 && badge('failing', 'bad'),
      Boolean(webhook.syncing) && badge('syncing', 'waiting'),
    ),
    facts([
      [
        'Gets',
        `${types?.join(', ') ?? 'All events'} of ${directory ?? 'all directories'}${batch > 1 ? `, up to ${count(batch)} in a request` : ''}`,
      ],
      ['Headers', webhook.headers?.join(', ')],
      [
        'Waiting',
        oldest
          ? `${counted(waiting, 'event')}, the oldest for ${duration(context.now - Date.parse(oldest))}`
          : 'Nothing',
      ],
      [
        'Sync',
        !webhook.sync
          ? 'Off'
          : webhook.syncing
            ? `${counted(webhook.syncing, 'directory', 'directories')} to go`
            : 'Finished',
      ],
      ['Paused', cause && WHY_PAUSED[cause]],
      ['Last test', tested && make('span', null, moment(tested.time), ': ', outcome(tested))],
    ]),
    make(
      'div',
      { class: 'actions' },
      act('Test', test),
      act(paused ? 'Resume' : 'Pause', pauseOrResume),
      act('Replay', replay),
      webhook.sync && act('Sync', sync),
      act('Edit', edit),
      act('Rotate', rotate),
      act('Delete', remove, 'warns'),
    ),
    failing.length > 0 &&
      make(
        'div',
        null,
        make(
          'div',
          { class: 'pager' },
          make(
            'h3',
            null,
            counted(webhook.failing_directories, 'directory fails', 'directories fail'),
          ),
          !paused && act('Retry now', retry),
        ),
        make(
          'ul',
          { class: 'events' },
          ...failing.map((failed) => failureRow(webhook, failed, context)),
        ),
        unlisted > 0 && make('p', { class: 'quiet' }, `and ${count(unlisted)} more`),
      ),
  );
}

/**
 * Makes `old` equal to `fresh`. Nodes of the same name and attributes stay, so that the focus, a selection and a click
 * under way survive.
 * @param {ChildNode} old @param {ChildNode} fresh
 */
function update(old, fresh) {
  if (!old.cloneNode().isEqualNode(fresh.cloneNode())) return old.replaceWith(fresh);
  if (old instanceof HTMLElement && fresh instanceof HTMLElement) old.onclick = fresh.onclick;
  const olds = [...old.childNodes],
    children = [...fresh.childNodes];
  children.forEach((child, i) => (olds[i] ? update(olds[i], child) : old.appendChild(child)));
  olds.slice(children.length).forEach((child) => child.remove());
}

/** @param {import('../parts/page.js').View} view */
export async function webhooksPage({ root, signal }) {
  const cards = make('div', null, make('p', { class: 'quiet' }, 'Loading …'));
  const notice = make('div', { class: 'notice', role: 'alert' }),
    footer = curlFooter(),
    stuck = stuckEvents();
  /** @type {Webhook[]} */
  let webhooks = [];
  /** @type {Context['fails']} */
  const fails = (id, { directory, sequence }) =>
    webhooks.some(
      (webhook) =>
        webhook.id === id &&
        webhook.failing.some(
          (other) => other.directory === directory && other.sequence === sequence,
        ),
    );

  async function load() {
    const answer = await ask('/webhooks'),
      now = Date.parse(answer.headers.get('Date') ?? '') || answer.at;
    update(
      notice,
      fill(
        /** @type {HTMLElement} */ (notice.cloneNode()),
        ...(answer.ok ? [] : failure(answer, reload)),
      ),
    );
    if (!answer.ok) return void (webhooks.length === 0 && fill(cards));
    webhooks = answer.body;
    await stuck.learn(webhooks.flatMap(({ failing }) => failing));
    update(
      cards,
      make(
        'div',
        null,
        ...webhooks.map((webhook) => card(webhook, { now, reload, fails, stuck })),
        webhooks.length === 0 && make('p', { class: 'empty' }, 'There are no endpoints yet.'),
      ),
    );
  }

  const reload = keepLoaded(signal, load);
  showCurl(footer, curl('/webhooks'));
  fill(
    root,
    heading(
      'Webhooks',
      ['Where events are sent'],
      isAdmin() && button('Create endpoint', () => create(reload), { class: 'primary' }),
    ),
    notice,
    cards,
    footer,
  );
  while (!signal.aborted) {
    await sleep(PERIOD_MS);
    await allowed();
    await reload();
  }
}
