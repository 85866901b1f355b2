// Tells the page that is open when its directory has changed. It follows the change feed.

import {allowed, ask, held, pathOf, problemOf, sleep} from './api.js';

export const ALL = '-';         // stands for all directories
const WAIT_S = 4, TOGETHER_MS = 250;

export const feed = {
  directory: '',
  isMissing: false,             // The directory does not exist.
  events: new EventTarget(),    // sends `change`, and `existence` when `isMissing` changes
};
let generation = 0;

/** Follows this directory from now on, or none if it is empty. @param {string} directory */
export async function follow(directory) {
  if (directory === feed.directory)
    return;
  feed.directory = directory;
  feed.isMissing = false;
  const own = ++generation;
  for (let cursor = 'now', failures = 0; directory;) {
    await allowed();
    const begins = cursor === 'now' || failures > 0;   // What the page read before may lack a change.
    const answer = await ask(`${pathOf(directory)}/changes?view=scim&limit=1&since=${cursor}&wait=${begins ? 0 : WAIT_S}`);
    if (own !== generation)
      return;
    const {ok, status, body} = answer;
    if (feed.isMissing ? ok : problemOf(answer) === 'not-found') {
      feed.isMissing = !ok;
      feed.events.dispatchEvent(new Event('existence'));
    }
    if (begins || !ok || body.changes.length > 0)
      feed.events.dispatchEvent(new Event('change'));
    cursor = status === 410 || body?.more ? 'now' : ok ? body.next : cursor;
    failures = ok ? 0 : failures + 1;
    if (!ok || body.changes.length > 0)
      await sleep(Math.min(5000, TOGETHER_MS * 2 ** Math.max(0, failures - 1)));
  }
}

/**
 * Runs `load` now and after changes, never twice at once, until the page is left. A slow load is repeated less often.
 * Returns a function that runs it as soon as possible.
 * @param {AbortSignal} signal @param {() => Promise<unknown>} load
 * @param {number} [everyMs] also repeats it at this interval, for what the feed does not tell.
 */
export function keepLoaded(signal, load, everyMs) {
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
  function runSoon() {
    timer ||= window.setTimeout(() => {
      timer = 0;
      run();
    }, Math.max(0, restUntil - Date.now()));
  }
  feed.events.addEventListener('change', runSoon, {signal});
  if (everyMs) {
    const interval = setInterval(() => held() || runSoon(), everyMs);
    signal.addEventListener('abort', () => clearInterval(interval));
  }
  run();
  return run;
}
