// The types of the input (`Step`) and the result (`Outcome`) of `decide`.
import type { Claims, Provider } from './identity.js';
import type { Answer, Found, Message, Status } from './messages.js';
import type { Account, Customer } from './records.js';

/** The details that the application passes to `add` about an account that it has created. */
export type Details = {
  /** A verified email. Whoever the provider provisions with this email gets the account. */
  email?: string | null;
  name?: string | null;
  /** The issuer of the last sign-in. */
  issuer?: string | null;
  /** The `sub` claim of the last sign-in. If you pass it, pass `issuer` too. */
  subject?: string | null;
  /**
   * The provider's external ID from the last sign-in, such as Entra ID's `oid`. If you pass it,
   * pass `issuer` too.
   */
  key?: string | null;
  /** The id of the account's directory user, if the application has already matched the two. */
  user_id?: string | null;
  /** False for a person who has left. */
  open?: boolean;
};

/** A row of the application's table of members. */
export type Listed = {
  account: string;
  email: string | null;
  keep?: boolean;
  /** The directory users who have this email, plus the user to which the account is linked. */
  people: Found[];
};

export type Connect = {
  /**
   * The issuer (`iss`) of the customer's sign-ins, or null if the application does not check
   * sign-ins with `admit`.
   */
  issuer: string | null;
  /** Additional issuers that belong to the same tenant of the provider. */
  aliases?: string[];
  /** Null keeps the stored provider, if there is one. */
  provider: Provider | null;
  claim: string | null;
  /** The directory has just been created. */
  created?: boolean;
  /** Messages up to this sequence number count as applied. */
  sequence?: number;
  /**
   * The sequence number at which the former provider's external IDs were cleared from the
   * directory.
   */
  released?: number;
  /** The directory's current sequence number, if a restore from a backup has lowered it. */
  rewound?: number;
};

/** A parameter of /access that finds a user. */
export type Parameter = 'id' | 'externalId' | 'userName' | 'email';

/** The responses of /access that have been fetched so far, keyed by `parameter=value`. */
export type Answers = Record<string, Answer>;

/**
 * The library's options that affect the rules. `members` is true if the application uses the class
 * `Members`.
 */
export type Features = { tickets?: boolean; provision?: boolean; members?: boolean };

export type Step = { answers?: Answers } & Features &
  (
    | { do: 'admit'; claims: Claims; local?: boolean }
    | { do: 'check'; account: string; local?: boolean }
    | ({ do: 'add'; account: string } & Details)
    | { do: 'bind'; account: string; user_id: string }
    | { do: 'exempt'; account: string }
    | { do: 'erase'; account: string }
    /**
     * If `withholds` is true, the library does not recreate the removed member. Callers pass false
     * if the member has merely disappeared from the application, and was not removed on purpose.
     */
    | { do: 'remove'; account: string; withholds?: boolean }
    | ({ do: 'restore' | 'match' | 'spare' | 'note' | 'reserve' | 'expel' | 'mark' } & Listed)
    | { do: 'provide' | 'decline'; person: Found }
    | { do: 'leave'; person: Found; missed?: boolean }
    | ({ do: 'message' } & Message)
    | ({ do: 'connect' } & Connect)
    | { do: 'offer'; account: string; by: Parameter; value: string }
    | ({ do: 'settle' } & Status)
    | { do: 'disconnect'; forgets_roles?: boolean }
  );

/**
 * Why a person is refused.
 *
 * - `inactive`: the user is deactivated.
 * - `no_user`: no user has the external ID, or the account has no user.
 * - `no_account`: the account is removed or unknown. For a customer that is not connected, it also
 *   means that no account matches the sign-in.
 * - `closed`: the account is unlinked and deactivated.
 * - `unconfirmed`: the account is deactivated, and only a restored backup shows its user as active.
 * - `no_claim`, `other_issuer`: the sign-in lacks the claim or the issuer that `connect` named.
 * - `ambiguous`: several users have the email.
 * - `no_directory`: the directory was deleted or lost.
 */
export type Reason =
  | 'inactive'
  | 'no_user'
  | 'no_account'
  | 'closed'
  | 'unconfirmed'
  | 'no_claim'
  | 'other_issuer'
  | 'ambiguous'
  | 'no_directory';

/**
 * Why an account was not created. `declined` means that your callback `create` returned null.
 * `exists` means that you invited a person whose email another account already has. `exists` occurs
 * only with the option `provision`.
 */
export type MemberReason = 'declined' | 'exists';

/**
 * Why a sign-in found no account. With `untrusted_address`, the email is missing or cannot be
 * trusted. With `newcomer`, the person is new: you may `add` an account, and call `admit` again.
 */
export type Detail = 'untrusted_address' | 'newcomer';

export type Verdict =
  | { kind: 'accepted'; account: Account }
  | { kind: 'refused'; refusal: Reason | MemberReason; detail?: Detail }
  | { kind: 'done' }
  /**
   * The rules need a lookup first. The caller sends `ask` to /access, and calls `decide` again with
   * the response.
   */
  | { kind: 'question'; ask: Record<string, string> };

export type Report = { missed: 'other_issuer' | 'no_claim'; hint?: string };

export type Outcome = Verdict & {
  customer: Customer;
  accounts: Account[];
  /** The sorted ids of the accounts whose sessions end. */
  ended: string[];
  /**
   * Set if a sign-in had an unknown issuer or no external ID. The caller reports this to Rollcall
   * by sending these query parameters to /access.
   */
  report?: Report;
};

export function accepted(account: Account): Verdict {
  return { kind: 'accepted', account };
}

export function refused(refusal: Reason | MemberReason, detail?: Detail): Verdict {
  return { kind: 'refused', refusal, detail };
}
