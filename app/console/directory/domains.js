// A directory's email domains: adding, checking and deleting them. The console and the set-up page share this.

import { ask, askAll, askPages } from '../parts/api.js';
import { labelled, writeDialog } from '../parts/dialog.js';
import { claimOf, isFreeMail, isWorthSuggesting, normalise } from '../parts/hostnames.js';
import { badge, button, copyable, make, setText, toast, update } from '../parts/page.js';

/**
 * @typedef {{name: string, unicode_name?: string, verified: boolean, dns: string, checking: boolean, record_name: string,
 *   record_value: string}} Domain
 * @typedef {import('../parts/page.js').Child} Child
 * @typedef {object} Options
 * @property {boolean} mayChange
 * @property {() => Promise<unknown>} reload reads the domains, and shows them.
 * @property {() => Child[]} ifTaken says what to do if another directory holds the domain.
 * @property {(domain: Domain) => Child} [action] returns one more button.
 * @typedef {import('./roles/mappings.js').Host & Options} Host
 */

const DOMAINS_MAX = 100,
  SUGGESTIONS_SHOWN = 8;
/** Suggestions come from the first people, so that a large directory costs no more than a small one. */
const SAMPLE_PAGE = 500,
  SAMPLE_PAGES = 4,
  SAMPLE_REST_MS = 5000;

/** The finding and the advice for each value of `dns`, while the domain is not verified. @type {Record<string, [string, string]>} */
const OUTCOMES = {
  unchecked: [
    'Not checked yet.',
    'Add this TXT record at the domain’s DNS host, which is often where the domain was bought. Then choose Check.',
  ],
  missing: [
    'The record was not found.',
    'A new record can take minutes or hours to appear. ' +
      'Make sure that its type is TXT, and that the domain is not in its name twice.',
  ],
  other_value: [
    'A TXT record was found, but it has another value.',
    'Copy the value again, without quotes or spaces. ' +
      'Other TXT records with this name can stay.',
  ],
  alias: [
    'This name is an alias (CNAME), which does not count.',
    'Replace that CNAME with the TXT record. ' +
      'If the CNAME is a wildcard (*), keep it, and just add the TXT record.',
  ],
  failed: [
    'The DNS lookup failed.',
    'The record may be right. If this lasts, ask the DNS host whether the domain’s name servers and DNSSEC work. ' +
      'If they do, tell the application’s support.',
  ],
  taken: ['The record is right, but another organisation has already verified this domain.', ''],
  found: [
    'The verification was withdrawn.',
    'If the record is still there, Check verifies the domain again.',
  ],
};
/** After these outcomes, only a request causes another lookup. */
const FINAL = ['taken', 'found'];

/** @param {string} directory @param {string} [name] */
export const domainsPath = (directory, name) =>
  `/directories/${directory}/domains${name ? `/${name}` : ''}`;

/** @param {string} directory */
export const askDomains = (directory) => askAll(domainsPath(directory));

/** Returns the domains of active people, the most frequent first, or null after a failure. @param {string} directory */
async function askSuggestions(directory) {
  /** @type {Map<string, number>} */
  const totals = new Map();
  let pages = 0;
  const { ok } = await askPages(
    `/directories/${directory}/access-list?limit=${SAMPLE_PAGE}`,
    ({ users }) => {
      for (const { user } of users) {
        const name = claimOf(user.email);
        totals.set(name, (totals.get(name) ?? 0) + 1);
      }
      return ++pages < SAMPLE_PAGES;
    },
  );
  return ok
    ? [...totals]
        .sort((a, b) => b[1] - a[1])
        .map(([name]) => name)
        .filter(isWorthSuggesting)
    : null;
}

/** @param {Host} host @param {Domain} domain @returns {Child[]} */
function outcomeInWords(host, { verified, checking, dns }) {
  if (verified)
    return [
      'People with an email in this domain can get a login.',
      dns === 'found' && ' The TXT record is no longer needed.',
    ];
  if (checking) return ['Checking …'];
  const [finding, advice] = OUTCOMES[dns] ?? OUTCOMES.failed;
  return [make('b', null, finding), ` ${advice}`, ...(dns === 'taken' ? host.ifTaken() : [])];
}

