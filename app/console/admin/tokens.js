// The page Tokens: creating, rotating and revoking replicated tokens.

import { ask, askAll, OWN_TOKEN, serverNow } from '../parts/api.js';
import { DAY_MS, expiresSoon, hasExpired, renewedExpiry } from '../directory/connection.js';
import { labelled, openDialog, writeDialog } from '../parts/dialog.js';
import { DIRECTORY_FIELD } from './names.js';
import { findInAll, findInOverview, list } from '../parts/list.js';
import {
  about,
  badge,
  button,
  copyable,
  fill,
  heading,
  link,
  make,
  named,
  toast,
  when,
} from '../parts/page.js';
import { isAdmin, who } from '../session.js';

/** @typedef {import('../directory/connection.js').Token} Token */

export const SHOWN_ONCE = 'Copy the token now. It cannot be shown again.';

/** @param {Token} token */
const nounOf = ({ role }) => (role === 'setup' ? 'link' : 'token');
/** @param {Token} token */
const titleOf = (token) => `${nounOf(token)} ${token.id}, ${token.name}`;

/** @param {string} verb @param {Token} token @param {() => void} action */
const tokenButton = (verb, token, action) =>
  button(verb, action, { class: 'small', 'aria-label': `${verb} ${titleOf(token)}` });

/** Says what a customer loses with a token that may be its provider's. @param {Token} token */
async function askLoss({ id, directory }) {
  const loss = 'no changes arrive, and people who leave will keep their access.';
  if (!directory) return make('p', null, `If a provider uses it, ${loss}`);
  const [info, all] = await Promise.all([
    ask(`/directories/${directory}`),
    askAll(`/tokens?directory=${directory}`),
  ]);
  const customer = named(info.body.display_name ?? directory);
  /** @type {Token[] | false} */
  const others =
    all.ok &&
    all.body.filter(
      (/** @type {Token} */ token) =>
        token.directory === directory &&
        token.role === 'write' &&
        token.id !== id &&
        !hasExpired(token, serverNow()),
    );
  if (!others || others.some((token) => token.last_used))
    return make('p', null, 'If the provider of ', customer, ` still uses it, ${loss}`);
  return make(
    'p',
    { class: 'marked' },
    others.length === 0
      ? make('b', null, 'This is the only token that the provider of ', customer, ' can use.')
      : make('b', null, 'The provider of ', customer, ' has not used another token yet.'),
    ` Until it has a working one, ${loss}`,
  );
}

/** The API tells only the name and the rights of the token that is signed in, and a replacement shares those. @param {Token} token */
const mayBeOwn = ({ name, role, directory }) =>
  name === who.name && role === who.role && (directory ?? null) === who.directory;

let isAsking = false;

/** @param {Token} token @param {() => void} reload */
async function revoke(token, reload) {
  if (isAsking)
    // This is the second click of a double click.
    return;
  isAsking = true;
  const isLink = token.role === 'setup',
    loss = token.role === 'write' && !hasExpired(token, serverNow()) && (await askLoss(token));
  isAsking = false;
  writeDialog({
    title: [`Revoke ${titleOf(token)}?`],
    action: `Revoke the ${nounOf(token)}`,
    danger: true,
    content: [
      make(
        'p',
        null,
        'It stops working at once. This cannot be undone.',
        isLink && ' The tokens that it may have created are listed next.',
      ),
      loss,
      mayBeOwn(token) &&
        make(
          'p',
          { class: 'marked' },
          make('b', null, 'You are signed in with a token of this name.'),
          ' If it is this one, you will be signed out, and will need another token to sign in again.',
        ),
    ],
    call: () => ({ path: `/tokens/${token.id}`, method: 'DELETE' }),
    done() {
      toast(`Revoked ${titleOf(token)}.`);
      reload();
      if (isLink) offerTokensOf(token, reload);
    },
  });
}

/**
 * Tokens do not record their creator, so this lists the directory's write tokens that are newer than the link.
 * The link must be revoked already, or it could create another one after the list is read.
 * @param {Token} revoked @param {() => void} reload
 */
function offerTokensOf({ id, name, directory = '', may_map }, reload) {
  const root = make('div'),
    closed = new AbortController();
  const isNewer = (/** @type {Token} */ token) =>
    token.directory === directory && token.role === 'write' && token.id > id;
  const tokens = list(
    { root, directory, id: '', query: new URLSearchParams(), signal: closed.signal },
    {
      name: 'Newer tokens',
      one: 'newer token',
      empty: ['No token is left that the link may have created.'],
      find: findInAll(`/tokens?directory=${directory}`, (token) => token.name, isNewer),
      columns: [
        {
          title: 'Tokens that it may have created',
          cell: (token) =>
            make(
              'div',
              { class: 'two' },
              make('div', null, token.name),
              make('small', null, 'Created ', when(token.created)),
              make('small', null, token.last_used ? 'Used ' : 'Never used', about(token.last_used)),
            ),
        },
        {
          title: 'Actions',
          kind: 'buttons',
          cell: (token) =>
            isAdmin() && tokenButton('Revoke', token, () => revoke(token, tokens.reload)),
        },
      ],
    },
  );
  const dialog = openDialog(
    ['The link is revoked'],
    fill(
      root,
      make(
        'p',
        null,
        `Its tokens go on working. If the link has leaked, ${isAdmin() ? 'revoke' : 'ask an administrator to revoke'} them too. ` +
          'Otherwise keep them: without its token, the provider cannot deactivate leavers.',
      ),
      tokens.element,
      make(
        'p',
        null,
        `The link could also change the source${may_map ? ', give roles to groups and by rules, and go live' : ''}. `,
        isAdmin() &&
          link(`#/audit?${new URLSearchParams({ directory, q: name })}`, 'See what it did'),
      ),
      make(
        'div',
        { class: 'actions' },
        button('Done', () => dialog.close(), { class: 'primary', autofocus: true }),
      ),
    ),
  );
  dialog.addEventListener('close', () => {
    closed.abort();
    reload();
  });
}

