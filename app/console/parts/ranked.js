// Several notices of equal weight hide which one matters. So a place shows its most important notice, and folds the others.

import { counted, fill, fold } from './page.js';

/** @typedef {{rank: number, element: HTMLElement | false | null | undefined | ''}} Notice A lower rank is more important. */

export const RANK = {
  /** The reader cannot go on. */
  blocks: 0,
  /** Somebody has the wrong access, or is about to. */
  harms: 1,
  /** Something may be wrong, and should be checked. */
  doubts: 2,
  /** Nothing needs to be done. */
  informs: 3,
};

/** Returns the elements that have something to say. Among equal ranks, the given order decides. @param {Notice[]} notices */
const inOrder = (notices) =>
  notices
    .toSorted((a, b) => a.rank - b.rank)
    .flatMap(({ element }) =>
      element && !element.hidden && element.hasChildNodes() ? [element] : [],
    );

/** @param {HTMLElement | undefined} first @param {HTMLElement[]} others @param {boolean} isOpen */
function arrange(first, others, isOpen) {
  const more =
    others.length > 0 &&
    Object.assign(fold(counted(others.length, 'more notice'), ...others), {
      className: 'more-notices',
      open: isOpen,
    });
  return [first, more];
}

/** Returns the most important notice, and a fold with the others. @param {Notice[]} notices */
export function ranked(notices) {
  const [first, ...others] = inOrder(notices);
  return arrange(first, others, false);
}

/**
 * Shows the notices in `parent`, which has no other children. Call it again whenever one fills or empties. Elements
 * that are the same as last time stay in place, so that the focus and the state of the fold survive.
 * @param {HTMLElement} parent @param {Notice[]} notices
 * @param {number} [shownElsewhere] is the rank of a notice outside `parent`. All that are less important are folded.
 */
export function showRanked(parent, notices, shownElsewhere = Infinity) {
  const wanted = inOrder(notices),
    more = parent.querySelector(':scope > .more-notices');
  const shown = [
    ...parent.querySelectorAll(
      ':scope > :not(.more-notices), :scope > .more-notices > :not(summary)',
    ),
  ];
  const [first] = inOrder(notices.filter(({ rank }) => rank < shownElsewhere));
  if (
    shown.length !== wanted.length ||
    shown.some((element, i) => element !== wanted[i]) ||
    parent.firstElementChild !== (first ?? more)
  )
    fill(
      parent,
      ...arrange(first, wanted.slice(first ? 1 : 0), Boolean(more?.hasAttribute('open'))),
    );
}
