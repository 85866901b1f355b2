// The kinds of a directory's warnings: what happened, and what to do.

import { counted, size, when } from '../parts/page.js';
import { ENTRA_ROLES, remediesFor } from './providers.js';
import { reasonOf } from './reports.js';

/**
 * @typedef {{kind: string, since: string} & Record<string, any>} Warning
 * @typedef {Pick<Kind, 'steps' | 'advice' | 'forSource' | 'forFile'>} Remedy
 * @typedef {object} Kind
 * @property {string} mark names the warning in lists and in the history.
 * @property {string} state continues "Connected, but".
 * @property {string} title
 * @property {(warning: Warning, titleOf: (role: string) => string, isFile: boolean) => import('../parts/page.js').Child[]} what
 * @property {Record<string, string>} [steps] are for each provider, with its own words between asterisks.
 * @property {string} [advice] is for the customer, and follows the steps.
 * @property {string} [forSource] replaces steps, advice and review if a connector reads the provider.
 * @property {string} [forFile] replaces `forSource` if the customer sends files.
 * @property {(warning: Warning) => Remedy} [remedy] replaces those four where they depend on the cause.
 * @property {Remedy} [withoutSignIns] replaces them if the application checks no sign-ins.
 * @property {string} [review] is the query of /users that selects the people to review.
 * @property {(warning: Warning) => [text: string, page: string, query: Record<string, string>][]} [links] lead to pages of the console.
 * @property {string} [dismissal] is what to know before dismissing. A warning without it ends only with its cause.
 * @property {boolean} [linksMayDismiss] is true if a set-up link with `may_map` may dismiss it.
 */

export const REMOVALS = 'user.deactivated,user.deleted';

const ASSIGN = remediesFor('assign');

const SELECT =
  'Check that these people are active in your provider, and within the selected groups, or the connector’s base and filters. ';

/** How each provider sends everybody after the keys were released. */
export const RESEND = remediesFor('resend');

/** @type {Record<string, string | undefined>} */
const SOURCE_CAUSES = {
  held: 'removals have waited for approval',
  failing: 'runs have ended with an error',
  unproven: 'the reading has waited for the verification of ownership',
};

/** @type {Record<string, string | undefined>} */
const FILE_CAUSES = {
  held: 'changes of a file have waited for a confirmation',
  failing: 'files have failed or been overdue',
};

/** @type {Record<string, string | undefined>} */
const CUT_OFF_CAUSES = {
  no_token: 'The provider’s last working token was revoked over an hour ago',
  no_source: 'Google Workspace, the LDAP server or the file was disconnected over an hour ago',
  revoked_token: 'The provider uses a token that was revoked',
  wrong_url: 'The provider uses a wrong URL',
};
const SEND_IDS = remediesFor('send_ids');
const START_AGAIN =
  'An external ID that has arrived cannot be replaced. So if you have changed which ID is sent, choose “Start again”, ' +
  'or ask support if that button is missing.';

/** @param {string[]} roles @param {(role: string) => string} titleOf */
const quoted = (roles, titleOf) => roles.map((role) => `“\u2068${titleOf(role)}\u2069”`).join(', ');

