// The set-up page's check of one person: whether the person has arrived, with which roles, and what keeps the person out.
// The application may decline an active user or keep a deactivated one, so the page never says who can sign in.

import { lossOf } from '../directory/affected.js';
import { ask } from '../parts/api.js';
import { titleOf } from '../directory/roles/catalogue.js';
import { labelled } from '../parts/dialog.js';
import { inPlainWords } from '../directory/failures.js';
import { asksForSignIn, lacksEvidence } from '../directory/keys.js';
import { ownsOf } from '../directory/logins.js';
import { askChoices, givesRoles } from '../directory/roles/mappings.js';
import { count, facts, fill, make, named } from '../parts/page.js';
import { isManager, shortened } from '../directory/profiles/profiles.js';
import { isFile, senderOf } from '../directory/providers.js';
import { rolesOf, sourcesOf } from '../directory/roles/review.js';
import { isFound, MANAGER_BY } from '../directory/profiles/survey.js';
import { namesOnlySome, reportedPerson } from '../directory/waiting.js';
import { RANK, ranked } from '../parts/ranked.js';

/**
 * @typedef {import('../directory/roles/mappings.js').Choices} Choices
 * @typedef {import('../people/access.js').Access} Access
 * @typedef {import('./progress.js').Progress} Progress
 * @typedef {import('../directory/profiles/profiles.js').Profile} Profile
 */

const GROUPS_SHOWN = 10;

/** @param {number} status @param {Progress} progress */
const notFoundInWords = (status, { provider }) =>
  ({
    404:
      'Nobody with this user name or email has arrived. Check the spelling, and that the person is ' +
      `${isFile(provider) ? 'active' : 'assigned'} in ${senderOf(provider)}. An owner or guest whom only the application knows is not listed here.`,
    409: `Several accounts have this email. Enter the user name from ${senderOf(provider)}.`,
  })[status];

/** Returns a line for each role, with what gives it. @param {Access} access @param {Choices} choices */
function rolesInWords(access, choices) {
  if (!access.roles && !givesRoles(choices)) return '';
  if (!access.roles && access.more_groups)
    return 'unknown, because the person is in too many groups';
  return (
    rolesOf(access, choices.defaultRole)
      .map((role) => {
        const sources = sourcesOf(access, role).map((text) => `\u2068${text}\u2069`),
          more = sources.length - GROUPS_SHOWN;
        return (
          `${titleOf(choices.roles, role)}: ${sources.slice(0, GROUPS_SHOWN).join(', ')}` +
          (more > 0 ? ` and ${count(more)} more` : '')
        );
      })
      .join('\n') || 'none'
  );
}

/** Returns what is known of an active user. @param {any} info @param {boolean} hasArrived */
function arrivalOf(info, hasArrived) {
  const state = hasArrived ? 'has arrived' : 'has an account';
  if (lacksEvidence(info))
    return `${state}, but ${asksForSignIn(info) ? 'no sign-in has shown that the external IDs are right' : 'the external IDs look wrong'}.`;
  return `${state}.`;
}

/** @param {Progress['report']} report */
const mayKeepAccess = (report) =>
  Boolean(
    report?.connected === false ||
    report?.remaining ||
    report?.unconfirmed_since ||
    report?.unmanaged,
  );

/** @param {import('../directory/profiles/profiles.js').Declared} attribute @param {any} info @param {Profile} [profile] is missing after a failure. */
function valueInWords(attribute, info, profile) {
  if (!profile) return 'cannot be read at the moment';
  const { manager, attributes } = profile;
  if (!manager || !isManager(attribute)) return attributes[attribute.name] || 'not received';
  if (info.manager_by_reset) return 'none, until you choose how to find managers';
  if (!isFound(manager, info.match))
    return `none, because “\u2068${shortened(manager.sent)}\u2069” is not the ${MANAGER_BY[info.manager_by]} of exactly one other provisioned person`;
  return `\u2068${manager.name || manager.userName}\u2069${manager.email ? ` (\u2068${manager.email}\u2069)` : ''}`;
}

/** Returns what keeps a person out, or keeps a leaver in. @param {Access} access @param {boolean} enters @param {Progress} progress */
function obstaclesOf({ user, allowed }, enters, { connection, domains, report }) {
  const amber = (/** @type {string} */ text) => make('p', { class: 'marked' }, text);
  const reported = reportedPerson(report, { id: user.id, active: allowed }, true),
    loss = lossOf(connection, user.id);
  return ranked([
    {
      rank: RANK.harms,
      element: loss && amber(`This person ${loss} Send the person again from your provider.`),
    },
    { rank: RANK.harms, element: reported },
    {
      rank: RANK.doubts,
      element:
        !reported &&
        !allowed &&
        mayKeepAccess(report) &&
        amber(
          'This person may still have access, because the application has not confirmed that all leavers are out. Check that there.',
        ),
    },
    {
      rank: RANK.doubts,
      element:
        !reported &&
        enters &&
        domains &&
        !ownsOf(domains)(user.email) &&
        amber('This person’s email is in no verified domain, so no new login is created.'),
    },
    {
      rank: RANK.informs,
      element:
        !reported &&
        enters &&
        namesOnlySome(report) &&
        make(
          'p',
          { class: 'quiet' },
          'The application names only some of the people whom it has not let in, so this person may be waiting too.',
        ),
    },
  ]);
}

