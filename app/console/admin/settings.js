// The dialogs that create, change, close and delete a directory.

import { affectedInWords } from '../directory/affected.js';
import { ask, explain } from '../parts/api.js';
import { askConnection } from '../directory/connection.js';
import { checkingNote, labelled, writeDialog } from '../parts/dialog.js';
import { identityFields } from './identity.js';
import { NAME } from './names.js';
import { counted, fill, make, named, size, toast } from '../parts/page.js';
import { isAdmin } from '../session.js';

const MIB = 1024 * 1024;
const NAME_RULE =
  'A name has up to 63 lower-case letters, digits and hyphens, and no hyphen first.';

/** Returns the fields that describe the customer, and a function that reads them. @param {any} [info] */
function customerFields(info) {
  const rule = { 'data-rule': 'It is too long, or has an invisible character.' };
  const name = make('input', {
    name: 'display_name',
    placeholder: 'Acme Inc.',
    value: info?.display_name,
    ...rule,
  });
  const id = make('input', { name: 'customer_id', value: info?.customer_id, ...rule });
  return {
    content: [
      make('div', { class: 'fields' }, labelled('Display name', name), labelled('Customer ID', id)),
      make(
        'p',
        { class: 'quiet' },
        'Both are optional. The customer sees the display name. The ID is the one that your application uses.',
      ),
    ],
    read: () =>
      Object.entries({
        display_name: name.value.trim() || null,
        customer_id: id.value.trim() || null,
      }),
  };
}

/** Sends only the fields that were changed. @param {any} info @param {() => void} reload */
export function editCustomer(info, reload) {
  const { content, read } = customerFields(info);
  writeDialog({
    title: [`Edit ${info.name}`],
    action: 'Save',
    content,
    call() {
      const changed = read().filter(([name, value]) => value !== info[name]);
      return changed.length === 0
        ? 'Nothing is changed.'
        : { path: `/directories/${info.name}`, method: 'PATCH', body: Object.fromEntries(changed) };
    },
    done() {
      toast('Saved.');
      reload();
    },
  });
}

/** @param {(name: string, token?: import('../directory/connection.js').Token) => void} then gets the provider's token, if one was created. */
export function createDirectory(then) {
  const name = make('input', {
    name: 'name',
    required: true,
    placeholder: 'acme',
    autocapitalize: 'none',
    'data-taken': 'Another directory has this name.',
  });
  const customer = customerFields(),
    identity = identityFields();
  writeDialog({
    title: ['Create a directory'],
    action: 'Create the directory',
    content: [
      labelled('Name', name),
      make(
        'p',
        { class: 'quiet' },
        'The name is part of its URLs, and cannot be changed. ',
        isAdmin() && 'A token for its provider is created with it.',
      ),
      ...customer.content,
      identity.element,
    ],
    call: () =>
      !NAME.test(name.value.trim())
        ? NAME_RULE
        : {
            path: '/directories',
            method: 'POST',
            body: {
              name: name.value.trim(),
              ...Object.fromEntries([
                ...customer.read().filter(([, value]) => value),
                ...identity.read(),
              ]),
            },
          },
    async done({ body }) {
      const answer =
        isAdmin() &&
        (await ask('/tokens', {
          method: 'POST',
          body: { name: 'provider', role: 'write', directory: body.name },
        }));
      toast(
        `Created ${body.name}.`,
        !answer
          ? ' Now create a set-up link.'
          : !answer.ok && ` Its token is missing; create one below. ${explain(answer)}`,
      );
      then(body.name, answer && answer.ok ? answer.body : undefined);
    },
  });
}

/** Closing forgets whom the provider's failed requests concerned, so this names them a last time. @param {string} directory */
function affectedNotice(directory) {
  const element = make(
    'div',
    { role: 'status' },
    checkingNote('Checking for people who should have been removed …'),
  );
  askConnection(directory).then(({ ok, body }) =>
    fill(
      element,
      !ok
        ? make(
            'p',
            { class: 'marked' },
            'This page cannot check whether the provider has failed to remove somebody.',
          )
        : body.people_total > 0 &&
            make(
              'div',
              { class: 'marked' },
              make(
                'p',
                null,
                make('b', null, 'Closing forgets this list.'),
                ' First deactivate those who have left.',
              ),
              ...affectedInWords({ directory }, body),
            ),
    ),
  );
  return element;
}

