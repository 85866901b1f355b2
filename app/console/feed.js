// The change feed of the directory that is open. After sleep or a lost connection it goes on from its cursor.

import {allowed, ask, explain, pathOf, sleep} from './api.js';

/**
 * @typedef {{type: string, directory: string, id: string, group?: string, deleted?: boolean, resource?: any}} Change
 */

export const ALL = '-';         // stands for all directories
const KEPT = 100, WAIT_S = 4;
const PAGES_IN_A_ROW = 3;       // If even more changes are ready, the feed skips them.
const TOGETHER_MS = 250;

export const feed = {
  directory: '',
  /** The latest changes, the newest first. A string marks a gap. @type {{at: Date, change: Change | string}[]} */
  recent: [],
  trouble: '',
  events: new EventTarget(),    // sends `change`
};
let generation = 0;

/** @param {string} directory */
export const feedPath = directory => `${pathOf(directory)}/changes?view=scim`;

/** @param {(Change | string)[]} changes */
function publish(changes) {
  const at = new Date();
  feed.recent = [...changes.slice(-KEPT).reverse().map(change => ({at, change})), ...feed.recent].slice(0, KEPT);
  feed.events.dispatchEvent(new Event('change'));
}

/** Follows this directory from now on, or none if it is empty. @param {string} directory */
export async function follow(directory) {
  if (directory === feed.directory)
    return;
  Object.assign(feed, {directory, recent: [], trouble: ''});
  const own = ++generation;
  for (let cursor = 'now', failures = 0, pages = 0; directory;) {
    await allowed();
    const begins = cursor === 'now';
    const answer = await ask(`${feedPath(directory)}&since=${cursor}&wait=${begins || failures ? 0 : WAIT_S}`);
    if (own !== generation)
      return;
    const hadTrouble = feed.trouble !== '';
    feed.trouble = answer.ok || answer.status === 410 ? '' : explain(answer);
    pages = answer.body?.more ? pages + 1 : 0;
    if (answer.status === 410 || pages > PAGES_IN_A_ROW) {
      cursor = 'now';
      publish([...answer.body.changes ?? [], 'Changes are missing here: there were too many, or the page was away for too long.']);
    } else if (answer.ok) {
      [cursor, failures] = [answer.body.next, 0];
      if (begins || hadTrouble || answer.body.changes.length > 0)   // What was read before may lack a change.
        publish(answer.body.changes);
      if (answer.body.changes.length > 0 && !answer.body.more)
        await sleep(TOGETHER_MS);
    } else {
      publish([]);
      await sleep(Math.min(5000, 250 * 2 ** failures++));
    }
  }
}

/**
 * Runs `load` now and after changes, never twice at once, until the page is left. A slow load is repeated less often.
 * Returns a function that runs it as soon as possible.
 * @param {AbortSignal} signal @param {() => Promise<unknown>} load
 */
export function keepLoaded(signal, load) {
  let isRunning = false, isWanted = false, restUntil = 0, timer = 0;
  async function run() {
    isWanted = true;
    while (isWanted && !isRunning && !signal.aborted) {
      const began = Date.now();
      [isRunning, isWanted] = [true, false];
      await load().finally(() => { isRunning = false; });
      restUntil = Date.now() + 4 * Math.min(Date.now() - began, 1000);
    }
  }
  feed.events.addEventListener('change', () => {
    timer ||= window.setTimeout(() => {
      timer = 0;
      run();
    }, Math.max(0, restUntil - Date.now()));
  }, {signal});
  run();
  return run;
}
