// The set-up page's step "Choose your provider", and the setting for leavers that follows from the choice.

import { ask } from '../parts/api.js';
import { hasSentPeople } from '../directory/connection.js';
import { leaversChoice, leaversRisk, leaversSetting, offersLeavers } from './leavers.js';
import { link, write } from './link.js';
import { memory, remember } from './memory.js';
import { $, make, setText, update } from '../parts/page.js';
import {
  isFile,
  OTHER,
  providerNamed,
  providerOf,
  PROVIDERS,
  senderOf,
  SOURCES,
} from '../directory/providers.js';
import { hasBegun, page, sender, state } from './state.js';

/** @typedef {import('../directory/providers.js').Provider} Provider */

/** The setting for leavers before a choice of provider changed it. @type {boolean | undefined} */
let ownLeavers;
/** The writes that follow from choices of provider, in their order, and how many are unfinished. */
const adoptions = { last: Promise.resolve(), pending: 0 };

/** Returns what would go wrong with the setting for leavers. A mere preselection has not saved it yet. */
export const risk = () =>
  hasBegun() || ownLeavers !== undefined ? leaversRisk(state.info, state.provider) : '';

/**
 * Chooses a provider, and saves the setting that follows from it. Once people have arrived the page only proposes
 * that, because a look at another provider's steps must not change a working connection.
 * @param {Provider} chosen
 */
function adopt(chosen) {
  const { info } = state,
    isInUse = state.source || hasSentPeople(state);
  ownLeavers ??= info.leavers_lose_groups;
  if (ownLeavers !== undefined && !isInUse) {
    const body = { leavers_lose_groups: leaversSetting(info, chosen) ?? ownLeavers };
    adoptions.pending++;
    adoptions.last = adoptions.last.then(async () => {
      if (body.leavers_lose_groups !== state.info.leavers_lose_groups) {
        const answer = await ask(`/directories/${link.directory}`, { method: 'PATCH', body });
        Object.assign(state.info, answer.ok && body); // After a failure, the page proposes the setting.
      }
      adoptions.pending--;
      page.reload();
    });
  }
  remember({ provider: chosen.id });
  state.provider = chosen;
  page.show();
}

/** Saves the setting of a provider that was preselected. @param {Provider} chosen */
export function confirmChoice(chosen) {
  if (ownLeavers === undefined) adopt(chosen);
}

/** @param {boolean} loses */
async function saveLeavers(loses) {
  ownLeavers = loses;
  await write(`/directories/${link.directory}`, {
    method: 'PATCH',
    body: { leavers_lose_groups: loses },
  });
  await page.reload();
  if (!link.signal.aborted)
    ($('leavers').querySelector('button') ?? $('choose').querySelector('h2'))?.focus();
}

/**
 * Returns the provider with which the page opens. Until a provider has written, the customer's last choice counts most.
 * A vendor may pass `other` for a provider that has steps of its own, so the customer must then choose, unless a
 * provider already sends requests.
 * @param {Provider[]} offered
 */
function preselection(offered) {
  const { info, tokens, source, connection } = state,
    ifOffered = (/** @type {string} */ name) => offered.find((it) => it === providerNamed(name));
  const chosen = ifOffered(memory.provider ?? ''),
    named = ifOffered(info.provider);
  if (chosen && !source && !connection.wrote) return chosen;
  return (
    providerOf(tokens, source) ??
    chosen ??
    (named === OTHER && !info.last_request ? undefined : named)
  );
}

/** @param {Provider} offer */
function providerTile(offer) {
  const name = offer === OTHER ? 'Other' : offer.name;
  const initials =
    offer === OTHER
      ? '…'
      : isFile(offer)
        ? 'CSV'
        : name.replace(/ ID$|[^A-Z]/g, '').slice(0, 2) || name[0];
  return make(
    'label',
    null,
    make('span', { class: 'initials', 'data-text': initials, 'aria-hidden': 'true' }),
    name,
    make('input', {
      type: 'radio',
      name: 'provider',
      value: offer.id,
      onchange: () => adopt(offer),
    }),
  );
}

/**
 * The application does not learn of the choice on this page. If it later connects with another name than the one it
 * has stored, that counts as a change of provider, and revokes the token.
 */
function showKnownName() {
  const {
      info: { provider: stored },
      provider,
    } = state,
    known = providerNamed(stored ?? ''),
    element = $('known-as');
  element.hidden = !stored || !provider || provider === (known ?? OTHER);
  element.className = risk() ? 'quiet' : 'marked';
  const name = known && known !== OTHER ? known.name : stored;
  setText(
    element,
    element.hidden
      ? ''
      : `The application knows this connection as “${name}”. You may follow another provider’s steps here. ` +
          `But whenever the application asks for your provider, keep choosing “${name}”, or it may end this connection.`,
  );
}

export function showChoice() {
  const offers = {
    google: state.hasGoogle,
    ldap: true,
    file: state.acceptsFiles || state.source?.type === 'file',
  };
  const offered = PROVIDERS.toSpliced(
    -1,
    0,
    ...SOURCES.filter(({ id }) => offers[/** @type {keyof offers} */ (id)]),
  );
  const { info } = state,
    provider = (state.provider ??= preselection(offered));
  update(
    $('providers'),
    offered.map(({ id }) => id),
    () => offered.map(providerTile),
  );
  for (const input of $('providers').querySelectorAll('input'))
    input.checked = input.value === provider?.id;
  $('or-file').hidden = !offers.file;
  for (const words of document.querySelectorAll('.sender')) setText(words, senderOf(sender()));
  showKnownName();
  update($('leavers'), [provider?.id, info.match, info.leavers_lose_groups], () =>
    provider && !provider.isSource && offersLeavers(info)
      ? leaversChoice(info, provider, saveLeavers)
      : [],
  );
  $('leavers').hidden = adoptions.pending > 0;
}
