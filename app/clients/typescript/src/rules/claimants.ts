// Keeps a login that may be a leaver's from being matched to another person.
//
// While a customer is disconnected, `Members` cannot tell when a login was invited. If a leaver had
// the login's email during that time, the login may be the leaver's. Its possible owners are
// therefore stored in `claimants`, and nobody else is matched to it.
import { hasNameOf } from './binding.js';
import type { Draft } from './draft.js';
import { hashKey } from './identity.js';
import { closeSecondLogin, isKnownOnlyByEmail, note } from './logins.js';
import type { User } from './messages.js';
import type { Listed } from './steps.js';

/** Adds `step.people` to the login's possible owners (`claimants`). */
export function reserve(draft: Draft, step: Listed): void {
  const account = draft.withId(step.account);
  if (!account || !isKnownOnlyByEmail(account)) return;
  const hashes = step.people.map(({ user }) => hashKey(account.customer, user.externalId));
  account.claimants = [...new Set([...(account.claimants ?? []), ...hashes])].sort();
  note(draft, step);
}

/**
 * Deactivates the logins that have this leaver's email and may be an earlier leaver's. Whichever of
 * these people owns such a login, its owner has now left.
 *
 * @param user The user as it was before the deactivation.
 */
export function closeReserved(draft: Draft, user: User): void {
  if (!user.active || !user.externalId) return;
  for (const login of draft.accounts.filter(isKnownOnlyByEmail)) {
    if (login.claimants && !login.keep && hasNameOf(login, user)) closeSecondLogin(draft, login);
  }
}
