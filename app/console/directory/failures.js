// The provider's failed requests in words for a customer's administrator, and their list on the set-up page.

import { settleButton } from './affected.js';
import { UNKNOWN } from './connection.js';
import { badge, button, count, counted, make, setText, update, when } from '../parts/page.js';

/**
 * @typedef {import('./connection.js').Connection} Connection
 * @typedef {import('./connection.js').Refusal} Refusal
 * @typedef {{what: string, advice: string, isTechnical?: boolean}} Words `isTechnical` is true if the refusal's own detail tells more.
 * @typedef {{subject: string, failed: string, token: string, isGroup: boolean}} Parts are the pieces of a sentence about one request.
 */

const SHOWN_FIRST = 4;
/** These causes keep every request out. */
const BLOCKS = ['revoked_token', 'expired_token', 'wrong_client', 'bad_grant', 'wrong_url'];
const NEW_TOKEN =
  'Nothing that is sent with it arrives. Save a valid token in your provider, and retry what has failed.';
const RETRY = 'If your provider does not try again by itself, retry its failed tasks.';
const UNIQUE_ID =
  'Each person needs an external ID that is unique and never changes. Compare your provider’s attribute mapping with the steps. ' +
  'If you have changed that mapping or your provider, choose “Start again”, or ask support.';
const TWO_GROUPS =
  'Your provider may be confusing two groups of the same name. Rename one of them, or take the roles from the old one. ' +
  'Then dismiss the notice about this group, or ask support to, and push the group again.';

/** The words for each `cause`, and for each `clue`. @type {Record<string, ((parts: Parts) => Words) | undefined>} */
const WORDS = {
  userName: ({ failed }) => ({
    what: `${failed}: the name is taken, so a removal may have been lost`,
    advice:
      'An active person here has this user name with another external ID. If that person has left, the removal never arrived, ' +
      'and the person still has access. Ask support to delete that user, and then retry. If both people should have access, ' +
      'rename one of them in your provider. If they are one person, check which attribute your provider sends as the external ID.',
  }),
  externalId: ({ failed }) => ({
    what: `${failed}: an active person has this external ID under another user name`,
    advice:
      'Your provider sent a change as a new person, and may have stopped its sync, so that removals do not arrive. Check its log, ' +
      'undo the change of name there, and sync again. If these are two people, check which attribute it sends as the external ID.',
  }),

  revoked_token: ({ token }) => ({ what: `The token ${token} was revoked`, advice: NEW_TOKEN }),
  expired_token: ({ token }) => ({ what: `The token ${token} has expired`, advice: NEW_TOKEN }),
  wrong_client: ({ token }) => ({
    what: `The secret of the token ${token} came with a wrong client ID`,
    advice:
      'Each token has its own client ID, which is listed under “Tokens”. Enter it in your provider.',
  }),
  bad_grant: ({ token }) => ({
    what: `Signing in with the token ${token} failed`,
    advice: 'Compare the OAuth settings in your provider with the steps.',
    isTechnical: true,
  }),
  wrong_url: () => ({
    what: 'A request went to a wrong URL',
    advice: 'Copy the URL from the steps again, and enter it unchanged.',
  }),
  large_file: () => ({
    what: 'A file was too large',
    advice: 'Leave out the columns that are not used, and send the file again.',
  }),
  forbidden: ({ token }) => ({
    what: `The token ${token} may not do this`,
    advice: 'Create a new token, and enter it in your provider.',
  }),

  not_found: ({ failed }) => ({
    what: `${failed}: it does not exist here`,
    advice: 'It may have been deleted. If it should exist, provision it again.',
  }),
  name_taken: ({ failed, isGroup }) => ({
    what: `${failed}: the name is taken`,
    advice: isGroup
      ? 'Another group has this name. Rename one of the two in your provider.'
      : 'Another user has this user name, perhaps a deactivated one. Rename one of the two in your provider, and retry.',
  }),
  name_reserved: ({ failed }) => ({
    what: `${failed}: the name is reserved`,
    advice: 'Choose another user name in your provider.',
  }),
  missing_name: ({ failed, isGroup }) => ({
    what: `${failed}: the ${isGroup ? 'name' : 'user name'} is missing`,
    advice: `In your provider’s attribute mapping, check that ${isGroup ? 'displayName' : 'userName'} gets a value. Then retry.`,
  }),
  missing_external_id: ({ failed }) => ({
    what: `${failed}: the external ID is missing`,
    advice:
      'In your provider’s attribute mapping, map an ID that never changes to externalId. In Entra ID, that is objectId. Then retry.',
  }),
  external_id_taken: ({ failed }) => ({
    what: `${failed}: the external ID is taken`,
    advice: UNIQUE_ID,
  }),
  external_id_changed: ({ failed }) => ({
    what: `${failed}: the external ID has changed`,
    advice: UNIQUE_ID,
  }),
  inactive_account: ({ failed }) => ({
    what: `${failed}: an older account is deactivated`,
    advice:
      'If it is the same person, ask support to reactivate the account, and provision the person again. If not, ask support to delete it, and assign the person anew.',
  }),
  other_provider: ({ failed }) => ({
    what: `${failed}: it belongs to another provider`,
    advice:
      'Each provider needs a connection of its own. Ask support for one, also if you are changing provider.',
  }),
  group_replaced: ({ failed }) => ({
    what: `${failed}: it gives roles, so it keeps its external ID`,
    advice: TWO_GROUPS,
  }),
  group_held: ({ failed }) => ({
    what: `${failed}: no members can be added for now`,
    advice: TWO_GROUPS,
  }),
  bad_value: ({ failed }) => ({
    what: `${failed}: an attribute is mapped wrongly`,
    advice: 'Correct the attribute mapping in your provider, and retry.',
    isTechnical: true,
  }),
  too_large: ({ failed }) => ({
    what: `${failed}: it is too large`,
    advice: 'Map fewer or shorter attributes, and leave out photos.',
  }),
  over_quota: ({ failed }) => ({
    what: `${failed}: there is no room for more`,
    advice: 'Remove users that you no longer need, or ask support for more room.',
  }),
  frozen: ({ failed }) => ({
    what: `${failed}: changes were paused for maintenance`,
    advice: RETRY,
  }),
  busy: ({ failed }) => ({ what: `${failed}: the service was busy`, advice: RETRY }),

  ignored_groups: ({ subject }) => ({
    what: `${subject} was not added to its groups`,
    advice:
      'Groups that are sent with a user are ignored. Have your provider send each group with its members.',
  }),
  kept_external_id: ({ subject }) => ({
    what: `${subject} stayed active when your provider removed its external ID`,
    advice:
      'Have your provider deactivate or delete the people whom it gives up; in Rauthy, set ' +
      'sync_delete_users. If this person has left, ask support to deactivate the account.',
  }),
  skipped_members: ({ subject }) => ({
    what: `${subject} arrived before some of its members`,
    advice:
      'Those members were left out. If they need the group, assign them to the application, and push the group again.',
  }),
};

