// Reserves logins that may belong to leavers. While a customer is disconnected, `Members` cannot
// tell when a login was invited. If a leaver had the login's email in that time, the login may be
// the leaver's, so nobody else is matched to it.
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
 * Deactivates a reserved login. When the email's new holder leaves too, all possible owners of the
 * login have left.
 *
 * @param user The user before it left.
 */
export function closeReserved(draft: Draft, user: User): void {
  if (!user.active || !user.externalId) return;
  for (const login of draft.accounts.filter(isKnownOnlyByEmail)) {
    if (login.claimants && !login.keep && hasNameOf(login, user)) closeSecondLogin(draft, login);
  }
}
