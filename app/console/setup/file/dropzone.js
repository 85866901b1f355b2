// Where a file is dropped or chosen, and what the browser can tell about it without sending it.

import { button, make, size } from '../../parts/page.js';

/** @typedef {{name: string, content: Blob}} Chosen is a copy, so a later change on the disk does not affect it. */

const BYTES_MAX = 16 << 20;
/** The first bytes of a ZIP archive, such as .xlsx and .ods, and of a compound file, such as .xls. */
const WORKBOOK_MARKS = ['80,75,3,4', '208,207,17,224'];
/** Many HR systems export a web page or XML, and name it .xls. */
const MARKUP = /^\W*(?:<(?:!doctype|\?xml|html|head|meta|style|body|div|table)\b|MIME-Version:)/i;

const WORKBOOK =
  'This looks like an Excel workbook, a web page or an archive, and not a CSV file. In Excel, choose File, Save As, ' +
  'and the type “CSV UTF-8”. In Google Sheets, choose File, Download, and “Comma-separated values”. Then choose that file here.';
const UNREADABLE =
  'Your browser could not read this file. It may be a folder, or may have just been changed. Choose it again.';

/** Returns a copy of the only file, or why it cannot be sent. @param {File[]} files @returns {Promise<Chosen | string>} */
async function copyOf([file, ...others]) {
  if (others.length > 0) return 'Choose one file that lists everybody.';
  try {
    const start = new Uint8Array(await file.slice(0, 200).arrayBuffer());
    // Without its zero bytes, markup in UTF-16 reads like any other.
    if (
      WORKBOOK_MARKS.includes(start.slice(0, 4).join()) ||
      MARKUP.test(String.fromCharCode(...start.filter(Boolean)))
    )
      return WORKBOOK;
    if (file.size > BYTES_MAX)
      return `This file is larger than ${size(BYTES_MAX)}. Export it again without the columns that are not needed here.`;
    if (file.size === 0) return 'This file is empty. Export it again.';
    return { name: file.name, content: new Blob([await file.arrayBuffer()]) };
  } catch {
    return UNREADABLE;
  }
}

/**
 * @param {() => boolean} isOpen returns true while a file may be dropped.
 * @param {(chosen: Chosen | string) => void} onChosen gets the file, or why it cannot be sent.
 */
export function dropZone(isOpen, onChosen) {
  let choices = 0;
  /** @param {FileList | null | undefined} list */
  async function take(list) {
    if (!list?.length) return;
    const own = ++choices,
      chosen = await copyOf([...list]);
    input.value = ''; // Otherwise the browser ignores the same file after a correction.
    if (own === choices) onChosen(chosen);
  }
  const input = make('input', { type: 'file', hidden: true, onchange: () => take(input.files) });
  const browse = () => input.click();
  const chooser = button('Choose a file', browse, { 'aria-describedby': 'drop-hint' });
  const element = make(
    'div',
    { class: 'drop' },
    make('i', { 'aria-hidden': 'true' }),
    make('b', null, 'Drop your CSV file here'),
    chooser,
    make('small', { id: 'drop-hint' }, 'You see what would change before you confirm it.'),
    input,
  );
  element.addEventListener('click', (event) => event.target === element && browse());

  // The whole window takes the file. A browser would open one that misses the zone, and so leave the page.
  const carriesFiles = (/** @type {DragEvent} */ event) =>
    Boolean(event.dataTransfer?.types.includes('Files'));
  addEventListener('dragover', (event) => {
    if (!carriesFiles(event)) return;
    event.preventDefault();
    element.classList.toggle('over', isOpen());
  });
  addEventListener('dragleave', () => element.classList.remove('over'));
  addEventListener('drop', (event) => {
    if (!carriesFiles(event)) return;
    event.preventDefault();
    element.classList.remove('over');
    if (isOpen()) take(event.dataTransfer?.files);
  });
  return { element, chooser, browse };
}
