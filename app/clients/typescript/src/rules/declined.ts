// Warns the customer when the callback `create` declines to create an account. Without the warning,
// the customer would see only that the provider has provisioned the person.
import type { Draft } from './draft.js';
import type { User } from './messages.js';

/**
 * These warnings have the kind `declined:USER_ID`, so that each user's warning can be cleared
 * separately.
 */
const DECLINED = 'declined:';
const WARNINGS_MAX = 20;

/**
 * Adds a warning about a declined user, unless there are too many such warnings. A skipped user
 * gets a warning once there is room, because `catchUp` retries `create`.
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
