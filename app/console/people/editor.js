// Creating, changing, deleting and erasing users and groups. If-Match makes sure that what was seen is what is changed.

import { explain } from '../parts/api.js';
import { groupLosses, userLosses } from './consequences.js';
import { labelled, writeDialog } from '../parts/dialog.js';
import { renamed } from './names.js';
import { button, fill, href, make, named, toast } from '../parts/page.js';
import { askResource, emailOf, ENTERPRISE, nameOf, resourceOf, resourcePath } from './resources.js';
import { hasScim } from '../session.js';

/**
 * @typedef {import('./resources.js').Type} Type
 * @typedef {{label: string, keys: string[], required?: boolean}} Field `keys` lead to the value in a resource.
 * @typedef {{field: Field, value: string}} Edit
 */

/** @type {Field} */
const EMAIL = { label: 'Email', keys: ['emails'] };
/** @type {Field} */
const NAME = { label: 'Name', keys: ['displayName'], required: true };
const GIVEN = { label: 'Given name', keys: ['name', 'givenName'] },
  FAMILY = { label: 'Family name', keys: ['name', 'familyName'] };
const FULL = { label: 'Full name', keys: ['name', 'formatted'] },
  DISPLAY = { label: 'Display name', keys: ['displayName'] };
/** Only some providers send a full name. @param {any} user @returns {Field[]} */
const userFields = (user) => [
  { label: 'User name', keys: ['userName'], required: true },
  EMAIL,
  GIVEN,
  FAMILY,
  ...(user.name?.formatted ? [FULL] : []),
  DISPLAY,
  { label: 'Title', keys: ['title'] },
  { label: 'Department', keys: [ENTERPRISE, 'department'] },
];
const NOUN = { Users: 'user', Groups: 'group' };

/** Returns a field's value as an input holds it, without line breaks. @param {any} resource @param {Field} field */
const valueOf = (resource, field) =>
  `${(field === EMAIL ? emailOf(resource) : field.keys.reduce((part, key) => part?.[key], resource)) ?? ''}`.replace(
    /[\r\n]/g,
    '',
  );

/** @param {any[]} operations */
export const patch = (...operations) => ({
  schemas: ['urn:ietf:params:scim:api:messages:2.0:PatchOp'],
  Operations: operations,
});

/** Returns the operation for an edit. Other emails than the one shown stay as they are. @param {any} old @param {Edit} edit */
function operationOf(old, { field, value }) {
  const email = field === EMAIL && emailOf(old);
  if (field === EMAIL && !email)
    return { op: 'add', path: 'emails', value: [{ value, type: 'work', primary: true }] };
  const path = email
    ? `emails[value eq ${JSON.stringify(email)}]${value && '.value'}`
    : field.keys.join(field.keys[0] === ENTERPRISE ? ':' : '.');
  return value ? { op: 'replace', path, value } : { op: 'remove', path };
}

/** @param {Type} type @param {any} old @param {Edit[]} edits */
function bodyOf(type, old, edits) {
  if (!hasScim())
    return Object.fromEntries(
      edits.map(({ field, value }) => [field.label.toLowerCase(), value || null]),
    );
  if (old.id) return patch(...edits.map((edit) => operationOf(old, edit)));
  /** @type {any} */
  const body = { schemas: [`urn:ietf:params:scim:schemas:core:2.0:${type.slice(0, -1)}`] };
  for (const edit of edits) {
    const [key, inner] = edit.field.keys,
      { value } = operationOf(old, edit);
    body[key] = inner ? { ...body[key], [inner]: value } : value;
  }
  return body;
}

/**
 * Lets the full name and the display name follow their parts, until somebody types in them.
 * Returns a note that appears if the parts have changed, but the name that is shown has not.
 * @param {Map<Field, HTMLInputElement>} inputs @param {() => any} stored
 */
