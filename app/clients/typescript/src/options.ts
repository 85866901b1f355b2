// The settings and callbacks of the library.
import type { ApiOptions } from './http/api.js';
import type { Account, Profile, Resource } from './records.js';
import type { Database } from './storage/database.js';
import type { Owns } from './storage/domains.js';
import type { List } from './storage/rows.js';

/** The application's id of an account. The library keeps it as text. */
export type Id = string | number | bigint;

/**
 * A callback of the application. Run its queries on `connection`, so that they commit together with
 * the library's changes.
 */
export type Callback<C, T = unknown> = (connection: C, account: Account) => T | Promise<T>;

/**
 * The form in which `Members` gives `create` and `changed` to the engine. The third argument,
 * `owns`, tells whether an email is in one of the customer's verified domains.
 */
export type CallbackWithOwns<C, T = unknown> = (
  connection: C,
  account: Account,
  owns: Owns,
) => T | Promise<T>;

/** A group of a customer's directory, which most applications show as a team. */
export type Group = {
  customer: string;
  /** The group's id, as it appears in `account.groups`. */
  id: string;
  /**
   * The provider's `externalId`, if it sends one. It stays the same if the group is created again.
   */
  key: string | null;
  name: string;
  /**
   * False once the group is deleted. Keep the team, and reactivate it if a group with the same
   * `key` (external ID) is created later.
   */
  open: boolean;
};

/**
 * The kinds of warning that the server (see docs/reference/warnings.md) or the library can raise. A
 * later release of the server may add more.
 */
export type WarningKind =
  | 'cut_off'
  | 'delivery'
  | 'directory_lost'
  | 'keys'
  | 'mass_removal'
  | 'quota'
  | 'refused'
  | 'restored'
  | 'roles_kept'
  | 'roles_lost'
  | 'sign_ins'
  | 'skipped'
  | 'source'
  | 'token'
  | 'unclaimed'
  | (string & {});

/** The settings and callbacks of `Rollcall`. */
export type Options<C> = ApiOptions & {
  /** The secret of the application's webhook endpoint. */
  secret?: string;
  /** The application's database, which also holds the library's tables. */
  database: Database<C>;
  /** The longest wait for a customer's lock in PostgreSQL. The default is half of `timeoutMs`. */
  lockTimeoutMs?: number;
  /**
   * Makes `admit` and `check` return a secret in the account's `ticket` field. Keep the ticket in
   * the session, and pass it to `valid` at each request.
   */
  tickets?: boolean;
  /**
   * If true, the library creates an account for each person whom the identity provider provisions,
   * once the directory is live.
   */
  provision?: boolean;
  /**
   * Adds an account to the application and returns its id, or null to decline. The library then
   * calls `changed` for the new account.
   */
  create: Callback<C, Id | null>;
  /**
   * Ends all sessions of this account. The account itself may still be active. With `tickets`, this
   * callback is optional.
   */
  endSessions?: Callback<C>;
  /** Copies the fields that the application needs from a new or changed account. */
  changed?: Callback<C>;
  /** Shows a warning to the customer's administrators, or removes it if `message` is null. */
  warning?: (connection: C, customer: string, kind: WarningKind, message: string | null) => unknown;
  /**
   * Creates, renames or deactivates a team. `account.groups` lists only groups whose `open` is
   * true.
   */
  group?: (connection: C, group: Group) => unknown;
  /** Selects an account's `profile` from its user's SCIM resource. Only the result is stored. */
  profile?: (resource: Resource, customer: string) => Profile | null;
  /**
   * Receives the error of a callback that threw during a webhook or `catchUp`. The library rolls
   * back only that callback, so the error does not delay any deactivation. `catchUp` retries the
   * callback. By default, errors are logged.
   */
  failed?: (error: unknown, subject: Account | Group) => unknown;
  /**
   * Makes each full sync call `changed`, `group` and `warning` for everything, even if nothing has
   * changed. Set it for one sync if you have added one of these callbacks, and the sync has not
   * called it. Repeated calls overwrite roles that were set by hand.
   */
  repeatCallbacks?: boolean;
  /** @internal Reads the application's table of members. Only `Members` sets it. */
  listMembers?: List<C>;
  /** @internal Returns the ids of the logins with a lower-case email. Only `Members` sets it. */
  findHolders?: (connection: C, customer: string, email: string) => Promise<string[]>;
};

export function validateOptions<C>(options: Partial<Options<C>>): void {
  // Require a way to end sessions only if `create` is given. A script that only creates set-up
  // links or declares roles passes no callbacks.
  if (options.create && !options.endSessions && !options.tickets) {
    throw new TypeError('Pass `endSessions` or `tickets: true`, or leavers stay signed in.');
  }
}

/** Returns true if the options need a local copy of each directory's users and groups. */
export function keepsCopy<C>(options: Options<C>): boolean {
  return Boolean(options.provision || options.group || options.profile);
}
