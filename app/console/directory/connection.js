// What the facts about a directory's connection mean, in words for a customer's administrator.

import {count, counted, when} from '../parts/page.js';
import {kindOf, warningsOf} from './warnings.js';

/**
 * @typedef {{id: number, name: string, role: string, directory?: string, created: string, expires?: string,
 *   last_used: string | null, token?: string, url?: string, token_days?: number, may_map?: boolean, return_url?: string, contact?: string}} Token
 * @typedef {{time: string, count: number, method: string, path: string, status: number, scimType: string | null,
 *   detail: string, token: string, subject: string | null, changed_since?: boolean, clue?: 'userName' | 'externalId'}} Refusal
 * @typedef {{oldest_waiting: string | null, failing: boolean}} Delivery
 * @typedef {{info: any, tokens?: Token[], refusals?: Refusal[], source?: import('./source.js').Source, delivery?: Delivery,
 *   report?: import('./application.js').Report, awaitsFile?: boolean}} Facts are those of one directory.
 *   `awaitsFile` is true if the customer has chosen to send files. Without it, the directory's `provider` tells.
 * @typedef {{kind: string, mark: string, headline: string, remark: string}} Finding `mark` is for lists, and may be empty.
 */

export const DAY_MS = 86400e3;
/** A refusal needs attention for this long, which outlasts a weekend. */
const RECENT_MS = 3 * DAY_MS;
const SOON_MS = 14 * DAY_MS;
/** A token's last use is exact to this. */
const USE_MS = 300e3;
/** An event that waits for longer is held up, even if no delivery has failed. */
const DELIVERY_MS = 60e3;

/** The set-up page creates a token of this name for each request that sends a file. It is not a provider's. */
export const UPLOAD_TOKEN = 'file-upload';
/** @param {{name: string}} token */
export const isForUpload = ({name}) => name === UPLOAD_TOKEN;

/** Returns 0 for no time. @param {string | null} [time] */
const msOf = time => Date.parse(time ?? '') || 0;
/** @param {Token} token */
const endOf = ({expires}) => msOf(expires) || Number.MAX_SAFE_INTEGER;
/** @param {Token} token @param {number} now */
export const hasExpired = (token, now) => endOf(token) <= now;
/** @param {Token} token @param {number} now */
export const expiresSoon = (token, now) => endOf(token) <= now + SOON_MS;

/** Returns the expiry of a token's replacement: the same lifetime, but time enough to enter it. @param {Token} token @param {number} now */
export const renewedExpiry = ({created, expires}, now) => expires && new Date(now + Math.max(msOf(expires) - msOf(created), USE_MS));

/** @param {Refusal} refusal */
const isOAuth = ({path}) => /\/oauth\/token\/?$/.test(path);
/** @param {Refusal} refusal */
const isAstray = ({detail}) => /base URL/.test(detail);
/** Returns true if the credentials were refused. @param {Refusal} refusal */
const isLockout = refusal => refusal.status === 401 || refusal.status === 400 && isOAuth(refusal);
/** Returns true if a change to a user or group was refused. @param {Refusal} refusal */
const isChange = refusal => /^(P|DELETE)/.test(refusal.method) && /\/(users|groups)(\/[^.]*)?$/i.test(refusal.path) &&
  !isAstray(refusal) && (Boolean(refusal.subject) || refusal.status === 400 || refusal.status === 413);

/** Returns true if something has arrived since, and after a lockout that a valid token has. @param {Refusal} refusal @param {Facts} facts @param {number} now */
function hasWorkedSince(refusal, {info, tokens = []}, now) {
  const time = msOf(refusal.time), hasChanged = msOf(info.modified) > time;
  if (isAstray(refusal) && refusal.method === 'GET')   // A test of the corrected URL changes nothing.
    return hasChanged || msOf(info.last_request) > time;
  return !isLockout(refusal) ? hasChanged : tokens.some(token => token.role === 'write' && !hasExpired(token, now) &&
    msOf(token.last_used) > (hasChanged ? Math.min(time, msOf(info.modified) - USE_MS) : time));
}

