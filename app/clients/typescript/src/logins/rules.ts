// The rules that keep a stranger or a former employee out of a login. They make the engine's
// callbacks from a `LoginStore`. See docs/reference/logins.md.
import type { Account } from '../records.js';
import { fold } from '../rules/identity.js';
import { hashEmail } from '../rules/logins.js';
import type { Owns } from '../storage/domains.js';
import type { Row } from '../storage/rows.js';
import { refuse, type Acceptance, type Refusal } from './invitations.js';
import { OWNER, validateLoginsOptions, type LoginsOptions } from './options.js';
import { LoginReader, parseNewId, type Login } from './reader.js';
import type { LoginStore } from './store.js';

export class LoginRules<C> {
  readonly store: LoginStore<C>;
  /** The roles that a provider may give, from the highest to the default. */
  readonly roles: string[];
  readonly guest: string;

  constructor(options: LoginsOptions<C>) {
    validateLoginsOptions(options);
    this.store = options.logins;
    this.roles = [...options.roles];
    this.guest = options.guest ?? 'guest';
  }

  readerOf(db: C, org: string): LoginReader<C> {
    return new LoginReader(this.store, db, org);
  }

  /** Lists the members. Anybody can sign up with any email, so only a verified one is matched. */
  readonly list = async (db: C, org: string, ids: string[] | null): Promise<Row[]> => {
    const kept = [OWNER, this.guest];
    const members = await this.readerOf(db, org).members(ids);
    return members.map(({ id, email, name, verified, held }) => ({
      id,
      email: (verified && email) || null,
      unverifiedEmail: verified ? null : email,
      name,
      keep: held.some((role) => kept.includes(role)),
    }));
  };

  /** Returns the id of a joiner's login, or null if the person needs an invitation or a seat. */
  readonly create = async (db: C, person: Account, owns: Owns): Promise<string | null> => {
    const reader = this.readerOf(db, person.customer);
    // Check the email as it was sent, because lower-casing can make a look-alike seem verified.
    if (!person.email || !owns(person.email)) return null;
    if (!(await reader.hasSeat())) return null;
    const email = person.email.toLowerCase();
    const holders = await reader.holders(email);
    if (holders.length === 0) return addLogin(reader, email, person.name ?? '');
    // A stranger may have signed up with this email, so an unverified login is not taken.
    const login = usableHolder(await reader.sole(holders), email);
    return login?.verified ? login.id : null;
  };

