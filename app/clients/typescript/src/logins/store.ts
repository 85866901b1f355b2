// The interface through which the library reads and writes the application's logins.
import type { Id } from '../options.js';
import type { Account } from '../records.js';

type Awaitable<T> = T | PromiseLike<T>;

/** A login, as the application's tables have it. */
export type LoginRow = {
  /** The id in your table of users. It must never be reused. */
  id: Id;
  email: string | null;
  name: string | null;
  /** True only if the login has proved that it receives mail at its current email. */
  verified: boolean;
  /** True if the login has rights over the whole application, as a superuser has. */
  staff: boolean;
  /**
   * Maps the id of each customer at which the login is a member to its roles there. The key must
   * be present even if the member has no roles, or is suspended. An owner has the role `owner`.
   */
  roles: Readonly<Record<string, readonly string[]>>;
};

// The methods are declared as properties, because TypeScript checks only those strictly.
/**
 * Reads and writes your tables of logins and memberships. No method decides anything, because the
 * library holds the rules. Test your store with `checkLogins` of `rollcall-client/testing`.
 *
 * Each method first gets `db`, on which it must run its queries, and `org`, the customer's id. Your
 * tables need unique indexes on the email and on the membership. If each customer has logins of its
 * own, the index on the email includes the customer.
 *
 * @typeParam Db The database connection that the methods get.
 */
export interface LoginStore<Db> {
  /**
   * Returns the customer's members, also suspended ones. If `ids` is not null, the result needs
   * only the members with these ids. Each row's `roles` may omit other customers.
   */
  members: (db: Db, org: string, ids: string[] | null) => Awaitable<readonly LoginRow[]>;
  /**
   * Returns the login with its roles at **all** customers. Returns nothing if the login is unknown
   * or anonymised, or if you have replaced its email.
   */
  login: (db: Db, org: string, id: string) => Awaitable<LoginRow | null | undefined>;
  /**
   * Returns the ids of all logins that have this email, verified or not, or can sign in by it. The
   * email is in lower case, so ignore the case of stored emails. The result may include logins with
   * similar emails.
   */
  holders: (db: Db, org: string, email: string) => Awaitable<readonly Id[]>;
  /** Adds a verified login without a usable password, and returns its id. `name` may be empty. */
  addLogin: (db: Db, org: string, email: string, name: string) => Awaitable<Id>;
  /** Stores the email and marks it as verified, in one write. The login gives up its old email. */
  setEmail: (db: Db, org: string, id: string, email: string) => unknown;
  /**
   * Ends whatever signs the login in by itself: its password, sessions, passkeys, linked sign-ins,
   * API keys, further addresses, and pending resets and changes of email. Keep mere second factors.
   */
  endCredentials: (db: Db, org: string, id: string) => unknown;
  /**
   * Adds the membership, or revives a removed one, with these roles. If a member has only one role
   * in your application, store the first.
   */
  addMember: (db: Db, org: string, id: string, roles: string[]) => unknown;
  /**
   * Gives the member the roles `wanted`, but only if its roles still are `old`. Put `old` into the
   * `WHERE` clause, so that a member who has just become the owner is not demoted.
   */
  setRoles: (db: Db, org: string, id: string, old: string[], wanted: string[]) => unknown;
  /**
   * Ends the membership, which may already be gone, and the member's API keys at this customer.
   * Afterwards `members` and `login` must omit the membership. If you store the owner elsewhere, end
   * that too. An owner whom you cannot remove stays in both reads.
   */
  removeMember: (db: Db, org: string, id: string) => unknown;
  /** Returns true if the customer may have one more member. By default there is no limit. */
  hasSeat?: (db: Db, org: string) => Awaitable<boolean>;
  /** Stores the login's name. Without this method, names do not follow the provider. */
  setName?: (db: Db, org: string, id: string, name: string) => unknown;
  /**
   * Runs after a member was added, changed or removed, so that you can copy teams and profiles.
   * `person` is null for a member who was removed.
   */
  synced?: (db: Db, org: string, id: string, person: Account | null) => unknown;
}

const REQUIRED_METHODS = [
  'members',
  'login',
  'holders',
  'addLogin',
  'setEmail',
  'endCredentials',
  'addMember',
  'setRoles',
  'removeMember',
] as const satisfies (keyof LoginStore<unknown>)[];

/** Returns the names of the required methods that the store lacks. */
export function missingMethods(store: unknown): string[] {
  return REQUIRED_METHODS.filter((name) => typeof Object(store)[name] !== 'function');
}