/** Returns true if the refusal's cause still keeps every request out. @param {Refusal} refusal @param {Facts} facts @param {number} now */
const blocks = (refusal, facts, now) => (isLockout(refusal) || isAstray(refusal)) && !hasWorkedSince(refusal, facts, now);

/**
 * A former provider may go on using its revoked token while the present one works. If that loses a change, the directory has a warning.
 * @param {Refusal} refusal @param {Facts} facts @param {number} now
 */
function isSuperseded({detail}, {info, tokens = []}, now) {
  const hasSuccessor = tokens.some(token =>
    token.role === 'write' && !hasExpired(token, now) && token.last_used && msOf(info.modified) > msOf(token.created));
  return /was revoked/.test(detail) && hasSuccessor && !warningsOf(info).some(({kind}) => ['cut_off', 'refused'].includes(kind));
}

/** Returns true if a refusal still needs attention. @param {Refusal} refusal @param {Facts} facts @param {number} now */
export function isOpen(refusal, facts, now) {
  if (isSuperseded(refusal, facts, now))
    return false;
  const isSettled = isChange(refusal) ? refusal.changed_since : hasWorkedSince(refusal, facts, now);
  return blocks(refusal, facts, now) || msOf(refusal.time) > now - RECENT_MS && !isSettled;
}

/** @param {Refusal} refusal */
const headlineOf = refusal => isAstray(refusal) ? 'Check the URL in your provider'
  : /has expired/.test(refusal.detail) ? 'Your provider uses an expired token'
    : /was revoked/.test(refusal.detail) ? 'Your provider uses a revoked token'
      : refusal.status === 401 && isOAuth(refusal) ? 'Check the client ID in your provider' : 'Your provider cannot sign in';

/** @param {any} info */
export const usersOf = ({users, active_users}) => active_users === users ? counted(users, 'user')
  : `${count(active_users)} of ${counted(users, 'user')} active`;

/** Only a directory that matches by externalId has unclaimed users. @param {any} info @returns {number} */
export const unclaimedOf = ({match, unclaimed_users}) => match === 'externalId' ? unclaimed_users : 0;
/** Returns the number of active users without the unclaimed. @param {any} info */
export const arrivedOf = info => info.active_users - unclaimedOf(info);

/**
 * Returns true if the provider has sent people. Imported users may have keys too, so in a rehearsal a test of the
 * connection is not enough: the directory must have changed since the provider got a token.
 * @param {Facts} facts
 */
export function hasSentPeople({info, tokens = [], source}) {
  const isUnchanged = tokens.length > 0 && tokens.every(({created}) => msOf(created) > msOf(info.modified));
  return Boolean(info.last_request) && arrivedOf(info) > 0 && !(info.live === false && !source && isUnchanged);
}

/** Counts what the provider has sent, without the older accounts that it has not provisioned. @param {any} info */
const totalsOf = info =>
  `${usersOf({users: info.users - unclaimedOf(info), active_users: arrivedOf(info)})}, ${counted(info.groups, 'group')}`;

/** A connector reports its own failures, unless it cannot sign in. @param {Facts} facts */
export const refusalsOf = ({refusals, source}) =>
  refusals?.filter(it => it.token !== UPLOAD_TOKEN && (!source || source.type === 'ldap' && isLockout(it)));

/** The kind, headline and remark for each state of a source that needs attention. @type {Record<string, string[] | undefined>} */
const SOURCE_STATES = {
  paused: ['warn', 'Reading is paused', 'No changes arrive after a restore until support resumes the reading.'],
  unmatched: ['bad', 'Reading has stopped', 'Ask support to turn “Match people by externalId” on again.'],
  approved: ['waiting', 'Waiting for the next run', 'It carries out the approved removals.'],
  unproven: ['waiting', 'Waiting for verification', 'Follow the steps. Nothing is copied until the delegation and the alias are found.'],
  failing: ['bad', 'Reading does not work', 'The reason is below. People who have left may keep their access meanwhile.'],
  held: ['warn', 'Removals wait for approval', 'Review them below. Until then, those people stay active.'],
};

