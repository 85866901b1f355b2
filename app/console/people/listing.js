// What the pages Users and Groups share: the heading, and a list that also knows who was deleted.

import { edit } from './editor.js';
import { list } from '../parts/list.js';
import { withHistory } from './missing.js';
import { button, fill, heading } from '../parts/page.js';
import { searchRefusals } from '../admin/refusals.js';
import { mayWrite } from '../session.js';

/**
 * @param {import('../parts/page.js').View} view @param {import('./resources.js').Type} type
 * @param {Omit<Parameters<typeof list>[1], 'name' | 'one'>} options
 * @param {...import('../parts/page.js').Child} actions stand before the button that adds.
 */
export function listPage(view, type, options, ...actions) {
  const { root, directory } = view,
    one = type.slice(0, -1).toLowerCase(),
    past = withHistory(view, type, options.find);
  const head = heading(
    type,
    [],
    ...actions,
    mayWrite() && button(`Add ${one}`, () => edit(directory, type), { class: 'primary' }),
  );
  const { element } = list(view, {
    ...options,
    name: type,
    one,
    notFound: searchRefusals(directory),
    find: past.find,
  });
  element.querySelector('.empty')?.before(past.element);
  fill(root, head, element);
}
