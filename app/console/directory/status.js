// The state of a connection in words. The server decides the state and its causes, and this file only translates them.

import { arrivedOf, hasSentPeople, unclaimedOf, UNKNOWN, usersOf } from './connection.js';
import { quoted } from './failures.js';
import { counted, make, update, when } from '../parts/page.js';
import { isFile } from './providers.js';
import { kindOf, warningsOf, warns } from './warnings.js';
import { inPageWords } from './words.js';

/**
 * @typedef {import('./connection.js').Facts} Facts
 * @typedef {import('./providers.js').Provider} Provider
 * @typedef {object} Status
 * @property {string} kind is `good`, `warn`, `bad`, `waiting` or `unknown`.
 * @property {string} headline
 * @property {string} remark is for the customer.
 * @property {string} [hint] is for the customer too, and matters less.
 * @property {string} [explains] is the kind of a warning about which these words say everything.
 * @property {string} [forStaff] replaces the remark in the console.
 * @typedef {Omit<Status, 'kind'> & {kind?: string}} Words have a `kind` only if a source's own state says more than the connection's.
 * @typedef {Facts & {connection: import('./connection.js').Connection, provider?: Provider, your: string, Your: string}} Context
 *   `your` is "your" for the customer, and "the" for staff.
 */

const NAMED = 3;
const KINDS = {
  unknown: 'unknown',
  blocked: 'bad',
  waiting: 'waiting',
  attention: 'warn',
  good: 'good',
};
const NEW_TOKEN =
  'No changes arrive. Save a valid token in your provider, test the connection, and retry what has failed.';
/** A request with an unknown token cannot be attributed to a directory. */
const CHECK_TOKEN =
  'If your provider reports an error, check its token. A mistyped token leaves no trace here.';

/** @param {string | null} [time] */
const textOf = (time) => (when(time ?? '') || null)?.textContent;

/** Counts what the provider has sent, without the older accounts that it has not provisioned. @param {any} info */
const totalsOf = (info) =>
  `${usersOf({ users: info.users - unclaimedOf(info), active_users: arrivedOf(info) })}, ${counted(info.groups, 'group')}`;

/** The kind, headline and remark for each state of a source that needs attention. @type {Record<string, string[] | undefined>} */
const SOURCE_STATES = {
  paused: [
    'warn',
    'Reading is paused',
    'No changes arrive after a restore until support resumes the reading.',
  ],
  unmatched: [
    'bad',
    'Reading has stopped',
    'Ask support to match people by their external IDs again.',
  ],
  approved: ['waiting', 'Waiting for the next run', 'It carries out the approved removals.'],
  unproven: [
    'waiting',
    'Waiting for verification',
    'Follow the steps. Nothing is copied until the delegation and the alias are found.',
  ],
  failing: [
    'bad',
    'Reading does not work',
    'The reason is below. People who have left may keep their access meanwhile.',
  ],
  held: [
    'warn',
    'Removals wait for approval',
    'Review them below. Until then, those people stay active.',
  ],
};

/** These replace them for files. @type {Record<string, string[] | undefined>} */
const FILE_STATES = {
  paused: [
    'warn',
    'Files are paused',
    'After a restore, no file is accepted until support resumes the reading.',
  ],
  unmatched: [
    'bad',
    'Files are refused',
    'Ask support to match people by their external IDs again.',
  ],
  failing: [
    'bad',
    'A file is needed',
    'Choose a current file under “Send a file”. Until then, people who have left may keep their access.',
  ],
  held: [
    'warn',
    'Changes wait for a confirmation',
    'Decide below, or choose the right file under “Send a file”.',
  ],
};

/** @param {Context} context */
const sendsFiles = ({ source, provider }) => (source ? source.type === 'file' : isFile(provider));

/** The first file of a source is refused while people have IDs from before it. @param {Context} context */
const hasOldIds = ({ info, source }) =>
  !source && info.match === 'externalId' && arrivedOf(info) > 0;
const OLD_IDS = {
  kind: 'warn',
  headline: 'No file is connected',
  remark:
    'People who leave keep their access. Those who are here have IDs from ' +
    'an earlier file or provider, which must be cleared before a file is accepted. Choose your file under “Send a file” to see how.',
};