function followNames(inputs, stored) {
  const note = make('p', { class: 'marked', role: 'status' }),
    followers = new Set([FULL, DISPLAY]);
  const typed = (/** @type {Field} */ field) => inputs.get(field)?.value.trim() ?? '';
  function onInput(/** @type {Field} */ edited) {
    const user = stored(),
      now = { given: typed(GIVEN), family: typed(FAMILY) };
    const old = { given: valueOf(user, GIVEN).trim(), family: valueOf(user, FAMILY).trim() };
    followers.delete(edited);
    for (const [field, input] of inputs)
      if (followers.has(field) && [GIVEN, FAMILY].includes(edited))
        input.value = renamed(valueOf(user, field), old, now);
    const shown = [DISPLAY, FULL].find(typed),
      hasNewParts = now.given !== old.given || now.family !== old.family;
    fill(
      note,
      ...(shown && hasNewParts && typed(shown) === valueOf(user, shown).trim()
        ? [
            'The user is still shown as “',
            named(typed(shown)),
            `”. To change that, edit “${shown.label}” too.`,
          ]
        : []),
    );
  }
  for (const field of [GIVEN, FAMILY, FULL, DISPLAY])
    inputs.get(field)?.addEventListener('input', () => onInput(field));
  return note;
}

/**
 * Opens the editor for a resource, or for a new one, whose page then opens.
 * @param {string} directory @param {Type} type @param {any} [old] @param {() => void} [saved]
 */
export function edit(directory, type, old = {}, saved) {
  const fields = type === 'Groups' ? [NAME] : hasScim() ? userFields(old) : [NAME, EMAIL];
  const inputs = fields.map((field) =>
    make('input', {
      value: valueOf(old, field),
      required: field.required,
      name: field.keys.at(-1),
      'data-taken':
        type === 'Groups' && 'Another group has this name. Upper and lower case count as equal.',
    }),
  );
  const edits = () =>
    fields
      .map((field, i) => ({ field, value: inputs[i].value }))
      .filter(({ field, value }) => value !== valueOf(old, field))
      .map(({ field, value }) => ({ field, value: value.trim() }));

  function call() {
    const missing = fields.find(
      (field, i) => field.required && !inputs[i].value.trim() && (!old.id || valueOf(old, field)),
    );
    const email = edits().find(({ field }) => field === EMAIL)?.value;
    if (missing) return `${missing.label} must not be empty.`;
    if (email && !/^[^\s@]+@[^\s@]+$/.test(email)) return 'An email looks like ann@example.org.';
    return edits().length === 0
      ? 'Nothing is changed.'
      : {
          path: resourcePath(directory, type, old.id),
          body: bodyOf(type, old, edits()),
          ...(old.id
            ? { method: 'PATCH', headers: { 'If-Match': old.meta.version } }
            : { method: 'POST' }),
        };
  }

  /** Continues from a newer version, and keeps these edits. @param {any} theirs @param {Edit[]} kept */
  function rebase(theirs, kept) {
    old = theirs;
    fields.forEach((field, i) => {
      inputs[i].value = kept.find((edit) => edit.field === field)?.value ?? valueOf(theirs, field);
    });
    dialog.warn();
    dialog.showCall();
  }

  async function conflict() {
    const answer = await askResource(directory, type, old.id),
      mine = edits();
    if (!answer.ok) return void dialog.warn(explain(answer));
    const theirs = resourceOf(answer);
    const rows = fields
      .map((field, i) => [field.label, inputs[i].value, valueOf(theirs, field)])
      .filter(([, a, b]) => a !== b);
    if (rows.length === 0) {
      rebase(theirs, []);
      return void dialog.warn('What you typed is stored already.');
    }
    dialog.warn(
      make(
        'p',
        null,
        `Somebody else changed this ${NOUN[type]} meanwhile. Nothing of yours was saved.`,
      ),
      make(
        'table',
        null,
        make(
          'thead',
          null,
          make(
            'tr',
            null,
            ...['Field', 'In this form', 'Stored now'].map((text) =>
              make('th', { scope: 'col' }, text),
            ),
          ),
        ),
        make(
          'tbody',
          null,
          ...rows.map((row) =>
            make('tr', null, ...row.map((text) => make('td', null, text || '–'))),
          ),
        ),
      ),
      button('Save my changes', () => {
        rebase(theirs, mine);
        dialog.submit();
      }),
      button('Take what is stored', () => rebase(theirs, [])),
    );
  }

  const dialog = writeDialog({
    title: old.id ? ['Edit ', named(nameOf(old))] : [`Add a ${NOUN[type]}`],
    content: [
      make('div', { class: 'fields' }, ...fields.map(({ label }, i) => labelled(label, inputs[i]))),
      followNames(new Map(fields.map((field, i) => [field, inputs[i]])), () => old),
    ],
    action: 'Save',
    call,
    conflict,
    done(answer) {
      toast(old.id ? 'Saved.' : `Added the ${NOUN[type]}.`);
      if (saved) saved();
      else location.hash = href(directory, type.toLowerCase(), resourceOf(answer).id);
    },
  });
}

