// The provider's tokens on the set-up page: creating, rotating and revoking them.
// A token is named after the provider for which it was created, which is how a later visit knows the provider.

import { mayRetry, serverNow } from '../parts/api.js';
import { arrivedOf, hasExpired, renewedExpiry } from '../directory/connection.js';
import { openDialog } from '../parts/dialog.js';
import { link, write } from './link.js';
import { $, badge, button, counted, make, toast, update, when } from '../parts/page.js';
import {
  isFile,
  mayUseToken,
  OTHER,
  providerNamed,
  tokenFieldsOf,
} from '../directory/providers.js';
import { page, sender, state } from './state.js';

/**
 * @typedef {import('../directory/connection.js').Token} Token
 * @typedef {import('../directory/providers.js').Provider} Provider
 * @typedef {object} Fresh is the last token that this page has created. Only the page has its secret.
 * @property {Token} token
 * @property {Provider} provider was chosen at that time.
 * @property {Token} [old] is the token that it rotates.
 * @property {boolean} [isCopied]
 */

/** @type {Fresh | undefined} */
let fresh;
/** The creation whose outcome is not known yet. @type {{of: string, key: string, body: object} | undefined} */
let creation;
let isSwapping = false;

/** Returns the token with its secret, if this page has created one for the provider. @param {Provider} [provider] */
export const freshTokenFor = (provider) =>
  fresh?.provider === (provider ?? OTHER) ? fresh.token : undefined;
/** Returns true while an unused token gives way to one for another provider. */
export const isSwappingToken = () => isSwapping;
export const forgetToken = () => {
  fresh = undefined;
};
export const copyNow = () =>
  make(
    'p',
    { class: 'caution' },
    'Copy it now. It cannot be shown again after you leave this page.',
  );

/** Returns the token as it was read last, or nothing if it is gone. @param {Token} [token] */
const stored = (token) => state.tokens.find(({ id }) => id === token?.id);

/** @param {HTMLElement} place */
function focusSecret(place) {
  const copies = [...place.querySelectorAll('[data-value=secret] button')];
  /** @type {HTMLElement | undefined} */ (
    copies.findLast((copy) => !copy.closest('details:not([open])'))
  )?.focus();
}

/** Returns true if the token is gone. @param {Token} token */
async function revoke({ id }) {
  const answer = await write(`/tokens/${id}`, { method: 'DELETE' }),
    isGone = Boolean(answer?.ok) || answer?.status === 404;
  if (isGone && fresh?.token.id === id) fresh = undefined;
  return isGone;
}

/** Returns true if the token was created. @param {Provider} provider @param {string} name @param {Token} [old] */
async function create(provider, name, old) {
  const of = `${name} ${old?.id}`;
  if (creation?.of !== of)
    creation = {
      of,
      key: crypto.getRandomValues(new Uint32Array(4)).join('-'),
      body: {
        name,
        role: 'write',
        directory: link.directory,
        expires: old && renewedExpiry(old, serverNow()),
      },
    };
  const answer = await write(
    '/tokens',
    { method: 'POST', body: creation.body, headers: { 'Idempotency-Key': `"${creation.key}"` } },
    'There are too many tokens. Revoke one first.',
  );
  if (answer && !mayRetry(answer)) creation = undefined;
  if (answer?.ok) fresh = { token: answer.body, provider, old };
  return Boolean(answer?.ok);
}

// --- a token for the chosen provider ---

/** The server notes a token's first use a little after the connection's first request, so both are asked. @param {Provider} chosen */
const unusedOfOthers = (chosen) =>
  state.tokens.filter(
    ({ name, last_used }) =>
      !last_used &&
      ![undefined, chosen, providerNamed(state.connection.token ?? '')].includes(
        providerNamed(name),
      ),
  );

/** Returns true if they are all gone. @param {Provider} chosen */
async function revokeUnusedOfOthers(chosen) {
  for (const token of unusedOfOthers(chosen)) if (!(await revoke(token))) return false;
  return true;
}