/** Shows a new secret. @param {Token} token @param {() => void} reload @param {Token} [old] is the token that it replaces. */
function showSecret({ name, token = '', url }, reload, old) {
  reload();
  const dialog = openDialog(
    [url ? 'The new set-up link' : `The new token “${name}”`],
    make(
      'p',
      null,
      url
        ? 'Copy the link now, and send it to the customer’s administrator. It cannot be shown again.'
        : SHOWN_ONCE,
    ),
    url ? copyable(url, 'the link') : copyable(token, 'the token'),
    old &&
      make(
        'p',
        null,
        `The old ${nounOf(old)} works until you revoke it. Do that when the new one is in use.`,
      ),
    make(
      'div',
      { class: 'actions' },
      old &&
        button(`Revoke the old ${nounOf(old)}`, () => revoke(old, reload), {
          class: 'warns aside',
        }),
      button('Done', () => dialog.close(), { class: 'primary' }),
    ),
  );
}

/** The step for domains is part of a link's URL, and not of its token, so a rotation must ask again. */
function domainsChoice() {
  const input = make('input', { type: 'checkbox' });
  return {
    element: make('label', null, input, 'It asks the customer to verify its domains'),
    apply: (/** @type {Token} */ token) =>
      input.checked ? { ...token, url: token.url?.replace('#', '?domains#') } : token,
  };
}

/** Creates a second token with the same rights and lifetime. @param {Token} old @param {() => void} reload */
function rotate(old, reload) {
  const { name, role, directory, token_days, may_map, return_url, contact } = old;
  const body = {
    name,
    role,
    directory,
    token_days,
    may_map: may_map || undefined,
    return_url,
    contact,
    expires: renewedExpiry(old, serverNow()),
  };
  const domains = domainsChoice();
  writeDialog({
    title: [`Rotate ${titleOf(old)}?`],
    action: `Create the new ${nounOf(old)}`,
    content: [
      make(
        'p',
        null,
        `This creates a second ${nounOf(old)} with the same rights. Both work until you revoke the old one.`,
      ),
      role === 'setup' && domains.element,
    ],
    call: () => ({ path: '/tokens', method: 'POST', body }),
    done: (answer) => showSecret(domains.apply(answer.body), reload, old),
  });
}

/** @param {...string[]} options */
const select = (...options) =>
  make('select', null, ...options.map(([value, text]) => make('option', { value }, text)));

/** @param {string} directory @param {() => void} reload */
function createLink(directory, reload) {
  const days = select(['1', 'In a day'], ['7', 'In 7 days'], ['30', 'In 30 days']),
    now = serverNow();
  const life = select(['', 'For ever'], ['90', '90 days'], ['366', 'A year'], ['731', 'Two years']);
  const maps = make('input', { type: 'checkbox' }),
    domains = domainsChoice();
  const back = make('input', {
    name: 'return_url',
    inputmode: 'url',
    placeholder: 'Optional: https://…',
    'data-rule': 'Enter a whole address that begins with https:// or http://, and has no spaces.',
  });
  const contact = make('input', {
    name: 'contact',
    placeholder: 'Optional: an email or a URL',
    'data-rule': 'It is too long.',
  });
  days.value = '7';
  writeDialog({
    title: ['Create a set-up link'],
    action: 'Create the link',
    content: [
      make(
        'p',
        null,
        'With it, the customer’s administrator connects a provider and sees why requests fail. ' +
          'Whoever has it can create and revoke the provider’s tokens.',
      ),
      make(
        'div',
        { class: 'fields' },
        labelled('Expires', days),
        labelled('Its tokens last', life),
        labelled('Return URL', back),
        labelled('Support contact', contact),
      ),
      make(
        'label',
        null,
        maps,
        'It may also list the groups and give them roles, look up people, and go live',
      ),
      domains.element,
    ],
    call: () => ({
      path: '/tokens',
      method: 'POST',
      body: {
        name: 'setup-link',
        role: 'setup',
        directory,
        token_days: Number(life.value) || undefined,
        may_map: maps.checked || undefined,
        return_url: back.value.trim() || undefined,
        contact: contact.value.trim() || undefined,
        expires: new Date(now + Number(days.value) * DAY_MS),
      },
    }),
    done: (answer) => showSecret(domains.apply(answer.body), reload),
  });
}

