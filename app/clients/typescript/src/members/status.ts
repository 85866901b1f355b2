// Builds the sync status that the application shows to a customer's administrators.
import { isDeepStrictEqual } from 'node:util';
import type { Engine } from '../engine/engine.js';
import type { Options } from '../options.js';
import type { CopiedUser } from '../provisioning/copy.js';
import type { Account, Customer, Provider } from '../records.js';
import { LOST } from '../rules/customers.js';
import { fold } from '../rules/identity.js';
import { hasMoved, hashEmail, isOwner } from '../rules/logins.js';
import { isMarked } from '../rules/marks.js';
import type { Found, User } from '../rules/messages.js';
import { isVacated } from '../rules/records.js';
import { waitingIds } from '../storage/backlog.js';
import { Items } from '../storage/items.js';
import { changeOf, isMember, readPairs, type Pair } from '../storage/rows.js';
import type { Store } from '../storage/store.js';
import type { DirectoryReader, Listing } from './directory.js';
import { Ties } from './ties.js';

const NO_OWNER = 'The last owner is gone. Ask support to name another.';

/** Why a person is no member. docs/reference/logins.md explains each reason. */
export type WaitingReason =
  | 'email'
  | 'staff'
  | 'conflict'
  | 'seat'
  | 'restored'
  | 'removed'
  | 'former'
  | 'owner'
  | 'unverified'
  | 'domain';

/** A person whom the provider has assigned, but who is not a member. */
export type Waiting = {
  name: string | null;
  email: string | null;
  /**
   * The id of another member who has or had this email, if any. Take care before you invite this
   * person, who would then be signed in as that other member.
   */
  former: string | null;
  /** True if the application has removed this person. */
  removed: boolean;
  /**
   * Why the person waits. An ordinary invitation ends only `unverified` and `domain`. It is null
   * for an entry of `pending`.
   */
  reason: WaitingReason | null;
};

/** The result of `Members.status`. It always has every field, even the two typed as optional. */
export type MembersStatus = {
  state: 'off' | 'rehearsal' | 'live';
  /** The identity provider, if the customer is connected and `connect` has named one. */
  provider: Provider | null;
  /** Messages for the customer's administrators. */
  warnings: string[];
  /** The assigned people who are not members, each with the reason. */
  waiting: Waiting[];
  /**
   * The assigned people who are not members yet, because the job has yet to add them, or has
   * failed to. They need no invitation.
   */
  pending: Waiting[];
  /**
   * The ids of members whom the provider does not manage. If a person has two memberships, only one
   * is linked to their directory user. The other membership is listed here.
   */
  unmanaged: string[];
  /**
   * The ids of members who are out of sync: those who should have been removed, have outdated
   * roles, or are waiting for a failed or postponed call of `changed`.
   */
  failing: string[];
  /**
   * The members whose email in your application matches neither their email nor their userName at
   * the provider. Maps each member's id to the email at the provider.
   */
  differing?: Record<string, string | null>;
  /**
   * False if the directory could not be read, or has the warning `restored`. The other fields
   * are then based on the events applied so far.
   */
  checked?: boolean;
};

/** An entry of `waiting` or `pending`, with the directory's user. */
export type Outsider = { user: User; entry: Waiting };

export type Reading = {
  status: MembersStatus;
  /** True if the directory is live. `status.state` follows only when that event is applied. */
  isDirectoryLive: boolean;
  /** True if `status.checked` is false only because the directory was restored from a backup. */
  isRestored: boolean;
  waiting: Outsider[];
  pending: Outsider[];
  /** The waiting and the pending people, by each of their addresses in lower case. */
  waitingAt: Map<string, Outsider[]>;
  pendingAt: Map<string, Outsider[]>;
  /** The ids of the customer's present and former members. */
  logins: Set<string>;
};

type Tables = { copied: CopiedUser[]; pairs: Pair[]; queued: string[] };

