// The types of `accept`, and the checks of an invitation itself.
import { isDate } from 'node:util/types';
import { fold } from '../rules/identity.js';

/**
 * Why `accept` has refused an invitation:
 *
 * - `expired`: The invitation has expired.
 * - `spelling`: The email is empty, or has a capital outside ASCII.
 * - `unavailable`: The person cannot be checked now. Let them try again later.
 * - `off`: The customer is not connected. Use your ordinary invitation.
 * - `unconfirmed`: Another member had this email, or you have removed this person. An administrator
 *   must confirm the invitation.
 * - `unassigned`: The provider has not assigned this person.
 * - `conflict`: The email belongs to staff, is not the own email of exactly one login, or is
 *   that of another person's login.
 * - `member`: The login is already a member.
 * - `full`: The customer has no free seat.
 */
export type Refusal =
  | 'expired'
  | 'spelling'
  | 'unavailable'
  | 'off'
  | 'unconfirmed'
  | 'unassigned'
  | 'conflict'
  | 'member'
  | 'full';

/** The result of `accept`: either the id of the new member's login, or the reason for a refusal. */
export type Acceptance = { login: string; refusal: null } | { login: null; refusal: Refusal };

/** What the application has stored about an invitation. */
export type AcceptOptions = {
  /** The time at which the invitation expires. */
  expires: Date;
  /** True for a guest, whom the provider need not assign. */
  guest?: boolean | undefined;
  /** True if an administrator has confirmed that this person may have the email's login. */
  confirmed?: boolean | undefined;
};

export function refuse(refusal: Refusal): Acceptance {
  return { login: null, refusal };
}

/** Drops only ASCII blanks around the email. Others may be part of a mailbox's name. */
export function withoutBlanks(email: string): string {
  const isKept = (letter: string): boolean => !' \t\n\v\f\r'.includes(letter);
  const kept = [...email].map(isKept);
  return [...email].slice(kept.indexOf(true), kept.lastIndexOf(true) + 1).join('');
}

/** Returns the refusal that follows from the invitation alone, if any. */
export function refusalOfInvitation(email: string, options: AcceptOptions): Refusal | null {
  const expires = options?.expires;
  if (!isDate(expires) || Number.isNaN(expires.getTime())) {
    throw new TypeError('Pass `expires`, the `Date` at which the invitation expires.');
  }
  if (expires.getTime() <= Date.now()) return 'expired';
  // Lower-casing turns the Kelvin sign into a k, and so could name another person's mailbox.
  if (!email || email.toLowerCase() !== fold(email)) return 'spelling';
  return null;
}