/** @param {any} info @param {() => void} reload */
export function closeDirectory({ name, display_name }, reload) {
  writeDialog({
    title: ['Close the directory of ', named(display_name ?? name), '?'],
    action: 'Close the directory',
    danger: true,
    content: [
      make(
        'p',
        null,
        'Do this when the customer has left, so that its people’s data stops arriving. ' +
          'Its provider’s tokens and its set-up links are revoked. Google Workspace, LDAP or a nightly file is disconnected.',
      ),
      make(
        'p',
        { class: 'marked' },
        'Users, groups and roles stay as they are. If your application still serves this customer, people who leave will keep their access.',
      ),
      affectedNotice(name),
      make(
        'p',
        null,
        'To reopen it, send the customer a new set-up link. The directory opens when the customer connects again.',
      ),
    ],
    call: () => ({ path: `/directories/${name}/close`, method: 'POST' }),
    done() {
      toast(`Closed ${name}.`);
      reload();
    },
  });
}

/** @param {any} info */
export function deleteDirectory({ name: directory, display_name, users, groups }) {
  const name = make('input', { autocapitalize: 'none' });
  writeDialog({
    title: ['Delete the directory of ', named(display_name ?? directory), '?'],
    action: 'Delete the directory',
    danger: true,
    content: [
      make(
        'p',
        null,
        `This deletes ${counted(users, 'user')} and ${counted(groups, 'group')}, with the directory’s tokens, roles and history. ` +
          'Only a backup brings them back. To only stop the provider, close the directory instead.',
      ),
      make(
        'p',
        { class: 'marked' },
        'If your application receives webhooks, Rollcall’s library removes this customer’s provisioned members from it, even owners. ' +
          'To keep them, disconnect the customer in your application first.',
      ),
      make(
        'p',
        null,
        'Without webhooks, all members stay in your application, and people who leave are no longer removed.',
      ),
      labelled(`Type “${directory}” to confirm`, name),
    ],
    call: () =>
      name.value.trim() === directory
        ? { path: `/directories/${directory}?confirm=${directory}`, method: 'DELETE' }
        : 'The name does not match.',
    done() {
      toast(`Deleted ${directory}.`);
      location.hash = '#/directories';
    },
  });
}

/** Freezes a directory, or thaws a frozen one. @param {any} info @param {() => void} reload */
export function toggleFrozen({ name, frozen }, reload) {
  const verb = frozen ? 'Thaw' : 'Freeze';
  writeDialog({
    title: [`${verb} the directory ${name}?`],
    action: `${verb} the directory`,
    danger: !frozen,
    content: [
      make(
        'p',
        null,
        frozen
          ? 'It accepts changes again. If it has moved to another cluster, changes that are made here do not arrive there.'
          : 'It can still be read, but refuses every change, so people who leave keep their access. Its provider is told to try again later.',
      ),
    ],
    call: () => ({ path: `/directories/${name}`, method: 'PATCH', body: { frozen: !frozen } }),
    done() {
      toast(`${frozen ? 'Thawed' : 'Froze'} ${name}.`);
      reload();
    },
  });
}

/** Sends only the limits that were changed. @param {any} info @param {() => void} reload */
export function editLimits(info, reload) {
  const quota = make('input', {
    inputmode: 'decimal',
    placeholder: 'none',
    value: info.quota_bytes && info.quota_bytes / MIB,
  });
  const days = make('input', { inputmode: 'numeric', value: info.history_days });
  writeDialog({
    title: [`Limits of ${info.name}`],
    action: 'Save',
    content: [
      make(
        'div',
        { class: 'fields' },
        labelled('Quota in MiB', quota),
        labelled('Days of history', days),
      ),
      make(
        'p',
        { class: 'quiet' },
        `The history has ${size(info.history_bytes)}, and may take a quarter of the quota. ` +
          'If you lower a limit, the events beyond it are deleted for good.',
      ),
    ],
    call() {
      const wanted = {
        quota_bytes: quota.value.trim() ? Math.round(Number(quota.value) * MIB) : null,
        history_days: Number(days.value),
      };
      const changed = Object.entries(wanted).filter(([name, value]) => value !== info[name]);
      if (
        wanted.quota_bytes !== null &&
        !(Number.isSafeInteger(wanted.quota_bytes) && wanted.quota_bytes > 0)
      )
        return 'A quota is a number above 0, or empty for none.';
      if (!(
        Number.isInteger(wanted.history_days) &&
        wanted.history_days >= 1 &&
        wanted.history_days <= 400
      ))
        return 'A history is kept for 1 to 400 days.';
      return changed.length === 0
        ? 'Nothing is changed.'
        : { path: `/directories/${info.name}`, method: 'PATCH', body: Object.fromEntries(changed) };
    },
    done() {
      toast('Saved.');
      reload();
    },
  });
}
