// Warns the customer of people whom `create` declines, because the provider shows them as
// provisioned.
import type { Draft } from './draft.js';
import type { User } from './messages.js';

/**
 * The prefix of a warning's kind. The user's id follows, so that each warning can end separately.
 */
const DECLINED = 'declined:';
const WARNINGS_MAX = 20;

/**
 * Adds a warning, up to a limit. Further people get theirs when earlier ones end, because `catchUp`
 * retries `create`.
 */
export function warnOfDeclined({ customer }: Draft, user: User): void {
  const others = Object.keys(customer.warnings).filter((kind) => kind.startsWith(DECLINED));
  if (others.length >= WARNINGS_MAX) return;
  const name = JSON.stringify(user.email || user.userName || user.id);
  customer.warnings[DECLINED + user.id] =
    `The user ${name} is assigned, but the application has declined to create an account.`;
}

export function endDeclinedWarning({ customer }: Draft, userId: string): void {
  delete customer.warnings[DECLINED + userId];
}
