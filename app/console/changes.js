// The page Changes: the feed as it arrives.

import {curl} from './api.js';
import {ALL, feed, feedPath} from './feed.js';
import {curlFooter, fill, heading, href, link, make, named, say, showCurl} from './page.js';
import {nameOf} from './resources.js';
import {hasScim, who} from './session.js';

/** @typedef {import('./feed.js').Change} Change */

/** @param {Change} change @param {Map<string, string>} names by directory and id */
function sentence({type, directory, id, group = '', deleted, resource}, names) {
  const text = (/** @type {string} */ id) => names.get(`${directory} ${id}`) ?? `${id.startsWith('g') ? 'group' : 'user'} ${id}`;
  const item = (/** @type {string} */ id) => id.startsWith('g') && !hasScim() ? named(text(id))
    : link(href(directory, id.startsWith('g') ? 'groups' : 'users', id), named(text(id)));
  if (type === 'Directory')
    return ['The directory was deleted'];
  if (type === 'Member')
    return [item(id), deleted ? ' left ' : ' joined ', item(group)];
  if (deleted)
    return [named(text(id)), ' was deleted'];
  const isNew = resource.meta.created === resource.meta.lastModified;
  return [type === 'Group' && 'The group ', item(id), isNew ? ' was added' : ' was changed', resource.active === false && ', and is disabled'];
}

/** Returns the latest changes, and keeps them up to date. @param {AbortSignal} signal @param {number} most @param {string} none */
export function changeList(signal, most, none) {
  const state = make('p', {class: 'quiet', role: 'status'}), rows = make('ol', {class: 'changes', 'aria-label': 'Changes'});
  /** @type {WeakMap<object, HTMLElement>} */
  const made = new WeakMap();
  function show() {
    const names = new Map(feed.recent.toReversed().flatMap(({change}) =>
      typeof change === 'object' && change.resource ? [[`${change.directory} ${change.id}`, nameOf(change.resource)]] : []));
    for (const entry of feed.recent.slice(0, most).reverse().filter(entry => !made.has(entry))) {
      const {at, change} = entry, row = make('li', null, make('time', null, at.toLocaleTimeString('en-GB')),
        make('span', null, ...typeof change === 'string' ? [change]
          : [...sentence(change, names), feed.directory === ALL && make('small', null, change.directory)]));
      made.set(entry, row);
      rows.prepend(row);
    }
    while (rows.children.length > most)
      rows.lastChild?.remove();
    say(state, feed.trouble || (rows.firstChild ? '' : none));
  }
  feed.events.addEventListener('change', show, {signal});
  show();
  return make('div', null, state, rows);
}

/** @param {import('./page.js').View} view */
export function changesPage({root, directory, signal}) {
  const footer = curlFooter(), isAll = directory === ALL;
  showCurl(footer, curl(`${feedPath(directory)}&since=now`, {headers: {Accept: 'text/event-stream'}}).replace('-i', '-N'));
  fill(root,
    heading('Changes', [isAll ? 'All directories' : link(href(directory), directory)],
      !isAll && !who.directory && link(href(ALL, 'changes'), 'All directories')),
    changeList(signal, 100, 'Nothing has changed since this page was opened.'), footer);
}
