// The page Overview of one directory: the state of its connection, its settings and its tokens.

import { ask, askAll, base, explain } from '../parts/api.js';
import { askReport } from '../directory/application.js';
import { reportSection } from './application.js';
import { askConnection, usersOf } from '../directory/connection.js';
import { writeDialog } from '../parts/dialog.js';
import { domainSection } from './domains.js';
import { keepLoaded } from '../parts/feed.js';
import { eventList } from '../events/history.js';
import { identityActions, identitySection, rareAction, userNameNotice } from './identity.js';
import { asksForSignIn } from '../directory/keys.js';
import { failure } from '../parts/list.js';
import { heldChanges } from '../directory/held.js';
import { noticesIn } from '../directory/notices.js';
import {
  button,
  copyable,
  counted,
  facts,
  fill,
  heading,
  href,
  link,
  make,
  setText,
  size,
  update,
  when,
} from '../parts/page.js';
import {
  mayUseToken,
  providerNamed,
  providerOf,
  PROVIDERS,
  stepsOf,
} from '../directory/providers.js';
import { missList, refusalList } from './refusals.js';
import { hasScim, isAdmin, maySupport, mayWrite, seesDirectories } from '../session.js';
import {
  closeDirectory,
  deleteDirectory,
  editCustomer,
  editLimits,
  toggleFrozen,
} from './settings.js';
import { sourceIn, sourcePath } from '../directory/source.js';
import { showStatusToStaff } from '../directory/status.js';
import { heldUpNotes, stuckEvents } from '../events/stuck.js';
import { showName } from './tabs.js';
import { SHOWN_ONCE, tokenList } from './tokens.js';
import { kindOf } from '../directory/warnings.js';

/**
 * @typedef {import('../directory/connection.js').Token} Token
 * @typedef {import('../parts/page.js').View} View
 */

/** The token of a directory that was just created. Its page takes it, so it is shown once. @type {Token | undefined} */
let fresh;

/** Opens a directory that was just created. @param {string} name @param {Token} [token] */
export function openNew(name, token) {
  fresh = token;
  location.hash = href(name);
}

/**
 * Returns the provider that the source or the last accepted token shows. A directory's `provider` is only a preselection.
 * @param {import('../directory/connection.js').Facts} facts
 */
export const providerIn = ({ info, connection, source }) =>
  providerOf(connection?.token ? [{ name: connection.token }] : [], source) ??
  providerNamed(info.provider);

/** Returns true if a provider is connected, or has a token to do so. @param {import('../directory/connection.js').Facts} facts */
async function hasProvider({ info, source }) {
  if (info.closed || source || info.last_request) return !info.closed;
  const tokens = maySupport() && (await askAll(`/tokens?directory=${info.name}`));
  return (
    tokens &&
    tokens.ok &&
    tokens.body.some(
      (/** @type {Token} */ { role, directory }) => role === 'write' && directory === info.name,
    )
  );
}

/** Returns the links and the button of a notice. @param {any} info @param {import('../directory/warnings.js').Warning} warning @param {() => void} reload */
function warningActions({ name }, warning, reload) {
  const { links, dismissal } = kindOf(warning.kind);
  const dismiss = () =>
    writeDialog({
      title: ['Dismiss the notice?'],
      action: 'Dismiss the notice',
      content: [
        make('p', null, `This also ends the alert and the notice on the set-up page. ${dismissal}`),
      ],
      call: () => ({ path: `/directories/${name}/warnings/${warning.kind}`, method: 'DELETE' }),
      done: reload,
    });
  return [
    ...(links?.(warning) ?? []).map(([text, page, query]) =>
      link(`${href(name, page)}?${new URLSearchParams(query)}`, text),
    ),
    dismissal && maySupport() && button('Dismiss', dismiss, { class: 'small' }),
  ];
}

