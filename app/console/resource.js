// What the pages of users and of groups share: the heading, the attributes and the raw JSON.

import {curl} from './api.js';
import {edit, remove} from './editor.js';
import {keepLoaded} from './feed.js';
import {failure} from './list.js';
import {button, curlFooter, facts, fill, heading, href, link, make, showCurl, when} from './page.js';
import {askResource, ENTERPRISE, nameOf, resourceOf} from './resources.js';
import {mayWrite} from './session.js';

/** @typedef {import('./page.js').Child} Child */

/** Turns `givenName` into `Given name`. The URN of an extension stays as it is. @param {string} key */
const labelOf = key => key.includes(':') ? key
  : key.replace(/(?<=[a-z])[A-Z]/g, letter => ` ${letter.toLowerCase()}`).replace(/^./, letter => letter.toUpperCase());

/** @param {unknown} value @returns {Child} */
function describe(value) {
  if (Array.isArray(value))
    return make('ul', {class: 'plain'}, ...value.map(element => make('li', null, describe(element))));
  if (typeof value !== 'object' || value === null)
    return value === true ? 'yes' : value === false ? 'no' : `${value}`;
  const {value: main, type, primary, ...rest} = /** @type {Record<string, unknown>} */ (value);
  const notes = [typeof type === 'object' ? JSON.stringify(type) : type, primary === true && 'primary'].filter(Boolean).join(', ');
  return make('div', null, main !== undefined && describe(main), ' ', notes && make('small', null, notes),
    Object.keys(rest).length > 0 && facts(pairsOf(rest)));
}

/** @param {object} attributes @returns {[string, Child][]} */
const pairsOf = attributes => Object.entries(attributes ?? {}).map(([key, value]) => [labelOf(key), describe(value)]);

/** Returns all attributes but the groups, which have a section of their own. @param {any} resource */
function attributesOf(resource) {
  const {name, meta, [ENTERPRISE]: enterprise, ...rest} = resource;
  delete rest.schemas;
  delete rest.groups;
  return facts([...pairsOf(name), ...pairsOf(rest), ...pairsOf(enterprise),
    ['Created', when(meta.created)], ['Modified', when(meta.lastModified)]]);
}

/**
 * Shows one resource, and keeps it up to date.
 * @param {import('./page.js').View} view @param {import('./resources.js').Type} type
 * @param {{action: (resource: any, reload: () => void) => Child, section: HTMLElement, show: (resource: any) => void}} own
 */
export function resourcePage({root, directory, id, signal}, type, {action, section, show}) {
  const above = () => [link(href(directory), directory), link(href(directory, type.toLowerCase()), type)];
  const head = make('div', null, heading(`${type.slice(0, -1)} ${id}`, above()));
  const notice = make('div', {class: 'notice', role: 'alert'}), attributes = make('section'), raw = make('pre', {tabindex: 0});
  const footer = curlFooter(), body = make('div', {hidden: true}, make('div', {class: 'columns'}, attributes, section),
    make('details', {class: 'raw'}, make('summary', null, 'Raw JSON'), raw, footer));
  let shown = '';
  fill(root, head, notice, body);

  const reload = keepLoaded(signal, async () => {
    const answer = await askResource(directory, type, id), json = JSON.stringify(answer.body, null, 2);
    const isGone = answer.status === 404;
    fill(notice, ...answer.ok ? [] : isGone && shown ? ['Somebody deleted this meanwhile.'] : failure(answer, reload));
    if (isGone) {
      body.hidden = true;
      head.querySelector('.actions')?.remove();
    }
    if (!answer.ok || json === shown || signal.aborted)
      return;
    const resource = resourceOf(answer), focused = [...head.querySelectorAll('h1, button')].findIndex(e => e.matches(':focus'));
    fill(head, heading(nameOf(resource), above(), ...!mayWrite() ? [] : [
      button('Edit', () => edit(directory, type, resource, reload)), action(resource, reload),
      button('Delete', () => remove(directory, type, resource), {class: 'warns'})]));
    /** @type {HTMLElement | undefined} */ (head.querySelectorAll('h1, button')[focused])?.focus();
    fill(attributes, make('h2', null, 'Attributes'), attributesOf(resource));
    raw.textContent = shown = json;
    body.hidden = false;
    showCurl(footer, curl(answer.path));
    show(resource);
  });
}
