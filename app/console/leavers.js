// The set-up page's proposal for the setting `leavers_lose_groups`, which depends on the provider.

import {button, make} from './page.js';

/** @typedef {import('./providers.js').Provider} Provider */

/** Returns the setting that follows from the provider, if one does. @param {Provider} provider */
export const leaversSetting = ({leavers}) => leavers?.loses;

/** Returns what would go wrong, if the directory's setting does not suit the provider. @param {any} info @param {Provider} [provider] */
export function leaversRisk({leavers_lose_groups: loses}, provider) {
  const proposal = provider?.leavers;
  return proposal && loses === !proposal.loses ? proposal.risk : '';
}

/** Returns the setting in words, and a button that changes it. @param {any} info @param {Provider} provider @param {(loses: boolean) => unknown} save */
export function leaversChoice(info, provider, save) {
  const loses = info.leavers_lose_groups, risk = leaversRisk(info, provider);
  return [make('h3', null, 'When people leave'),
    make('p', null, `Deactivated people ${loses ? 'lose' : 'keep'} their groups.`, !risk && provider.leavers && ` That is right for ${provider.name}.`,
      (provider.leavers?.loses ?? loses) && ' After a person returns or is renamed, push the groups again.'),
    risk && make('p', {class: 'marked'}, `Please change this. ${risk}`),
    button(loses ? 'Let leavers keep their groups' : 'Remove leavers from groups', event => event.detail < 2 && save(!loses), {class: risk ? 'primary' : 'small'})];
}
