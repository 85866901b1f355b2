// A notice for each warning of a directory. The console and the set-up page share this.

import {accountPages} from './accounts.js';
import {askTitles, titleOf} from './roles/catalogue.js';
import {make, update} from '../parts/page.js';
import {emphasised, isFile, PROVIDERS} from './providers.js';
import {checksSignIns, kindOf, remedyOf, warningsOf} from './warnings.js';

/**
 * @typedef {import('./providers.js').Provider} Provider
 * @typedef {import('./warnings.js').Warning} Warning
 * @typedef {import('./roles/mappings.js').Host & {mayList: boolean, actions?: (warning: Warning) => import('../parts/page.js').Child[]}} Host
 *   `mayList` is true if the token may list people and roles.
 */

/** Returns the provider's steps, or those of all if it is not known. @param {Record<string, string>} steps @param {Provider} [provider] */
export function stepsFor(steps, provider) {
  const paragraph = ({id = 'scim', name = ''} = {}) => make('p', null, `In ${id === 'scim' ? 'your provider' : name}, `,
    ...emphasised(steps[id] ?? steps.scim));
  return [paragraph(provider), !provider && make('details', null, make('summary', null, 'The steps in each provider'),
    ...PROVIDERS.filter(({id}) => id !== 'scim' && steps[id]).map(paragraph))];
}

/** @param {import('./warnings.js').Remedy} remedy @param {Provider} [provider] */
export function remedyFor({steps, advice, forSource, forFile}, provider) {
  if (isFile(provider) && forFile)
    return [make('p', null, forFile)];
  if (provider?.isSource)
    return [make('p', null, forSource ?? advice)];
  return [...steps ? stepsFor(steps, provider) : [], make('p', null, advice)];
}

/** Returns the notice of one kind, which is hidden while there is no such warning. @param {Host} host @param {string} kind */
function notice(host, kind) {
  const {title, what, review} = kindOf(kind), label = 'Active people not provisioned since';
  const cause = make('p', {class: 'marked'}), how = make('div'), people = make('div'), actions = make('div', {class: 'actions'});
  const element = make('section', {class: 'card warning', 'aria-label': title}, make('h2', {tabindex: -1}, title), cause,
    make('h3', null, host.isForCustomer ? 'What to do' : 'What the set-up page tells the customer'), how, people, actions);
  if (review)
    people.append(make('h3', null, label), host.mayList
      ? accountPages(host, {query: review, label, file: 'to-review'}, () => element.hidden || people.hidden ? 0 : undefined).element : make('p', null, 'Ask support for this list.'));
  /** @type {Promise<import('./roles/mappings.js').Role[]> | undefined} */
  let catalogue;
  return {
    element,
    /** @param {Warning} warning @param {any} info @param {Provider} [provider] */
    async show(warning, info, provider) {
      people.hidden = Boolean(provider?.isSource);
      update(how, [provider?.id, warning.reason, checksSignIns(info)], () => remedyFor(remedyOf(warning, info), provider));
      update(actions, [warning.since, warning.cause, info.was_live, checksSignIns(info)], () => host.actions?.(warning) ?? []);
      const roles = warning.roles && host.mayList
        ? await (catalogue ??= askTitles(host.directory, warning.roles)) : [];
      update(cause, [warning, provider?.id], () => what(warning, role => titleOf(roles, role), isFile(provider)));
    },
  };
}

/** Returns a function that shows a directory's warnings in `parent`. @param {HTMLElement} parent @param {Host} host */
export function noticesIn(parent, host) {
  /** @type {Map<string, ReturnType<notice>>} */
  const notices = new Map();
  return (/** @type {any} */ info, /** @type {Provider | undefined} */ provider) => {
    const warnings = warningsOf(info), kinds = warnings.map(({kind}) => kind);
    for (const warning of warnings) {
      if (!notices.has(warning.kind))
        notices.set(warning.kind, notice(host, warning.kind));
      notices.get(warning.kind)?.show(warning, info, provider);
    }
    notices.forEach(({element}, kind) => { element.hidden = !kinds.includes(kind); });
    update(parent, kinds, () => kinds.map(kind => notices.get(kind)?.element));
  };
}
