// The records that the library stores. Fields are spelt as in the tables and in cases.json.
import type { Provider } from './identity.js';

/** Attributes of a user, as the option `profile` selects them. */
export type Profile = Record<string, unknown>;

/** One person's membership of one customer. The application may read these fields. */
export type Member = {
  /** The name of the customer's directory. */
  customer: string;
  /** The application's id. It is empty until `create` has returned. */
  id: string;
  name: string | null;
  email: string | null;
  /**
   * The person's roles, or null until the customer's roles apply. Keep your own roles meanwhile.
   */
  roles: string[] | null;
  /** False after the person has left. Only `admit` and `check` say who may sign in. */
  open: boolean;
  /** A guest is exempt from the directory. */
  guest: boolean;
  /** True if the person was erased. Erase your own copies too. */
  erased: boolean;
  /** The id of the directory's user to which the account is linked. */
  user_id: string | null;
  /** With `tickets`, `admit` and `check` return this secret. Keep it in the session for `valid`. */
  ticket?: string;
  /** With provisioning, the sorted ids of the person's groups, including their parent groups. */
  groups?: string[];
  /** With provisioning, the attributes of its user. A deactivated or unlinked account has none. */
  profile?: Profile | null;
  /** True if provisioning has created the account, before any sign-in. */
  provided?: boolean;
  /** In `create`, the id of this person's removed account. That id may have been reused since. */
  previous_id?: string;
};

/** What the rules remember about an account. An application should not rely on these fields. */
type History = {
  /** The ids of the users to which the account was linked before, oldest first. */
  former_ids: string[];
  /** The issuer of the last sign-in. */
  issuer: string | null;
  /** The subject of the last sign-in. */
  subject: string | null;
  /** The external ID of the last sign-in. */
  entered_key: string | null;
  /**
   * The external ID of the linked user. It may differ from `entered_key` if the provider has reused
   * that user for a new person with the same email.
   */
  user_key: string | null;
  /** The directory's sequence number when the user's state was last copied to the account, or 0. */
  stamp: number;
  /**
   * On an active account, true if somebody has signed in without being found in the directory, and
   * may still have a session. On a deactivated account, true if it was deactivated only because it
   * has no user.
   */
  unproven: boolean;
  /**
   * `left` once the user is deactivated. It becomes `restored` if a restore of Rollcall from a
   * backup shows the user as active again.
   */
  leaver: 'left' | 'restored' | null;
  /** The id of the user that was provisioned with this guest's email. */
  namesake: string | null;
  /** True if the application has deleted the account. No more callbacks run for it. */
  removed?: boolean;
  /**
   * True if provisioning must not recreate this removed account. The flag is cleared when the user
   * leaves, so that a returning person gets an account.
   */
  withheld?: boolean;
  /** True if `changed` must still be called, because it has failed or was postponed. */
  owed?: boolean;
  /** True if `endSessions` must still be called, because it was postponed. */
  owed_ending?: boolean;
  /**
   * With `Members`, the hash of the login's last known email. It is kept even after the account is
   * removed or erased.
   */
  login_hash?: string;
  /** With `Members`, true if the member's row had `keep` when the library last read it. */
  keep?: boolean;
  /**
   * With `Members`, true if the login's email matched the user's userName, and not the user's
   * email.
   */
  by_user_name?: boolean;
  /**
   * With `Members`, set on a person's additional login: the id of the last active user whose email
   * or userName matched this login's email.
   */
  user_name_of?: string;
  /**
   * With `Members`, the ids of this person's additional logins: other members whose email has
   * matched the user's email or userName.
   */
  second_logins?: string[];
  /**
   * With `Members`, the hashed external IDs of this login's possible owners. These people had the
   * login's email while the customer was disconnected.
   */
  claimants?: string[];
  /** With provisioning, the id of its user in a directory that was deleted or lost. */
  lost_id?: string;
};

// Store an optional field only while a feature uses it, because the library of 0.7.0 cannot read
// a record that has one.
/** An account, as calls and callbacks give it. {@link Member} lists the fields to read. */
export type Account = Member & History;

export type Customer = {
  name: string;
  connected: boolean;
  issuer: string | null;
  /** Additional issuers that belong to the same tenant of the provider. */
  aliases?: string[];
  provider: Provider | null;
  /** The claim of a sign-in that equals the user's `externalId`. */
  claim: string | null;
  /** The sequence number of the last message that was applied. */
  sequence: number;
  /** Messages up to this sequence number have the external IDs of a former provider. */
  released: number;
  /** The message of each active warning, by its kind. */
  warnings: Record<string, string>;
  /**
   * The most recently deleted users that never signed in. A guest who signs in with one of their
   * external IDs is deactivated.
   */
  deleted: { id: string; key: string }[];
  /** True if the directory is live. It is stored only with the option `provision`. */
  live?: boolean;
  /** If the most recently applied messages were warnings, the range of their sequence numbers. */
  trailing_warnings?: { first: number; last: number };
  survey?: Survey;
  /** With `Members`, true if any provisioned member has ever had `keep`. */
  had_owner?: boolean;
};

/** Tracks requests for a survey: a full scan of the customer's records for unfinished work. */
export type Survey = {
  /** The customer's sequence number when this object was last saved. */
  sequence: number;
  /** A counter that each request for a full scan increments. */
  requested: number;
  /**
   * The value of `requested` when the last completed scan began. A scan is due while `requested` is
   * higher.
   */
  done: number;
  /** True if some user has no account yet, because an existing account may be that person's. */
  has_waiting: boolean;
};

/** A record that has no login in the application gets a generated id with this prefix. */
export const VACATED = 'removed:';

/** Returns true if the record has a generated id, and so has no login in the application. */
export function isVacated(account: Account): boolean {
  return account.id.startsWith(VACATED);
}

export function newCustomer(name: string): Customer {
  return {
    name,
    connected: false,
    issuer: null,
    provider: null,
    claim: null,
    sequence: 0,
    released: 0,
    warnings: {},
    deleted: [],
  };
}

export function newAccount(customer: string, id: string): Account {
  return {
    customer,
    id,
    name: null,
    email: null,
    roles: null,
    open: true,
    guest: false,
    erased: false,
    user_id: null,
    former_ids: [],
    issuer: null,
    subject: null,
    entered_key: null,
    user_key: null,
    stamp: 0,
    unproven: false,
    leaver: null,
    namesake: null,
  };
}
