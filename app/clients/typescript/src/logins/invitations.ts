// Decides whether an invitation may be accepted, from the invitation and the customer's status.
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
 * - `conflict`: The email belongs to staff, or is not the own email of exactly one login.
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

type Outsider = { email: string | null; former: string | null; removed: boolean };

/** The fields of `MembersStatus` that concern invitations. */
type Status = {
  state: 'off' | 'rehearsal' | 'live';
  waiting: Outsider[];
  pending: Outsider[];
  checked?: boolean;
};

export function refuse(refusal: Refusal): Acceptance {
  return { login: null, refusal };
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

/** Returns the refusal that follows from the customer's status for a lower-case email, if any. */
export function refusalOfStatus(
  { status, isDirectoryLive }: { status: Status; isDirectoryLive: boolean },
  email: string,
  { guest, confirmed }: AcceptOptions,
): Refusal | null {
  if (status.state === 'off') return 'off';
  // The directory may be live while its webhook is late. Going live has then already removed the
  // unassigned people, and so would miss this one.
  if (status.state === 'rehearsal' && !isDirectoryLive) return null;
  const hasEmail = (person: Outsider): boolean => person.email?.toLowerCase() === email;
  // The library has not yet decided about a pending person, who may be a leaver's successor.
  if (status.pending.some(hasEmail)) return 'unavailable';
  const waiting = status.waiting.filter(hasEmail);
  if (waiting.some(isDoubtful) && !confirmed) return 'unconfirmed';
  if (guest) return null;
  if (!status.checked) return 'unavailable';
  return waiting.some(canBeMatched) ? null : 'unassigned';
}

/** Returns the lower-case emails that may be invited without asking an administrator. */
export function dueEmails({ waiting }: Status): string[] {
  const due = waiting.filter((person) => canBeMatched(person) && !isDoubtful(person));
  return due.flatMap(({ email }) => (email ? [email.toLowerCase()] : []));
}

/** The library matches emails only within ASCII, so the login åsa@ would never follow Åsa@. */
function canBeMatched({ email }: Outsider): boolean {
  return email?.toLowerCase() === fold(email);
}

function isDoubtful({ former, removed }: Outsider): boolean {
  return former !== null || removed;
}
