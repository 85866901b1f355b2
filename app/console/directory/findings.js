// The findings about a connection, some of which are still being read. The console and the set-up page share this.

import { fill, make } from '../parts/page.js';
import { showRanked } from '../parts/ranked.js';

/**
 * Returns the list, and a function that takes its slots, the most important first. A slot is a finding while it
 * contains a `.marked` element. Any other slot is a note, and stands below the findings. A slot may change at any time.
 * @param {boolean} [isUnfolded] is for a dialog, whose reader must see everything before deciding.
 */
export function findingList(isUnfolded) {
  const findings = make('div'),
    notes = make('div'),
    element = make('div', { class: 'findings' }, findings, notes);
  /** @type {HTMLElement[]} */
  let slots = [];

  function show(newSlots = slots) {
    slots = newSlots;
    const marked = slots.filter((slot) => slot.querySelector('.marked:not([hidden])')),
      others = slots.filter((slot) => !marked.includes(slot));
    const hadFold = findings.querySelector('.more-notices');
    showRanked(
      findings,
      marked.map((slot, rank) => ({ rank, element: slot })),
    );
    if (isUnfolded && !hadFold) findings.querySelector('.more-notices')?.setAttribute('open', '');
    if (
      notes.children.length !== others.length ||
      others.some((slot, i) => notes.children[i] !== slot)
    )
      fill(notes, ...others);
  }
  new MutationObserver(() => show()).observe(element, { childList: true, subtree: true });
  return { element, show };
}