/** The most urgent kind comes first. @type {Record<string, Kind>} */
const KINDS = {
  cut_off: {
    mark: 'cut off',
    state: 'no changes arrive',
    title: 'The provider is cut off',
    what: ({ cause }) => [
      `${CUT_OFF_CAUSES[cause] ?? 'No changes arrive'}. ` +
        'People who leave may keep their access, and newcomers are not provisioned.',
    ],
    steps: remediesFor('cut_off'),
    advice:
      'This notice ends with the provider’s next successful request. If you stopped provisioning on purpose, support can dismiss it.',
    forSource:
      'Connect again. If you stopped provisioning on purpose, support can dismiss this notice.',
    forFile: 'Send a file again. If you stopped on purpose, support can dismiss this notice.',
    dismissal:
      'People who leave are still not deactivated. The notice does not return until a provider has worked again.',
  },
  keys: {
    mark: 'wrong external IDs',
    state: 'the external IDs look wrong',
    title: 'The external IDs look wrong',
    what: ({ cause, users }) => [
      cause === 'names'
        ? `For ${counted(users, 'person', 'people')}, the external ID is just the name. ` +
          'A newcomer with a leaver’s name would get the leaver’s account.'
        : `${counted(users, 'person', 'people')} signed in with another external ID than the provider has sent. ` +
          'A live connection locks such people out.',
    ],
    steps: { ...SEND_IDS, ...remediesFor('keys') },
    advice: `${START_AGAIN} Then sign in once more. If all was right, ask support which ID the application reads at sign-in.`,
    forSource:
      'Have the sign-in send the ID that is read here: Google’s sub, objectGUID, entryUUID, ipaUniqueID or nsUniqueId. ' +
      'Support can tell you in which claim. Then sign in once more.',
    forFile:
      'The ID in your file must never pass to another person, and the sign-in must send the same ID. ' +
      'If it cannot, tell support.',
    dismissal:
      'The customer can then go live. First check that the users have the right external IDs.',
    withoutSignIns: {
      steps: SEND_IDS,
      advice: `${START_AGAIN} If the external IDs never pass to another person, ask support to dismiss this notice.`,
      forSource: 'Ask support to check the external IDs that are read here.',
      forFile:
        'Use a column with a permanent ID, such as the employee number. That needs “Start again”, or support. ' +
        'If these IDs never pass to another person, ask support to dismiss this notice.',
    },
  },
  sign_ins: {
    mark: 'failing sign-ins',
    state: 'people cannot sign in',
    title: 'People cannot sign in',
    what: ({ users, reason }) => [
      `The application has refused ${counted(users, 'person', 'people')}. ` +
        `The last sign-in ${reasonOf(reason).cause}.`,
    ],
    remedy: ({ reason }) => reasonOf(reason),
    dismissal: 'It lets nobody in. The notice also ends when a sign-in finds its user.',
    linksMayDismiss: true,
  },
  token: {
    mark: 'token expiry',
    state: 'the token must be replaced',
    title: 'The provider’s token must be replaced',
    what: ({ expires }) => [
      'It is valid until ',
      when(expires),
      '. From then on, people who leave may keep their access.',
    ],
    advice:
      'Under “Tokens”, choose “Rotate”. Enter the new token in your provider or connector, retry what has ' +
      'failed there, and revoke the old token.',
    forFile:
      'Under “Tokens”, choose “Rotate”. Give the new token to the job that sends your file, and revoke the old token.',
  },
  refused: {
    mark: 'failed changes',
    state: 'a change failed',
    title: 'Some changes failed',
    what: ({ users, groups }) => [
      'The provider could not change or remove ',
      [users && counted(users, 'active user'), groups && `${counted(groups, 'group')} with roles`]
        .filter(Boolean)
        .join(' and '),
      '. People who left or lost a role may still have their access.',
    ],
    steps: remediesFor('refused'),
    advice:
      'The failed requests on this page, and your provider’s log, have the causes. This notice ends ' +
      'when each of these changes has arrived. After a failed deactivation, another change of that person is not enough. ' +
      'If no change is needed any more, support can dismiss it.',
    forSource:
      'Correct the last run’s error, and read again. If no change is needed, support can dismiss this notice.',
    forFile:
      'Choose the file under “Send a file” to see the refused rows, and correct them. If no change is needed, support can dismiss this notice.',
    dismissal:
      'It also dismisses all failed requests so far, and deactivates nobody. First check that the people who are named should keep their access.',
  },
  application: {
    mark: 'removals not confirmed',
    state: 'removals are not confirmed',
    title: 'Removals are not confirmed',
    what: () => [
      'For over an hour, the application has not confirmed that people who left have lost their access.',
    ],
    advice:
      'Your provider is not the cause. Tell support, and name anybody whose access must end now. ' +
      'This notice ends when the application confirms the removals.',
    forFile:
      'Your file is not the cause. Tell support, and name anybody whose access must end now. ' +
      'This notice ends when the application confirms the removals.',
    links: () => [['See who left', 'history', { type: REMOVALS }]],
    dismissal: 'It removes nobody. Removals are not watched until the application reports again.',
  },
  delivery: {
    mark: 'events held up',
    state: 'changes are held up',
    title: 'Changes do not reach the application',
    what: () => [
      'For over 15 minutes, the application has refused a change, and later ones wait. ' +
        'People who left may still be signed in.',
    ],
    advice:
      'Your provider is not the cause. Tell support, and name anybody whose access must end now. ' +
      'This notice ends when the application accepts changes again.',
    forFile:
      'Your file is not the cause. Tell support, and name anybody whose access must end now. ' +
      'This notice ends when the application accepts changes again.',
  },
  restored: {
    mark: 'restored from a backup',
    state: 'recent changes may be lost',
    title: 'Users and groups were restored from a backup',
    what: ({ since, backup }) => [
      'On ',
      when(since),
      ', they were set back to ',
      when(backup) ? 'their state of ' : 'an earlier state',
      when(backup),
      '. People who left or lost a role in between may have their access back, and newcomers may be missing.',
    ],
    steps: { ...RESEND, ...remediesFor('restored') },
    advice:
      'Most providers do not repeat removals. So look in your provider’s log for removals since the backup. ' +
      'Without a log, review the active people not provisioned since, and the members of groups with roles. ' +
      'A provider may skip people who have not changed, so not everybody on that list has left. ' +
      'Tell support who must be removed, and when you are done. If your token is newer than the backup, create another one.',
    forSource:
      'Ask support to resume the reading. The next run brings users and groups up to date, including removals. ' +
      'Check the roles of your groups, and tell support when you are done. A token or selection that is newer than the backup must be set up again.',
    forFile:
      'Ask support to resume the reading. Then choose a current file under “Send a file”, and apply it. ' +
      'Check the roles of your groups, and tell support when you are done. A token that is newer than the backup must be created again.',
    review: 'confirmed=false',
    dismissal:
      'Wait until the customer has checked for removals. The list of people not provisioned again ends with the notice.',
  },
  source: {
    mark: 'reading held up',
    state: 'changes do not arrive',
    title: 'Some changes do not arrive',
    what: ({ since, state }, _titleOf, isFile) => [
      'Since ',
      when(since),
      `, ${isFile ? (FILE_CAUSES[state] ?? 'a file has been overdue') : (SOURCE_CAUSES[state] ?? 'a run has been overdue')}. `,
      'People who left may still have access.',
    ],
    advice:
      'Correct the last run’s error, review the removals, or verify your ownership. ' +
      'If this page asks for none of these, check that your connector is running; ' +
      'for Google Workspace, ask support. This notice ends with the next complete run.',
    forFile:
      'Decide about the people who wait, or choose a current file under “Send a file”, and apply it. If a job sends your files, check that it runs.',
  },
  skipped: {
    mark: 'people left out',
    state: 'some people were left out',
    title: 'Some people were left out',
    what: ({ users }, _titleOf, isFile) => [
      isFile
        ? `${counted(users, 'row')} of the last file could not be used, and changed nothing.`
        : `The last run left out ${counted(users, 'person', 'people')}, whose changes do not arrive.`,
    ],
    advice:
      'The last run’s message says why. Correct those entries in your provider, such as a name that two ' +
      'people share, and read again. This notice ends with a run that leaves nobody out.',
    forFile:
      'Choose the file under “Send a file” to see the rows. Correct them, or explain their statuses, and apply it again.',
  },
  mass_removal: {
    mark: 'mass removal',
    state: 'many users were removed',
    title: 'Many users were removed',
    // Newcomers offset `users`, so more may have been removed.
    what: ({ since, users }, _titleOf, isFile) => [
      `At least ${counted(users, 'user')} were deactivated or deleted since `,
      when(since),
      `. If that was intended, nothing needs to be done. A mistake can be undone ${isFile ? 'with another file' : 'in the provider'}.`,
    ],
    steps: ASSIGN,
    advice:
      'Deactivated users get their accounts back, and deleted users arrive as new ones. Support can tell you who was removed. ' +
      'This notice ends after a week at the latest.',
    forSource: `${SELECT}The next run gives them their accounts back. This notice ends after a week at the latest.`,
    forFile:
      'After a mistake, choose a file in which these people are active under “Send a file”, and apply it. ' +
      'They get their accounts back. This notice ends after a week at the latest.',
    links: ({ since }) => [['See who was removed', 'history', { type: REMOVALS, from: since }]],
    dismissal: 'It brings nobody back: the customer does that in the provider.',
  },
  group_replaced: {
    mark: 'group replaced',
    state: 'a group with roles was sent with another ID',
    title: 'A group with roles was sent with another ID',
    what: ({ groups, group_name: name, roles = [] }, titleOf) => [
      `Another external ID was sent for the group “\u2068${name}\u2069”`,
      groups > 1 ? ` and for ${counted(groups - 1, 'other group')}. They give` : '. It gives',
      ` the role${roles.length > 1 ? 's' : ''} ${quoted(roles, titleOf)}. The provider may be confusing two groups of the same name.`,
      ' If the ID was refused, the provider can add no members until this notice is dismissed.',
    ],
    advice:
      'Check who has these roles. If your provider has two such groups, give them different names. ' +
      'If a new group is meant to replace the old one, take the roles from the group marked “sent with another ID” in the step “Give roles”, ' +
      'provision the new one, and give the roles again. Then dismiss this notice, or ask support to, and provision the groups again.',
    links: ({ since }) => [
      ['See the groups', 'roles', {}],
      ['See whose roles changed', 'history', { type: 'user.roles_changed', from: since }],
    ],
    dismissal:
      'It takes no role away, and lets the provider add members. First check that no second group has the same name.',
    linksMayDismiss: true,
  },
  roles_lost: {
    mark: 'roles lost',
    state: 'roles were lost',
    title: 'Roles were lost',
    what: ({ since, roles = [], users }, titleOf) => [
      'Since ',
      when(since),
      ', groups that gave roles were deleted or lost members, or attributes that give roles were changed.',
      users > 0 && ` ${counted(users, 'person', 'people')} lost a role.`,
      roles.length > 0 && ` No group is left that gives anybody ${quoted(roles, titleOf)}.`,
    ],
    steps: remediesFor('roles_lost'),
    advice:
      'If your provider did not make this change, ask support who did. A group under “Deleted groups” gets its roles back when it returns. Any other deleted group does not: ' +
      'give them again in the step “Give roles”, or ask support for a link with that step. ' +
      'If the change was intended, dismiss this notice, or ask support to. After a small loss, it ends within a week.',
    forSource:
      'Check the groups’ members, and that the groups are selected or pass the connector’s filter. A deleted group returns with the next run, ' +
      'and has its roles again if it is listed under “Deleted groups”. ' +
      'If the change was intended, dismiss this notice, or ask support to. After a small loss, it ends within a week.',
    forFile:
      'Check the groups in your file. A renamed group counts as a new one, so give it its roles again. ' +
      'If the change was intended, dismiss this notice, or ask support to. After a small loss, it ends within a week.',
    links: ({ since }) => [
      ['See deleted groups', 'history', { type: 'group.deleted', from: since }],
      ['See whose roles changed', 'history', { type: 'user.roles_changed', from: since }],
    ],
    dismissal: 'It gives nobody a role back.',
    linksMayDismiss: true,
  },
  roles_kept: {
    mark: 'roles never taken away',
    state: 'app roles are never taken away',
    title: 'App roles are never taken away',
    what: ({ since }) => [
      'Since ',
      when(since),
      ', app roles have arrived in a form that only adds them. ' +
        'People who lose an app role there keep what its rule gives here.',
    ],
    advice:
      `In Entra ID, map the attribute roles with the expression ${ENTRA_ROLES}, and check that the tenant URL ` +
      'ends in ?aadOptscim062020. Then restart provisioning, and check the access review. ' +
      'This notice ends when the provider has replaced the app roles of everybody concerned, or with the last rule on them.',
    links: () => [['See the rules', 'roles', {}]],
    dismissal: 'It takes no role away.',
    linksMayDismiss: true,
  },
  quota: {
    mark: 'nearly full',
    state: 'room is running out',
    title: 'Room is running out',
    what: ({ bytes, quota_bytes }) => [
      `Users and groups take ${size(bytes)} of ${size(quota_bytes)}. At the limit, new people and memberships are refused.`,
    ],
    steps: remediesFor('quota'),
    advice:
      'Or ask support for more room. Deactivated users still take room. This notice ends when a fifth of the room is free.',
    forFile:
      'Use fewer columns or groups, or ask support for more room. Deactivated users still take room. This notice ends when a fifth of the room is free.',
    forSource:
      'Select fewer groups, or ask support for more room. Deactivated users still take room. This notice ends when a fifth of the room is free.',
  },
  unclaimed: {
    mark: 'unmatched accounts',
    state: 'some accounts are unmatched',
    title: 'Some accounts are unmatched',
    what: ({ users }, _titleOf, isFile) => [
      `The ${isFile ? 'file' : 'provider'} has not provisioned ${counted(users, 'active account')}. ` +
        'Such accounts stay active when their owners leave.',
    ],
    steps: ASSIGN,
    advice:
      'People keep their accounts if they arrive with the email that they have here. Ask support to deactivate the others. This notice ends when none is left.',
    forSource: `${SELECT}They keep their accounts if they arrive with the email that they have here. Ask support to deactivate the others.`,
    forFile:
      'Add these people to your file, with the email that they have here. Ask support to deactivate the others.',
    links: () => [['See the accounts', 'users', { show: 'unclaimed' }]],
  },
};

