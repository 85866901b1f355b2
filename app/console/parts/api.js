// Requests to the server that this page came from. The token lives in this module alone.

/**
 * @typedef {{method?: string, headers?: Record<string, string>, body?: unknown, timeout?: number, keepalive?: boolean}} Options
 * @typedef {Options & {path: string}} Call
 * @typedef {object} Answer
 * @property {string} path
 * @property {number} status is 0 if no answer came.
 * @property {boolean} ok
 * @property {any} body is parsed JSON, or text.
 * @property {Headers} headers
 * @property {number} node
 * @property {number} index
 * @property {number} at
 */

export const base = new URL('..', location.href).href.slice(0, -1);   // A proxy may add a sub-path.
let token = '';
export const on = {unauthorized() {}};

export const hasToken = () => token !== '';
/** @param {string} text */
export function useToken(text) {
  token = text;
  hold('token', false);
}

/** Returns the path above a directory's resources. Those of `default` are at the root. @param {string} directory */
export const pathOf = directory => directory === 'default' ? '' : `/directories/${encodeURIComponent(directory)}`;

// --- when to ask ---

/** @type {Set<string>} */
const reasons = new Set();
/** @type {Set<() => void>} */
const waiting = new Set();

/**
 * Nothing is polled while there is a reason: the page is paused or hidden, or a token is missing.
 * @param {string} reason @param {boolean} holds
 */
export function hold(reason, holds) {
  reasons[holds ? 'add' : 'delete'](reason);
  if (!held())
    wake();
}
export const held = () => reasons.size > 0;

function wake() {
  for (const go of waiting)
    go();
}
addEventListener('online', wake);

/** The wait ends early when the network or a token is back. @param {number} ms @returns {Promise<void>} */
export const sleep = ms => new Promise(done => {
  const go = () => {
    clearTimeout(timer);
    waiting.delete(go);
    done();
  };
  const timer = setTimeout(go, ms);
  waiting.add(go);
});
export async function allowed() {
  while (held())
    await sleep(1e9);
}

// --- a request ---

let aheadMs = 0;
/** Returns the server's time, to about a second. The browser's clock may be wrong. */
export const serverNow = () => Date.now() + aheadMs;

/** @param {Options} options @returns {Record<string, string>} */
const headersOf = ({headers, body}) => ({...body ? {'Content-Type': body instanceof Blob ? 'text/csv' : 'application/json'} : {}, ...headers});

/** Sends a request with any token. @param {string} path @param {Options} options @param {string} bearer @returns {Promise<Answer>} */
export async function send(path, options, bearer) {
  const {method, body, keepalive, timeout = 15000} = options;
  try {
    const response = await fetch(base + path, {
      method, headers: {...headersOf(options), ...bearer && {Authorization: `Bearer ${bearer}`}},
      body: body instanceof Blob ? body : JSON.stringify(body),
      keepalive, cache: 'no-store', credentials: 'omit', signal: AbortSignal.timeout(timeout),
    });
    const {status, ok, headers} = response, text = await response.text();
    aheadMs = Date.parse(headers.get('Date') ?? '') - Date.now() || 0;
    return {
      path, status, ok, headers, at: Date.now(),
      node: Number(headers.get('Raft-Node')), index: Number(headers.get('Raft-Index')),
      body: text && /[/+]json/.test(headers.get('Content-Type') ?? '') ? JSON.parse(text) : text,
    };
  } catch {
    return {path, status: 0, ok: false, body: '', headers: new Headers(), node: 0, index: 0, at: Date.now()};
  }
}

/** @param {string} path @param {Options} [options] @returns {Promise<Answer>} */
export async function ask(path, options = {}) {
  const bearer = token, needsOwn = !bearer && isScim(path);
  const answer = await (needsOwn ? askWithOwnToken(path, options) : send(path, options, bearer));
  if (answer.status === 401 && !needsOwn && bearer === token) {
    hold('token', true);
    on.unauthorized();
  }
  // SCIM's errors have no `reason`, so only the directory can tell a freeze from too many requests.
  if (answer.status === 429 && options.method && isScim(path) && await isFrozen(path))
    return {...answer, body: {reason: 'frozen'}};
  return answer;
}

/** @param {string} path is one of SCIM. */
async function isFrozen(path) {
  const {body} = await send(path.split('/scim/v2/')[0] || '/directories/default', {}, token);
  return body.frozen === true;
}

/** Returns the query of the page that follows this one, or null. @param {Answer} answer */
export function nextQuery({headers}) {
  const query = /\?([^>]*)>; rel="next"/.exec(headers.get('Link') ?? '')?.[1];
  return query ? new URLSearchParams(query) : null;
}

/** Reads all pages of a list into the body of one answer. @param {string} path may have a query. */
export async function askAll(path) {
  const [route, selection] = path.split('?');
  const items = [];
  for (let query = `limit=1000${selection ? `&${selection}` : ''}`; ;) {
    const answer = await ask(`${route}?${query}`), next = nextQuery(answer);
    if (!answer.ok)
      return answer;
    items.push(...answer.body);
    if (!next)
      return {...answer, path, body: items};
    query = `${next}`;
  }
}

const PAGE_RETRIES = 3, PAGE_RETRY_MS = 1000;

/**
 * Reads a list that has `next` and `more`, and returns the last answer.
 * @param {string} path has a query. @param {(page: any) => boolean} take returns false if it has enough.
 */