/** @type {Record<string, string | undefined>} */
const VERBS = { POST: 'added', PUT: 'changed', PATCH: 'changed', DELETE: 'removed' };

/** @param {string} text */
export const quoted = (text) => `“\u2068${text}\u2069”`;

/** @param {Refusal} refusal @returns {Parts} */
function partsOf({ method, path, token, subject: name }) {
  const kind = /\/(users|groups)(\/|$)/i.exec(path)?.[1].toLowerCase(),
    isGroup = kind === 'groups';
  const subject = name
    ? `${isGroup ? 'The group ' : ''}${quoted(name)}`
    : `A ${isGroup ? 'group' : 'user'}`;
  const verb = kind && !path.endsWith('.search') && VERBS[method];
  return {
    subject,
    isGroup,
    token: `“${token}”`,
    failed: verb ? `${subject} could not be ${verb}` : 'A request could not be answered',
  };
}

/** Says what failed, for whom, and what to do. @param {Refusal} refusal @returns {Words} */
export function inPlainWords(refusal) {
  const parts = partsOf(refusal),
    { status } = refusal;
  return (
    WORDS[refusal.clue ?? refusal.cause ?? '']?.(parts) ?? {
      what: status < 300 ? `${parts.subject} was accepted only in part` : parts.failed,
      advice: 'If this goes on, ask support.',
      isTechnical: status < 500,
    }
  );
}

/** A request that was accepted in part is listed too, but is never open. @param {Refusal} refusal */
const isPartial = ({ status }) => status < 300;

/** Returns a badge that tells an open failure from the others. @param {Refusal} refusal */
export const standingOf = (refusal) =>
  refusal.open
    ? badge('needs attention', 'bad')
    : badge(isPartial(refusal) ? 'accepted in part' : 'solved or outdated');