/** During an upgrade, a newer node may report a kind that this table lacks. @param {string} kind @returns {Kind} */
export const kindOf = (kind) =>
  KINDS[kind] ?? {
    mark: kind.replaceAll('_', ' '),
    state: 'something needs attention',
    title: 'Something needs attention',
    what: ({ since, message }) =>
      message ? [message] : [`There has been a warning “${kind}” since `, when(since), '.'],
    advice: 'Ask support what to do.',
  };

/** @param {any} info @returns {boolean} */
export const checksSignIns = (info) => info.checks_sign_ins;

/** @param {Warning} warning @param {any} info @returns {Remedy} */
export function remedyOf(warning, info) {
  const kind = kindOf(warning.kind);
  if (kind.withoutSignIns && !checksSignIns(info)) return kind.withoutSignIns;
  return kind.remedy?.(warning) ?? kind;
}

/** Returns a lower number for a more urgent kind. @param {string} kind */
export const rankOf = (kind) => Object.keys(KINDS).indexOf(kind);

/** Returns the warnings by urgency. @param {{warnings: Warning[]}} info */
export const warningsOf = ({ warnings }) =>
  warnings.toSorted((a, b) => rankOf(a.kind) - rankOf(b.kind));

/** @param {any} info @param {string} kind */
export const warns = (info, kind) => warningsOf(info).some((warning) => warning.kind === kind);
