// The pages for the catalogue of roles, and for the roles of one directory.

import { ask, askAll, explain } from '../parts/api.js';
import { quotedTitle, rolePicker } from '../directory/roles/catalogue.js';
import { labelled, writeDialog } from '../parts/dialog.js';
import { findInAll, list } from '../parts/list.js';
import { lossNotice } from '../directory/roles/losses.js';
import { mappingEditor, rehearsalInWords } from '../directory/roles/mappings.js';
import { button, fill, heading, make, named, toast } from '../parts/page.js';
import { askOverview, reviewButton } from '../directory/roles/review.js';
import { ruleEditor } from '../directory/roles/rules.js';
import { isAdmin } from '../session.js';

/**
 * @typedef {import('../directory/roles/mappings.js').Role} Role
 * @typedef {import('../parts/page.js').View} View
 */

const COMMON = '/roles';

/**
 * Creates a role, or sends the changed fields of an old one.
 * @param {string} path is that of the catalogue. @param {Role | null} old @param {() => void} reload
 */
function edit(path, old, reload) {
  const isOwn = path !== COMMON;
  const name = make('input', {
    name: 'name',
    required: true,
    'data-taken': 'Another role has this name.',
    placeholder: isOwn ? '_team:admin' : 'admin',
    autocapitalize: 'none',
  });
  const title = make('input', {
    name: 'display_name',
    placeholder: 'Administrator',
    value: old?.display_name,
  });
  const description = make('input', { name: 'description', value: old?.description });
  writeDialog({
    title: [old ? `Edit the role ${old.name}` : 'Create a role'],
    action: old ? 'Save' : 'Create the role',
    content: [
      make(
        'div',
        { class: 'fields' },
        !old && labelled('Name', name),
        labelled('Display name', title),
      ),
      labelled('Description', description),
      make(
        'p',
        { class: 'quiet' },
        'Your application gets the name, which cannot be changed. Customers choose by the display name and the description.',
      ),
    ],
    call() {
      const changed = Object.entries({ display_name: title, description }).filter(
        ([, input]) => input.value !== input.defaultValue,
      );
      const body = Object.fromEntries(
        changed.map(([key, input]) => [key, input.value.trim() || null]),
      );
      if (old)
        return changed.length === 0
          ? 'Nothing is changed.'
          : { path: `${path}/${old.name}`, method: 'PATCH', body };
      if (isOwn && !name.value.trim().startsWith('_'))
        return 'The name of a custom role begins with an underscore.';
      return name.value.trim()
        ? { path, method: 'POST', body: { name: name.value.trim(), ...body } }
        : 'Name must not be empty.';
    },
    done() {
      toast('Saved.');
      reload();
    },
  });
}

/** Says who loses a custom role that is deleted. @param {string} directory @param {string} name */
const roleLosses = (directory, name) =>
  lossNotice(directory, async () => {
    const { info, roles } = await askOverview(directory);
    /** @template {{roles: string[]}} S @param {S} source */
    const strip = (source) => ({ ...source, roles: source.roles.filter((role) => role !== name) });
    return roles.ok
      ? {
          info,
          roles: roles.body,
          atStake: [name],
          change: ({ groups, rules }) => ({ groups: groups.map(strip), rules: rules?.map(strip) }),
        }
      : null;
  });

/** @param {string} path is that of the catalogue. @param {Role} role @param {() => void} reload @param {string} directory */
function remove(path, { name }, reload, directory) {
  const unmaps = make('input', { type: 'checkbox' });
  writeDialog({
    title: [`Delete the role ${name}?`],
    action: 'Delete the role',
    danger: true,
    content:
      path === COMMON
        ? [
            make(
              'p',
              null,
              'Customers can no longer choose it. A role that a directory uses cannot be deleted.',
            ),
          ]
        : [
            make(
              'p',
              null,
              'The customer can no longer choose it. A role in use is deleted only if you tick the box.',
            ),
            roleLosses(directory, name).element,
            make(
              'label',
              null,
              unmaps,
              'Also take it from all groups and rules, so that people lose it',
            ),
          ],
    call: () => ({
      path: `${path}/${name}${unmaps.checked ? '?unmap=true' : ''}`,
      method: 'DELETE',
    }),
    done() {
      toast(`Deleted the role ${name}.`);
      reload();
    },
  });
}

/**
 * Returns the list of a catalogue, and the button that adds to it.
 * @param {View} view @param {string} path @param {string} empty @param {() => unknown} [onChange]
 */