/** @param {{scim_url: string}} info @param {Token} [token] */
const instructions = (info, token) => [
  make('summary', null, make('h2', null, 'Connect a provider')),
  make('h3', null, 'SCIM URL'),
  copyable(info.scim_url, 'the SCIM URL'),
  !info.scim_url.startsWith('https:') &&
    make(
      'p',
      { class: 'quiet' },
      'Okta and Entra ID need a public HTTPS address. Whoever runs Rollcall can set it in ROLLCALL_PUBLIC_URL.',
    ),
  make('h3', null, 'Token'),
  token && copyable(token.token ?? '', 'the token'),
  make(
    'p',
    { class: token ? 'marked' : 'quiet' },
    token ? SHOWN_ONCE : 'A token is shown only when it is created. It needs the role write.',
  ),
  ...PROVIDERS.map((provider) =>
    make(
      'details',
      null,
      make('summary', null, `Steps for ${provider.name}`),
      stepsOf(provider, info, token && mayUseToken(provider, token.name) ? token : undefined, () =>
        make(
          'p',
          { class: 'quiet' },
          `From a token with the role write${provider.needsOwnToken ? ` and the name ${provider.id}` : ''}.`,
        ),
      ),
    ),
  ),
  make(
    'p',
    { class: 'quiet' },
    'The steps for Google Workspace, Active Directory and LDAP are on the page of a set-up link.',
  ),
];

/** @param {any} info */
const directoryFacts = (info) =>
  facts([
    ['Customer ID', info.customer_id],
    ['Default role', info.default_role],
    ['Last failed request', when(info.last_refusal)],
    ['Last good sign-in', asksForSignIn(info) && (when(info.sign_ins.last_found) || 'never')],
    ['Last missed sign-in', asksForSignIn(info) && when(info.sign_ins.last_missed)],
    ['Size', size(info.bytes) + (info.quota_bytes ? ` of ${size(info.quota_bytes)}` : '')],
    ['History', `${size(info.history_bytes)}, kept for ${counted(info.history_days, 'day')}`],
  ]);

/**
 * Returns the fold with the actions that few directories ever need, and a function that updates it.
 * @param {View} view @param {() => any} current returns the directory as it was last read. @param {() => void} reload
 */
function moreActions(view, current, reload) {
  const items = make('ul', { class: 'plain' });
  const element = make(
    'details',
    { class: 'rare', hidden: true },
    make('summary', null, 'More actions'),
    items,
  );
  const forAdmins = () => [
    rareAction('Edit', 'Change the display name or customer ID.', () =>
      editCustomer(current(), reload),
    ),
    rareAction('Limits', 'Change the quota or the days of history.', () =>
      editLimits(current(), reload),
    ),
    !current().frozen &&
      rareAction('Freeze', 'Refuse every change until you thaw it.', () =>
        toggleFrozen(current(), reload),
      ),
  ];
  const endings = () => [
    maySupport() &&
      !current().closed &&
      rareAction(
        'Close',
        'Stop the provider of a customer who has left.',
        () => closeDirectory(current(), reload),
        'warns',
      ),
    isAdmin() &&
      view.directory !== 'default' &&
      rareAction(
        'Delete',
        'Delete all users, groups and tokens.',
        () => deleteDirectory(current()),
        'warns',
      ),
  ];
  function show() {
    const info = current();
    const hadFocus = items.contains(document.activeElement);
    update(
      items,
      [
        info.live,
        info.was_live,
        info.match,
        info.leavers_lose_groups,
        info.manager_by,
        info.manager_by_reset,
        info.users > 0,
        info.frozen,
        info.closed,
      ],
      () => [
        ...identityActions(view, info, reload),
        ...(isAdmin() ? forAdmins() : []),
        ...endings(),
      ],
    );
    element.hidden = !items.firstChild;
    if (hadFocus && !items.contains(document.activeElement))
      element.querySelector('summary')?.focus();
  }
  return { element, show };
}

