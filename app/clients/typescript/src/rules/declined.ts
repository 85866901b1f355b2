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
 * Adds a warning that the callback `create` has declined this user. If too many of these warnings
 * exist, none is added. The reconciliation job retries `create`, so the user gets a warning later,
 * once there is room.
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
