// The set-up page's instructions for the chosen provider, in the steps "Connect" and "Provision people".

import { confirmChoice } from './choice.js';
import { hasSentPeople, isConnected } from '../directory/connection.js';
import { googleSteps, ldapCommands, ldapSteps, nightlySteps } from './connectors.js';
import { contactLink, vendor } from './link.js';
import { $, button, copyable, make, update } from '../parts/page.js';
import { isFile, OTHER, providerNamed, stepsOf } from '../directory/providers.js';
import { sender, state } from './state.js';
import { copyNow, createToken, freshTokenFor, isSwappingToken } from './tokens.js';
import { checksSignIns } from '../directory/warnings.js';

/**
 * @typedef {import('../directory/providers.js').Provider} Provider
 * @typedef {import('../directory/source.js').Host} Host
 */

const sourceName = () => (isFile(sender()) ? 'the CSV file' : sender()?.name);

/** Returns why a source cannot be connected, or nothing. @param {Provider} chosen */
const obstacleTo = ({ id, isSource }) =>
  isSource &&
  (state.info.match !== 'externalId'
    ? `This needs a setting that you cannot change here. Ask ${vendor()} to match your people by their external IDs. The steps then appear.`
    : state.source && state.source.type !== id && `Disconnect ${sourceName()} first.`);

/** Returns true if the provider's steps show a token from the start. @param {Provider} chosen */
export const needsToken = (chosen) =>
  !obstacleTo(chosen) && chosen.id !== 'google' && !isFile(chosen);

/** Returns why no file can be sent, or an empty text. */
export function fileObstacle() {
  const { provider, acceptsFiles } = state;
  if (!provider || !isFile(provider)) return '';
  return (
    obstacleTo(provider) ||
    (acceptsFiles ? '' : `Files cannot be received at the moment. If this lasts, tell ${vendor()}.`)
  );
}

/** Returns true if another provider may have sent the people. @param {Provider} chosen */
const isOtherProvider = (chosen) =>
  !state.source &&
  hasSentPeople(state) &&
  chosen !== (providerNamed(state.connection.token ?? '') ?? providerNamed(state.info.provider));

/** Returns what stands in the place of a token while the page has none. @param {Provider} chosen */
function tokenButton(chosen) {
  if (isSwappingToken()) return make('p', { class: 'quiet' }, 'One moment …');
  return button(
    'Create a token',
    () => {
      confirmChoice(chosen);
      createToken(chosen);
    },
    { class: !isConnected(state) && 'primary' },
  );
}

/** @param {Provider} chosen */
function provisioningFor(chosen) {
  if (chosen.id === 'google' || obstacleTo(chosen))
    return make('p', null, 'People are provisioned once the step “Connect” is done.');
  const { info } = state;
  return chosen.id === 'ldap'
    ? ldapCommands(info.scim_url)
    : stepsOf(chosen, info, undefined, () => tokenButton(chosen), 'provision');
}

/** @param {Host} host @param {Provider} chosen */
function stepsFor(host, chosen) {
  const { info, source } = state,
    obstacle = obstacleTo(chosen),
    token = freshTokenFor(chosen),
    create = () => tokenButton(chosen);
  if (obstacle) return make('p', { class: 'marked' }, obstacle);
  const steps =
    chosen.id === 'google'
      ? googleSteps(host, source)
      : chosen.id === 'ldap'
        ? ldapSteps(
            token?.token ? copyable(token.token, 'Token') : create(),
            checksSignIns(info),
            contactLink(),
          )
        : stepsOf(chosen, info, token, create, 'connect');
  steps.querySelectorAll('details .primary').forEach((other) => other.classList.remove('primary'));
  if (source && !chosen.isSource)
    steps.prepend(
      make(
        'p',
        { class: 'marked' },
        `Disconnect ${sourceName()} first, or it will undo what this provider sends.`,
      ),
    );
  else if (isOtherProvider(chosen))
    steps.prepend(
      make(
        'p',
        { class: 'marked' },
        'A provider has already provisioned people. ' +
          `Ask ${vendor()} before you connect a different one, because two providers may remove each other’s people.`,
      ),
    );
  const unfolded = [...$('steps').querySelectorAll('details[open] > summary')].map(
    ({ textContent }) => textContent,
  );
  for (const summary of steps.querySelectorAll('summary'))
    summary.parentElement?.toggleAttribute('open', unfolded.includes(summary.textContent));
  for (const value of token ? steps.querySelectorAll('[data-value=secret]') : [])
    value.append(copyNow());
  return steps;
}

/** @param {Provider} file */
function nightlyToken(file) {
  const secret = freshTokenFor(file)?.token;
  return secret
    ? make('div', null, copyable(secret, 'Token'), copyNow())
    : make(
        'div',
        null,
        button('Create a token', () => createToken(file), { class: 'small' }),
      );
}

/** @param {Host} host */
export function showInstructions(host) {
  const { info, source, provider: chosen = OTHER } = state,
    token = freshTokenFor(chosen);
  if (isFile(chosen))
    return update($('nightly'), token?.id ?? 0, () => nightlySteps(nightlyToken(chosen), info));
  update(
    $('steps'),
    [
      chosen.id,
      token?.id ?? [isConnected(state), isSwappingToken()],
      info.match,
      source?.type,
      source?.admin,
      source?.groups,
      source?.proof,
      source?.client_id,
      source?.state === 'unproven',
      isOtherProvider(chosen),
      checksSignIns(info),
    ],
    () => [make('p', { class: 'quiet' }, `Steps for ${chosen.name}`), stepsFor(host, chosen)],
  );
  update($('provisioning'), [chosen.id, Boolean(obstacleTo(chosen)), checksSignIns(info)], () => [
    provisioningFor(chosen),
  ]);
}
