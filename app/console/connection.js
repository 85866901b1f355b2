// What the facts about a directory's connection mean, in words for a customer's administrator.

/**
 * @typedef {{id: number, name: string, role: string, directory?: string, created: string, expires?: string,
 *   last_used: string | null, token?: string, url?: string}} Token
 * @typedef {{time: string, count: number, method: string, path: string, status: number, scimType: string | null,
 *   detail: string, token: string, subject: string | null}} Refusal
 */

export const DAY_MS = 86400e3;
/** A refusal needs attention for this long, which outlasts a weekend. */
export const RECENT_MS = 3 * DAY_MS;
const SOON_MS = 14 * DAY_MS;

/** Returns 0 for no time. @param {string | null} [time] */
export const msOf = time => Date.parse(time ?? '') || 0;
/** @param {Token} token */
const endOf = ({expires}) => msOf(expires) || Number.MAX_SAFE_INTEGER;
/** @param {Token} token @param {number} now */
export const hasExpired = (token, now) => endOf(token) <= now;
/** @param {Token} token @param {number} now */
export const expiresSoon = (token, now) => endOf(token) <= now + SOON_MS;

/**
 * Returns the token that the provider has: the one that was used last, or else the one that lasts longest.
 * @param {Token[]} tokens of one directory @returns {Token | undefined}
 */
export const tokenInUse = tokens => tokens.filter(({role}) => role === 'write')
  .sort((a, b) => msOf(b.last_used) - msOf(a.last_used) || endOf(b) - endOf(a))[0];

/**
 * Says what failed, for whom, and what to do. `isTechnical` is true if the refusal's own detail tells the customer more.
 * @param {Refusal} refusal @returns {{what: string, advice: string, isTechnical?: boolean}}
 */
export function inPlainWords({method, path, status, scimType, detail, token, subject}) {
  const kind = /\/groups(\/|$)/i.test(path) ? 'group' : 'user';
  const named = subject ? `${kind === 'group' ? 'The group ' : ''}“\u2068${subject}\u2069”` : `A ${kind}`;
  const verb = path.endsWith('.search') ? '' : {POST: 'added', PUT: 'changed', PATCH: 'changed', DELETE: 'removed'}[method];
  const failed = verb && /\/(users|groups)(\/|$)/i.test(path) ? `${named} could not be ${verb}` : 'A request could not be answered';
  const attribute = /`([^`]+)`/.exec(detail)?.[1] ?? /^(\w+): /.exec(detail)?.[1];
  const mapping = 'Correct the attribute mapping in your provider, and send it again.';

  if (status < 300)
    return {what: `${named} lacks some of its members`,
      advice: 'They were not sent as users first. Assign them to the application, and send the group again.'};
  if (status === 401)
    return {what: `The token “${token}” ${/has expired/.test(detail) ? 'has expired' : 'was not accepted'}`,
      advice: 'Nothing that is sent with it arrives. Create a new token, and enter it in your provider.'};
  if (/quota/.test(detail))
    return {what: `${failed}: there is no room for more`, advice: 'Remove users that you no longer need, or ask support for more room.'};
  if (status === 403)
    return {what: `The token “${token}” may not do this`, advice: 'Create a new token, and enter it in your provider.'};
  if (/base URL/.test(detail))
    return {what: 'Your provider uses a wrong URL', advice: 'Copy the URL from the steps again, and enter it unchanged.'};
  if (status === 404)
    return {what: `${failed}: it does not exist here`, advice: 'It may have been deleted. If it should exist, have your provider send it anew.'};
  if (scimType === 'uniqueness')
    return {what: `${failed}: the name is ${/reserved/.test(detail) ? 'reserved' : 'taken'}`,
      advice: /reserved/.test(detail) ? 'Choose another user name in your provider.' : kind === 'group'
        ? 'Another group has this name. Rename one of the two in your provider.'
        : 'Another user has this user name, perhaps a deactivated one. Rename one of the two in your provider, and send it again.'};
  if (status === 429 || status >= 502)
    return {what: `${failed}: ${/is frozen/.test(detail) ? 'changes were paused for maintenance' : 'the service was busy'}`,
      advice: 'If your provider does not try again by itself, retry its failed tasks.'};
  if (status === 413 || /exceed/.test(detail))
    return {what: `${failed}: it is too large`, advice: 'Map fewer or shorter attributes, and leave out photos.'};
  if (status === 400 && attribute && /required|blank/.test(detail))
    return {what: `${failed}: ${attribute} is missing`, advice: mapping};
  if (status === 400 && verb && scimType !== 'invalidSyntax')
    return {what: `${failed}: an attribute is mapped wrongly`, advice: mapping, isTechnical: true};
  return {what: failed, advice: 'Your provider sent something that is not supported. If this goes on, ask support.', isTechnical: status < 500};
}
