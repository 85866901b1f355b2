// The pages Directories, and one directory, where a provider is connected.

import {ask, base, explain} from './api.js';
import {labelled, writeDialog} from './dialog.js';
import {keepLoaded} from './feed.js';
import {eventList} from './history.js';
import {failure, findInAll, list} from './list.js';
import {button, copyable, count, counted, facts, fill, heading, href, link, make, say, size, toast, when} from './page.js';
import {hasScim, isAdmin} from './session.js';
import {SHOWN_ONCE, tokenList} from './tokens.js';

/** @typedef {import('./page.js').View} View */

const MIB = 1024 * 1024;
const NAME = /^[a-z0-9][a-z0-9-]{0,62}$/;
const NAME_RULE = 'A name has up to 63 lower-case letters, digits and hyphens, and no hyphen first.';

/** docs/providers.md has the same steps, with their sources. */
const STEPS = {
  'Okta': [
    'Create a SAML or SWA app integration. Under General, edit App Settings and set Provisioning to SCIM.',
    'Under Provisioning, enter the SCIM URL as “SCIM connector base URL”, and userName as the unique identifier.',
    'Choose Push New Users, Push Profile Updates and Push Groups.',
    'Choose the authentication mode HTTP Header, and enter the token. Test the connection, and save.',
    'Under To App, enable Create Users, Update User Attributes and Deactivate Users.',
    'Assign people under Assignments, and choose other groups than these under Push Groups.',
  ],
  'Entra ID': [
    'Under Enterprise applications, choose New application, and create your own.',
    'Under Provisioning, choose New configuration. Enter the SCIM URL as Tenant URL, and the token as Secret Token.',
    'Choose Test Connection, and then Create.',
    'Assign people under Users and groups, and try one with Provision on-demand.',
    'Choose Start provisioning. Entra ID then sends changes about every 40 minutes.',
  ],
};

/** The secret of a directory that was just created. Its page takes it, so it is shown once. */
let secret = '';

function create() {
  const name = make('input', {required: true, placeholder: 'acme', autocapitalize: 'none'});
  writeDialog({
    title: ['Create a directory'], action: 'Create the directory',
    content: [labelled('Name', name), make('p', {class: 'quiet'}, 'The name is part of its URLs, and cannot be changed. ' +
      'A token for its provider is created with it.')],
    call: () => NAME.test(name.value.trim()) ? {path: '/directories', method: 'POST', body: {name: name.value.trim()}} : NAME_RULE,
    async done({body}) {
      const answer = await ask('/tokens', {method: 'POST', body: {name: 'provider', role: 'write', directory: body.name}});
      secret = answer.body?.token ?? '';
      toast(`Created ${body.name}.`, !answer.ok && ` Its token is missing; create one below. ${explain(answer)}`);
      location.hash = href(body.name);
    },
  });
}

/** @param {string} directory */
function remove(directory) {
  const name = make('input', {autocapitalize: 'none'});
  writeDialog({
    title: [`Delete the directory ${directory}?`], action: 'Delete the directory', danger: true,
    content: [make('p', null, 'All its users, groups and tokens are deleted for good.'), labelled('Type its name to confirm', name)],
    call: () => name.value.trim() === directory ? {path: `/directories/${directory}?confirm=${directory}`, method: 'DELETE'}
      : 'The name does not match.',
    done() {
      toast(`Deleted ${directory}.`);
      location.hash = '#/directories';
    },
  });
}

/** Sends only the limits that were changed. @param {any} info @param {() => void} reload */
function editLimits(info, reload) {
  const quota = make('input', {inputmode: 'decimal', placeholder: 'none', value: info.quota_bytes && info.quota_bytes / MIB});
  const days = make('input', {inputmode: 'numeric', value: info.history_days});
  writeDialog({
    title: [`Limits of ${info.name}`], action: 'Save',
    content: [make('div', {class: 'fields'}, labelled('Quota in MiB', quota), labelled('Days of history', days)),
      make('p', {class: 'quiet'}, `The history has ${size(info.history_bytes)}, and may take a quarter of the quota. ` +
        'If you lower a limit, the events beyond it are deleted for good.')],
    call() {
      const wanted = {quota_bytes: quota.value.trim() ? Math.round(Number(quota.value) * MIB) : null, history_days: Number(days.value)};
      const changed = Object.entries(wanted).filter(([name, value]) => value !== info[name]);
      if (wanted.quota_bytes !== null && !(Number.isSafeInteger(wanted.quota_bytes) && wanted.quota_bytes > 0))
        return 'A quota is a number above 0, or empty for none.';
      if (!(Number.isInteger(wanted.history_days) && wanted.history_days >= 1 && wanted.history_days <= 400))
        return 'A history is kept for 1 to 400 days.';
      return changed.length === 0 ? 'Nothing is changed.' : {path: `/directories/${info.name}`, method: 'PATCH', body: Object.fromEntries(changed)};
    },
    done() {
      toast('Saved.');
      reload();
    },
  });
}

