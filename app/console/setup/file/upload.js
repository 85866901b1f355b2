// The requests that send a file. A set-up link cannot write users, so each request gets a write token of its own.

import { ask, mayRetry, send, serverNow, sleep } from '../../parts/api.js';
import { hasExpired, isForUpload, UPLOAD_TOKEN } from '../../directory/connection.js';
import { memory, remember } from '../memory.js';
import { sourcePath } from '../../directory/source.js';

/**
 * @typedef {import('../../parts/api.js').Answer} Answer
 * @typedef {import('../../directory/source.js').Source} Source
 * @typedef {object} Upload
 * @property {string} directory
 * @property {Blob} content
 * @property {Record<string, string>} query
 * @property {() => boolean} isWanted returns false once nobody waits for the answer.
 * @property {() => void} onWait is called if the server asks the page to wait for its turn.
 */

/** This covers the largest file on a slow line, and the server's reading. */
const REQUEST_MS = 600e3;
/** The server ends a run after an hour. */
const RUN_MS = 3600e3;
/** The page waits this long for its turn, and then asks the visitor to try again. */
const TURN_MS = 120e3;
/** A run that writes nothing for this long has lost its host, which then cannot report it. */
const STALL_MS = 180e3;
const POLL_MS = 1000;

/** @param {number} id */
const revoke = (id) => ask(`/tokens/${id}`, { method: 'DELETE', keepalive: true });

/** The ids of tokens that no run needs any more. @type {Set<number>} */
const disposable = new Set();
addEventListener('pagehide', () => disposable.forEach(revoke));

/** @param {number} id */
async function dispose(id) {
  disposable.add(id);
  if (!mayRetry(await revoke(id))) disposable.delete(id);
}

/** The id of the token whose run this page is waiting for. */
let awaited = 0;

/**
 * A page that was left during a run has left its token, because the run would stop without it. After a reload, the page
 * revokes it when that run has ended. Any other page waits until it has expired.
 * @param {import('../../directory/connection.js').Token[]} tokens @param {Source} [source]
 */
export function revokeLeftovers(tokens, source) {
  const { upload } = memory,
    hasEnded =
      upload &&
      upload.token !== awaited &&
      source &&
      !source.running &&
      source.run > upload.lastRun;
  for (const token of tokens.filter(isForUpload))
    if (hasExpired(token, serverNow()) || (hasEnded && token.id === upload.token)) revoke(token.id);
}

/** @param {string} directory @param {number} lifeMs */
const createToken = (directory, lifeMs) =>
  ask('/tokens', {
    method: 'POST',
    body: { name: UPLOAD_TOKEN, role: 'write', directory, expires: new Date(serverNow() + lifeMs) },
  });

/** Previews are rate-limited, and a directory reads one file at a time. @param {Answer} answer */
const mustWait = ({ status, body }) => status === 429 && body?.reason !== 'frozen';

/** @param {string} method @param {string} route @param {Upload} upload @param {string} secret */
async function sendInTurn(method, route, { directory, content, query, isWanted, onWait }, secret) {
  const path = `${sourcePath(directory)}/${route}?${new URLSearchParams(query).toString().replaceAll('+', '%20')}`;
  const deadline = Date.now() + TURN_MS;
  for (;;) {
    const answer = await send(path, { method, body: content, timeout: REQUEST_MS }, secret);
    if (!mustWait(answer) || Date.now() > deadline || !isWanted()) return answer;
    onWait();
    await sleep(1000 * (Number(answer.headers.get('Retry-After')) || 2));
    if (!isWanted()) return answer;
  }
}

/**
 * Lends a write token for requests that begin no run. Returns the last answer.
 * @param {string} directory @param {(secret: string) => Promise<Answer>} use
 */
export async function withToken(directory, use) {
  const token = await createToken(directory, REQUEST_MS);
  if (!token.ok) return token;
  disposable.add(token.body.id);
  const answer = await use(token.body.token);
  await dispose(token.body.id);
  return answer;
}

/** @param {Upload} upload */
export const askPreview = (upload) =>
  withToken(upload.directory, (secret) => sendInTurn('POST', 'preview', upload, secret));

/** Returns the `state` and `detail` with which a short run would have been answered. @param {Source} source */
function resultOf({ state, error, paused, held, counts }) {
  if (paused || state === 'failing' || (held && counts.users === 0))
    return { state: 'stopped', detail: error };
  if (held) return { state: 'held', detail: error };
  return { state: counts.refused > 0 ? 'partial' : 'done', detail: null };
}

/** Waits for the end of a run that was answered with 202. @param {Upload} upload */
async function followRun({ directory, isWanted }) {
  let run = 0,
    modified = '',
    stallsAt = Date.now() + STALL_MS;
  while (isWanted() && Date.now() < stallsAt) {
    const [source, info] = await Promise.all([
      ask(sourcePath(directory)),
      ask(`/directories/${directory}`),
    ]);
    if (source.status === 404) return { state: 'stopped', detail: 'The source was disconnected.' };
    if (source.ok) {
      run ||= source.body.run;
      if (source.body.run !== run)
        return { state: 'stopped', detail: 'A later file has taken its place.' };
      if (!source.body.running) return resultOf(source.body);
    }
    if (info.ok && info.body.modified !== modified)
      [modified, stallsAt] = [info.body.modified, Date.now() + STALL_MS];
    await sleep(POLL_MS);
  }
  return { state: 'unknown', detail: null };
}

/** Returns true if a confirmation got no answer that tells how its run has ended. A reload aborts it in this way. @param {Answer} answer */
export const isInterrupted = ({ path, status }) =>
  path.includes('/source/') && [0, 500, 502, 504].includes(status);

/**
 * Confirms a plan, and returns when its run has ended. The `state` of a success is never `running`, but may be `unknown`.
 * @param {Upload} upload @param {number} lastRun is the number of the source's last run, or 0. @returns {Promise<Answer>}
 */
export async function confirmPlan(upload, lastRun) {
  const token = await createToken(upload.directory, REQUEST_MS + RUN_MS);
  if (!token.ok) return token;
  awaited = token.body.id;
  remember({ upload: { token: awaited, lastRun } });
  const answer = await sendInTurn('PUT', 'file', upload, token.body.token);
  if (answer.status === 202) Object.assign(answer.body, await followRun(upload));
  // A run that cannot be seen may still be writing, and would stop without its token.
  if (!isInterrupted(answer) && answer.body?.state !== 'unknown') await dispose(token.body.id);
  awaited = 0;
  return answer;
}
