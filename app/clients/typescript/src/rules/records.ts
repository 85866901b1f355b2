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
   * The sorted ids of the person's groups, including their parent groups. This field is filled only
   * if you use the class `Members`, or one of the options `provision`, `group` or `profile`.
   */
  groups?: string[];
  /**
   * The user's attributes, such as the job title. This field is filled only if you use the class
   * `Members`, or one of the options `provision`, `group` or `profile`. It is empty if the account
   * is deactivated or has no user.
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
   * Set to `left` when the user is deactivated. The value changes to `restored` if Rollcall is
   * later restored from a backup that shows the user as active.
   */
  leaver: 'left' | 'restored' | null;
  /** On a guest account, the id of the directory user that was provisioned with the same email. */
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
   * A hash of the member's last known email in the application. The hash is kept even after the
   * account is removed or erased. Only the class `Members` uses this field.
   */
  login_hash?: string;
  /**
   * The last known value of the flag `keep` in the application's table of members. The flag
   * protects a member from being removed when the directory goes live. Only the class `Members`
   * uses this field.
   */
  keep?: boolean;
  /**
   * True if the member's email in the application matched the directory user's userName rather than
   * that user's email. Only the class `Members` uses this field.
   */
  by_user_name?: boolean;
  /**
   * The id of the last active user whose email or userName matched this account's email. The class
   * `Members` sets this field on a person's additional accounts (see `second_logins`).
   */
  user_name_of?: string;
  /**
   * The ids of this person's additional accounts: those whose email has matched the directory
   * user's email or userName. Only the class `Members` uses this field.
   */
  second_logins?: string[];
  /**
   * The hashed external IDs of the people who had this account's email while the customer was
   * disconnected. The account may belong to any of them. Only the class `Members` uses this field.
   */
  claimants?: string[];
  /**
   * A hash of the member's email, if the member has no placeholder because an inactive user has
   * that email. Going live removes such a member. Only the class `Members` uses this field.
   */
  marked_hash?: string;
  /**
   * If the last call of `changed` could not give the login the provider's email, a hash of the
   * email that the login kept. Only the option `logins` uses this field.
   */
  skipped_rename?: string;
  /**
   * The id that the account's user had in a directory that was deleted or lost. If a backup brings
   * the directory back, the library uses this id to link the account to that user again.
   */
  lost_id?: string;
};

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
  /** True if the customer has been connected, but no call of `connect` has named its provider. */
  unnamed_provider?: boolean;
  /** The claim of a sign-in that equals the user's `externalId`. */
  claim: string | null;
  /** The sequence number of the last message that was applied. */
  sequence: number;
  /**
   * In messages up to this sequence number, external IDs come from the customer's former provider.
   */
  released: number;
  /** The message of each active warning, by its kind. */
  warnings: Record<string, string>;
  /**
   * The most recently deleted users that never signed in. If somebody signs in to a guest account
   * with the external ID of one of these users, that account is deactivated.
   */
  deleted: { id: string; key: string }[];
  /** True if the directory is live. It is stored only with the option `provision`. */
  live?: boolean;
  /** If the most recently applied messages were warnings, the range of their sequence numbers. */
  trailing_warnings?: { first: number; last: number };
  survey?: Survey;
  /**
   * True if the customer has ever had an owner, meaning a provisioned member whom the application
   * has marked with `keep`. Only the class `Members` uses this field.
   */
  had_owner?: boolean;
  /**
   * True if a webhook was applied without the callback `changed`, and no full sync has passed the
   * accounts to that callback since.
   */
  missed_changed?: boolean;
  /** Likewise for the callback `warning`, if the customer had a warning at the time. */
  missed_warning?: boolean;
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
 * A record normally has the id of an account in the application. If the application has no
 * corresponding account, the library generates an id with this prefix.
 */
export const VACATED = 'removed:';

/** Returns true if the id's prefix marks this record as having no account in the application. */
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

/** Returns true if the customer is connected, or has been. */
export function wasConnected(customer: Customer): boolean {
  return Boolean(customer.provider || customer.unnamed_provider);
}
