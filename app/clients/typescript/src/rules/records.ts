// The records that the library stores. Their field names are the same as in the database tables and
// in the shared test cases (cases.json).
import type { Provider } from './identity.js';

/** Attributes of a user, as the option `profile` selects them. */
export type Profile = Record<string, unknown>;

/** One person's membership of one customer. The application may read these fields. */
export type Member = {
  /** The name of the customer's directory. */
  customer: string;
  /**
   * The account's id in your application. It is empty until your callback `create` has returned.
   */
  id: string;
  name: string | null;
  email: string | null;
  /**
   * The person's roles from the directory. While this is null, the directory does not manage the
   * person's roles, so keep the ones that your application has assigned.
   */
  roles: string[] | null;
  /**
   * True while the account is active, and false after the person has left. To decide whether a
   * person may sign in, call `admit` or `check` instead of reading this field.
   */
  open: boolean;
  /** True for a guest: an account that needs no user in the directory, such as a contractor's. */
  guest: boolean;
  /** True if the person's personal data was erased. Erase your own copies of that data too. */
  erased: boolean;
  /** The id of the directory's user to which the account is linked. */
  user_id: string | null;
  /**
   * A secret that `admit` and `check` return if the option `tickets` is set. Store it in the
   * session, and pass it to `valid` at each request to learn whether the person still has access.
   */
  ticket?: string;
  /**
   * The sorted ids of the person's groups, including their parent groups. This field needs
   * `Members`, or one of the options `provision`, `group` or `profile`.
   */
  groups?: string[];
  /**
   * The user's attributes, such as the job title. This field needs `Members`, or one of the options
   * `provision`, `group` or `profile`. It is empty if the account is deactivated or has no user.
   */
  profile?: Profile | null;
  /** True if the account was created when the person was provisioned, rather than at a sign-in. */
  provided?: boolean;
  /**
   * If you have removed an earlier account of this person, your callback `create` gets that
   * account's id here. Another account may have taken the id since.
   */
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
   * This flag has two meanings. On an active account, it means that somebody signed in without
   * being found in the directory, and may still have a session. On a deactivated account, it means
   * that the lack of a directory user was the only reason for the deactivation.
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
   * True if the library must not recreate this removed account, although its user is still active.
   * The flag is cleared when the user leaves, so that the person gets an account if they return.
   */
  withheld?: boolean;
  /** True if the callback `changed` must still run, because it has failed or was postponed. */
  owed?: boolean;
  /** True if `endSessions` must still be called, because it was postponed. */
  owed_ending?: boolean;
  /**
   * With `Members`, a hash of the member's last known email in the application. The hash is kept
   * even after the account is removed or erased.
   */
  login_hash?: string;
  /**
   * With `Members`, the last known value of the flag `keep` in the application's row. The flag
   * protects a member from being removed when the directory goes live.
   */
  keep?: boolean;
  /**
   * With `Members`, true if the member's email in the application matched the directory user's
   * userName rather than that user's email.
   */
  by_user_name?: boolean;
  /**
   * With `Members`, if this account is a person's additional login, the id of that person's user.
   * This is the last active user whose email or userName matched this account's email.
   */
  user_name_of?: string;
  /**
   * With `Members`, the ids of this person's additional logins: other members whose email has
   * matched the user's email or userName.
   */
  second_logins?: string[];
  /**
   * With `Members`, the hashed external IDs of the people to whom this account may belong. They had
   * the account's email while the customer was disconnected.
   */
  claimants?: string[];
  /**
   * The id that the account's user had in a directory that was deleted or lost. If a backup brings
   * the directory back, the library uses this id to link the two again.
   */
  lost_id?: string;
};

// Store an optional field only while a feature uses it, because release 0.7.0 of the library
// rejects records with unknown fields.
/**
 * An account, as the library returns it and passes it to your callbacks. {@link Member} lists the
 * fields that you may read.
 */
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
  /**
   * With `Members`, true if the customer has ever had an owner, meaning a provisioned member whom
   * the application has marked with `keep`.
   */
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

/**
 * The prefix of generated account ids. The library generates an id for a record that has no
 * corresponding account in the application.
 */
export const VACATED = 'removed:';

/** Returns true if the record has a generated id, and so has no account in the application. */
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
