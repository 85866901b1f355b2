// Whether a provider has removed anybody during the rehearsal. Many providers send no removal, and the server cannot
// tell that from a customer without leavers. So the customer is asked to try one. The console and the set-up page share this.

import { ask, askAll, askPages, mayRetry } from '../parts/api.js';
import { askConnection } from './connection.js';
import { keepLoaded } from '../parts/feed.js';
import { stepsFor } from './notices.js';
import { count, fold, make, named, update, when } from '../parts/page.js';
import { providerNamed, providerOf, remediesFor } from './providers.js';
import { sourcePath } from './source.js';

/**
 * @typedef {import('./connection.js').Token} Token
 * @typedef {import('../events/event.js').Event} Event
 * @typedef {import('./providers.js').Provider} Provider
 * @typedef {{kind: 'arrived', event: Event, later: string[]} | {kind: 'awaited' | 'reading' | 'unreadable' | 'forbidden' | 'needless'}} Removal
 *   `event` is the first removal, and `later` names the other people who were removed, the newest first.
 *   `forbidden` means that the link may not read events. `needless` means that the directory is live, or has a source.
 */

const TYPES = 'user.deactivated,user.deleted,directory.live';
/** A provider's test of the connection removes its own user within this time. */
const PROBE_MS = 60e3;
const POLL_MS = 30e3,
  NAMED = 5;
const STEPS = remediesFor('remove');

/** @param {Event} event */
const nameIn = ({ data: { user } }) => user?.name || user?.userName || 'a person';

/** @param {Event} event @param {Provider | undefined} expected is the sender, unless the token is named after another. */
function isProbe({ actor, timestamp, data }, expected) {
  const ageMs = Date.parse(timestamp) - Date.parse(data.resource?.meta?.created);
  return Boolean((providerNamed(actor ?? '') ?? expected)?.removesProbe) && ageMs < PROBE_MS;
}

/** Returns true if the event ended the access of a person who had been provisioned as active. @param {Event} event @param {any} info */
function endsAccess({ type, data: { user, resource, previous = {}, withdrawn } }, info) {
  if (withdrawn || (info.match === 'externalId' && !user?.externalId)) return false;
  if (type === 'user.deleted') return Boolean(resource) && resource.active !== false;
  // A creation with `active: false` deactivates the existing member whom it matches, and gives that member an external ID.
  return !('externalId' in previous && previous.externalId === null);
}

/**
 * Returns the sequence number of the last release of the external IDs after an event, or 0. It is undefined if the search fails.
 * @param {any} info @param {string[]} senders @param {Event} since
 */
async function askLastRelease(info, senders, since) {
  let release = 0;
  const { ok } = await askPages(
    `/directories/${info.name}/events?order=desc&limit=1000&type=user.updated`,
    (page) => {
      for (const {
        sequence,
        actor,
        data: { user, previous },
      } of page.events) {
        if (sequence < since.sequence) return false;
        if (previous?.externalId && !user?.externalId && !senders.includes(actor)) {
          release = sequence;
          return false;
        }
      }
      return true;
    },
  );
  return ok ? release : undefined;
}

/**
 * Searches the events since the rehearsal began, or was started again. An event has only its token's name, which a rotation keeps.
 * @param {any} info @param {string[]} senders @param {Token[]} tokens @param {Provider | undefined} expected @returns {Promise<Removal>}
 */
async function askFirstRemoval(info, senders, tokens, expected) {
  /** @type {Event[]} */
  const removals = [];
  const { ok } = await askPages(
    `/directories/${info.name}/events?order=desc&limit=1000&type=${TYPES}`,
    (page) => {
      for (const event of page.events) {
        if (event.type === 'directory.live') return false;
        if (senders.includes(event.actor) && endsAccess(event, info) && !isProbe(event, expected))
          removals.push(event);
      }
      return true;
    },
  );
  // A release revokes every provider's token, so the long search for one is needed only if all tokens are newer.
  const oldest = removals.at(-1);
  const release =
    oldest && tokens.every(({ created }) => Date.parse(created) > Date.parse(oldest.timestamp))
      ? await askLastRelease(info, senders, oldest)
      : 0;
  if (release === undefined) return { kind: 'unreadable' };
  const current = removals.filter(({ sequence }) => sequence > release),
    first = current.at(-1);
  const people = new Map(current.map((event) => [event.data.user?.id, nameIn(event)]));
  people.delete(first?.data.user?.id);
  if (first) return { kind: 'arrived', event: first, later: [...people.values()] };
  return { kind: ok ? 'awaited' : 'unreadable' };
}

