// Modal dialogs. A write is made in one, which shows its command, its refusal and a way to try again.

import { ask, curl, explain, faultOf, isKeyReused, mayRetry } from './api.js';
import { button, curlFooter, fill, make, showCurl, toast } from './page.js';

/**
 * @typedef {import('./api.js').Answer} Answer
 * @typedef {import('./api.js').Call} Call
 * @typedef {import('./page.js').Child} Child
 */

const PATIENCE_MS = 10000;
const CHECKING = 'Wait a moment: this dialog is still checking what would be lost.';

let opened = 0;

/** Opens a dialog, which is removed when it is closed. @param {Child[]} title @param {...Child} children */
export function openDialog(title, ...children) {
  const id = `dialog-${++opened}`;
  const dialog = make(
    'dialog',
    { 'aria-labelledby': id, onclose: () => dialog.remove() },
    make('h2', { id }, ...title),
    ...children,
  );
  document.body.append(dialog);
  dialog.showModal();
  return dialog;
}

/** @param {string} label @param {HTMLElement} input */
export const labelled = (label, input) => make('label', null, label, input);

/**
 * Returns the note that stands in a dialog while it finds out what would be lost. The write waits until the note is gone.
 * A large directory can take minutes to read, and a removal may be urgent, so the note lets the write go after a while.
 * @param {string} text
 */
export function checkingNote(text) {
  const note = make('p', { class: 'quiet checking' }, text);
  setTimeout(() => {
    note.className = 'marked';
    note.append(' This takes long. If you go on without waiting, you will not see what is lost.');
  }, PATIENCE_MS);
  return note;
}

/**
 * If the server has refused one of the form's fields, this marks the field, and returns the fault in the form's words.
 * A field's `name` is that of the API. Its `data-rule` replaces the server's reason for an invalid value, and its `data-taken` that for a conflict.
 * @param {HTMLFormElement} form @param {Answer} answer
 */
function blameField(form, answer) {
  const { field, reason } = faultOf(answer);
  const input = [...form.querySelectorAll('input, select, textarea')].find(
    (element) => element.getAttribute('name') === field,
  );
  const label = input?.closest('label')?.firstChild;
  if (!(input instanceof HTMLElement && label instanceof Text)) return undefined;
  input.ariaInvalid = 'true';
  input.focus();
  return `Check “${label.data}”. ${input.dataset[answer.status === 409 ? 'taken' : 'rule'] ?? reason}`;
}

/**
 * @typedef {object} Write
 * @property {Child[]} title
 * @property {Child[]} content
 * @property {string} action is the text of the button.
 * @property {boolean} [danger] puts the focus on Cancel, unless the content has a field.
 * @property {() => Call | string} call returns the request, or what is wrong with the form.
 * @property {(answer: Answer) => unknown} done
 * @property {() => Promise<void>} [conflict] is called after 412.
 * @property {(answer: Answer) => boolean} [recover] returns true if it deals with a failure. The dialog then closes.
 * @property {(answer: Answer) => string} [explainPlainly] words a failure for a customer, who is shown no command either.
 */

/** Opens a dialog for one write. @param {Write} write */
export function writeDialog({
  title,
  content,
  action,
  danger,
  call,
  done,
  conflict,
  recover,
  explainPlainly,
}) {
  const notice = make('div', { class: 'notice', role: 'alert' }),
    footer = curlFooter();
  const warn = (/** @type {Child[]} */ ...children) =>
    fill(notice, ...children).firstChild && notice.scrollIntoView({ block: 'nearest' });
  const cancel = button('Cancel', () => dialog.close());
  const why = explainPlainly ?? ((answer) => explain(answer, true));
  const confirm = make(
    'button',
    {
      class: danger ? 'danger' : 'primary',
      // The second click of a double click that opened this dialog must not answer it.
      onclick: (/** @type {MouseEvent} */ event) => event.detail < 2,
    },
    action,
  );
  const isChecking = () => form.querySelector('.checking') !== null;
  let key = '',
    isBusy = false;

  function showChecking() {
    confirm.ariaDisabled = isChecking() ? 'true' : null;
    if (!isChecking() && notice.textContent === CHECKING) warn();
  }

  function showCall() {
    const request = call();
    footer.hidden = typeof request === 'string';
    if (typeof request !== 'string') showCurl(footer, curl(request.path, request));
  }

  // The key stays the same until the outcome is known, so a write that is sent again takes effect once.
  async function submit() {
    const request = call(),
      wasInDoubt = key !== '';
    if (typeof request === 'string') return void warn(request);
    if (isChecking()) return void warn(CHECKING);
    if (isBusy) return;
    isBusy = true;
    key ||= crypto.getRandomValues(new Uint32Array(4)).join('-');
    const answer = await ask(request.path, {
      ...request,
      headers: { ...request.headers, 'Idempotency-Key': `"${key}"` },
    });
    isBusy = false;
    if (!mayRetry(answer)) key = '';
    if (answer.ok) {
      dialog.close();
      done(answer);
    } else if (!dialog.open) {
      toast(why(answer));
    } else if (recover?.(answer)) {
      dialog.close();
    } else if (answer.status === 412 && conflict) {
      await conflict();
    } else if (wasInDoubt && isKeyReused(answer)) {
      warn('Your first try was saved after all, without what you changed since.');
    } else {
      warn(
        blameField(form, answer) ?? why(answer),
        mayRetry(answer) && button('Try again', submit),
      );
    }
  }

  const form = make(
    'form',
    { autocomplete: 'off', novalidate: true },
    ...content,
    notice,
    !explainPlainly && footer,
    make('div', { class: 'actions' }, cancel, confirm),
  );
  new MutationObserver(showChecking).observe(form, { childList: true, subtree: true });
  form.onsubmit = (event) => {
    event.preventDefault();
    submit();
  };
  form.oninput = () => {
    for (const input of form.querySelectorAll('[aria-invalid]')) input.ariaInvalid = null;
    warn();
    showCall();
  };
  showCall();
  showChecking();
  const dialog = openDialog(title, form);
  (form.querySelector('input') ?? cancel).focus();
  return { warn, submit, showCall };
}