/** @param {string} directory is empty if the user chooses it. @param {() => void} reload */
function create(directory, reload) {
  const name = make('input', {
    name: 'name',
    required: true,
    'data-rule': 'Use up to 64 letters, digits and the signs - _ . @, without spaces.',
  });
  const bound = make('input', {
    ...DIRECTORY_FIELD,
    placeholder: 'All directories',
    value: directory,
  });
  const role = select(
    ['read', 'read: for an application'],
    ['write', 'write: for a provider'],
    ...(directory
      ? []
      : [
          ['support', 'support: for helping customers'],
          ['admin', 'admin: for everything'],
        ]),
  );
  const days = select(['', 'Never'], ['1', 'In a day'], ['30', 'In 30 days'], ['365', 'In a year']),
    now = serverNow();
  role.value = directory ? 'write' : 'read';
  writeDialog({
    title: ['Create a token'],
    action: 'Create the token',
    content: [
      make(
        'div',
        { class: 'fields' },
        labelled('Name', name),
        labelled('Role', role),
        !directory && labelled('Directory', bound),
        labelled('Expires', days),
      ),
    ],
    call() {
      if (!name.value.trim()) return 'Enter a name.';
      if (bound.value.trim() && ['support', 'admin'].includes(role.value))
        return 'This role is always for all directories. Leave “Directory” empty.';
      return {
        path: '/tokens',
        method: 'POST',
        body: {
          name: name.value.trim(),
          role: role.value,
          directory: bound.value.trim() || undefined,
          expires: days.value ? new Date(now + Number(days.value) * DAY_MS) : undefined,
        },
      };
    },
    done: (answer) => showSecret(answer.body, reload),
  });
}

/**
 * Returns the list of tokens and the buttons that create a token and a set-up link.
 * @param {import('../parts/page.js').View} view @param {string} directory is empty for all tokens.
 */
export function tokenList(view, directory) {
  const search = directory
    ? findInAll(
        `/tokens?directory=${directory}`,
        (token) => token.name,
        (token) => token.directory === directory,
      )
    : findInOverview('/tokens');
  /** A row is made again only when its item changes, so the item says whether it has expired. @type {typeof search} */
  async function find(...page) {
    const found = await search(...page);
    return {
      ...found,
      items: found.items.map((token) => ({ ...token, isExpired: hasExpired(token, serverNow()) })),
    };
  }
  /** @param {string} verb @param {typeof rotate} action @param {Token} token */
  const act = (verb, action, token) => tokenButton(verb, token, () => action(token, tokens.reload));
  // On a directory's page, the search in the URL is that of the refusals.
  const tokens = list(directory ? { ...view, query: new URLSearchParams() } : view, {
    name: 'Tokens',
    one: 'token',
    search: directory ? undefined : 'Any part of a name or directory',
    find,
    empty: ['There are no tokens yet.'],
    everyMs: 5000,
    columns: [
      {
        title: 'Name',
        cell: (token) =>
          make(
            'div',
            { class: 'two' },
            make(
              'div',
              null,
              token.name,
              token.isExpired
                ? badge('expired', 'bad')
                : token.role !== 'setup' &&
                    token.name !== OWN_TOKEN &&
                    expiresSoon(token, serverNow()) &&
                    badge('expires soon', 'warn'),
            ),
            make(
              'small',
              null,
              token.name === OWN_TOKEN
                ? 'used by a console where nobody has signed in'
                : `${token.role === 'setup' ? 'set-up link' : token.role} in ${token.directory ?? 'all directories'}${token.may_map ? ', may give roles and go live' : ''}`,
            ),
          ),
      },
      { title: 'Created', cell: (token) => when(token.created), kind: 'number wider' },
      {
        title: 'Last used',
        cell: (token) => about(token.last_used) || 'never',
        kind: 'number wide',
      },
      { title: 'Expires', cell: (token) => when(token.expires) || 'never', kind: 'number wide' },
      { title: 'ID', cell: (token) => `${token.id}`, kind: 'number' },
      {
        title: 'Actions',
        kind: 'buttons',
        cell: (token) =>
          (isAdmin() || token.role === 'setup') &&
          make(
            'div',
            null,
            token.name !== OWN_TOKEN && act('Rotate', rotate, token),
            ' ',
            act('Revoke', revoke, token),
          ),
      },
    ],
  });
  return {
    ...tokens,
    add:
      isAdmin() &&
      button('Create token', () => create(directory, tokens.reload), {
        class: !directory && 'primary',
      }),
    addLink: button('Create set-up link', () => createLink(directory, tokens.reload), {
      class: 'primary',
    }),
  };
}

/** @param {import('../parts/page.js').View} view */
export function tokensPage(view) {
  const { element, add } = tokenList(view, '');
  fill(
    view.root,
    heading('Tokens', ['Tokens that are kept in a file on the hosts are not listed.'], add),
    element,
  );
}