/** Creates the token that the provider's steps show. @param {Provider} provider */
export async function createToken(provider) {
  // Once the provider has sent people, the customer may only be trying another, and an unused token may be a pending rotation.
  if (
    (!state.connection.wrote && !(await revokeUnusedOfOthers(provider))) ||
    !(await create(provider, provider.id))
  )
    return;
  page.show();
  focusSecret($(isFile(provider) ? 'nightly' : 'steps'));
  await page.reload();
}

/**
 * If the customer has corrected the choice of provider, this replaces the token that was created for the earlier choice,
 * unless it is in use. With the earlier name, the page and the server would take the provider for the earlier one.
 * @param {Provider} chosen @param {boolean} needsToken
 */
export async function followChoice(chosen, needsToken) {
  if (!fresh || fresh.old || fresh.provider === chosen || isSwapping) return;
  const { token, provider } = fresh;
  [fresh, isSwapping] = [undefined, true];
  await page.reload();
  const isUnused = unusedOfOthers(chosen).some(({ id }) => id === token.id);
  if (isUnused && (await revoke(token))) {
    const isReplaced = needsToken && (await create(chosen, chosen.id));
    toast(
      `The unused token for ${provider.name} was ${isReplaced ? 'replaced. Use the new one' : 'revoked'}.`,
    );
  }
  isSwapping = false;
  await page.reload();
}

// --- the section "Tokens" ---

/** Returns the customer's word for what uses the token. */
const holder = () => (isFile(sender()) ? 'job' : sender()?.isSource ? 'connector' : 'provider');

/** @param {Token} token */
const isExpired = (token) => hasExpired(token, serverNow());

/** @param {Token} old */
async function rotate(old) {
  const provider = state.provider ?? OTHER;
  if (!(await create(provider, mayUseToken(provider, old.name) ? old.name : provider.id, old)))
    return;
  page.show();
  focusSecret($('rotation'));
  await page.reload();
}

/** Says what revoking the token would stop. @param {Token} token */
function lossInWords(token) {
  if (isExpired(token))
    return make('p', null, `This token has expired, so your ${holder()} cannot use it any more.`);
  const others = state.tokens.filter((other) => other.id !== token.id && !isExpired(other));
  const people = counted(arrivedOf(state.info), 'active person', 'active people');
  const isInUse =
    token.last_used ||
    (state.connection.passed && !state.tokens.some(({ last_used }) => last_used));
  const loss = isFile(sender())
    ? 'No file arrives from the job, so people who leave keep their access until you send a file here.'
    : `Without it, no changes arrive: whoever leaves keeps access, and newcomers get none. This concerns ${people}.`;
  if (!isInUse)
    return make(
      'p',
      null,
      `This token has not been used. If you have entered it in your ${holder()}, replace it there.`,
    );
  if (others.some(({ last_used }) => last_used))
    return make(
      'p',
      null,
      `First make sure that your ${holder()} has saved another token. If it still uses this one, no more changes arrive, and people who leave keep their access.`,
    );
  return make(
    'p',
    { class: 'marked' },
    make(
      'b',
      null,
      others.length === 0
        ? `This is your ${holder()}’s only ${state.tokens.length > 1 ? 'valid ' : ''}token.`
        : `Your ${holder()} has not used another token yet.`,
    ),
    ` ${loss}`,
  );
}

/** @param {Token} token */
function askToRevoke(token) {
  async function confirm() {
    dialog.close();
    if (!(await revoke(token))) return;
    toast(`Token ${token.id} is revoked.`);
    await page.reload();
    if (!link.signal.aborted && document.activeElement === document.body)
      page.open(state.tokens.length > 0 ? 'tokens' : 'connect');
  }
  const dialog = openDialog(
    [`Revoke token ${token.id}?`],
    make('p', { class: 'quiet' }, `“${token.name}”, created on `, when(token.created)),
    lossInWords(token),
    make('p', null, 'Users and groups stay. You cannot undo this.'),
    make(
      'div',
      { class: 'actions' },
      button('Cancel', () => dialog.close()),
      button('Revoke the token', (event) => event.detail < 2 && confirm(), { class: 'danger' }),
    ),
  );
}

