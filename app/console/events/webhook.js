// What can be done to an endpoint of webhooks. Each action calls `reload` when it is done.

import { ask, explain } from '../parts/api.js';
import { labelled, openDialog, writeDialog } from '../parts/dialog.js';
import { TYPES } from './event.js';
import { DIRECTORY_FIELD } from '../admin/names.js';
import { button, copyable, make, toast } from '../parts/page.js';

/**
 * @typedef {{status?: number, answer?: string, error?: string}} Outcome
 * @typedef {Outcome & {directory: string, sequence: number, since: string, next_try: string,
 *   through?: number, type?: string, subject?: string, group?: string}} Failure
 * @typedef {object} Webhook
 * @property {number} id
 * @property {string} url
 * @property {string} [secret]
 * @property {string[] | null} types
 * @property {string | null} directory
 * @property {number} batch
 * @property {string[]} [headers] has only their names.
 * @property {boolean} [sync]
 * @property {number} [syncing] counts directories.
 * @property {boolean} paused
 * @property {'request' | '410' | 'restore' | 'name_reused' | null} paused_by
 * @property {Outcome & {time: string}} [last_test]
 * @property {Failure[]} failing
 * @property {number} failing_directories
 * @property {number} waiting
 * @property {string | null} oldest_waiting
 * @typedef {(webhook: Webhook, reload: () => void) => object | void} Action
 */

const PROPOSED = { sync: true, batch: 100 };

/** @param {string} text */
const paragraph = (text) => make('p', null, text);
/** Returns the whole number in a field, or 0, which the server refuses with its reason. @param {HTMLInputElement} input */
const numberIn = ({ value }) => (/^\d{1,16}$/.test(value.trim()) ? Number(value) : 0);
/** @param {string} text @param {() => void} reload */
const report = (text, reload) => () => {
  toast(text);
  reload();
};

/** @type {Action} */
function showSecret({ id, secret = '' }, reload) {
  reload();
  const dialog = openDialog(
    [`The secret of endpoint ${id}`],
    paragraph(
      'Copy the secret now: it is not shown again. The receiver verifies signatures with it.',
    ),
    copyable(secret, 'the secret'),
    make(
      'div',
      { class: 'actions' },
      button('Done', () => dialog.close(), { class: 'primary' }),
    ),
  );
}

/** Returns the headers in lines of `Name: value`, or what is wrong with them. @param {string} text */
function headersIn(text) {
  const pairs = text
    .split('\n')
    .filter((line) => line.trim())
    .map((line) => line.split(/:(.*)/s, 2).map((part) => part.trim()));
  if (pairs.some((pair) => pair.length < 2))
    return 'Write each header on a line of its own, as Name: value.';
  return new Set(pairs.map(([name]) => name.toLowerCase())).size < pairs.length
    ? 'Give each header only once.'
    : /** @type {Record<string, string>} */ (Object.fromEntries(pairs));
}

/** Returns the fields for headers, and a function that returns their change, or what is wrong. @param {string[]} names are set now. */
function headerFields(names) {
  const lines = make('textarea', {
    name: 'headers',
    rows: 2,
    spellcheck: 'false',
    autocapitalize: 'none',
    placeholder: 'X-Api-Key: …',
  });
  const removes = make('input', { type: 'checkbox' }),
    hasSome = names.length > 0;
  return {
    content: [
      labelled('Headers', lines),
      make(
        'p',
        { class: 'quiet' },
        'Optional, for a gateway: one on each line. Values are not shown again.',
        hasSome && ` What you enter replaces all present ones: ${names.join(', ')}.`,
      ),
      hasSome && make('label', null, removes, 'Remove the present headers'),
    ],
    read: () => (lines.value.trim() ? headersIn(lines.value) : removes.checked ? null : undefined),
  };
}

/**
 * Returns the fields of an endpoint, and a function that returns a request with those that differ from `old`, or what is wrong.
 * @param {Pick<Webhook, 'url' | 'types' | 'batch' | 'headers' | 'sync'>} old @param {HTMLElement} [more] is another field.
 * @param {Pick<Webhook, 'batch' | 'sync'>} shown is what these two fields begin with.
 */