/** @param {View} view */
export function overviewPage(view) {
  const { root, directory, signal } = view,
    token = fresh;
  fresh = undefined;
  const connect = make('details', { class: 'instructions', open: true }),
    health = make('div');
  const notice = make('div', { class: 'notice', role: 'alert' }),
    used = make('div');
  /** The directory as it was last read. @type {any} */
  let info;
  /** @type {import('../directory/application.js').Report | undefined} */
  let report;
  const application = make('div', { id: 'report', class: 'identity' });
  const users = link(href(directory, 'users'), 'Users'),
    groups = link(href(directory, 'groups'), 'Groups');
  const tokens = maySupport() && tokenList(view, directory);
  const refusals = make('section', null, make('h2', null, 'Failed requests'), refusalList(view)),
    isSearch = view.query.has('q');
  const misses = make('section', { hidden: true }),
    byUserName = userNameNotice(directory);
  const frozen = make(
    'p',
    { class: 'marked', hidden: true },
    'This directory is frozen: it refuses every change until it is thawed. ',
    isAdmin() && button('Thaw', () => toggleFrozen(info, reload), { class: 'small' }),
  );
  const warnings = make('div'),
    held = make('div'),
    identity = make('div', { class: 'identity' }),
    stuck = stuckEvents();
  const showNotices = noticesIn(warnings, {
    directory,
    signal,
    explain,
    mayList: true,
    maySettle: maySupport(),
    reload: () => reload(),
    actions: (warning) => warningActions(info, warning, reload),
  });
  const card = make('div', { id: 'source', class: 'identity', hidden: true });
  const host = { directory, signal, explain, mayChange: isAdmin(), reload: () => reload() },
    showSource = sourceIn(card, host);
  const waiting = heldChanges({
    ...host,
    write: mayWrite() ? (call) => ask(call.path, call) : undefined,
  });
  const more = moreActions(
    view,
    () => info,
    () => Promise.all([reload(), tokens && tokens.reload()]),
  );
  const columns = make(
    'div',
    { class: 'columns' },
    make(
      'section',
      null,
      make('h2', null, 'People'),
      make('p', { class: 'totals' }, users, hasScim() && groups),
      eventList(view, {
        most: 5,
        none: 'New users and groups appear here as they arrive.',
        isBrief: true,
      }).element,
    ),
    make('section', null, card, identity, application, used, more.element),
  );
  const body = make(
    'div',
    { hidden: seesDirectories() },
    health,
    waiting.element,
    frozen,
    warnings,
    held,
    isSearch && refusals,
    connect,
    columns,
    byUserName,
    hasScim() && domainSection(view),
    !isSearch && refusals,
    misses,
    tokens &&
      make(
        'section',
        null,
        make('div', { class: 'pager' }, make('h2', null, 'Tokens'), tokens.add),
        tokens.element,
      ),
  );
  fill(root, heading('Overview', [], tokens && tokens.addLink), notice, body);
  if (!seesDirectories())
    return void fill(
      connect,
      ...instructions({ scim_url: `${base}/directories/${directory}/scim/v2` }),
    );

  keepLoaded(
    signal,
    async () => {
      const notes = make('div', null, ...(maySupport() ? await heldUpNotes(directory, stuck) : []));
      if (!notes.isEqualNode(held))
        // Otherwise the focus stays where it is.
        fill(held, ...notes.childNodes);
    },
    5000,
  );
  const reload = keepLoaded(
    signal,
    async () => {
      const [answer, state, read, reported] = await Promise.all([
        ask(`/directories/${directory}`),
        askConnection(directory),
        ask(sourcePath(directory)),
        askReport(directory),
      ]);
      const failed = [answer, state].find(({ ok }) => !ok);
      fill(notice, ...(failed ? failure(failed, reload) : []));
      health.hidden = Boolean(failed); // A state that cannot be read must not stay green.
      if (failed) return;
      info = answer.body;
      report = reported.ok ? reported.body : report;
      const source = read.ok ? read.body : undefined,
        known = { info, connection: state.body, source, report },
        provider = providerIn(known);
      const isAtRisk = info.match === 'userName' && (await hasProvider(known));
      body.hidden = false;
      if (!connect.firstChild) {
        fill(connect, ...instructions(info, token));
        connect.open = Boolean(token) || (!info.last_request && !source && !info.closed);
        if (!connect.open) columns.after(connect);
      }
      showName(info);
      byUserName.hidden = !isAtRisk;
      frozen.hidden = !info.frozen;
      more.show();
      update(
        identity,
        [
          info.live,
          info.match,
          info.leavers_lose_groups,
          info.manager_by,
          info.manager_by_reset,
          info.unclaimed_users,
          info.was_live,
        ],
        () => identitySection(view, info, reload),
      );
      update(application, { ...report, newest: null }, () =>
        reportSection(directory, report, reload),
      );
      setText(users, usersOf(info));
      setText(groups, counted(info.groups, 'group'));
      showSource(source);
      waiting.show(source);
      showStatusToStaff(health, known, provider);
      showNotices(known, provider);
      fill(used, directoryFacts(info));
      const listed =
        asksForSignIn(info) &&
        info.sign_ins.last_missed &&
        (await ask(`/directories/${directory}/sign-ins`));
      const missed = listed?.ok ? listed.body : [];
      misses.hidden = missed.length === 0;
      update(misses, [missed, provider?.id], () => missList(directory, missed, provider));
    },
    5000,
  );
}