/** @param {Domain} domain */
function recordInWords({ name, record_name: recordName, record_value: value }) {
  const [label] = recordName.split('.'),
    [subdomain, ...parent] = name.split('.');
  return [
    isFreeMail(name) &&
      make(
        'p',
        { class: 'marked' },
        'This domain belongs to a free mail service, so only that service can add the record.',
      ),
    subdomain === 'www' &&
      make(
        'p',
        { class: 'marked' },
        `This covers only emails that end in @${name}. You probably want ${parent.join('.')}.`,
      ),
    make(
      'div',
      { class: 'value' },
      make('span', null, 'Name of the TXT record'),
      copyable(recordName, `the record name for ${name}`),
    ),
    make(
      'p',
      { class: 'quiet' },
      'Many DNS hosts append the domain to the name. If yours does, enter only ',
      make('b', null, label),
      '.',
      parent.length > 1 && ' If it appends only a parent domain, leave out just that part.',
    ),
    make(
      'div',
      { class: 'value' },
      make('span', null, 'Value'),
      copyable(value, `the record value for ${name}`),
    ),
  ];
}

/** @param {Host} host @param {Domain} domain */
function remove(host, { name, verified }) {
  writeDialog({
    title: [`Delete ${name}?`],
    action: 'Delete the domain',
    danger: true,
    explainPlainly: host.isForCustomer ? host.explain : undefined,
    content: [
      make(
        'p',
        null,
        verified &&
          'New logins in this domain stop, usually within minutes. Existing logins stay. ',
        'If you add the domain again, its record needs a new value.',
      ),
    ],
    call: () => ({ path: domainsPath(host.directory, name), method: 'DELETE' }),
    done() {
      toast(`Deleted ${name}.`);
      host.reload();
    },
  });
}

/** Its parts change separately, so that the focus and a selected value survive a check. @param {Host} host @param {string} name */
function domainItem(host, name) {
  const title = make('h3', { tabindex: -1 }),
    outcome = make('p', { role: 'status' }),
    record = make('div');
  const actions = make('span', { class: 'actions' }),
    note = make('p', { class: 'quiet' });
  const element = make(
    'li',
    null,
    make('div', { class: 'pager' }, title, actions),
    outcome,
    record,
    note,
  );
  let isAsking = false,
    askedAt = '';

  async function check() {
    if (isAsking) return;
    isAsking = true;
    const answer = await ask(domainsPath(host.directory, name), {
      method: 'PATCH',
      body: { checking: true },
    });
    isAsking = false;
    if (!answer.ok) return toast(host.explain(answer));
    askedAt = new Date().toLocaleTimeString('en-GB');
    show(answer.body);
    await host.reload();
  }

  /** @param {Domain} domain */
  function show(domain) {
    const { verified, checking, dns } = domain,
      hadFocus = element.contains(document.activeElement);
    update(title, verified, () => [
      name,
      ' ',
      verified ? badge('verified', 'good') : badge('not verified', 'waiting'),
    ]);
    // A check often has the same outcome as the last one, so its time shows that it has happened.
    update(outcome, [verified, checking, dns, askedAt], () => [
      ...outcomeInWords(host, domain),
      askedAt && !verified && !checking && ` You last checked at ${askedAt}.`,
    ]);
    outcome.classList.toggle('marked', !verified && !checking && dns !== 'unchecked');
    update(record, [verified, domain.record_value], () => (verified ? [] : recordInWords(domain)));
    setText(
      note,
      verified || FINAL.includes(dns)
        ? ''
        : `${dns === 'unchecked' ? 'After Check, you' : 'You'} can leave this page: the check is repeated every five minutes.`,
    );
    update(actions, verified, () =>
      !host.mayChange
        ? []
        : [
            !verified &&
              button('Check', check, {
                class: host.isForCustomer && 'primary',
                'aria-label': `Check ${name}`,
              }),
            host.action?.(domain),
            button('Delete', () => remove(host, domain), { 'aria-label': `Delete ${name}` }),
          ],
    );
    if (hadFocus && !element.contains(document.activeElement)) title.focus({ preventScroll: true });
  }
  return { element, title, show };
}

