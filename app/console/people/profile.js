// A person's declared attributes and manager, as the application reads them.

import { ask } from '../parts/api.js';
import { keepLoaded } from '../parts/feed.js';
import { facts, href, link, make, named, update } from '../parts/page.js';
import { askDeclared, isManager, MANAGER, valueIn } from '../directory/profiles/profiles.js';
import { MANAGER_BY, managerByOf } from '../directory/profiles/survey.js';

/** @param {string} directory @param {import('../directory/profiles/profiles.js').Manager} manager @param {string} [by] */
const managerInWords = (directory, { id, name, userName, sent }, by = 'externalId') =>
  id
    ? link(href(directory, 'users', id), named(name || userName || id))
    : make(
        'span',
        null,
        'Not found: “',
        named(sent),
        by
          ? `” is not the ${MANAGER_BY[by]} of exactly one other active user.`
          : '”. Somebody must first choose how managers are found.',
      );

/** The element stays empty if nothing is declared and no manager was sent, and for a deactivated user. @param {import('../parts/page.js').View} view */
export function userProfile({ directory, id, signal }) {
  const container = make('div', { class: 'profile' });
  /** @type {import('../directory/profiles/profiles.js').Declared[] | undefined} */
  let declared;
  keepLoaded(signal, async () => {
    declared ??= await askDeclared(directory);
    const answer = await ask(`/directories/${directory}/profiles?user=${id}`);
    /** @type {import('../directory/profiles/profiles.js').Profile | undefined} */
    const profile = answer.ok ? answer.body.users[0] : undefined;
    const by =
      profile?.manager && !profile.manager.id
        ? managerByOf((await ask(`/directories/${directory}`)).body ?? {})
        : undefined;
    const shown = [...(declared ?? [])];
    if (profile?.manager && !shown.some(isManager)) shown.push(MANAGER);
    update(container, [profile, shown, by], () =>
      !profile || shown.length === 0
        ? []
        : [
            make('h2', null, 'Profile'),
            facts(
              shown.map((attribute) => [
                attribute.label,
                profile.manager && isManager(attribute)
                  ? managerInWords(directory, profile.manager, by)
                  : valueIn(profile, attribute) || make('span', { class: 'quiet' }, 'Not received'),
              ]),
            ),
          ],
    );
  });
  return container;
}