/** @param {Token} token */
function tokenItem(token) {
  const { id, name, created, expires, last_used } = token,
    isRotating = Boolean(stored(fresh?.old));
  const act = (/** @type {string} */ verb, /** @type {(token: Token) => unknown} */ action) =>
    button(verb, (event) => event.detail < 2 && action(token), {
      class: 'small',
      'aria-label': `${verb} token ${id}, ${name}`,
    });
  return make(
    'li',
    null,
    make(
      'div',
      null,
      make('b', null, `Token ${id}`),
      ` ${name}`,
      id === fresh?.token.id && badge('new'),
      isExpired(token)
        ? badge('expired', 'bad')
        : isRotating && id === fresh?.old?.id && badge('old'),
      make(
        'small',
        null,
        `Client ID ${id} · created `,
        when(created),
        expires && ` · ${isExpired(token) ? 'expired' : 'valid until'} `,
        when(expires),
        ' · ',
        ...(last_used
          ? ['last used ', when(last_used), ' or up to five minutes later']
          : ['not used yet']),
      ),
    ),
    make('span', { class: 'actions' }, act('Rotate', rotate), act('Revoke', askToRevoke)),
  );
}

/** Returns the first step of a rotation. @param {Fresh} rotation */
function entryOf({ token, provider }) {
  const where = provider.isSource || provider === OTHER ? `your ${holder()}` : provider.name,
    fields = tokenFieldsOf(provider, state.info, token);
  fields.querySelector('[data-value=secret]')?.append(copyNow());
  return [
    make(
      'p',
      null,
      `In ${where}, replace the old token with this one${provider.isSource ? '' : ', test the connection, and save'}. Change nothing else.`,
    ),
    fields,
  ];
}

/** @param {boolean} isUsed */
const waitInWords = (isUsed) =>
  isUsed
    ? make(
        'p',
        { class: 'result good' },
        'The new token works.',
        !sender()?.isSource && ' A test does not save it, so check that you have saved it.',
      )
    : make(
        'p',
        { class: 'result' },
        `Waiting for the first request with the new token. If your ${holder()} reports an error, copy it again. A mistyped token leaves no trace here.`,
      );

function showRotation() {
  const rotation = fresh?.old && fresh,
    old = stored(fresh?.old),
    isUsed = Boolean(stored(fresh?.token)?.last_used);
  $('rotation').hidden = !rotation;
  $('rotation-hint').hidden = Boolean(rotation);
  update($('rotation-entry'), rotation?.token.id ?? 0, () => (rotation ? entryOf(rotation) : []));
  update($('rotation-wait'), isUsed, () => [waitInWords(isUsed)]);
  update($('rotation-end'), [old, isUsed], () =>
    old
      ? [
          make(
            'p',
            null,
            `Then revoke token ${old.id}, the old one, so that nobody can use it any more.`,
          ),
          button('Revoke the old token', (event) => event.detail < 2 && askToRevoke(old), {
            class: isUsed && 'primary',
          }),
        ]
      : [make('p', { class: 'result good' }, 'The old token is revoked.')],
  );
}

export function showTokens() {
  update($('token-list'), [state.tokens, state.tokens.map(isExpired), fresh?.token.id], () =>
    state.tokens.toReversed().map(tokenItem),
  );
  showRotation();
}

addEventListener('copy', () => {
  if (fresh?.token.token && `${getSelection()}`.includes(fresh.token.token)) fresh.isCopied = true;
});
// Nobody can show the secret again, so the browser asks before it leaves the page.
addEventListener('beforeunload', (event) => {
  if (fresh && !fresh.isCopied && !stored(fresh.token)?.last_used && !link.signal.aborted)
    event.preventDefault();
});
