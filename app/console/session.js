// Who uses the console, and so what it offers.

import {ask, hasToken, useToken} from './parts/api.js';
import {labelled, openDialog} from './parts/dialog.js';
import {$, button, make, setText} from './parts/page.js';

/** The answer of /whoami. @type {{name: string | null, role: string, directory: string | null}} */
export const who = {name: null, role: '', directory: null};

export const isAdmin = () => who.role === 'admin';
/** Returns true if the token may create directories and links, dismiss warnings and start syncs. */
export const maySupport = () => isAdmin() || who.role === 'support';
export const mayWrite = () => isAdmin() || who.role === 'write';
export const seesCluster = () => isAdmin() || !hasToken();
/** SCIM needs a token. Who has none and may create none is left with names and emails. */
export const hasScim = () => hasToken() || isAdmin();
export const seesDirectories = () => hasScim() && !who.directory;

export async function identify() {
  const answer = await ask('/whoami');
  Object.assign(who, answer.ok ? answer.body : {name: null, role: '', directory: null});
  setText($('who'), who.name === null ? '' : `Token ${who.name}: ${who.role}${who.directory ? ` in ${who.directory}` : ''}`);
  setText($('token-open'), hasToken() ? 'Change sign-in' : 'Sign in');
  return answer;
}

/** Asks for a token, unless that dialog is open. @param {string} why @param {() => void} then */
export function askForToken(why, then) {
  if ($('token'))
    return;
  const input = make('input', {id: 'token', type: 'password', autocomplete: 'off'});
  const take = (/** @type {string} */ text) => {
    dialog.close();
    dialog.remove();
    useToken(text.replace(/[^!-~]/g, '').replace(/^Bearer(?=rc)/i, ''));
    then();
  };
  const form = make('form', null, make('p', null, why), labelled('Token', input),
    make('p', {class: 'quiet'}, 'It stays in the memory of this page, so reloading forgets it.'),
    make('div', {class: 'actions'}, hasToken() && button('Forget it', () => take(''), {class: 'aside'}),
      button('Cancel', () => dialog.close()), make('button', {class: 'primary'}, 'Use it')));
  form.onsubmit = event => {
    event.preventDefault();
    take(input.value);
  };
  const dialog = openDialog(['Sign in to the console'], form);
}