/** Returns the words for what overrides every other cause. @param {Context} context @returns {Words | undefined} */
function haltOf(context) {
  const { info } = context;
  if (info.closed)
    return {
      kind: 'unknown',
      headline: 'This connection is closed',
      remark: 'Nothing arrives any more. To open it again, connect your provider with a new token.',
      forStaff:
        'The provider’s tokens and the set-up links were revoked, so nothing arrives any more. Users and groups stay. A new token for the provider reopens the directory.',
    };
  if (info.frozen)
    return {
      kind: 'warn',
      headline: 'Paused for maintenance',
      remark:
        'For now, users, groups and tokens cannot be changed. ' +
        `${sendsFiles(context) ? 'Send your file later' : 'Your provider is told to try again later'}.`,
    };
  return undefined;
}

/** Returns the words for a provider that is kept out. @param {Context} context @returns {Words | undefined} */
function lockoutOf(context) {
  const {
      info,
      connection: { block, causes },
      your,
      Your,
    } = context,
    isJob = sendsFiles(context),
    sender = isJob ? 'upload job' : 'provider';
  const newToken = isJob
    ? 'No files arrive. Give the job a valid token, and let it send the file again.'
    : NEW_TOKEN;
  /** @type {Record<string, string[] | undefined>} */
  const blocks = {
    revoked_token: [`${Your} ${sender} uses a revoked token`, newToken],
    expired_token: [
      `${Your} ${sender} uses an expired token`,
      `No ${isJob ? 'files' : 'changes'} arrive. Replace the token under “Tokens”, and retry what has failed.`,
    ],
    wrong_client: [
      `Check the client ID in ${your} provider`,
      'No changes arrive. Each token has its own client ID, which is listed under “Tokens”.',
    ],
    bad_grant: [
      `${Your} provider cannot sign in`,
      'No changes arrive. Compare the OAuth settings in your provider with the steps.',
    ],
    wrong_url: [
      `Check the URL in ${your} provider`,
      'No changes arrive. Copy the URL from the steps again, enter it unchanged, and test the connection.',
    ],
    large_file: [
      'The last file was too large',
      'It changed nothing. Leave out the columns that are not used, and send it again.',
    ],
  };
  // The notice of this warning has the steps for each provider.
  const say = (/** @type {string[]} */ [headline, remark]) => ({
    headline,
    remark: warns(info, 'cut_off') ? '' : remark,
    explains: isJob && block ? 'source' : undefined,
  });
  if (causes.includes('no_token'))
    return say([
      'Not connected',
      'Your provider has no token, so no changes arrive. Follow the step “Connect”.',
    ]);
  if (block)
    return say(
      blocks[block] ?? [
        `${Your} provider cannot connect`,
        'No changes arrive. The failed requests below have the reason.',
      ],
    );
  if (causes.includes('token_expired'))
    return say([
      `${Your} token has expired`,
      `No changes arrive. Create a new token, and enter it in your ${sender}.`,
    ]);
  return causes.includes('cut_off') ? say(['Not connected', '']) : undefined;
}

/** Returns the words for an application that has disconnected the customer. @param {Context} context @returns {Words | undefined} */
function disconnectionOf(context) {
  if (!context.connection.causes.includes('disconnected')) return undefined;
  const sender = sendsFiles(context) ? 'your files' : 'your provider';
  return {
    kind: context.connection.state === 'blocked' ? 'bad' : 'warn',
    headline: 'Switched off in the application',
    remark:
      `People’s data from ${sender} keeps arriving here, but the application ignores it, so leavers may keep their access. ` +
      'To stop the data too, ask support to close the connection. If it should be switched on, tell support.',
    hint: 'After you switch it on again, this notice can stay for ten minutes.',
    forStaff:
      'The application ignores this directory, but the provider’s data keeps arriving. If the customer has left, close the directory.',
  };
}