/** @param {any} info @param {Provider | undefined} chosen @param {boolean} mayReadEvents @returns {Promise<Removal>} */
async function askRemoval(info, chosen, mayReadEvents) {
  const [source, all, connection] = await Promise.all([
    ask(sourcePath(info.name)),
    askAll(`/tokens?directory=${info.name}`),
    askConnection(info.name),
  ]);
  if (source.ok) return { kind: 'needless' };
  if (!all.ok || !connection.ok || mayRetry(source)) return { kind: 'unreadable' };
  /** @type {Token[]} */
  const tokens = all.body.filter(
    (/** @type {Token} */ { role, directory }) => role === 'write' && directory === info.name,
  );
  // A source may be chosen before it is connected. But a look at its steps must not hide what a working provider owes.
  const provider = chosen ?? providerOf(tokens) ?? providerNamed(info.provider);
  if (
    provider?.isSource &&
    tokens.every(({ name, last_used }) => !last_used || name === provider.id)
  )
    return { kind: 'needless' };
  // The server says which token is the provider's. While it cannot, each of the directory's own may be.
  const senders = connection.body.token ? [connection.body.token] : tokens.map(({ name }) => name);
  return mayReadEvents ? askFirstRemoval(info, senders, tokens, provider) : { kind: 'forbidden' };
}

/** @param {{event: Event, later: string[]}} removal */
function arrivalInWords({ event, later }) {
  const names = later
    .slice(0, NAMED)
    .flatMap((name, i) => [i > 0 ? ', ' : ' Since then it has also removed ', named(name)]);
  const more = later.length > NAMED ? ` and ${count(later.length - NAMED)} more` : '';
  return make(
    'p',
    { class: 'result good' },
    'A removal has arrived: the provider ',
    event.type === 'user.deleted' ? 'deleted ' : 'deactivated ',
    named(nameIn(event)),
    ' on ',
    when(event.timestamp),
    '.',
    ...names,
    later.length > 0 && `${more}.`,
  );
}

/** The finding, and what follows the request for a test. @type {Record<string, [string, string]>} */
const DOUBTS = {
  awaited: [
    'No removal has been seen to arrive.',
    'This page shows by itself when the removal arrives.',
  ],
  unreadable: ['Removals cannot be checked at the moment.', 'This page keeps trying.'],
  forbidden: [
    'This link cannot show whether a removal has arrived.',
    'Then ask support whether it did.',
  ],
};

/** @param {Removal} removal @param {Provider | undefined} provider @param {boolean} hasSteps */
function removalInWords(removal, provider, hasSteps) {
  if (removal.kind === 'arrived') return arrivalInWords(removal);
  if (removal.kind === 'needless') return false;
  if (removal.kind === 'reading')
    return make('p', { class: 'marked' }, 'Looking for a removal from the provider …');
  const [finding, sequel] = DOUBTS[removal.kind];
  const doubt = [
    make('b', null, finding),
    ' Some providers send none, so their leavers keep access.',
  ];
  if (!hasSteps)
    return make(
      'p',
      { class: 'marked' },
      ...doubt,
      ' Deactivate a test person in the provider first.',
    );
  const [step] = stepsFor(STEPS, provider?.isSource ? undefined : provider);
  return make(
    'div',
    { class: 'marked' },
    make(
      'p',
      null,
      ...doubt,
      ' Provision a test person, and then deactivate that person, who loses access even before you go live.',
    ),
    fold('How to test a removal', step, make('p', null, sequel)),
  );
}

/**
 * Returns the notice of the dialog for going live, and a promise that is fulfilled once the notice is complete.
 * @param {any} info @param {Provider} [provider]
 */
export function removalNotice(info, provider) {
  const element = make('div', { role: 'status' });
  const show = (/** @type {Removal} */ removal) =>
    update(element, removal, () => [removalInWords(removal, provider, false)]);
  show({ kind: 'reading' });
  return { element, reading: askRemoval(info, provider, true).then(show) };
}

/**
 * Keeps the set-up page's notice up to date. Returns a function that the page calls whenever it shows its steps.
 * @param {HTMLElement} element @param {AbortSignal} signal @param {() => import('../setup/progress.js').Progress} progress
 * @param {boolean} mayReadEvents
 */
export function removalIn(element, signal, progress, mayReadEvents) {
  /** @type {Removal} */
  let removal = { kind: 'reading' };
  let isOpen = false;
  let known = '';
  function show() {
    const { info, provider } = progress();
    element.hidden = info.live !== false;
    if (element.hidden)
      // A later rehearsal needs its own removal.
      removal = { kind: 'reading' };
    update(element, [removal, provider?.id], () => [removalInWords(removal, provider, true)]);
  }
  // A search reads the whole rehearsal, so it runs only while its step is open.
  const reload = keepLoaded(
    signal,
    async () => {
      const { info, provider } = progress();
      if (!isOpen || info.live !== false) return;
      removal = await askRemoval(info, provider, mayReadEvents);
      show();
    },
    POLL_MS,
  );
  return (/** @type {boolean} */ isStepOpen) => {
    const { info, connection, provider, hasTokens } = progress();
    const version = [
      isStepOpen,
      info.modified,
      info.live,
      connection.token,
      provider?.id,
      hasTokens,
    ].join();
    isOpen = isStepOpen;
    show();
    if (version !== known) reload();
    known = version;
  };
}