/** Without a reader, the status is based only on the local tables. */
export async function readStatus<C>(
  engine: Engine<C>,
  name: string,
  reader: DirectoryReader | null,
): Promise<Reading> {
  const status: Required<MembersStatus> = {
    state: 'off',
    provider: null,
    warnings: [],
    waiting: [],
    pending: [],
    unmanaged: [],
    failing: [],
    differing: {},
    checked: false,
  };
  const customer = await engine.read(name, (store) => store.customer());
  const reading: Reading = {
    status,
    isDirectoryLive: false,
    isRestored: false,
    waiting: [],
    pending: [],
    waitingAt: new Map(),
    pendingAt: new Map(),
    logins: new Set(),
  };
  if (!customer.connected) return reading;
  // Read the local tables before the directory. In the other order, a person who joins between the
  // two reads would seem to be missing from the directory.
  const tables = await engine.read(name, (store) => readTables(engine.options, store, customer));
  const ties = new Ties(engine, customer, tables.pairs);
  await engine.read(name, (store) => ties.read(store, tables.copied));
  const answer = reader && (await reader.read(engine, name));
  const listing = typeof answer === 'string' ? null : answer;
  reading.isRestored = answer === 'restored';
  const told = tables.copied.filter(({ user }) => user.active);
  const directory = listing ?? {
    ...customer,
    // Without webhooks, nothing else tells the customer that leavers are no longer removed.
    warnings: { ...customer.warnings, ...(answer === 'missing' && { directory_lost: LOST }) },
    people: new Map(told.map((one) => [one.user.id, one])),
  };

  status.state = customer.live ? 'live' : 'rehearsal';
  status.provider = customer.provider;
  status.checked = listing !== null;
  status.warnings = warningsOf(customer, directory, tables);
  const leavers = ties.findLeavers(listing && listing.people.values());
  for (const pair of tables.pairs) {
    if (leavers.has(pair.id)) status.failing.push(pair.id);
    else addMember(status, pair, directory);
  }
  if (directory.live) addOutsiders(reading, customer, directory, tables);
  return reading;
}

function addOutsiders(
  reading: Reading,
  customer: Customer,
  directory: Listing,
  tables: Tables,
): void {
  reading.isDirectoryLive = true;
  reading.logins = new Set(tables.pairs.map(({ id }) => id));
  const decided = findDecided(customer, tables);
  for (const [user, entry] of findOutside(customer, directory, tables)) {
    const isWaiting = entry.removed || isDeepStrictEqual(decided.get(user.id), user);
    reading.status[isWaiting ? 'waiting' : 'pending'].push(entry);
    reading[isWaiting ? 'waiting' : 'pending'].push({ user, entry });
    const index = isWaiting ? reading.waitingAt : reading.pendingAt;
    for (const address of new Set([user.email?.toLowerCase(), user.userName?.toLowerCase()])) {
      if (address) index.set(address, [...(index.get(address) ?? []), { user, entry }]);
    }
  }
}

async function readTables<C>(
  app: Options<C>,
  store: Store<C>,
  customer: Customer,
): Promise<Tables> {
  const queued = await waitingIds(store, 'unprovided');
  const copied = await new Items<C, CopiedUser>(store, 'user').all();
  const first = await readPairs(app, store, null);
  // Reread the members who seem to have been removed. Members and accounts are read in two queries,
  // so a person who joins between them looks removed.
  const ids = first.filter((pair) => changeOf(customer, pair) === 'removed').map(({ id }) => id);
  const again = await readPairs(app, store, ids);
  const pairs = new Map([...first, ...again].map((pair) => [pair.id, pair]));
  return { queued, copied, pairs: [...pairs.values()] };
}

function warningsOf(customer: Customer, directory: Listing, { pairs }: Tables): string[] {
  const warnings = { ...directory.warnings };
  delete warnings.delivery; // Hide this warning, because only the vendor can fix its webhooks.
  const marked = markedEmails(pairs);
  if (marked.length > 0) {
    warnings.marked =
      'These members have the email of a deactivated user, and going live removes them unless ' +
      `they are assigned: ${marked.join(', ')}. Remove former employees now, because a new ` +
      'person with the same email would get their login.';
  }
  const hadOwner = customer.had_owner || pairs.some(({ account }) => account && isOwner(account));
  if (hadOwner && !pairs.some(({ row }) => row?.keep)) warnings.no_owner = NO_OWNER;
  return Object.values(warnings);
}