/** These replace them for files. @type {Record<string, string[] | undefined>} */
const FILE_STATES = {
  paused: ['warn', 'Files are paused', 'After a restore, no file is accepted until support resumes the reading.'],
  unmatched: ['bad', 'Files are refused', 'Ask support to turn “Match people by externalId” on again.'],
  failing: ['bad', 'A file is needed', 'The last one failed, or the next is overdue. People who have left may keep their access meanwhile.'],
  held: ['warn', 'Changes wait for a confirmation', 'Choose the file under “Send a file”, and confirm it. Until then, those people stay as they are.'],
};

/**
 * Decides the state of a connection. Returns all that holds, the most urgent first, and never nothing. Without `refusals`,
 * any recent one counts. Without `tokens`, none is reported as missing. raft/directory/admin/marks.c has the same marks.
 * @param {Facts} facts @param {number} now @returns {Finding[]}
 */
export function stateOf(facts, now) {
  const {info, source, delivery} = facts, refusals = refusalsOf(facts), textOf = (/** @type {string | undefined} */ time) => (when(time) || null)?.textContent;
  const isFile = source ? source.type === 'file' : facts.awaitsFile ?? (info.provider === 'file' && !facts.tokens?.some(({role}) => role === 'write'));
  const needsToken = source?.type !== 'google' && !isFile;
  // The provider has the token that was used last, or else the one that lasts longest.
  const tokens = (facts.tokens ?? []).filter(token => needsToken && token.role === 'write' && !isForUpload(token))
    .sort((a, b) => msOf(b.last_used) - msOf(a.last_used) || endOf(b) - endOf(a));
  const valid = tokens.find(token => !hasExpired(token, now)), totals = totalsOf(info);
  const open = (refusals ?? []).filter(it => it.status >= 400 && isOpen(it, facts, now)), block = open.find(it => blocks(it, facts, now));
  const names = [...new Set(open.filter(isChange).flatMap(({subject}) => subject ? `“\u2068${subject}\u2069”` : []))];
  /** @type {Finding[]} */
  const found = [];
  const add = (kind = '', mark = '', headline = '', remark = '') => found.push({kind, mark, headline, remark});
  const unclaimed = unclaimedOf(info), sender = isFile ? 'file' : 'provider';
  const isExpected = info.name !== 'default';   // `default` often has no provider, or one with a token of the file.

  if (info.frozen)
    add('warn', 'frozen', 'Paused for maintenance', `For now, users, groups and tokens cannot be changed. ${isFile ? 'Send your file later' : 'Your provider is told to try again later'}.`);
  if (needsToken && facts.tokens && tokens.length === 0 && info.last_request)
    add('bad', isExpected ? 'no token' : '', 'Not connected', 'Your provider has no token, so no changes arrive. Follow the step “Connect”.');
  if (block && (valid || tokens.length === 0))
    add('bad', 'refused recently', headlineOf(block), `${inPlainWords(block).advice} This notice ends with the next change that arrives.`);
  if (tokens.length > 0 && hasExpired(tokens[0], now))
    add('bad', 'token expired', 'Your token has expired', `No changes arrive. ${valid ? 'Enter a valid token' : 'Create a new token, and enter it'} in your provider.`);
  if (warningsOf(info).some(({kind}) => kind === 'cut_off'))
    add('bad', kindOf('cut_off').mark, 'Not connected', 'No changes arrive. The notice on this page says what to do.');
  if (facts.report?.connected === false)
    add('warn', 'disconnected', 'Switched off in the application',
      'If that is not intended, tell support. After you switch it on again, this notice can stay for ten minutes.');
  const ofSource = source && (isFile ? FILE_STATES : SOURCE_STATES)[info.match !== 'externalId' ? 'unmatched' : source.paused ? 'paused'
    : !source.approved ? source.state : source.error ? 'failing' : 'approved'];
  if (ofSource)
    add(ofSource[0], '', ofSource[1], ofSource[2]);
  else if (isFile && source?.running)
    add('waiting', '', 'A file is being applied', `So far: ${totals}. This page shows by itself when that ends.`);
  else if (isFile && !source?.last_success)
    add('waiting', '', 'Waiting for the first file', 'A preview changes nothing. People arrive when you apply the file.');
  else if (source ? !source.last_success : valid?.name === 'ldap')
    add('waiting', '', 'Waiting for the first run', 'This page shows by itself when it ends. A dry run does not count.');
  else if (!info.last_request && !source)   // Users without a request were imported, or came before an upgrade.
    add('waiting', !isExpected ? '' : info.users > 0 ? 'no request yet' : 'never connected', 'Waiting for your provider',
      valid?.last_used ? 'It has used its token, but has not asked for users or groups. If its test failed, check the URL.'
        : 'Follow the steps. This page shows by itself when the first request arrives.');
  else if (facts.tokens && !source && !valid?.last_used)
    add('waiting', '', 'Waiting for your provider', 'It has not used a valid token yet. Enter one there, and test the connection.');
  if (refusals ? open.length > 0 : msOf(info.last_refusal) > now - RECENT_MS)
    add('warn', 'refused recently', `Connected, but ${open.some(isChange) ? 'a change' : 'a request'} failed`, `So far: ${totals}. ` +
      (names.length > 0 ? `Nothing has arrived since for ${names.slice(0, 3).join(', ')}${names.length > 3 ? ' and others' : ''}. ` : '') + 'The reason is below.');
  if (info.users > 0 && info.active_users === 0)
    add('warn', 'nobody active', 'Connected, but nobody is active', `Now: ${totals}. Check ${isFile ? 'the statuses and dates in your file' : 'who is assigned to the application in your provider'}.`);
  const tellsOfToken = tokens.length > 0 && expiresSoon(tokens[0], now);
  const warnings = warningsOf(info).filter(({kind}) => kind !== 'cut_off' && (kind !== 'token' || !tellsOfToken));
  for (const {mark, state} of warnings.map(({kind}) => kindOf(kind)))
    add('warn', mark, `Connected, but ${state}`, `Now: ${totals}. The notice on this page says what to do.`);
  if (delivery?.oldest_waiting && (delivery.failing || msOf(delivery.oldest_waiting) < now - DELIVERY_MS))
    add('warn', '', `Connected, but ${kindOf('delivery').state}`, `Changes since ${textOf(delivery.oldest_waiting)} may not have reached the application, ` +
      `so people who left may still have access. Your ${sender} is not the cause. If this lasts, tell support.`);
  const connected = hasSentPeople(facts) ? `Connected: ${totals}` : 'Connected';
  if (valid && expiresSoon(valid, now))
    add('warn', 'token expires soon', connected, `Your token expires on ${textOf(valid.expires)}. Rotate it under “Tokens” before then.`);
  add('good', '', connected, info.users + info.groups > unclaimed
    ? `${unclaimed > 0 ? `Your ${sender} has not provisioned ${counted(unclaimed, 'older account')}. ` : ''}The last change was on ${textOf(info.modified)}.`
    : isFile ? 'The last file had nobody who is active. Check its statuses and dates.'
    : source ? 'The last run found nobody. Check which people are selected.' : 'Your provider has used its token. Now assign people to the application. If its test failed, check the URL.');
  return found;
}

