// The errors that an application catches.
import type { Detail, MemberReason, Reason } from './records.js';

const REFUSALS: Record<Reason | MemberReason, string> = {
  inactive: 'your company has deactivated you',
  no_user: 'your company has not assigned you',
  no_account: 'you have no account',
  closed: 'your account is closed',
  unconfirmed: "your company's provider must send you again",
  no_claim: 'your sign-in has no claim with your key',
  other_issuer: 'your company uses another provider',
  ambiguous: 'several people have your address',
  no_directory: 'your company is no longer connected',
  declined: 'the application has not created an account for you',
  exists: 'another account has your email',
};

/** The person may not sign in. Show the message to the person. */
export class Refused extends Error {
  readonly name = 'Refused';

  /**
   * @param reason The cause, as a code for programs.
   * @param detail Why a sign-in found no account. It is set only for causes that the application
   *   can act on.
   */
  constructor(
    readonly reason: Reason | MemberReason,
    readonly detail?: Detail,
  ) {
    super(`You have no access, because ${REFUSALS[reason]}. Ask your administrator.`);
  }

  /** Returns true if the error has this reason. */
  hasReason(reason: Reason | MemberReason): boolean {
    return this.reason === reason;
  }
}

/**
 * Rollcall gave no usable answer, or the wait for the customer's database lock timed out. The
 * person may try again.
 */
export class Unavailable extends Error {
  readonly name = 'Unavailable';
}

/** Rollcall refused the request itself, for example because of its token. */
export class ApiError extends Error {
  readonly name = 'ApiError';

  /**
   * @param status The HTTP status of the response.
   * @param problem The body of the response, in the format of RFC 9457.
   */
  constructor(
    readonly status: number,
    readonly problem: { type?: string; detail?: string; reason?: string },
  ) {
    super(`Rollcall answered ${status}: ${problem.detail}`);
  }
}

/** `connect` cannot connect the customer safely. The message says what your staff must do. */
export class ConnectRefused extends Error {
  readonly name = 'ConnectRefused';
}

/** The webhook's signature is wrong, or older than five minutes. */
export class BadSignature extends Error {
  readonly name = 'BadSignature';
}
