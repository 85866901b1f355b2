// Whether sign-ins find people by their keys, and starting again if not. The console and the set-up page share this.

import { ask, mayRetry } from '../parts/api.js';
import { writeDialog } from '../parts/dialog.js';
import {
  atRiskInWords,
  earlierInWords,
  openReports,
  reportsInWords,
  wrongKeyInWords,
} from './misses.js';
import { make, toast, when } from '../parts/page.js';
import { isFile } from './providers.js';
import { sourcePath } from './source.js';
import { checksSignIns, warningsOf } from './warnings.js';

/**
 * @typedef {import('./roles/mappings.js').Host} Host
 * @typedef {import('./misses.js').Misses} Misses
 */

/** Sign-ins are noted only in directories that match by key. @param {any} info */
export const notesSignIns = (info) => info.match === 'externalId';
/** @param {any} info */
export const asksForSignIn = (info) => notesSignIns(info) && checksSignIns(info);
/** @param {any} info */
export const hasWrongKeys = (info) => warningsOf(info).some(({ kind }) => kind === 'keys');
/** Returns true while the IDs are in doubt. @param {any} info */
export const lacksEvidence = (info) =>
  hasWrongKeys(info) || (asksForSignIn(info) && !info.sign_ins.last_found);
/** Returns true if support, or a link with `may_map`, may release the external IDs. @param {any} info */
export const mayStartAgain = (info) => notesSignIns(info) && !info.live && !info.was_live;

/** @param {any} info @param {import('./providers.js').Provider} [provider] */
function evidenceInWords(info, provider) {
  const { last_found: found, last_missed: missed } = info.sign_ins;
  const steps = make(
    'ol',
    { class: 'steps' },
    make('li', null, 'Open the application in another tab, and sign out.'),
    make(
      'li',
      null,
      isFile(provider)
        ? 'Sign in with single sign-on, as somebody who is in your file.'
        : 'Sign in through your provider, as somebody who has been provisioned.',
    ),
    make(
      'li',
      null,
      'Return here for the result.',
      !info.live &&
        ' Until you go live, the application may let you in even with a wrong external ID.',
    ),
  );
  if (hasWrongKeys(info))
    return [
      make('p', null, 'Follow the notice about the external IDs, and then sign in once more.'),
      steps,
    ];
  if (found)
    return [
      make(
        'p',
        { class: missed > found ? 'result' : 'result good' },
        'A sign-in found its person on ',
        when(found),
        '.',
        missed > found &&
          ' A later one did not. If that person should have access, check the assignment, ' +
            'or ask support for the cause.',
      ),
    ];
  return [
    make(
      'p',
      null,
      isFile(provider)
        ? 'One real sign-in shows that it sends the same ID as your file. If you have no single sign-on, tell support.'
        : 'One real sign-in shows that your provider sends the same external ID as when it provisions a person.',
    ),
    steps,
    make(
      'p',
      { class: 'result' },
      'Waiting for a sign-in.',
      ...(missed
        ? [
            ' One on ',
            when(missed),
            ' matched nobody. ' +
              'If that person was already provisioned, check which ID the sign-in sends, or ask support for the cause.',
          ]
        : []),
    ),
  ];
}

/**
 * Returns what the sign-ins have shown so far, for the customer.
 * @param {import('../setup/progress.js').Progress} progress @param {Misses} misses
 */
export function signInsInWords({ info, hasArrived, provider }, misses) {
  const { newest, recent } = misses;
  if (!hasArrived && !info.sign_ins.last_found)
    return [
      make(
        'p',
        null,
        isFile(provider)
          ? 'Send a file first. One sign-in of a person in it then shows whether the IDs match.'
          : 'Provision somebody first. One sign-in of that person then shows whether the external IDs match.',
      ),
    ];
  const open = openReports(newest, info);
  const showsKeys = open.length === 0 || hasWrongKeys(info);
  return [
    ...(showsKeys
      ? [
          ...evidenceInWords(info, provider),
          (lacksEvidence(info) || recent > 0) && wrongKeyInWords(newest),
        ]
      : []),
    ...reportsInWords(open, provider),
    misses.total > recent && atRiskInWords(misses),
    earlierInWords(newest, info, provider),
  ];
}

/** @type {Record<string, string | undefined>} */
const SOURCE_NAMES = { google: 'Google Workspace', ldap: 'the LDAP server', file: 'the CSV file' };

/** @param {string} value @param {string} title @param {string} help */
const sourceChoice = (value, title, help) =>
  make(
    'label',
    null,
    make('input', { type: 'radio', name: 'source', value }),
    make('span', null, title, ' ', make('small', null, help)),
  );

/** Asks before it releases the directory's keys. @param {Host} host @param {() => unknown} then */
export async function startAgain({ directory, signal, explain, isForCustomer }, then) {
  const source = await ask(sourcePath(directory));
  if (mayRetry(source)) return toast(explain(source));
  if (signal.aborted || document.querySelector('dialog[open]'))
    // Another click may have come meanwhile.
    return;
  const name = SOURCE_NAMES[source.body.type] ?? 'the connection';
  const choices = make(
    'fieldset',
    { class: 'choices', 'aria-label': 'What happens to the present connection' },
    sourceChoice(
      'keep',
      `Keep ${name}`,
      source.body.type === 'file'
        ? 'The next file sends the external IDs, and must be confirmed. A job needs a new token.'
        : 'Its next run sends the external IDs. An LDAP connector needs a new token.',
    ),
    sourceChoice(
      'disconnect',
      `Disconnect ${name}`,
      'Choose this if another provider takes its place.',
    ),
  );
  const explainPlainly = (/** @type {import('../parts/api.js').Answer} */ answer) =>
    [403, 409].includes(answer.status) ? `Not done: ${answer.body.detail}.` : explain(answer);
  writeDialog({
    title: [isForCustomer ? 'Start again?' : `Release the external IDs of ${directory}?`],
    danger: true,
    action: isForCustomer ? 'Start again' : 'Release external IDs',
    explainPlainly: isForCustomer ? explainPlainly : undefined,
    content: [
      make(
        'p',
        null,
        'This forgets the external IDs that the provider has sent, and revokes its tokens. Accounts, ' +
          'groups and their roles stay, but a deleted group no longer gets its roles back when it returns. Existing accounts stay active until you go live.',
      ),
      make(
        'p',
        null,
        'The provider must then provision everybody again, with a new token. Until it has, no leaver is ' +
          'deactivated, and no name or email may pass to another person.',
      ),
      source.ok && choices,
    ],
    call() {
      const body = { source: choices.querySelector(':checked')?.getAttribute('value') };
      return source.ok && !body.source
        ? `Choose what happens to ${name}.`
        : { path: `/directories/${directory}/release-keys`, method: 'POST', body };
    },
    done() {
      toast('The external IDs are forgotten, and the provider’s tokens are revoked.');
      then();
    },
  });
}
