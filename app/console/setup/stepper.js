// The set-up page's navigation. It lists the sections, and keeps one of them open.
//
// The open section is the one that is due, until the visitor uses the page. From then on it changes only on request,
// or when a step that merely waits is done, so that no instruction disappears while somebody follows it.

import { noteStep, onTravel } from './memory.js';
import { $, button, make, setText, update } from '../parts/page.js';

/**
 * @typedef {object} Section
 * @property {string} id is that of its element.
 * @property {boolean} [isDone] is set only for the numbered steps.
 * @property {boolean} [waits] is true if nothing is left to read or choose once the step is done.
 * @property {boolean} [isOptional] is true for a step that is never due.
 * @property {boolean} [isRoutine] is true for a step that is repeated after the set-up, and then leads to the overview.
 * @property {string} [result] is a word or two beside a finished step.
 */

/** @param {string} id */
export const titleIn = (id) => $(id).querySelectorAll('h2')[0];
/** @param {Section} section */
const isStep = ({ isDone }) => isDone !== undefined;
/** @param {Section} section */
export const isDue = ({ isDone, isOptional }) => !isDone && !isOptional;
/** Once the connection runs, an overview precedes the steps. @param {Section[]} sections */
const overviewOf = ([first]) => (isStep(first) ? undefined : first);

/** @param {Section} section */
function labelOf(section) {
  const { id, isDone, result } = section;
  return [
    isStep(section) &&
      make('i', isDone ? { role: 'img', 'aria-label': 'Done:' } : { 'aria-hidden': 'true' }),
    make('span', null, titleIn(id).textContent),
    isDone && result && make('small', null, result),
  ];
}

/** @param {Section[]} sections @param {string} current @param {(id: string) => void} open */
function showEntries(sections, current, open) {
  const focused = document.activeElement?.getAttribute('aria-controls');
  const entryOf = (/** @type {Section} */ { id }) =>
    button('', () => open(id), { id: `to-${id}`, 'aria-controls': id });
  update(
    $('stages'),
    sections.map(({ id }) => id),
    () => [
      ...sections.slice(0, sections.findIndex(isStep)).map(entryOf),
      make(
        'ol',
        { class: 'plain' },
        ...sections.filter(isStep).map((step) => make('li', null, entryOf(step))),
      ),
      ...sections.slice(sections.findLastIndex(isStep) + 1).map(entryOf),
    ],
  );
  for (const section of sections) {
    const entry = $(`to-${section.id}`),
      kind = isStep(section) ? 'step' : 'page';
    update(entry, section, () => labelOf(section));
    entry.classList.toggle('done', Boolean(section.isDone));
    entry.ariaCurrent = section.id === current ? kind : null;
    if (section.id === focused) entry.focus({ preventScroll: true });
  }
  $('stages').hidden = false;
}

/** @param {Section[]} sections @param {string} current @param {(id: string) => void} open */
function showPanel(sections, current, open) {
  const steps = sections.filter(isStep),
    index = steps.findIndex(({ id }) => id === current);
  const overview = overviewOf(sections);
  const previous = steps[index - 1];
  const following =
    steps[index]?.isRoutine && overview ? steps.slice(index + 1).find(isDue) : steps[index + 1];
  const next = index >= 0 ? (following ?? overview) : steps.find(isDue);
  for (const section of $('panel').querySelectorAll(':scope > section'))
    section.toggleAttribute('hidden', section.id !== current);
  setText($('position'), index < 0 ? '' : `Step ${index + 1} of ${steps.length}`);
  Object.assign($('back'), { hidden: !previous, onclick: () => open(previous.id) });
  Object.assign($('next'), { hidden: !next, onclick: () => next && open(next.id) });
  $('next').classList.toggle(
    'primary',
    !document.querySelector(
      `:is(#${current}, #warnings, #source:not([hidden])) .primary:not([hidden])`,
    ),
  );
}

/** @param {() => void} onOpen must call `show`. */
export function stepper(onOpen) {
  let current = '',
    wasDone = true,
    isInUse = false;
  for (const type of ['click', 'keydown', 'input'])
    $('page').addEventListener(
      type,
      () => {
        isInUse = true;
      },
      { capture: true },
    );

  onTravel((id) => {
    if (!document.getElementById('page'))
      // The link has ended.
      return;
    document.querySelector('dialog')?.close();
    open(id);
  });

  /** @param {string} id */
  function open(id) {
    [current, wasDone, isInUse] = [id, true, true];
    noteStep(id, true);
    onOpen();
    $('panel').scrollIntoView({ block: 'nearest' });
    titleIn(current).focus();
  }

  /**
   * Returns the id of the open section.
   * @param {Section[]} sections @param {string} due @param {string} [opening] replaces `due` until the visitor uses the page.
   */
  function show(sections, due, opening = due) {
    const old = sections.find(({ id }) => id === current),
      hadFocus = $('panel').contains(document.activeElement);
    if (!isInUse || !old) current = isInUse ? due : opening;
    else if (old.waits && old.isDone && !wasDone)
      current = (overviewOf(sections) ?? sections[sections.indexOf(old) + 1]).id;
    wasDone = Boolean(sections.find(({ id }) => id === current)?.isDone);
    noteStep(current, false);
    showEntries(sections, current, open);
    showPanel(sections, current, open);
    if (hadFocus && current !== old?.id) titleIn(current).focus();
    return current;
  }
  return { open, show };
}
