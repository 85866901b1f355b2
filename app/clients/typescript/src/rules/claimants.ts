// Keeps a login that may be a leaver's from being matched to another person.
//
// A login is a person's credentials in the application. While a customer is disconnected, the class
// `Members` cannot tell when the holder of a login was invited. If a leaver had the login's email
// during that time, the login may be the leaver's. So the library stores the people who had the
// email in `claimants`, and matches nobody else to the login.
import { hasNameOf } from './binding.js';
import type { Draft } from './draft.js';
import { hashKey } from './identity.js';
import { closeSecondLogin, isKnownOnlyByEmail, note } from './logins.js';
import type { User } from './messages.js';
import type { Listed } from './steps.js';

/** Adds `step.people` to `claimants`, the list of people to whom this account may belong. */
export function reserve(draft: Draft, step: Listed): void {
  const account = draft.withId(step.account);
  if (!account || !isKnownOnlyByEmail(account)) return;
  const hashes = step.people.map(({ user }) => hashKey(account.customer, user.externalId));
  account.claimants = [...new Set([...(account.claimants ?? []), ...hashes])].sort();
  note(draft, step);
}

/**
 * Deactivates unlinked accounts that belong either to this leaver or to an earlier one. These
 * accounts have this leaver's email, and their `claimants` show that an earlier leaver had that
 * email too. Whichever of the two holds such an account, that person has left.
 *
 * @param user The user as it was before the deactivation.
 */
export function closeReserved(draft: Draft, user: User): void {
  if (!user.active || !user.externalId) return;
  for (const login of draft.accounts.filter(isKnownOnlyByEmail)) {
    if (login.claimants && !login.keep && hasNameOf(login, user)) closeSecondLogin(draft, login);
  }
}
