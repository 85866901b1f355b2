// Who uses the console, and so what it offers.

import { ask, base, hasToken, useToken } from './parts/api.js';
import { labelled, openDialog } from './parts/dialog.js';
import { $, button, make, setText } from './parts/page.js';

const NOBODY = { name: null, role: '', directory: null };
/** The answer of /whoami. @type {{name: string | null, role: string, directory: string | null}} */
export const who = { ...NOBODY };

export const isAdmin = () => who.role === 'admin';
/** Returns true if the token may create directories and links, dismiss warnings and start syncs. */
export const maySupport = () => isAdmin() || who.role === 'support';
export const mayWrite = () => isAdmin() || who.role === 'write';
export const seesCluster = () => isAdmin() || !hasToken();
/** SCIM needs a token. Who has none and may create none is left with names and emails. */
export const hasScim = () => hasToken() || isAdmin();
export const seesDirectories = () => hasScim() && !who.directory;

const STORED = 'rollcall-token';

/**
 * Returns the tab's storage. Every page of this origin can read it, so the token goes there only on request, and never
 * under a sub-path, where the origin is that of another application. A browser that blocks cookies refuses the storage.
 */
function tabStorage() {
  try {
    return base === location.origin ? sessionStorage : undefined;
  } catch {
    return undefined;
  }
}

/** Signs in again after a reload. */
export const resumeSession = () => useToken(tabStorage()?.getItem(STORED) ?? '');

let isRefused = false;
export const isSignedIn = () => hasToken() && !isRefused;

function showSession() {
  setText(
    $('who'),
    isRefused || who.name === null
      ? ''
      : `Signed in as ${who.name} (${who.role}${who.directory ? ` in ${who.directory}` : ''})`,
  );
  $('as-provider').hidden = who.role !== 'write' || !who.directory;
  setText($('token-open'), isSignedIn() ? 'Sign out' : 'Sign in');
}

/** Nothing is offered until /whoami has answered, because the last token's pages may ask what this one must not. @param {string} token */
function switchTo(token) {
  Object.assign(who, NOBODY);
  useToken(token);
}

export function signOut() {
  tabStorage()?.removeItem(STORED);
  switchTo('');
}

export async function identify() {
  const answer = await ask('/whoami');
  Object.assign(who, answer.ok ? answer.body : NOBODY);
  isRefused = answer.status === 401;
  showSession();
  return answer;
}

/** Asks for a token, unless that dialog is open. @param {string} why @param {() => void} then */
export function askForToken(why, then) {
  if ($('token')) return;
  const storage = tabStorage(),
    stays = make('input', { type: 'checkbox' });
  const input = make('input', { id: 'token', type: 'password', autocomplete: 'off' });
  const form = make(
    'form',
    null,
    make('p', null, why),
    labelled('Token', input),
    storage
      ? make(
          'div',
          { class: 'choices' },
          make(
            'label',
            null,
            stays,
            make(
              'span',
              null,
              'Stay signed in while this tab is open ',
              make(
                'small',
                null,
                'Other pages of ',
                location.host,
                ' can then read the token in this tab.',
              ),
            ),
          ),
        )
      : make('p', { class: 'quiet' }, 'Reloading the page signs you out.'),
    make(
      'div',
      { class: 'actions' },
      button('Cancel', () => dialog.close()),
      make('button', { class: 'primary' }, 'Sign in'),
    ),
  );
  form.onsubmit = (event) => {
    const token = input.value.replace(/[^!-~]/g, '').replace(/^Bearer(?=rc)/i, '');
    event.preventDefault();
    dialog.close();
    dialog.remove();
    if (stays.checked && token) storage?.setItem(STORED, token);
    switchTo(token);
    then();
  };
  const dialog = openDialog(['Sign in to the console'], form);
}

/** Asks for another token after a 401, and keeps the refused one from returning with a reload. @param {() => void} then */
export function askAgain(then) {
  tabStorage()?.removeItem(STORED);
  isRefused = true;
  showSession();
  askForToken(
    hasToken()
      ? 'That token is wrong, has expired, or was revoked.'
      : 'Enter your token to continue.',
    then,
  );
}
