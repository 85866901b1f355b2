// What the set-up page shows above its steps: the status, the warnings with their buttons, the failed requests and the source.

import { send } from '../parts/api.js';
import { hasSentPeople } from '../directory/connection.js';
import { writeDialog } from '../parts/dialog.js';
import { failuresIn } from '../directory/failures.js';
import { heldChanges } from '../directory/held.js';
import { mayStartAgain, startAgain } from '../directory/keys.js';
import { applicationLink, contactLink, explain, link } from './link.js';
import { memory, remember } from './memory.js';
import { noticesIn, stepsFor } from '../directory/notices.js';
import { $, button, make, update } from '../parts/page.js';
import { isFile } from '../directory/providers.js';
import { sourceIn } from '../directory/source.js';
import { hasBegun, page, sender, state } from './state.js';
import { showStatus } from '../directory/status.js';
import { forgetToken } from './tokens.js';
import { withToken } from './file/upload.js';
import { checksSignIns, kindOf, remedyOf, RESEND } from '../directory/warnings.js';

/** @typedef {import('../directory/source.js').Host} Host */

export function askToStartAgain() {
  startAgain(
    { directory: link.directory, signal: link.signal, explain, isForCustomer: true },
    async () => {
      forgetToken();
      remember({ provider: state.provider?.id, hasStartedAgain: true });
      await page.reload();
      page.discardFile();
      page.open('connect');
    },
  );
}

/** Ends a sentence with how to replace the IDs in the directory by those of a file. */
export const remedyForIds = () =>
  link.mayMap && mayStartAgain(state.info)
    ? [
        'start again. People then keep their accounts by their emails. ',
        button('Start again', askToStartAgain, { class: 'small' }),
      ]
    : [
        'ask ',
        contactLink(),
        ' to clear the old IDs. People then keep their accounts by their emails.',
      ];

/** @param {string} kind */
const dismiss = (kind) =>
  writeDialog({
    title: ['Dismiss the notice?'],
    action: 'Dismiss the notice',
    explainPlainly: explain,
    content: [make('p', null, kindOf(kind).dismissal)],
    call: () => ({ path: `/directories/${link.directory}/warnings/${kind}`, method: 'DELETE' }),
    done: page.reload,
  });

/** @param {string} text @param {string} id is that of a section. */
const opener = (text, id) => button(text, () => page.open(id), { class: 'primary' });

/** Returns the first thing to try if the IDs look wrong. Unlike a new start, it revokes nothing. @param {string} cause */
function remedyForKeys(cause) {
  if (cause === 'names' || !checksSignIns(state.info))
    return !isFile(state.provider) && opener('Check the mapping', 'arrive');
  return link.returnUrl ? applicationLink('Sign in again') : opener('Sign in again', 'sign-in');
}

/** @param {import('../directory/warnings.js').Warning} warning */
const warningActions = ({ kind, cause }) => [
  kind === 'keys' &&
    link.mayMap &&
    mayStartAgain(state.info) &&
    button('Start again', askToStartAgain),
  kind === 'keys' && remedyForKeys(cause),
  kind === 'cut_off' && opener('Connect again', 'connect'),
  kind === 'token' && opener('Show the tokens', 'tokens'),
  link.mayMap && kindOf(kind).linksMayDismiss && button('Dismiss', () => dismiss(kind)),
];

/** Says what must follow a new start. */
function showResend() {
  const { info } = state;
  $('resend').hidden =
    !memory.hasStartedAgain || Boolean(sender()?.isSource) || hasSentPeople(state);
  update($('resend'), [sender()?.id, checksSignIns(info)], () => [
    ...stepsFor(remedyOf({ kind: 'keys', since: '' }, info).steps ?? {}, sender()),
    make('p', null, 'Then enter a new token, and provision everybody again. Unassign nobody.'),
    ...stepsFor(RESEND, sender()),
  ]);
}

/** A source stands above the steps only while the customer must act on it. */
function placeSource() {
  const needsAction = !isFile(sender()) && ['failing', 'held'].includes(state.source?.state ?? '');
  const above = $(needsAction ? 'failures' : 'panel');
  if (above.nextElementSibling !== $('source')) above.after($('source'));
}

/** Returns a function that shows the state. @param {Host} host */
export function healthIn(host) {
  const showNotices = noticesIn($('warnings'), {
    ...host,
    mayList: link.mayMap,
    actions: warningActions,
  });
  const showFailures = failuresIn($('failures'), { ...host, mayList: link.mayMap });
  const showSource = sourceIn($('source'), host);
  const held = heldChanges({
    ...host,
    write: (call) => withToken(host.directory, (secret) => send(call.path, call, secret)),
  });
  $('status').after(held.element);
  return () => {
    const { kind, explains } = showStatus($('status'), state, sender());
    $('status').hidden = !hasBegun() && (kind === 'waiting' || kind === 'unknown');
    held.show(state.source);
    showNotices(state, sender(), explains);
    showFailures(state);
    showSource(state.source);
    placeSource();
    showResend();
  };
}