/** @param {Host} host @param {() => Domain[]} current @param {(name: string) => void} onAdded */
function claimForm(host, current, onAdded) {
  const input = make('input', {
    placeholder: 'example.com',
    inputmode: 'url',
    autocapitalize: 'none',
    spellcheck: 'false',
    maxlength: 2000,
  });
  const notice = make('div', { class: 'notice', role: 'alert' });
  const form = make(
    'form',
    { autocomplete: 'off' },
    labelled('Domain', input),
    make('button', null, 'Add domain'),
  );
  let isAdding = false;

  /** @param {import('../parts/api.js').Answer} answer @param {string} name */
  function explain(answer, name) {
    if (answer.status === 422) return `${name} cannot be added: ${answer.body.detail}.`;
    if (answer.status !== 409) return host.explain(answer);
    const isFull =
      current().length >= DOMAINS_MAX && !current().some((domain) => domain.name === name);
    return isFull
      ? `There are ${DOMAINS_MAX} domains already. Delete one first.`
      : `${name} is already in the list.`;
  }

  /** @param {string} typed */
  async function add(typed) {
    const claim = normalise(typed);
    if ('error' in claim) return setText(notice, claim.error);
    if (isAdding) return;
    isAdding = true;
    const answer = await ask(domainsPath(host.directory), { method: 'POST', body: claim });
    isAdding = false;
    setText(notice, answer.ok ? '' : explain(answer, claim.name));
    if (answer.ok && input.value === typed) input.value = '';
    if (answer.ok) onAdded(claim.name);
    await host.reload();
  }
  input.oninput = () => setText(notice, '');
  form.onsubmit = (event) => {
    event.preventDefault();
    add(input.value);
  };
  return { element: make('div', null, form, notice), input, add };
}

/** Returns the form and the list. @param {Host} host */
export function domainEditor(host) {
  /** @type {Domain[]} */
  let domains = [];
  /** @type {Map<string, ReturnType<domainItem>>} */
  const items = new Map();
  const sample = { names: /** @type {string[]} */ ([]), version: '', restUntil: 0 };
  let added = '';
  const form = claimForm(
    host,
    () => domains,
    (name) => {
      added = name;
    },
  );
  const offers = make('div', { class: 'actions' }),
    list = make('ul', { class: 'plain', 'aria-label': 'Domains' });

  function showItems() {
    const hadFocus = list.contains(document.activeElement);
    for (const [name, item] of items)
      if (!domains.some((domain) => domain.name === name)) {
        item.element.remove();
        items.delete(name);
      }
    for (const domain of domains) {
      const item = items.get(domain.name) ?? domainItem(host, domain.name);
      if (!items.has(domain.name)) list.append(item.element);
      items.set(domain.name, item);
      item.show(domain);
    }
    if (hadFocus && !list.contains(document.activeElement)) form.input.focus();
  }

  function show(newDomains = domains) {
    domains = newDomains;
    showItems();
    const names = sample.names.filter((name) => !items.has(name)).slice(0, SUGGESTIONS_SHOWN);
    update(offers, names, () => [
      names.length > 0 && make('span', { class: 'quiet' }, 'From people’s emails:'),
      ...names.map((name) =>
        button(`Add ${name}`, (event) => event.detail < 2 && form.add(name), { class: 'small' }),
      ),
    ]);
    if (items.has(added)) {
      if (!form.input.value)
        // Otherwise the next domain is being typed.
        items.get(added)?.title.focus();
      added = '';
    }
  }

  /** Reads the suggestions again if the directory has changed. @param {any} info */
  async function suggest(info) {
    const version = `${info.modified} ${info.users}`;
    if (version === sample.version || Date.now() < sample.restUntil) return;
    sample.restUntil = Infinity;
    const names = await askSuggestions(host.directory);
    Object.assign(sample, { restUntil: Date.now() + SAMPLE_REST_MS }, names && { names, version });
    show();
  }
  return {
    element: make('div', { class: 'domains' }, host.mayChange && form.element, offers, list),
    show,
    suggest,
  };
}