/** @param {Context} context @returns {Words | undefined} */
function sourceOf(context) {
  const { info, source } = context;
  if (!source) return undefined;
  const state =
    info.match !== 'externalId'
      ? 'unmatched'
      : source.paused
        ? 'paused'
        : !source.approved
          ? source.state
          : source.error
            ? 'failing'
            : 'approved';
  const [kind, headline, remark] = (sendsFiles(context) ? FILE_STATES : SOURCE_STATES)[state] ?? [];
  if (kind && sendsFiles(context) && ['failing', 'held'].includes(state)) {
    const cause = source.error
      ? inPageWords(source.error)
      : 'The next file is overdue. If it is sent automatically, tell your IT department.';
    return { kind, headline, remark: `${cause} ${remark}`, explains: 'source' };
  }
  if (kind) return { kind, headline, remark };
  if (sendsFiles(context) && source.running)
    return {
      kind: 'waiting',
      headline: 'A file is being applied',
      remark: `So far: ${totalsOf(info)}. This page shows by itself when that ends.`,
    };
  return undefined;
}

/** @param {Context} context @returns {Words | undefined} */
function waitOf(context) {
  const {
    source,
    provider,
    connection: { state, passed, wrote },
    your,
  } = context;
  // A connector's dry run passes before there is a source, but brings nobody.
  if (state !== 'waiting' && !(state === 'good' && provider?.isSource && !source && !wrote))
    return undefined;
  if (sendsFiles(context) && hasOldIds(context)) return OLD_IDS;
  if (sendsFiles(context))
    return {
      kind: 'waiting',
      headline: 'Waiting for the first file',
      remark: 'A preview changes nothing. People arrive when you apply the file.',
    };
  if (source || provider?.isSource)
    return {
      kind: 'waiting',
      headline: 'Waiting for the first run',
      remark: 'This page shows by itself when it ends. A dry run does not count.',
    };
  return {
    headline: `Waiting for ${your} provider`,
    hint: CHECK_TOKEN,
    remark: passed
      ? 'It has not used a valid token yet. Enter one there, and test the connection.'
      : 'Follow the steps. This page shows by itself when the first request arrives.',
  };
}

/** @param {Context} context */
function failureOf({ info, connection: { people }, refusals = [] }) {
  const subjects = refusals.flatMap(({ open, subject }) => (open && subject ? [subject] : []));
  const names = [...new Set(subjects.length > 0 ? subjects : people.map(({ name }) => name))].map(
    quoted,
  );
  const who =
    names.length > 0
      ? ` Nothing has arrived since for ${names.slice(0, NAMED).join(', ')}${names.length > NAMED ? ' and others' : ''}.`
      : '';
  const isChange =
    warns(info, 'refused') || refusals.some(({ open, method }) => open && method !== 'GET');
  return {
    headline: `Connected, but a ${isChange ? 'change' : 'request'} failed`,
    remark: `So far: ${totalsOf(info)}.${who} The reason is below.`,
  };
}

/** Returns the words for the most important cause of the state `attention`. @param {Context} context @returns {Words | undefined} */
function doubtOf(context) {
  const {
      info,
      source,
      connection: { state, causes },
      delivery,
    } = context,
    totals = totalsOf(info),
    isOfFile = sendsFiles(context);
  const [warning] = warningsOf(info);
  if (state === 'good') return undefined;
  if (causes.includes('maybe_left') && !warns(info, 'refused'))
    return { ...failureOf(context), headline: 'Connected, but a removal may have been missed' };
  if (causes.includes('refused_recently')) return failureOf(context);
  if (causes.includes('nobody_active'))
    return {
      headline: 'Connected, but nobody is active',
      remark: `Now: ${totals}. Check ${isOfFile ? 'the statuses and dates in your file' : 'who is assigned to the application in your provider'}.`,
    };
  // A file deletes nobody. So the customer has removed the sample, and there is no mistake to undo.
  if (warning?.kind === 'mass_removal' && isOfFile && info.users === 0)
    return {
      headline: 'Nobody is here',
      explains: 'mass_removal',
      remark: 'People arrive when you apply your file under “Send a file”.',
    };
  if (warning?.kind === 'skipped' && isOfFile)
    return {
      headline: 'Connected, but some rows were left out',
      explains: 'skipped',
      hint: inPageWords(source?.error ?? ''),
      remark:
        `${counted(warning.users, 'row')} of the last file could not be used, and changed nothing, even for a leaver. ` +
        'Choose the file under “Send a file” to see why.',
    };
  if (warning)
    return {
      headline: `${state === 'blocked' ? 'Not connected:' : 'Connected, but'} ${kindOf(warning.kind).state}`,
      remark: `Now: ${totals}. The notice on this page says what to do.`,
    };
  if (causes.includes('events_held_up'))
    return {
      headline: `Connected, but ${kindOf('delivery').state}`,
      remark:
        `${delivery?.oldest_waiting ? `Changes since ${textOf(delivery.oldest_waiting)}` : 'The latest changes'} may not have reached the application, ` +
        `so people who left may still have access. Your ${isOfFile ? 'file' : 'provider'} is not the cause. If this lasts, tell support.`,
    };
  if (causes.includes('token_expires_soon'))
    return {
      headline: 'Connected, but the token expires soon',
      remark: `Now: ${totals}. Replace the token under “Tokens” before it expires.`,
    };
  return {
    headline: state === 'blocked' ? 'Not connected' : 'Connected, but something needs attention',
    remark: 'Ask support what to do.',
  };
}

