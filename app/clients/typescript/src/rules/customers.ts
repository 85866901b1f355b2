// A customer's lifecycle: it connects, goes live, changes its provider, and leaves.
import { awaitsUser, setUserId } from './binding.js';
import type { Draft } from './draft.js';
import { resumeUnassigned, secondAccountWarnings } from './forgotten.js';
import { spell } from './identity.js';
import { changesProvider, FORMER, isSameTenant, usesIssuer } from './issuers.js';
import { rememberLostUser } from './lost-users.js';
import type { Status } from './messages.js';
import { wasConnected } from './records.js';
import type { Connect } from './steps.js';

export const LOST = 'The connection to your identity provider was lost, and must be set up again.';

export function connect(draft: Draft, step: Connect): void {
  const { customer } = draft;
  if (step.created) forgetDirectory(draft);
  if (step.rewound !== undefined) rewind(draft, step.rewound);

  const isReleased = step.released !== undefined;
  if (!wasConnected(customer)) {
    keepAddedKeys(draft, step);
  } else if (isReleased || !isSameTenant(customer, step)) {
    forgetKeys(draft);
    if (isReleased && changesProvider(customer, step)) markSubjectsAsFormer(draft, step);
  } else if (step.claim !== customer.claim) {
    for (const account of draft.accounts) account.entered_key = null;
  }
  customer.sequence = step.sequence ?? customer.sequence;
  customer.released = step.released ?? customer.released;
  customer.connected = true;
  customer.issuer = step.issuer;
  if (step.aliases?.length) customer.aliases = step.aliases;
  else delete customer.aliases;
  customer.provider = step.provider ?? customer.provider;
  if (customer.provider) delete customer.unnamed_provider;
  else customer.unnamed_provider = true;
  customer.claim = step.claim;
}

/**
 * Lowers the stored sequence number after Rollcall was restored from a backup. Otherwise new
 * messages would look outdated.
 */
function rewind({ customer, accounts }: Draft, sequence: number): void {
  customer.sequence = Math.min(customer.sequence, sequence);
  customer.released = 0;
  for (const account of accounts) {
    account.stamp = 0;
    if (account.leaver) account.leaver = 'restored';
  }
}

/**
 * Checks the external IDs that `add` stored before the first `connect`. The customer's issuers and
 * provider were unknown until now. IDs from other issuers are dropped, and the rest are converted
 * to the provider's format.
 */
function keepAddedKeys({ accounts }: Draft, step: Connect): void {
  for (const account of accounts) {
    const key = usesIssuer(step, account.issuer) ? account.entered_key : null;
    account.entered_key = key && spell(step.provider, key);
    account.user_key = null;
  }
}

/**
 * Marks the accounts' stored `sub` claims as coming from a former provider. The mark is needed
 * because a sign-in broker keeps its issuer when the customer changes providers, but may give the
 * same people new `sub` claims.
 */
function markSubjectsAsFormer({ accounts }: Draft, step: Connect): void {
  for (const account of accounts) {
    if (usesIssuer(step, account.issuer)) account.issuer = FORMER + account.issuer;
  }
}

/**
 * Clears the stored external IDs, because a new provider may give the former provider's external
 * IDs to other people.
 */
function forgetKeys({ customer, accounts }: Draft): void {
  customer.deleted = [];
  for (const account of accounts) {
    account.entered_key = null;
    account.user_key = null;
    delete account.lost_id;
    delete account.claimants;
    // If a deactivated member has the flag `keep`, cancel the pending callback (`owed`) that would
    // remove the member. The new provider now decides whether that member stays.
    if (account.keep && !account.open) delete account.owed;
  }
}

/**
 * Stores the directory's warnings, and whether it is live. If it is live, the sessions of people
 * who signed in without a directory user are ended.
 */
export function settle(draft: Draft, { live, warnings }: Status): void {
  if (warnings) {
    const standing = Object.fromEntries(warnings.map((one) => [one.kind, one.message]));
    draft.customer.warnings = { ...standing, ...secondAccountWarnings(draft.customer) };
  }
  if (!live) {
    delete draft.customer.live;
    resumeUnassigned(draft);
    return;
  }
  if (draft.features.provision && draft.customer.connected) draft.customer.live = true;
  for (const account of draft.accounts) {
    const lacksProof = account.unproven || !account.user_id;
    if (account.open && !account.guest && lacksProof) draft.endSessions(account);
  }
}

/**
 * Disconnects the customer, and unlinks its accounts from their users. If `forgetsRoles` is set,
 * the stored roles are cleared too, so that reconnecting does not overwrite the roles that were
 * assigned by hand in the meantime.
 */
export function disconnect(draft: Draft, forgetsRoles = false): void {
  const { customer, accounts } = draft;
  resumeUnassigned(draft);
  customer.connected = false;
  delete customer.live;
  customer.warnings = {};
  for (const account of accounts) {
    setUserId(account, null);
    // Stop marking the account as a leaver's. The library ignores a disconnected customer's user
    // updates, so it would not learn that the person has returned.
    account.leaver = null;
    delete account.marked_hash;
    if (forgetsRoles) account.roles = null;
  }
}

/**
 * Handles a deleted directory by ending the access of everybody except guests. Without the
 * directory, the application would no longer learn who leaves.
 */
export function deleteDirectory(draft: Draft): void {
  for (const account of draft.accounts) {
    if (!draft.customer.connected || account.guest) continue;
    if (!account.open && awaitsUser(account)) continue; // It may be linked to a user later.
    // Preserve the flag `withheld`, which `close` clears. The flag keeps the library from
    // recreating a member whom the application has removed, and is needed again if the directory is
    // restored from a backup.
    const { withheld } = account;
    if (account.user_id) draft.close(account);
    if (withheld) account.withheld = true;
    draft.endSessions(account);
  }
  forgetDirectory(draft);
}

/**
 * Handles a directory that is missing after Rollcall was restored from an older backup. The
 * customer gets a warning. No account is deactivated, because nobody has left.
 */
export function loseDirectory(draft: Draft): void {
  forgetDirectory(draft);
  if (draft.customer.connected) draft.customer.warnings.directory_lost = LOST;
}

/**
 * Clears the directory's status and user ids, because a new directory of the same name gives the
 * same ids to other people.
 */
function forgetDirectory(draft: Draft): void {
  const { customer, accounts } = draft;
  customer.deleted = [];
  customer.warnings = {};
  delete customer.live;
  for (const account of accounts) {
    rememberLostUser(account);
    account.user_id = null;
    account.namesake = null;
    delete account.marked_hash;
    account.former_ids = [];
    // Clear the list of people to whom the account may belong (`claimants`), because a disconnected
    // customer will review all its members before a new directory goes live.
    if (!customer.connected) delete account.claimants;
    account.stamp = 0;
  }
}