function roleList(view, path, empty, onChange) {
  const mayChange = isAdmin() || path !== COMMON;
  function reload() {
    roles.reload();
    onChange?.();
  }
  /** @param {string} verb @param {typeof remove} action @param {Role} role */
  const act = (verb, action, role) =>
    button(verb, () => action(path, role, reload, view.directory), {
      class: 'small',
      'aria-label': `${verb} ${role.name}`,
    });
  const roles = list(view, {
    name: 'Roles',
    one: 'role',
    search: 'Any part of a role’s name or description',
    empty: [empty],
    everyMs: 5000,
    find: findInAll(path, (role) => [role.name, role.display_name, role.description].join(' ')),
    columns: [
      {
        title: 'Role',
        cell: ({ name, display_name, description }) =>
          make(
            'div',
            { class: 'described' },
            make('b', null, named(display_name || name)),
            display_name && make('small', null, name),
            make('p', null, description),
          ),
      },
      {
        title: 'Actions',
        kind: 'buttons',
        cell: (role) =>
          mayChange && make('div', null, act('Edit', edit, role), ' ', act('Delete', remove, role)),
      },
    ],
  });
  const create =
    mayChange && button('Create role', () => edit(path, null, reload), { class: 'primary' });
  return { element: roles.element, create };
}

/** @param {View} view */
export function rolesPage(view) {
  const { element, create } = roleList(
    view,
    COMMON,
    'There are no roles yet. Create those of your application, so that customers can give them to their groups.',
  );
  fill(
    view.root,
    heading('Shared roles', ['Every customer can give these roles to its people'], create),
    element,
  );
}

/** @param {View} view @param {() => void} reload */
async function chooseDefault({ directory, signal }, reload) {
  const path = `/directories/${directory}`,
    [roles, info] = await Promise.all([askAll('/roles'), ask(path)]);
  if (!roles.ok || !info.ok) return toast(explain(roles.ok ? info : roles));
  if (signal.aborted || document.querySelector('dialog'))
    // A second click may have come meanwhile.
    return;
  const picker = rolePicker(
    [{ name: '', display_name: 'No role' }, ...roles.body],
    [info.body.default_role ?? ''],
    'radio',
  );
  const old = info.body.default_role,
    effect = make('div');
  picker.element.onchange = () => {
    const nextDefault = picker.chosen()[0] || null,
      isLost = old && old !== nextDefault;
    const scope = {
      info: info.body,
      roles: roles.body,
      atStake: [old],
      nextDefault,
      change: () => ({}),
    };
    fill(
      effect,
      isLost && lossNotice(directory, async () => scope).element,
      isLost &&
        nextDefault &&
        make(
          'p',
          null,
          `Whoever has no other role gets ${quotedTitle(roles.body, nextDefault)} instead.`,
        ),
    );
  };
  writeDialog({
    title: ['Default role of ', named(info.body.display_name ?? directory)],
    action: 'Save',
    content: [
      make(
        'p',
        null,
        'Active users get it if no group or rule gives them a role. ',
        info.body.live === false
          ? rehearsalInWords(info.body)
          : 'So give the administrators’ group its role first.',
      ),
      picker.element,
      effect,
    ],
    call: () =>
      picker.chosen()[0] === (old ?? '')
        ? 'Nothing is changed.'
        : { path, method: 'PATCH', body: { default_role: picker.chosen()[0] || null } },
    done() {
      toast('Saved.');
      reload();
    },
  });
}

/** @param {View} view */
export function mappingsPage(view) {
  const { root, directory, signal } = view,
    host = { directory, signal, explain, isReadOnly: !isAdmin() };
  const rules = ruleEditor(host, make('h2', null, 'Rules'), () => groups.reload());
  const review = reviewButton(host),
    own = make('section');
  const groups = mappingEditor(host, (choices) => {
    rules.show(choices);
    review.hidden = false;
    if (own.firstChild) return;
    const { element, create } = roleList(
      view,
      `/directories/${directory}/roles`,
      'This directory has no custom roles.',
      groups.reload,
    );
    fill(
      own,
      make('div', { class: 'pager' }, make('h2', null, 'Custom roles'), create),
      make(
        'p',
        null,
        'Only this customer sees these roles, and can give them beside the shared roles.',
      ),
      element,
    );
  });
  fill(
    root,
    heading(
      'Roles',
      [],
      review,
      isAdmin() && button('Default role', () => chooseDefault(view, groups.reload)),
    ),
    make('section', null, make('h2', null, 'Groups'), groups.element),
    rules.element,
    own,
  );
}