function settings(old, more, shown = old) {
  const url = make('input', {
    name: 'url',
    value: old.url,
    inputmode: 'url',
    placeholder: 'https://app.example/hooks/rollcall',
  });
  const batch = make('input', {
    name: 'batch',
    value: shown.batch,
    inputmode: 'numeric',
    'data-rule': 'Enter a whole number from 1 to 1,000.',
  });
  const own = headerFields(old.headers ?? []);
  const boxes = [...new Set([...Object.keys(TYPES), ...(old.types ?? [])])].map((value) =>
    make('input', { type: 'checkbox', value, checked: old.types?.includes(value) }),
  );
  const syncs = make('input', { type: 'checkbox', checked: shown.sync });
  // Sync and types exclude each other, so choosing one clears the other.
  syncs.oninput = () => boxes.forEach((box) => (box.checked = false));
  boxes.forEach((box) => (box.oninput = () => (syncs.checked = false)));
  const content = [
    labelled('URL', url),
    make('div', { class: 'fields' }, more, labelled('Most events in a request', batch)),
    make('label', null, syncs, 'Sync: also send the present state'),
    make(
      'p',
      { class: 'quiet' },
      'The receiver gets all users, groups and members now, and again whenever it has missed events. This needs all types.',
    ),
    make(
      'fieldset',
      { class: 'fields' },
      make(
        'legend',
        null,
        'Types',
        make(
          'small',
          null,
          'With none chosen, all are sent. Events such as a directory’s deletion are always sent.',
        ),
      ),
      ...boxes.map((box) => make('label', null, box, box.value)),
    ),
    ...own.content,
  ];
  /** @param {string} method @param {string} path @param {object} [members] are added to the body. */
  function request(method, path, members) {
    const types = boxes.filter((box) => box.checked).map((box) => box.value),
      headers = own.read();
    return !url.value.trim()
      ? 'Enter a URL.'
      : typeof headers === 'string'
        ? headers
        : {
            method,
            path,
            body: {
              ...(url.value.trim() !== old.url && { url: url.value.trim() }),
              ...(boxes.some((box) => box.checked !== box.defaultChecked) && {
                types: types.length > 0 ? types : null,
              }),
              ...(numberIn(batch) !== old.batch && { batch: numberIn(batch) }),
              ...(syncs.checked !== old.sync && { sync: syncs.checked }),
              headers,
              ...members,
            },
          };
  }
  return { content, request };
}

/** @param {() => void} reload */
export function create(reload) {
  const directory = make('input', { ...DIRECTORY_FIELD, placeholder: 'All directories' });
  const { content, request } = settings(
    { url: '', types: null, batch: 1 },
    labelled('Directory', directory),
    PROPOSED,
  );
  writeDialog({
    title: ['Create an endpoint'],
    action: 'Create the endpoint',
    content,
    call: () => request('POST', '/webhooks', { directory: directory.value.trim() || undefined }),
    done: (answer) => showSecret(answer.body, reload),
  });
}

/** @type {Action} */
export function edit(webhook, reload) {
  const { id } = webhook,
    { content, request } = settings(webhook);
  writeDialog({
    title: [`Edit endpoint ${id}`],
    action: 'Save',
    content,
    call: () => request('PATCH', `/webhooks/${id}`),
    done: report(`Saved endpoint ${id}.`, reload),
  });
}

/** @type {Action} */
export const remove = ({ id, url }, reload) =>
  writeDialog({
    title: [`Delete endpoint ${id}?`],
    action: 'Delete the endpoint',
    danger: true,
    content: [
      paragraph(
        `Nothing more is sent to ${url}, not even the events that wait. This cannot be undone.`,
      ),
    ],
    call: () => ({ path: `/webhooks/${id}`, method: 'DELETE' }),
    done: report(`Deleted endpoint ${id}.`, reload),
  });

/** @type {Action} */
export const rotate = ({ id }, reload) =>
  writeDialog({
    title: [`Rotate the secret of endpoint ${id}?`],
    action: 'Create the new secret',
    content: [
      paragraph(
        'For a day, requests are signed with both the present secret and the new one. Give the receiver the new one by then.',
      ),
    ],
    call: () => ({ path: `/webhooks/${id}/rotate`, method: 'POST' }),
    done: (answer) => showSecret(answer.body, reload),
  });

