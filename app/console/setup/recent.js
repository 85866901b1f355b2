// The set-up page's lists of recent leavers and changes, in which an administrator confirms an offboarding.

import { ask, askPages } from '../parts/api.js';
import { titleOf } from '../directory/roles/catalogue.js';
import { keepLoaded } from '../parts/feed.js';
import { badge, button, make, named, setText, update, when } from '../parts/page.js';

/**
 * @typedef {import('../events/event.js').Event} Event
 * @typedef {import('../directory/roles/catalogue.js').Role} Role
 */

const SHOWN_FIRST = 5,
  ROLES_NAMED = 3,
  EVENTS_MAX = 50,
  PAGES_MAX = 5,
  POLL_MS = 15000;
/** @type {Record<string, string>} */
const VERBS = {
  'user.created': 'was added',
  'user.updated': 'was changed',
  'user.deactivated': 'was deactivated',
  'user.reactivated': 'was reactivated',
  'user.deleted': 'was deleted',
  'user.roles_changed': 'was left without a role',
  'group.created': 'was added',
  'group.updated': 'was changed',
  'group.deleted': 'was deleted',
  'group.member_added': 'joined',
  'group.member_removed': 'left',
};

/** A withdrawn announcement is deleted too, but nobody has left. @param {Event} event */
const isRemoval = ({ type, data }) =>
  type === 'user.deactivated' || (type === 'user.deleted' && !data.withdrawn);

/**
 * Returns the newest events of these types, or null after a failure.
 * @param {string} directory @param {string[]} types @param {(event: Event) => boolean} [isWanted]
 */
async function askEvents(directory, types, isWanted = () => true) {
  /** @type {Event[]} */
  const events = [];
  let pages = 0;
  const { ok } = await askPages(
    `/directories/${directory}/events?order=desc&limit=${EVENTS_MAX}&type=${types}`,
    (page) => {
      events.push(...page.events.filter(isWanted));
      return events.length < EVENTS_MAX && ++pages < PAGES_MAX;
    },
  );
  return ok ? events.filter(({ type }) => types.includes(type)) : null;
}

/** Returns the last event of each person who has left and has not returned. @param {string} directory */
async function askLeavers(directory) {
  const events = await askEvents(
    directory,
    ['user.deactivated', 'user.deleted', 'user.reactivated'],
    ({ data }) => !data.withdrawn,
  );
  const isLast = (/** @type {Event} */ event) =>
    event === events?.find(({ data }) => data.user?.id === event.data.user?.id);
  return events && events.filter((event) => isLast(event) && isRemoval(event));
}

/** @param {Event} event @param {Role[]} catalogue */
function verbOf({ type, data: { roles, previous_roles, withdrawn } }, catalogue) {
  if (withdrawn) return 'was taken off the list of accounts to deactivate';
  if (type !== 'user.roles_changed' || !roles?.length) return VERBS[type];
  const verb = roles.every((role) => previous_roles?.includes(role))
    ? 'was left with'
    : 'was given';
  const titles = roles
    .slice(0, ROLES_NAMED)
    .map((role) => `“\u2068${titleOf(catalogue, role)}\u2069”`);
  const more = roles.length - titles.length;
  return `${verb} the role${roles.length > 1 ? 's' : ''} ${titles.join(', ')}${more > 0 ? ` and ${more} more` : ''}`;
}

/** @param {Event} event @param {string | null} waitingSince @param {Role[]} catalogue */
function eventItem(event, waitingSince, catalogue) {
  const {
    timestamp,
    data: { user, member, group, withdrawn },
  } = event;
  const subject = user ?? member ?? group;
  const isNameless = withdrawn && (!user?.name || user.name === user.userName); // A withdrawal drops a name that is an email.
  const name = isNameless
    ? 'An account'
    : subject?.name || subject?.displayName || subject?.userName || 'An erased person';
  const login = !withdrawn && (user?.email || user?.userName);
  return make(
    'li',
    null,
    make(
      'div',
      null,
      !user && 'The group ',
      named(name),
      ` ${verbOf(event, catalogue)} `,
      group !== subject && named(group?.displayName ?? ''),
    ),
    make('small', null, when(timestamp), ...(login && login !== name ? [' · ', named(login)] : [])),
    waitingSince && timestamp >= waitingSince && badge('may not be in the application yet'),
  );
}

/** Adds a list to `parent`, and returns a function that fills it. @param {HTMLElement} parent @param {string} noun @param {() => Role[]} catalogue */
function eventList(parent, noun, catalogue) {
  const items = make('ul', { class: 'plain', 'aria-label': `Recent ${noun}`, tabindex: -1 });
  const note = make('p', { class: 'quiet' }, 'Reading …');
  let most = SHOWN_FIRST;
  const more = button(
    `Show more ${noun}`,
    () => {
      most = Infinity;
      shorten();
      items.focus();
    },
    { class: 'small', hidden: true },
  );
  function shorten() {
    items.querySelectorAll('li').forEach((item, i) => item.toggleAttribute('hidden', i >= most));
    more.hidden = items.children.length <= most;
  }
  parent.append(make('div', null, make('h2', null, `Recent ${noun}`), items, note, more));
  return (/** @type {Event[] | null} */ events, /** @type {string | null} */ waitingSince) => {
    const shown = events ?? [];
    update(items, [shown.map(({ id, data }) => [id, data.user]), waitingSince, catalogue()], () =>
      shown.map((event) => eventItem(event, waitingSince, catalogue())),
    );
    shorten();
    const extent =
      shown.length > 0 ? `Only the newest ${noun} are listed.` : `No recent ${noun} were found.`;
    setText(note, events ? extent : `The ${noun} cannot be listed at the moment.`);
    note.hidden = shown.length > 0 && shown.length <= SHOWN_FIRST;
  };
}

/**
 * Keeps both lists up to date while `parent` is shown. Returns a function that reads them at once if its argument is new.
 * @param {HTMLElement} parent @param {import('../directory/roles/mappings.js').Host} host @param {() => Role[]} catalogue
 * @param {(lastRemoval: number) => void} onRead gets the sequence of the newest removal in the lists, or 0.
 */
export function recentIn(parent, { directory, signal }, catalogue, onRead) {
  const showLeavers = eventList(parent, 'leavers', catalogue),
    showChanges = eventList(parent, 'changes', catalogue);
  const reload = keepLoaded(
    signal,
    async () => {
      if (parent.hidden) return;
      const [leavers, changes] = await Promise.all([
        askLeavers(directory),
        askEvents(directory, Object.keys(VERBS)),
      ]);
      // The delivery is read after the events, so that a new event is never taken for a delivered one.
      const { ok, body } = await ask(`/directories/${directory}/delivery`);
      showLeavers(ok ? leavers : null, body.oldest_waiting);
      showChanges(ok ? changes : null, body.oldest_waiting);
      const removals = [...(leavers ?? []), ...(changes ?? [])].filter(isRemoval);
      onRead(Math.max(0, ...removals.map(({ sequence }) => sequence)));
    },
    POLL_MS,
  );
  let known = '';
  return (/** @type {string} */ version) => {
    if (version !== known) reload();
    known = version;
  };
}
