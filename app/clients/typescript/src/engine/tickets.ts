// A ticket is a string that the application keeps in a session: `customer:id:secret`.
//
// The session is valid while the account stores the same ticket. The secret is random, so that an
// old ticket never becomes valid again. A counter could repeat if the database were restored from a
// backup, or if an account's id were reused.
import { randomBytes, timingSafeEqual } from 'node:crypto';
import type { Account } from '../records.js';

const TICKET = /^([^:]+):([^:]+):[0-9a-f]{32}$/;

export function newTicket({ customer, id }: Account): string {
  return [customer, id, randomBytes(16).toString('hex')].map(encodeURIComponent).join(':');
}

/** Returns the customer and account id in a session's ticket, or null if it is malformed. */
export function parseTicket(ticket: unknown): { customer: string; id: string } | null {
  const match = typeof ticket === 'string' && TICKET.exec(ticket);
  if (!match) return null;
  try {
    const [customer, id] = match.slice(1).map(decodeURIComponent);
    return `${customer}${id}`.includes('\0') ? null : { customer, id };
  } catch {
    return null;
  }
}

export function hasTicket(account: Account, ticket: string): boolean {
  const stored = Buffer.from(account.ticket ?? '');
  const given = Buffer.from(ticket);
  return stored.length === given.length && timingSafeEqual(stored, given);
}
