// A ticket ties a session to its account: `customer:id:secret`. The secret is random, because a
// counter would repeat after a restore or a reused id, and revive another person's ticket.
import { randomBytes, timingSafeEqual } from 'node:crypto';
import type { Account } from '../records.js';

const TICKET = /^([^:]+):([^:]+):[0-9a-f]{32}$/;

export function newTicket({ customer, id }: Account): string {
  return [customer, id, randomBytes(16).toString('hex')].map(encodeURIComponent).join(':');
}

/** Returns the account that a ticket names, or null if it is malformed. */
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
