// A person whom `create` declines looks provisioned at the provider, so the customer gets a warning.
import type { Draft } from './draft.js';
import type { User } from './messages.js';

/** The id of the user completes this kind, so that each warning ends by itself. */
const DECLINED = 'declined:';
const WARNINGS_MAX = 20;

/** Further people get their warnings when earlier ones end, because `catchUp` asks again. */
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
