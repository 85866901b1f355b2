// What the server knows about a directory's connection. It decides the state, and status.js puts that into words.

import { ask } from '../parts/api.js';
import { count, counted } from '../parts/page.js';

/**
 * @typedef {{id: number, name: string, role: string, directory?: string, created: string, expires?: string,
 *   last_used: string | null, token?: string, url?: string, token_days?: number, may_map?: boolean, return_url?: string, contact?: string}} Token
 * @typedef {{time: string, count: number, method: string, path: string, status: number, scimType: string | null, detail: string,
 *   token: string, subject: string | null, cause?: string, open?: boolean, clue?: 'userName' | 'externalId'}} Refusal
 * @typedef {{oldest_waiting: string | null, failing: boolean}} Delivery
 * @typedef {{id: number, name: string, lost: 'creation' | 'removal' | 'change' | 'unknown'}} Affected
 * @typedef {object} Connection
 * @property {'unknown' | 'blocked' | 'waiting' | 'attention' | 'good'} state
 * @property {string[]} causes
 * @property {string | null} block is the cause of the refusal that keeps the provider out.
 * @property {string | null} passed is the time of the last request whose token and URL were accepted.
 * @property {string | null} wrote
 * @property {string | null} token is the name of that request's token.
 * @property {Affected[]} people is empty for a link that may not see names.
 * @property {number} people_total
 * @typedef {{info: any, connection?: Connection, refusals?: Refusal[], source?: import('./source.js').Source,
 *   delivery?: Delivery, report?: import('./application.js').Report}} Facts are those of one directory.
 */

export const DAY_MS = 86400e3;
const SOON_MS = 14 * DAY_MS;
/** A new token lasts at least long enough to be entered in the provider. */
const ENTRY_MS = 300e3;

/** The set-up page creates a token of this name for each request that sends a file. It is not a provider's. */
export const UPLOAD_TOKEN = 'file-upload';
/** @param {{name: string}} token */
export const isForUpload = ({ name }) => name === UPLOAD_TOKEN;

/** @param {Token} token */
const endOf = ({ expires }) => (expires ? Date.parse(expires) : Infinity);
/** @param {Token} token @param {number} now */
export const hasExpired = (token, now) => endOf(token) <= now;
/** @param {Token} token @param {number} now */
export const expiresSoon = (token, now) => endOf(token) <= now + SOON_MS;

/** Returns the expiry of a token's replacement, which has the same lifetime. @param {Token} token @param {number} now */
export const renewedExpiry = (token, now) =>
  token.expires && new Date(now + Math.max(endOf(token) - Date.parse(token.created), ENTRY_MS));

/** This stands for a connection that has not been read. @type {Connection} */
export const UNKNOWN = {
  state: 'unknown',
  causes: [],
  block: null,
  passed: null,
  wrote: null,
  token: null,
  people: [],
  people_total: 0,
};

/** @param {string} directory */
export const askConnection = (directory) => ask(`/directories/${directory}/connection`);

/** @param {any} info */
export const usersOf = ({ users, active_users }) =>
  active_users === users
    ? counted(users, 'user')
    : `${count(active_users)} of ${counted(users, 'user')} active`;

/** Only a directory that matches by externalId has unmatched users. @param {any} info @returns {number} */
export const unclaimedOf = ({ match, unclaimed_users }) =>
  match === 'externalId' ? unclaimed_users : 0;
/** Returns the number of active users without the unmatched. @param {any} info */
export const arrivedOf = (info) => info.active_users - unclaimedOf(info);

/** Returns true if people have arrived. @param {Facts} facts */
export const hasSentPeople = ({ info, connection = UNKNOWN }) =>
  Boolean(connection.wrote) && arrivedOf(info) > 0;

/** Returns true if the provider gets through. @param {Facts} facts */
export const isConnected = ({ connection: { state } = UNKNOWN }) =>
  state === 'good' || state === 'attention';