export async function askPages(path, take) {
  for (let since = '', failures = 0; ;) {
    const answer = await ask(path + since);
    if (mayRetry(answer) && failures++ < PAGE_RETRIES)
      await sleep(PAGE_RETRY_MS);
    else if (answer.ok && take(answer.body) && answer.body.more)
      [since, failures] = [`&since=${encodeURIComponent(answer.body.next)}`, 0];
    else
      return {...answer, path};
  }
}

// --- the page's own token ---
//
// SCIM needs a token even on loopback, where anybody may create one. There the page creates one for an hour, revokes
// it when it is closed, and removes expired ones that other pages left.

export const OWN_TOKEN = 'console-session';
/** @type {Promise<Answer> | null} */
let own = null;
let ownId = 0;

/** @param {string} path */
const isScim = path => path.includes('/scim/v2/');
/** @param {number} id */
const revoke = id => send(`/tokens/${id}`, {method: 'DELETE', keepalive: true}, '');

async function createOwnToken() {
  const {body} = await send(`/tokens?search=${OWN_TOKEN}`, {}, ''), now = serverNow();
  for (const {id, name, expires} of Array.isArray(body) ? body : [])
    if (name === OWN_TOKEN && Date.parse(expires) < now)
      revoke(id);
  const answer = await send('/tokens', {
    method: 'POST', body: {name: OWN_TOKEN, role: 'write', expires: new Date(now + 3600e3)}}, '');
  ownId = answer.body.id;
  return answer;
}

/** @param {string} path @param {Options} options @returns {Promise<Answer>} */
async function askWithOwnToken(path, options, mayRenew = true) {
  const creation = own ??= createOwnToken(), created = await creation;
  const answer = created.ok ? await send(path, options, created.body.token) : created;
  if (own === creation && (!created.ok || answer.status === 401))
    own = null;
  return created.ok && answer.status === 401 && mayRenew ? askWithOwnToken(path, options, false) : answer;
}
addEventListener('pagehide', () => ownId && revoke(ownId));

// --- for people ---

/** Returns a text as one word of a shell command. @param {string} text */
export const quote = text => `'${text.replaceAll("'", "'\\''")}'`;

/** Returns the request as a shell command. @param {string} path @param {Options} [options] */
export function curl(path, options = {}) {
  const {method = 'GET', body} = options;
  return ['curl -i', quote(base + path),
    ...method === 'GET' || method === 'POST' ? [] : [`-X ${method}`],
    ...token || isScim(path) ? ['-H "Authorization: Bearer $TOKEN"'] : [],
    ...Object.entries(headersOf(options)).map(([name, value]) => `-H ${quote(`${name}: ${value}`)}`),
    ...body ? [`-d ${quote(JSON.stringify(body))}`] : []].join(' ');
}

/** Returns true if the same request may succeed later. @param {Answer} answer */
export const mayRetry = ({status}) => [0, 429, 502, 503, 504].includes(status);

/** Returns the last part of a problem's `type`, such as `list-changed`. SCIM's errors have none. @param {Answer} answer */
export const problemOf = ({body}) => `${body?.type ?? ''}`.split('/').at(-1);

/** Returns true if a write was refused because its Idempotency-Key belongs to an earlier one. @param {Answer} answer */
export const isKeyReused = answer => answer.status === 422 && (isScim(answer.path) || problemOf(answer) === 'idempotency-key-reused');

/** @param {string} text */
const asSentence = text => text && `${text[0].toUpperCase()}${text.slice(1).replaceAll('`', '')}.`;

/** The API writes a fault of one field as `field: reason`. Returns both parts, or no field. @param {Answer} answer */
export function faultOf({body}) {
  const [, field = '', reason = ''] = /^(?:([\w.[\]]+): )?(.*)/s.exec(body?.detail ?? '') ?? [];
  return {field, reason: asSentence(reason)};
}

/** Says what a failed answer means, and what to do. @param {Answer} answer */
export function explain(answer, writes = false) {
  const {path, status, body} = answer, {field, reason} = faultOf(answer);
  const perhaps = 'The change may have been saved. You can safely try again: it will not be applied twice.';
  const noun = /\/scim\/v2\/(User|Group)s\/\w+(\?|$)/.exec(path)?.[1].toLowerCase();
  if (status === 404 && noun)
    return `There is no such ${noun}.`;
  if (body?.reason === 'frozen')
    return 'This directory is frozen, so nothing was changed. An administrator can thaw it on its Overview.';
  if (body?.reason === 'format')
    return 'This works once all of Rollcall’s hosts have been upgraded.';
  const cause = reason.replace(/;.*/s, '.');   // What follows a semicolon is advice for a program, and not for a visitor of this page.
  return {
    0: writes ? `No answer came. ${perhaps}` : 'No answer came.',
    401: 'Sign in first.',
    403: `Not allowed. ${reason}`,
    404: cause || `${base}${path.split('?')[0]} is not found. Check the proxy.`,
    429: 'There are too many requests. Try again in a second.',
    503: `Rollcall is not available just now${writes ? ', so nothing was changed' : ''}. ${cause} Try again soon.`,
    504: `No answer came in time. ${writes ? perhaps : ''}`,
    507: 'This directory is full. Delete users, or have an administrator raise its quota.',
  }[status] ?? `Not done. ${field && `Check “${field.replaceAll('_', ' ')}”. `}${reason || `The status was ${status}.`}`;
}
