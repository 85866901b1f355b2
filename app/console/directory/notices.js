// A notice for each warning of a directory, and one for the people whose changes failed. The console and the set-up page share this.

import { accountPages } from './accounts.js';
import { affectedInWords, settleButton } from './affected.js';
import { askTitles, titleOf } from './roles/catalogue.js';
import { arrivedOf, UNKNOWN } from './connection.js';
import { make, update } from '../parts/page.js';
import { emphasised, isFile, PROVIDERS } from './providers.js';
import { showRanked } from '../parts/ranked.js';
import { checksSignIns, kindOf, rankOf, remedyOf, warningsOf, warns } from './warnings.js';

/**
 * @typedef {import('./providers.js').Provider} Provider
 * @typedef {import('./warnings.js').Warning} Warning
 * @typedef {import('./connection.js').Facts} Facts
 * @typedef {import('./affected.js').Host & {actions?: (warning: Warning) => import('../parts/page.js').Child[]}} Host
 */

/** Returns the provider's steps, or those of all if it is not known. @param {Record<string, string>} steps @param {Provider} [provider] */
export function stepsFor(steps, provider) {
  const paragraph = ({ id = 'scim', name = '' } = {}) =>
    make(
      'p',
      null,
      `In ${id === 'scim' ? 'your provider' : name}, `,
      ...emphasised(steps[id] ?? steps.scim),
    );
  return [
    paragraph(provider),
    !provider &&
      make(
        'details',
        null,
        make('summary', null, 'The steps in each provider'),
        ...PROVIDERS.filter(({ id }) => id !== 'scim' && steps[id]).map(paragraph),
      ),
  ];
}

/** @param {import('./warnings.js').Remedy} remedy @param {Provider} [provider] */
export function remedyFor({ steps, advice, forSource, forFile }, provider) {
  if (isFile(provider) && forFile) return [make('p', null, forFile)];
  if (provider?.isSource) return [make('p', null, forSource ?? advice)];
  return [...(steps ? stepsFor(steps, provider) : []), make('p', null, advice)];
}

/** @param {string} title @param {...HTMLElement} children */
const card = (title, ...children) =>
  make(
    'section',
    { class: 'card warning', 'aria-label': title },
    make('h2', { tabindex: -1 }, title),
    ...children,
  );

/** Returns the notice of one kind of warning. @param {Host} host @param {string} kind */
function notice(host, kind) {
  const { title, what, review } = kindOf(kind),
    label = 'Active people not provisioned since';
  const cause = make('p', { class: 'marked' }),
    affected = make('div'),
    how = make('div'),
    people = make('div'),
    actions = make('div', { class: 'actions' });
  const element = card(
    title,
    cause,
    affected,
    make('h3', null, host.isForCustomer ? 'What to do' : 'What the set-up page tells the customer'),
    how,
    people,
    actions,
  );
  if (review)
    people.append(
      make('h3', null, label),
      host.mayList
        ? accountPages(host, { query: review, label, file: 'to-review' }, () =>
            element.hidden || people.hidden ? 0 : undefined,
          ).element
        : make('p', null, 'Ask support for this list.'),
    );
  /** @type {Promise<import('./roles/mappings.js').Role[]> | undefined} */
  let catalogue;
  return {
    element,
    /** @param {Warning} warning @param {Facts} facts @param {Provider} [provider] */
    async show(warning, { info, connection = UNKNOWN }, provider) {
      people.hidden = Boolean(provider?.isSource);
      if (kind === 'refused')
        update(affected, [connection.people, connection.people_total], () =>
          affectedInWords(host, connection),
        );
      update(how, [provider?.id, warning.reason, checksSignIns(info)], () =>
        remedyFor(remedyOf(warning, info), provider),
      );
      update(
        actions,
        [warning.since, warning.cause, info.was_live, checksSignIns(info)],
        () => host.actions?.(warning) ?? [],
      );
      const roles =
        warning.roles && host.mayList
          ? await (catalogue ??= askTitles(host.directory, warning.roles))
          : [];
      update(cause, [warning, provider?.id], () =>
        what(warning, (role) => titleOf(roles, role), isFile(provider)),
      );
    },
  };
}

/** Returns the notice that names the affected people while no warning does. @param {Host} host */
function affectedNotice(host) {
  const content = make('div'),
    actions = make('div', { class: 'actions' }),
    element = card('Check these people', content, actions);
  return {
    element,
    /** @param {Facts} facts */
    show({ info, connection = UNKNOWN }) {
      element.hidden = connection.people_total === 0 || warns(info, 'refused');
      update(content, [connection.people, connection.people_total], () => [
        ...affectedInWords(host, connection),
        make(
          'p',
          null,
          `${host.isForCustomer ? 'Send these people again from your provider' : 'The customer should send these people again from the provider'}, ` +
            'for example by retrying its failed tasks. Each name goes when a change for that person arrives.',
        ),
      ]);
      update(actions, element.hidden, () => [settleButton(host, info)]);
    },
  };
}

/**
 * The customer's status already tells of an expired token and of a failed first run, and nobody can be provisioned
 * before the provider is connected.
 * @param {string} kind @param {Facts} facts
 */
const isNeedlessForCustomer = (kind, { info, connection = UNKNOWN, source }) =>
  (kind === 'token' && connection.causes.includes('token_expired')) ||
  (kind === 'source' && Boolean(source?.error) && arrivedOf(info) === 0) ||
  (kind === 'unclaimed' && !info.last_request);

/**
 * Returns a function that shows the most important notice in `parent`, and folds the others. Its third argument is the
 * kind of warning that the status explains in full, and which therefore needs no notice.
 * @param {HTMLElement} parent @param {Host} host
 */
export function noticesIn(parent, host) {
  /** @type {Map<string, ReturnType<notice>>} */
  const notices = new Map();
  const affected = affectedNotice(host);
  return (
    /** @type {Facts} */ facts,
    /** @type {Provider | undefined} */ provider,
    explained = '',
  ) => {
    const warnings = warningsOf(facts.info).filter(
      ({ kind }) =>
        kind !== explained && !(host.isForCustomer && isNeedlessForCustomer(kind, facts)),
    );
    for (const warning of warnings) {
      if (!notices.has(warning.kind)) notices.set(warning.kind, notice(host, warning.kind));
      notices.get(warning.kind)?.show(warning, facts, provider);
    }
    notices.forEach(({ element }, kind) => {
      element.hidden = !warnings.some((warning) => warning.kind === kind);
    });
    affected.show(facts);
    showRanked(
      parent,
      [
        { rank: rankOf('refused'), element: affected.element },
        ...[...notices].map(([kind, { element }]) => ({ rank: rankOf(kind), element })),
      ],
      explained ? rankOf(explained) : Infinity,
    );
  };
}