/**
 * Says what failed, for whom, and what to do. `isTechnical` is true if the refusal's own detail tells the customer more.
 * @param {Refusal} refusal @returns {{what: string, advice: string, isTechnical?: boolean}}
 */
export function inPlainWords(refusal) {
  const {method, path, status, scimType, detail, token, subject, clue} = refusal;
  const kind = /\/groups(\/|$)/i.test(path) ? 'group' : 'user';
  const named = subject ? `${kind === 'group' ? 'The group ' : ''}“\u2068${subject}\u2069”` : `A ${kind}`;
  const verb = path.endsWith('.search') ? '' : {POST: 'added', PUT: 'changed', PATCH: 'changed', DELETE: 'removed'}[method];
  const failed = verb && /\/(users|groups)(\/|$)/i.test(path) ? `${named} could not be ${verb}` : 'A request could not be answered';
  const attribute = /`([^`]+)`/.exec(detail)?.[1] ?? /^(\w+): /.exec(detail)?.[1];
  const mapping = 'Correct the attribute mapping in your provider, and retry.';

  if (clue === 'userName')
    return {what: `${failed}: the name is taken, so a removal may have been lost`,
      advice: 'An active person here has this user name with another external ID. If that person has left, the removal never arrived, ' +
        'and the person still has access. Ask support to delete that user, and then retry. ' +
        'If both people should have access, rename one of them in your provider. If they are one person, check the mapping of externalId.'};
  if (clue === 'externalId')
    return {what: `${failed}: an active person has this external ID under another user name`,
      advice: 'Your provider sent a change as a new person, and may have stopped its sync, so that removals do not arrive. ' +
        'Check its log, undo the change of name there, and sync again. If these are two people, correct the mapping of externalId.'};
  if (status < 300 && detail.startsWith('groups:'))
    return {what: `${named} was not added to its groups`, advice: 'Groups that are sent with a user are ignored. Have your provider send each group with its members.'};
  if (status < 300 && detail.includes('externalId'))
    return {what: `${named} stays active, although your provider removed its external ID`,
      advice: 'Have your provider deactivate or delete the people whom it gives up; in Rauthy, set ' +
        'sync_delete_users. If this person has left, ask support to deactivate the account.'};
  if (status < 300)
    return {what: `${named} lacks some of its members`,
      advice: 'They were not provisioned first. Assign them to the application, and push the group again.'};
  if (status === 401 && detail.startsWith('client_id'))
    return {what: `The secret of the token “${token}” came with a wrong client ID`,
      advice: 'Each token has its own client ID, which is listed under Tokens. Enter it in your provider.'};
  if (status === 401)
    return {what: `The token “${token}” ${/has expired|was revoked/.exec(detail)?.[0] ?? 'was not accepted'}`,
      advice: 'Nothing that is sent with it arrives. Save a valid token in your provider, and retry what has failed.'};
  if (isLockout(refusal))
    return {what: `Signing in with the token “${token}” failed`, advice: 'Compare the OAuth settings in your provider with the steps.', isTechnical: true};
  if (/quota/.test(detail))
    return {what: `${failed}: there is no room for more`, advice: 'Remove users that you no longer need, or ask support for more room.'};
  if (status === 403)
    return {what: `The token “${token}” may not do this`, advice: 'Create a new token, and enter it in your provider.'};
  if (isAstray(refusal))
    return {what: 'Your provider uses a wrong URL', advice: 'Copy the URL from the steps again, and enter it unchanged.'};
  if (status === 404)
    return {what: `${failed}: it does not exist here`, advice: 'It may have been deleted. If it should exist, provision it again.'};
  if (status === 409 && /inactive user has none/.test(detail))
    return {what: `${failed}: an older account is deactivated`,
      advice: 'If it is the same person, ask support to reactivate the account, and provision the person again. If not, ask support to delete it, and assign the person anew.'};
  if (status === 409 && kind === 'user' && /externalId/.test(detail))
    return {what: `${failed}: the external ID does not fit`, isTechnical: true,
      advice: 'Each person needs an externalId that is unique and never changes. Compare its mapping with the steps. ' +
        'If you corrected the mapping or changed provider, choose “Start again”, or ask support to release the external IDs.'};
  if (status === 409 && kind === 'group' && /another provider/.test(detail))
    return {what: `${failed}: it belongs to another provider`,
      advice: 'Each provider needs a connection of its own. Ask support for one, also if you are changing provider.'};
  if (status === 409 && kind === 'group' && /group_replaced/.test(detail))
    return {what: `${failed}: ${/^members/.test(detail) ? 'no members can be added for now' : 'it gives roles, so it keeps its external ID'}`,
      advice: 'Your provider may be confusing two groups of the same name. Rename one of them, or take the roles from the old one. ' +
        'Then dismiss the notice about this group, or ask support to, and push the group again.'};
  if (scimType === 'uniqueness')
    return {what: `${failed}: the name is ${/reserved/.test(detail) ? 'reserved' : 'taken'}`,
      advice: /reserved/.test(detail) ? 'Choose another user name in your provider.' : kind === 'group'
        ? 'Another group has this name. Rename one of the two in your provider.'
        : 'Another user has this user name, perhaps a deactivated one. Rename one of the two in your provider, and retry.'};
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