  /** Adds, updates or removes the person's membership. */
  readonly changed = async (db: C, person: Account, owns: Owns): Promise<void> => {
    const { customer: org, id } = person;
    const reader = this.readerOf(db, org);
    const login = person.open ? await reader.login(id) : null;
    delete person.skipped_rename;
    if (!login) {
      await this.store.removeMember(db, org, id);
      await this.store.synced?.(db, org, id, null);
      return;
    }
    const held = login.roles.get(org);
    if (held) {
      await this.#updateRoles(db, person, held);
    } else {
      if (login.staff || !(await reader.hasSeat())) return;
      // The email may have passed to a new employee, so its former user must lose the login. A
      // customer has no say over a login outside its domains.
      if (owns(login.email)) await this.store.endCredentials(db, org, id);
      await this.store.addMember(db, org, id, this.#wantedRoles(person));
    }
    const isRenamed = mayRename(login, person, owns) && (await rename(reader, login, person));
    if (!isRenamed && login.email && fold(login.email) !== emailOf(person)) {
      person.skipped_rename = hashEmail(org, login.email);
    }
    await this.store.synced?.(db, org, id, person);
  };

  /** Returns true if all rules now permit a rename that `changed` has skipped. */
  async isRenameDue(db: C, person: Account, owns: Owns): Promise<boolean> {
    const reader = this.readerOf(db, person.customer);
    const login = await reader.login(person.id);
    if (!login?.verified || !login.roles.has(person.customer)) return false;
    if (!hasSkippedRename(person, login.email) || !mayRename(login, person, owns)) return false;
    return isFree(reader, login, emailOf(person));
  }

  /** Writes only the email, so that roles which were set by hand stay. */
  async repeatRename(db: C, person: Account): Promise<void> {
    await this.store.setEmail(db, person.customer, person.id, emailOf(person));
    delete person.skipped_rename;
  }

  /**
   * Makes a member of the person who has followed an invitation to this lower-case email, or
   * verifies one. `judge` gets the login that holds the email, and says whether the directory
   * permits that. The caller must hold the customer's lock.
   */
  async admit(
    db: C,
    org: string,
    email: string,
    isGuest: boolean,
    judge: (login: Login | null) => Promise<Refusal | null>,
  ): Promise<Acceptance> {
    const reader = this.readerOf(db, org);
    const holders = await reader.holders(email);
    const login = usableHolder(await reader.sole(holders), email);
    const refusal = await judge(login);
    if (refusal) return refuse(refusal);
    if (holders.length > 0 && !login) return refuse('conflict');
    const isJoining = !login?.roles.has(org);
    if (isJoining && !(await reader.hasSeat())) return refuse('full');
    const id = login?.id ?? (await addLogin(reader, email, ''));
    // The login's email may be changing at this moment. Writing it again ensures that only the
    // invited email becomes verified.
    await this.store.setEmail(db, org, id, email);
    // A stranger may have signed up with this email, or a leaver may have had it.
    await this.store.endCredentials(db, org, id);
    const roles = isGuest ? [this.guest] : this.roles.slice(-1);
    if (isJoining) await this.store.addMember(db, org, id, roles);
    return { login: id, refusal: null };
  }

  async #updateRoles(db: C, person: Account, held: string[]): Promise<void> {
    // A person's roles are null during the rehearsal, which must not change any role.
    if (!person.roles || held.includes(OWNER)) return;
    const wanted = this.#wantedRoles(person);
    if (haveSameRoles(held, wanted)) return;
    await this.store.setRoles(db, person.customer, person.id, held, wanted);
  }

  #wantedRoles(person: Account): string[] {
    const given = this.roles.filter((role) => person.roles?.includes(role));
    return given.length > 0 ? given : this.roles.slice(-1);
  }
}

/** Returns true if `changed` has skipped a rename, and the login still has the same email. */
export function hasSkippedRename(account: Account, email: string | null | undefined): boolean {
  if (!email || !account.skipped_rename) return false;
  return account.skipped_rename === hashEmail(account.customer, email);
}

async function addLogin<C>(reader: LoginReader<C>, email: string, name: string): Promise<string> {
  return parseNewId(await reader.store.addLogin(reader.db, reader.org, email, name));
}

/**
 * Returns `sole`, the only login that holds this lower-case email, unless it belongs to staff. A
 * database may ignore accents, and `holders` also finds further addresses, so this compares again.
 */
export function usableHolder(sole: Login | null, email: string): Login | null {
  return sole && !sole.staff && fold(sole.email) === email ? sole : null;
}

/**
 * Whoever controls a login's email can reset its password. So a provider may rename only a login
 * that has no rights beyond its customer's ordinary roles, and only within the verified domains.
 */
function mayRename(login: Login, person: Account, owns: Owns): boolean {
  const isOwner = login.roles.get(person.customer)?.includes(OWNER);
  const isShared = [...login.roles.keys()].some((org) => org !== person.customer);
  if (login.staff || isOwner || isShared) return false;
  return owns(login.email) && owns(person.email);
}

/** Lets the email and the name follow the provider. Returns true if it has written the email. */
async function rename<C>(reader: LoginReader<C>, login: Login, person: Account): Promise<boolean> {
  const { store, db, org } = reader;
  const email = emailOf(person);
  const writesEmail = email !== login.email && (await isFree(reader, login, email));
  if (writesEmail) await store.setEmail(db, org, login.id, email);
  if (person.name && person.name !== login.name) {
    await store.setName?.(db, org, login.id, person.name);
  }
  return writesEmail;
}

async function isFree<C>(reader: LoginReader<C>, login: Login, email: string): Promise<boolean> {
  return (await reader.holders(email)).every((id) => id === login.id);
}

function emailOf(person: Account): string {
  return person.email?.toLowerCase() ?? '';
}

function haveSameRoles(one: string[], other: string[]): boolean {
  return one.every((role) => other.includes(role)) && other.every((role) => one.includes(role));
}
