// The bar above the pages of one directory, with its name and its tabs.

import { ask } from '../parts/api.js';
import { $, fill, make, named, update } from '../parts/page.js';
import { hasScim } from '../session.js';

/** Names the customer, unless another directory was opened meanwhile. @param {{name: string, display_name?: string}} info */
export function showName({ name, display_name }) {
  if ($('directory').dataset.name === name)
    update($('directory-name'), [name, display_name], () => [
      named(display_name ?? name),
      display_name && make('small', null, name),
    ]);
}

/** @param {string} name is empty on a page that belongs to no directory. @param {HTMLElement[]} [tabs] */
export async function showTabs(name, tabs = []) {
  const bar = $('directory');
  bar.hidden = !name;
  fill($('tabs'), ...tabs);
  if (bar.dataset.name !== name) {
    bar.dataset.name = name;
    showName({ name });
  }
  const answer = name && hasScim() && (await ask(`/directories/${name}`));
  if (answer && answer.ok) showName(answer.body);
}