function markedEmails(pairs: Pair[]): string[] {
  const emails = [];
  for (const { row, account } of pairs) {
    const email = row?.email ?? row?.unverifiedEmail;
    if (email && !row?.keep && account && isMarked(account, email)) emails.push(email);
  }
  return emails.sort();
}

function addMember(status: Required<MembersStatus>, pair: Pair, { people }: Listing): void {
  const { id, row, account } = pair;
  const person = people.get(account?.user_id ?? '');
  let user = person?.user.externalId ? person.user : null;
  if (status.state === 'rehearsal' && isStaleMatch(pair)) user = null;
  if (account && (account.owed || (row && isBehind(account, person, status.checked)))) {
    status.failing.push(id);
  } else if (row && !user) {
    status.unmanaged.push(id);
  }
  if (row?.email && user && ![fold(user.email), fold(user.userName)].includes(fold(row.email))) {
    status.differing[id] = user.email ?? null;
  }
}

/**
 * Returns true if the member was matched to a user by email, and now has another email. If the
 * customer is not live yet, the library undoes the match when it next checks the members.
 */
export function isStaleMatch({ row, account }: Pair): boolean {
  return Boolean(row && account && !account.user_key && hasMoved(account, row.email));
}

/** Returns true if a member should have been removed, or has outdated roles. */
function isBehind(account: Account, person: Found | undefined, isChecked: boolean): boolean {
  if (!isMember(account)) return true;
  if (!isChecked || !account.user_id) return false;
  return !person || !isDeepStrictEqual(person.roles ?? account.roles, account.roles);
}

/** Returns the local copy of each user for whom no callback is pending. */
function findDecided(customer: Customer, { copied, pairs, queued }: Tables): Map<string, User> {
  const decided = new Map<string, User>();
  if (!customer.live) return decided;
  const due = new Set(queued);
  for (const { user, obstacle } of copied) {
    if (obstacle ? obstacle === 'declined' : !due.has(user.id)) decided.set(user.id, user);
  }
  for (const { user_id, owed, stamp } of pairs.flatMap(({ account }) => account ?? [])) {
    if (user_id && (owed || stamp > customer.sequence)) decided.delete(user_id);
  }
  return decided;
}

/** Returns the assigned people who are not members. */
function findOutside(customer: Customer, { people }: Listing, tables: Tables): [User, Waiting][] {
  const emails = new Map(tables.copied.map(({ user }) => [user.id, user.email]));
  const served = new Set<string | null>();
  const withheld = new Set<string>();
  /**
   * Maps each email's hash to the members who have or had the email. For a removed member, `own` is
   * the id of that member's directory user.
   */
  const holders = new Map<string, { id: string; own: string | null }[]>();
  for (const pair of tables.pairs) {
    const { id, row, account } = pair;
    if (!account || (!customer.live && isStaleMatch(pair))) continue;
    const userId = account.user_id ?? account.former_ids.at(-1) ?? '';
    const isJustRemoved = changeOf(customer, pair) === 'removed';
    if (row) served.add(account.user_id);
    else if (account.withheld || isJustRemoved) withheld.add(userId);
    if (isVacated(account)) continue;
    // Fall back on the user's email, because a removed account has no email of its own.
    const email = account.email ?? emails.get(userId);
    const own = account.removed || isJustRemoved ? userId : null;
    for (const hash of new Set([account.login_hash, email && hashEmail(customer.name, email)])) {
      if (hash) holders.set(hash, [...(holders.get(hash) ?? []), { id, own }]);
    }
  }
  const describe = ({ id, name = null, email = null }: User): Waiting => {
    const found = (email && holders.get(hashEmail(customer.name, email))) || [];
    const formers = found.filter(({ own }) => own !== id).map((login) => login.id);
    return {
      name,
      email,
      former: formers.sort()[0] ?? null,
      removed: withheld.has(id),
      reason: null,
    };
  };

  return [...people.values()]
    .filter(({ user }) => user.externalId && !served.has(user.id))
    .sort((one, other) => Number(one.user.id) - Number(other.user.id))
    .map(({ user }) => [user, describe(user)]);
}
