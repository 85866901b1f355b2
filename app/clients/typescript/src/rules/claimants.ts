// Reserves logins that may be leavers'. While a customer is disconnected, `Members` does not see
// when a login is invited. If a leaver has had its email, no other person may get it.
import { hasNameOf } from './binding.js';
import type { Draft } from './draft.js';
import { hashKey } from './identity.js';
import { closeSecondLogin, isKnownOnlyByEmail, note } from './logins.js';
import type { User } from './messages.js';
import type { Listed } from './steps.js';

/** Records the step's people as the possible owners of this login. */
export function reserve(draft: Draft, step: Listed): void {
  const account = draft.withId(step.account);
  if (!account || !isKnownOnlyByEmail(account)) return;
  const hashes = step.people.map(({ user }) => hashKey(account.customer, user.externalId));
  account.claimants = [...new Set([...(account.claimants ?? []), ...hashes])].sort();
  note(draft, step);
}

/**
 * Deactivates a reserved login. Once the email's new holder leaves too, the login is a leaver's,
 * whoever owns it.
 *
 * @param user The user before it left.
 */
export function closeReserved(draft: Draft, user: User): void {
  if (!user.active || !user.externalId) return;
  for (const login of draft.accounts.filter(isKnownOnlyByEmail)) {
    if (login.claimants && !login.keep && hasNameOf(login, user)) closeSecondLogin(draft, login);
  }
}