/** Asks before it deletes. @param {string} directory @param {Type} type @param {any} resource */
export function remove(directory, type, resource) {
  const losses = hasScim()
    ? (type === 'Users' ? userLosses : groupLosses)(directory, resource.id)
    : null;
  const dialog = writeDialog({
    title: ['Delete ', named(nameOf(resource)), '?'],
    content: [
      make(
        'p',
        null,
        type === 'Users'
          ? 'The user is deleted for good, and leaves all groups. The history stays, unless you erase the user.'
          : 'The group is deleted for good. Its members stay in the directory.',
      ),
      losses?.element,
    ],
    action: `Delete the ${NOUN[type]}`,
    danger: true,
    call: () => ({
      path: resourcePath(directory, type, resource.id),
      method: 'DELETE',
      headers: { 'If-Match': resource.meta.version },
    }),
    async conflict() {
      const answer = await askResource(directory, type, resource.id);
      resource = answer.ok ? resourceOf(answer) : resource;
      losses?.reload();
      dialog.showCall();
      dialog.warn(
        ...(answer.ok
          ? [
              'Somebody else changed ',
              named(nameOf(resource)),
              ' meanwhile, so nothing was deleted. Press the button again to delete it anyway.',
            ]
          : [explain(answer)]),
      );
    },
    done() {
      toast('Deleted ', named(nameOf(resource)), '.');
      location.hash = href(directory, type.toLowerCase());
    },
  });
}

/** Asks before it erases a user, who may be deleted already. @param {string} directory @param {any} user @param {boolean} isDeleted */
export function erase(directory, user, isDeleted) {
  const word = make('input', { autocapitalize: 'none' });
  writeDialog({
    title: ['Erase ', named(nameOf(user)), '?'],
    action: 'Erase the user',
    danger: true,
    content: [
      make(
        'p',
        null,
        !isDeleted && 'The user is deleted. ',
        `The name, email and all other attributes are removed from the history, which then tells only of “user ${user.id}”. This cannot be undone.`,
      ),
      !isDeleted && hasScim() && userLosses(directory, user.id).element,
      make(
        'p',
        { class: 'quiet' },
        'Earlier backups keep their copies. Your applications are told, and must erase their own. A connected provider may create the user again. ' +
          'If a rule for roles contains the person’s name, that stays in the rule and in the audit log.',
      ),
      labelled('Type “erase” to confirm', word),
    ],
    call: () =>
      word.value.trim().toLowerCase() === 'erase'
        ? { path: `${resourcePath(directory, 'Users', user.id)}?erase=true`, method: 'DELETE' }
        : 'The word does not match.',
    done() {
      toast(`Erased user ${user.id}.`);
      dispatchEvent(new Event('hashchange')); // The page is made anew, so that nothing of the user stays in it.
    },
  });
}