/** @param {Context} context @returns {Words} */
function successOf(context) {
  const {
      info,
      source,
      connection: { wrote },
    } = context,
    unmatched = unclaimedOf(info),
    sender = sendsFiles(context) ? 'file' : 'provider';
  const headline = hasSentPeople(context) ? `Connected: ${totalsOf(info)}` : 'Connected',
    hint = !source && info.live ? CHECK_TOKEN : '';
  if (wrote && info.users + info.groups > unmatched)
    return {
      headline,
      hint,
      remark:
        (unmatched > 0
          ? `Your ${sender} has not provisioned ${counted(unmatched, 'older account')}. `
          : '') + `The last change arrived on ${textOf(wrote)}.`,
    };
  if (!source)
    return {
      headline,
      hint,
      remark:
        'Your provider has used its token. Now assign people to the application. If its test failed, check the URL.',
    };
  return {
    headline,
    remark: sendsFiles(context)
      ? 'Nobody from a file has access. Send a current file, and check its statuses and dates.'
      : 'The last run found nobody. Check which people are selected.',
  };
}

/**
 * Returns what the status card says.
 * @param {Facts} facts @param {Provider} [provider] is the one that the customer has chosen. @param {boolean} [isForCustomer]
 * @returns {Status}
 */
export function statusOf(facts, provider, isForCustomer = true) {
  const { connection = UNKNOWN } = facts,
    [your, Your] = isForCustomer ? ['your', 'Your'] : ['the', 'The'];
  const context = { ...facts, connection, provider, your, Your };
  const words =
    haltOf(context) ??
    lockoutOf(context) ??
    disconnectionOf(context) ??
    sourceOf(context) ??
    waitOf(context) ??
    doubtOf(context) ??
    successOf(context);
  return { ...words, kind: words.kind ?? KINDS[connection.state] };
}

/** Fills the customer's status card, and returns what it says. @param {HTMLElement} element @param {Facts} facts @param {Provider} [provider] */
export function showStatus(element, facts, provider) {
  const status = statusOf(facts, provider),
    { kind, headline, remark, hint } = status;
  element.className = `health ${kind}`;
  update(element, status, () => [
    make('h2', { id: 'headline' }, headline),
    make('p', { id: 'remark' }, remark),
    hint && make('p', { class: 'quiet' }, hint),
  ]);
  return status;
}

/** Fills the console's status card. @param {HTMLElement} element @param {Facts} facts @param {Provider} [provider] */
export function showStatusToStaff(element, facts, provider) {
  const { kind, headline, forStaff } = statusOf(facts, provider, false),
    { info, connection } = facts;
  const title = kind === 'good' ? 'Connected' : headline,
    last = connection?.passed ?? info.last_request;
  element.className = `health ${kind}`;
  update(element, [title, forStaff, provider?.id, info.live, last], () => [
    make('h2', null, title),
    make(
      'p',
      null,
      provider && provider.id !== 'scim' && `${provider.name} · `,
      info.live === false ? 'Rehearsal' : 'Live',
      ' · Last request from the provider: ',
      when(last) || 'never',
    ),
    forStaff && make('p', null, forStaff),
  ]);
}