/** Only an administrator may list directories, so other tokens open one by its name. */
function openByName() {
  const name = make('input', {required: true, pattern: '[a-z0-9][a-z0-9\\-]*', title: NAME_RULE, value: 'default'});
  const form = make('form', {class: 'narrow'}, make('p', null, 'This token may read every directory, but not list them.'),
    labelled('Name of a directory', name), make('button', {class: 'primary'}, 'Open'));
  form.onsubmit = event => {
    event.preventDefault();
    location.hash = href(name.value, 'users');
  };
  return form;
}

/** @param {View} view */
export function directoriesPage(view) {
  fill(view.root,
    heading('Directories', ['One for each customer'], isAdmin() && button('Create directory', create, {class: 'primary'})),
    !isAdmin() ? openByName() : list(view, {
      name: 'Directories', search: 'Any part of a name', find: findInAll('/directories', ({name}) => name), empty: [],
      columns: [
        {title: 'Name', cell: ({name}) => link(href(name), name)},
        {title: 'Users', cell: ({name, users}) => link(href(name, 'users'), count(users)), kind: 'number'},
        {title: 'Groups', cell: ({name, groups}) => link(href(name, 'groups'), count(groups)), kind: 'number'},
        {title: 'Size', cell: ({bytes}) => size(bytes), kind: 'number wide'},
        {title: 'History', cell: info => size(info.history_bytes), kind: 'number wide'},
        {title: 'Last change', cell: ({modified}) => when(modified), kind: 'number wide'},
      ],
    }).element);
}

/** @param {string} url @param {string} token */
const connection = (url, token) => [
  make('h2', null, 'Connect a provider'), make('h3', null, 'SCIM URL'), copyable(url, 'the SCIM URL'),
  !url.startsWith('https:') && make('p', {class: 'quiet'}, 'Okta and Entra ID need a public HTTPS address: set ROLLCALL_PUBLIC_URL.'),
  make('h3', null, 'Token'), token && copyable(token, 'the token'),
  make('p', {class: token ? 'marked' : 'quiet'}, token ? SHOWN_ONCE : 'A token is shown only when it is created. It needs the role write.'),
  ...Object.entries(STEPS).map(([provider, steps]) => make('details', null, make('summary', null, `Steps for ${provider}`),
    make('ol', null, ...steps.map(step => make('li', null, step))))),
];

/** @param {View} view */
export function directoryPage(view) {
  const {root, directory, signal} = view, token = secret;
  secret = '';
  const connect = make('section'), notice = make('div', {class: 'notice', role: 'alert'}), used = make('div');
  /** The directory as it was last read. @type {any} */
  let info;
  const users = link(href(directory, 'users'), 'Users'), groups = link(href(directory, 'groups'), 'Groups');
  const tokens = isAdmin() && tokenList(view, directory);
  const body = make('div', {hidden: isAdmin()},
    make('div', {class: 'columns'}, connect, make('section', null, make('h2', null, 'Arriving'),
      make('p', {class: 'totals'}, users, hasScim() && groups), used,
      eventList(view, {most: 5, none: 'New users and groups appear here as they arrive.', isBrief: true}).element)),
    tokens && make('section', null, make('div', {class: 'pager'}, make('h2', null, 'Tokens'), tokens.add), tokens.element));
  fill(root, heading(directory, [isAdmin() ? link('#/directories', 'Directories') : 'Directory'],
    isAdmin() && button('Limits', () => info && editLimits(info, reload)),
    isAdmin() && directory !== 'default' && button('Delete', () => remove(directory), {class: 'warns'})), notice, body);
  if (!isAdmin())
    return void fill(connect, ...connection(`${base}/directories/${directory}/scim/v2`, ''));

  const reload = keepLoaded(signal, async () => {
    const answer = await ask(`/directories/${directory}`);
    fill(notice, ...answer.ok ? [] : failure(answer, reload));
    body.hidden = !answer.ok && (body.hidden || answer.status === 404);
    if (!answer.ok)
      return;
    info = answer.body;
    if (!connect.firstChild)
      fill(connect, ...connection(info.scim_url, token));
    say(users, counted(info.users, 'user'));
    say(groups, counted(info.groups, 'group'));
    fill(used, facts([['Size', size(info.bytes) + (info.quota_bytes ? ` of ${size(info.quota_bytes)}` : '')],
      ['History', `${size(info.history_bytes)}, kept for ${counted(info.history_days, 'day')}`]]));
  });
}