/** Says why the provider could not add somebody, if its failed request is still open. @param {string} directory @param {string} name */
async function askFailure(directory, name) {
  const { ok, body } = await ask(`/directories/${directory}/refusals`);
  /** @type {import('../directory/connection.js').Refusal | undefined} */
  const refusal = (ok ? body : []).find(
    (/** @type {any} */ { open, subject }) => open && subject?.toLowerCase() === name.toLowerCase(),
  );
  const words = refusal && inPlainWords(refusal);
  return words && `${words.what}. ${words.advice}`;
}

/** @param {Access} access @param {Choices} choices @param {Progress} progress @param {Profile} [profile] */
function verdict(access, choices, progress, profile) {
  const { hasArrived, delivery, provider, declared = [] } = progress;
  const { user, allowed, groups, more_groups } = access,
    { match, live = true } = choices.info;
  const isUnmatched = match === 'externalId' && !user.externalId,
    enters = allowed && !isUnmatched;
  const delay = delivery?.oldest_waiting ? ', but the application may not know that yet' : '';
  const verb = isFile(provider) ? 'List' : 'Assign',
    sender = senderOf(provider);
  const text = enters
    ? arrivalOf(choices.info, hasArrived)
    : !allowed
      ? `is deactivated${delay}.${isUnmatched ? ` Ask support to reactivate the account, and then ${verb.toLowerCase()} the person in ${sender}.` : ''}`
      : `has an account that ${sender} has not provisioned${live ? '' : ', and would be deactivated'}. ${verb} the person there.`;
  const names = groups
    .slice(0, GROUPS_SHOWN)
    .map(({ displayName }) => `\u2068${displayName}\u2069`)
    .join(', ');
  /** @type {[string, string][]} */
  const values = enters
    ? declared.map((attribute) => [attribute.label, valueInWords(attribute, choices.info, profile)])
    : [];
  return [
    make(
      'p',
      { class: !enters && 'marked' },
      make('b', null, named(user.name || `${user.userName}`)),
      ` ${text}`,
    ),
    ...obstaclesOf(access, enters, progress),
    facts([
      ['User name', user.userName],
      [isFile(provider) ? 'Permanent ID' : 'External ID', user.externalId],
      [
        'Groups',
        enters &&
          (groups.length > GROUPS_SHOWN
            ? `${names} and ${more_groups ? 'over ' : ''}${count(groups.length - GROUPS_SHOWN)} more`
            : names || 'none'),
      ],
      ['Roles', enters && rolesInWords(access, choices)],
      ...values,
    ]),
  ];
}

/**
 * Returns the form, its field, and a function that checks a person, by default the last one.
 * @param {import('../directory/roles/mappings.js').Host} host
 * @param {() => Progress} progress
 */
export function personCheck({ directory, explain }, progress) {
  const input = make('input', { maxlength: 256, autocapitalize: 'none', spellcheck: 'false' }),
    result = make('div', { role: 'status' });
  const askBy = (/** @type {string} */ key) =>
    ask(`/directories/${directory}/access?${key}=${encodeURIComponent(asked)}`);
  let asked = '',
    checks = 0;

  async function check(name = asked) {
    asked = name;
    const own = ++checks;
    if (!asked) return void fill(result);
    const [choices, byName] = await Promise.all([askChoices(directory), askBy('userName')]);
    // A leaver may still have the address as its user name while an active person has it as an email.
    const byEmail =
      byName.status === 404 || byName.body.allowed === false ? await askBy('email') : byName;
    const answer = byEmail.ok || !byName.ok ? byEmail : byName;
    const profiles =
      answer.ok && progress().declared?.length
        ? await ask(`/directories/${directory}/profiles?user=${answer.body.user.id}`)
        : null;
    const failure = answer.status === 404 && (await askFailure(directory, asked));
    if (own !== checks) return;
    if ('ok' in choices || !answer.ok)
      return void fill(
        result,
        make(
          'p',
          { class: 'marked' },
          'ok' in choices
            ? explain(choices)
            : failure || (notFoundInWords(answer.status, progress()) ?? explain(answer)),
        ),
      );
    const next = make(
      'div',
      null,
      ...verdict(answer.body, choices, progress(), profiles?.body.users?.[0]),
    );
    if (!next.isEqualNode(result.firstChild))
      // Otherwise a screen reader would repeat it.
      fill(result, next);
  }

  const form = make(
    'form',
    { autocomplete: 'off' },
    labelled('User name or email', input),
    make('button', null, 'Check'),
  );
  form.onsubmit = (event) => {
    event.preventDefault();
    check(input.value.trim().toWellFormed());
  };
  return { element: make('div', null, form, result), input, check };
}
