// What the set-up page keeps in the browser's history: the open step, so that Back and Forward move among the steps,
// and the facts that the directory does not store, so that they survive a reload.

/** @typedef {{provider?: string, hasStartedAgain?: boolean, upload?: {token: number, lastRun: number}}} Memory */

const ownLink = location.hash;

/** @type {Memory} */
export const memory = { ...history.state?.memory };

/** @param {string | undefined} step */
const entryOf = (step) => ({ step, memory });

/** @param {Memory} facts */
export function remember(facts) {
  Object.assign(memory, facts);
  history.replaceState(entryOf(history.state?.step), '');
}

/** Records the open step. Only a move that the visitor has asked for gets a new entry. @param {string} step @param {boolean} isRequested */
export function noteStep(step, isRequested) {
  if (step !== history.state?.step && location.hash === ownLink)
    history[isRequested ? 'pushState' : 'replaceState'](entryOf(step), '');
}

/** @param {(step: string) => void} open is called after Back or Forward. */
export function onTravel(open) {
  addEventListener('popstate', ({ state }) => {
    if (location.hash !== ownLink || !state?.step) return;
    remember({}); // An older entry has older facts.
    open(state.step);
  });
}