/** @type {Action} */
export const pauseOrResume = ({ id, paused, paused_by: cause }, reload) =>
  writeDialog({
    title: [`${paused ? 'Resume' : 'Pause'} endpoint ${id}?`],
    action: `${paused ? 'Resume' : 'Pause'} delivery`,
    content: [
      paragraph(
        cause === 'name_reused'
          ? 'This receiver then gets all events of the new directory, which may be another customer’s.'
          : paused
            ? 'The events that wait are sent, oldest first.'
            : 'Events wait until you resume it, or until they expire.',
      ),
    ],
    call: () => ({ path: `/webhooks/${id}`, method: 'PATCH', body: { paused: !paused } }),
    done: report(`${paused ? 'Resumed' : 'Paused'} endpoint ${id}.`, reload),
  });

/** @type {Action} */
export function replay({ id, directory: bound }, reload) {
  const directory = make('input', { ...DIRECTORY_FIELD, value: bound, readonly: bound !== null });
  const sequence = make('input', {
    name: 'sequence',
    inputmode: 'numeric',
    'data-rule': 'Enter the number of an event, as the directory’s History shows it.',
  });
  writeDialog({
    title: [`Replay events to endpoint ${id}`],
    action: 'Replay from there',
    content: [
      paragraph(
        'Delivery goes on with this event. The directory’s History shows the numbers. Earlier events that still wait are never sent.',
      ),
      make(
        'div',
        { class: 'fields' },
        labelled('Directory', directory),
        labelled('Event number', sequence),
      ),
    ],
    call: () => ({
      path: `/webhooks/${id}/seek`,
      method: 'POST',
      body: { directory: directory.value.trim(), sequence: numberIn(sequence) },
    }),
    done: report(`Endpoint ${id} goes on from there.`, reload),
  });
}

/** @type {Action} */
export function sync({ id, directory: bound }, reload) {
  const directory = make('input', {
    ...DIRECTORY_FIELD,
    value: bound,
    readonly: bound !== null,
    placeholder: 'All directories',
  });
  writeDialog({
    title: [`Sync endpoint ${id}`],
    action: 'Start the sync',
    content: [
      paragraph(
        'The receiver gets all users, groups and members again, and can then delete any others that it has. Events go on meanwhile.',
      ),
      labelled('Directory', directory),
    ],
    call: () => ({
      path: `/webhooks/${id}/sync`,
      method: 'POST',
      body: { directory: directory.value.trim() || undefined },
    }),
    done: report(`Started a sync of endpoint ${id}.`, reload),
  });
}

/**
 * If delivery has gone on while the question was open, the same request would replay what followed.
 * @param {Webhook} webhook @param {Failure} failure @param {Node} words @param {() => boolean} stillFails @param {() => void} reload
 */
export const skip = ({ id, sync: syncs }, { directory, sequence }, words, stillFails, reload) =>
  writeDialog({
    title: [`Skip event ${sequence} of ${directory}?`],
    action: 'Skip the event',
    danger: true,
    content: [
      make('p', { class: 'marked' }, 'This is ', words, '.'),
      paragraph(
        `Endpoint ${id} does not get this event, unless you replay it. Delivery goes on with the next one${syncs ? ', and a sync' : ''}.`,
      ),
    ],
    call: () =>
      !stillFails()
        ? 'This event no longer holds up delivery.'
        : {
            path: `/webhooks/${id}/seek`,
            method: 'POST',
            body: { directory, sequence: sequence + 1 },
          },
    done: report(`Skipped event ${sequence} of ${directory}.`, reload),
  });

/** Sends a request that does no harm if it is repeated, and so needs no dialog. @param {import('../parts/api.js').Call} call @param {() => void} done */
async function atOnce(call, done) {
  const answer = await ask(call.path, call);
  if (answer.ok) done();
  else toast(explain(answer));
}

/** @type {Action} */
export const test = ({ id }, reload) =>
  atOnce(
    { path: `/webhooks/${id}/test`, method: 'POST' },
    report(`A test is on its way to endpoint ${id}.`, reload),
  );

/** @type {Action} */
export const retry = ({ id }, reload) =>
  atOnce(
    { path: `/webhooks/${id}`, method: 'PATCH', body: {} },
    report(`Endpoint ${id} is being tried again.`, reload),
  );