/** Requests that differ only in what the customer does not see are one failure. @param {Refusal[]} refusals */
function merged(refusals) {
  /** @type {Map<string, Refusal>} */
  const byWords = new Map();
  for (const refusal of refusals) {
    const { what, isTechnical } = inPlainWords(refusal),
      key = JSON.stringify([what, isTechnical && refusal.detail, refusal.subject, refusal.open]);
    const newer = byWords.get(key);
    byWords.set(key, newer ? { ...newer, count: newer.count + refusal.count } : refusal);
  }
  // A clue may be the only trace of a leaver who still has access, so later failures must not push it out of sight.
  return [...byWords.values()].toSorted(
    (a, b) => Number(Boolean(b.clue)) - Number(Boolean(a.clue)),
  );
}

/** Returns true if the request was kept out, but the provider gets through again. @param {Refusal} refusal @param {Connection} connection */
const isAftermath = ({ cause = '' }, { state, block }) =>
  BLOCKS.includes(cause) && !block && state !== 'blocked';

/** A failure that is over needs no advice. @param {Refusal} refusal @param {Connection} connection */
function adviceFor(refusal, connection) {
  if (refusal.open && isAftermath(refusal, connection))
    return 'Your provider has connected since, but has not made up for this request. Retry its failed tasks.';
  return (refusal.open || refusal.clue || isPartial(refusal)) && inPlainWords(refusal).advice;
}

/** @param {Refusal} refusal @param {Connection} connection */
function failureItem(refusal, connection) {
  const { what, isTechnical } = inPlainWords(refusal),
    { subject } = refusal,
    advice = adviceFor(refusal, connection);
  return make(
    'li',
    null,
    make('b', null, what),
    !refusal.open && standingOf(refusal),
    isTechnical && make('p', null, `Reason: ${refusal.detail.replaceAll('`', '')}.`),
    advice && make('p', null, advice),
    make(
      'small',
      null,
      when(refusal.time),
      refusal.count > 1 && `, ${count(refusal.count)} times`,
      subject && !what.includes(quoted(subject)) && ` · about ${quoted(subject)}`,
    ),
  );
}

/** Returns a fold with a list of failures, and a function that fills it. @param {string} id */
function failureFold(id) {
  const title = make('summary'),
    list = make('ul', { class: 'plain' }),
    actions = make('span');
  const more = button(
    '',
    () => {
      showsAll = !showsAll;
      shorten();
    },
    { class: 'small' },
  );
  const element = make(
    'details',
    { id, class: 'card failures', hidden: true },
    title,
    list,
    make('div', { class: 'actions' }, more, actions),
  );
  let showsAll = false;
  function shorten() {
    list
      .querySelectorAll('li')
      .forEach((item, i) => item.toggleAttribute('hidden', !showsAll && i >= SHOWN_FIRST));
    more.hidden = list.children.length <= SHOWN_FIRST;
    setText(more, showsAll ? 'Show fewer' : `Show all ${list.children.length}`);
  }
  /** @param {string} text @param {Refusal[]} refusals @param {Connection} connection */
  function show(text, refusals, connection) {
    element.hidden = refusals.length === 0;
    setText(title, text);
    update(list, [refusals, connection.state, connection.block], () =>
      refusals.map((refusal) => failureItem(refusal, connection)),
    );
    shorten();
  }
  return { element, actions, show };
}

/**
 * Returns a function that shows the failed requests in `parent`: those that need attention, and the others in a fold of their own.
 * @param {HTMLElement} parent @param {import('./affected.js').Host} host
 */
export function failuresIn(parent, host) {
  const current = failureFold('open-failures'),
    earlier = failureFold('earlier-failures');
  let unfolds = false;
  parent.append(current.element, earlier.element);
  return (
    /** @type {import('./connection.js').Facts} */ {
      info,
      connection = UNKNOWN,
      refusals = [],
      source,
    },
  ) => {
    // A source reports the failures of its runs itself.
    const all = merged(refusals.filter(({ open }) => open || !source)),
      open = all.filter((it) => it.open);
    parent.hidden = all.length === 0;
    current.show(
      `${counted(open.length, 'failed request needs', 'failed requests need')} attention`,
      open,
      connection,
    );
    earlier.show(
      'Earlier failed requests',
      all.filter((it) => !it.open),
      connection,
    );
    // The status says what keeps the provider out, and a notice names the people. The list is then only their detail.
    const isMainNews =
      !connection.block &&
      open.some((it) => connection.people_total === 0 || !isAftermath(it, connection));
    if (isMainNews !== unfolds) current.element.open = unfolds = isMainNews;
    const dismisses = isMainNews && connection.people_total === 0;
    update(current.actions, [dismisses, info.warnings.length], () => [
      dismisses && settleButton(host, info),
    ]);
  };
}
