// The set-up page's proposal for the setting `leavers_lose_groups`, which depends on the provider.

import { button, make } from '../parts/page.js';

/** @typedef {import('../directory/providers.js').Provider} Provider */

/**
 * Returns true if the pages offer the setting. A directory that matches by external ID does not need it, because there
 * a leaver quits the groups that have no external ID. @param {{match?: string, leavers_lose_groups?: boolean}} info
 */
export const offersLeavers = ({ match, leavers_lose_groups: loses }) =>
  match === 'userName' || Boolean(loses);

/** Returns the setting that follows from the provider, if one does. @param {any} info @param {Provider} provider */
export const leaversSetting = ({ match }, { leavers }) =>
  leavers?.loses && match !== 'userName' ? undefined : leavers?.loses;

/** Returns what would go wrong, if the directory's setting does not suit the provider. @param {any} info @param {Provider} [provider] */
export function leaversRisk(info, provider) {
  const proposal = provider?.leavers;
  return proposal && offersLeavers(info) && info.leavers_lose_groups === !proposal.loses
    ? proposal.risk
    : '';
}

/** Returns the setting in words, and a button that changes it. @param {any} info @param {Provider} provider @param {(loses: boolean) => unknown} save */
export function leaversChoice(info, provider, save) {
  const loses = info.leavers_lose_groups,
    risk = leaversRisk(info, provider);
  return [
    make('h3', null, 'When people leave'),
    make(
      'p',
      null,
      `Deactivated people ${loses ? 'lose' : 'keep'} their groups.`,
      !risk && provider.leavers && ` That is right for ${provider.name}.`,
      loses && !provider.leavers && ' After a person returns or is renamed, push the groups again.',
    ),
    risk && make('p', { class: 'marked' }, `${risk} Please change this.`),
    button(
      loses ? 'Let leavers keep their groups' : 'Remove leavers from groups',
      (event) => event.detail < 2 && save(!loses),
      { class: risk ? 'primary' : 'small' },
    ),
  ];
}
