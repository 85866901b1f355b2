// What a customer's administrators should see.
import { isVacated } from '../creation.js';
import type { Options } from '../options.js';
import type { CopiedUser } from '../provisioning/copy.js';
import type { Account, Provider } from '../records.js';
import { hashEmail } from '../rules/logins.js';
import type { User } from '../rules/messages.js';
import { waitingIds } from '../storage/backlog.js';
import { Items } from '../storage/items.js';
import type { Store } from '../storage/store.js';
import { readRows } from './rows.js';

const NO_OWNER = 'Your identity provider has removed the last owner. Ask support to name another.';

/** An assigned person who is no member. */
export type Waiting = {
  name: string | null;
  email: string | null;
  /** The id of a member who has or had this email. An invitation would hand over that login. */
  former: string | null;
  /** The application has removed this person. */
  removed: boolean;
};

type Outside = [userId: string, person: Waiting];

export type MembersStatus = {
  state: 'off' | 'rehearsal' | 'live';
  provider: Provider | null;
  /** Messages for the customer's administrators. */
  warnings: string[];
  waiting: Waiting[];
  /** The people for whom `create` has failed or was postponed. They need no invitation. */
  pending: Waiting[];
  /** The ids of members whom the provider has not assigned, including people's second logins. */
  unmanaged: string[];
  /** The ids of members for whom `changed` has failed or was postponed. */
  failing: string[];
};

export async function readStatus<C>(app: Options<C>, store: Store<C>): Promise<MembersStatus> {
  const { connected, live, provider, warnings } = await store.customer();
  if (!connected) {
    return {
      state: 'off',
      provider: null,
      warnings: [],
      waiting: [],
      pending: [],
      unmanaged: [],
      failing: [],
    };
  }
  const accounts = await store.allAccounts();
  const people = await new Items<C, CopiedUser>(store, 'user').all();
  const users = new Map<string | null, User>(people.map(({ user }) => [user.id, user]));
  const managed = new Set(
    accounts.filter((one) => users.get(one.user_id)?.externalId).map((one) => one.id),
  );
  const rows = await readRows(app, store, null);
  delete warnings.delivery; // Only the vendor can mend its endpoint.
  const hasOwner = [...rows.values()].some((row) => row.keep);
  if (!hasOwner && accounts.some((one) => one.keep && one.leaver)) warnings.no_owner = NO_OWNER;
  const outside = live ? findOutside(store.name, users, accounts) : [];
  const unanswered = await findUnanswered(store, people);
  const isPending = ([id, { removed }]: Outside): boolean => unanswered.has(id) && !removed;
  return {
    state: live ? 'live' : 'rehearsal',
    provider,
    warnings: Object.values(warnings),
    waiting: outside.filter((one) => !isPending(one)).map(([, person]) => person),
    pending: outside.filter(isPending).map(([, person]) => person),
    unmanaged: [...rows.keys()].filter((id) => !managed.has(id)),
    failing: accounts.filter((one) => one.owed).map((one) => one.id),
  };
}

/** Returns the ids of the users for whom `create` has failed, or has yet to be called. */
async function findUnanswered<C>(store: Store<C>, people: CopiedUser[]): Promise<Set<string>> {
  const ids = new Set(await waitingIds(store, 'unprovided'));
  for (const { user, obstacle } of people) {
    if (obstacle === 'failed') ids.add(user.id);
    if (obstacle === 'declined') ids.delete(user.id);
  }
  return ids;
}

/** Returns the assigned people who are no members. */
function findOutside(
  customer: string,
  users: Map<string | null, User>,
  accounts: Account[],
): Outside[] {
  const served = new Set(
    accounts.filter((one) => one.open && !one.removed).map((one) => one.user_id),
  );
  const withheld = new Set(accounts.filter((one) => one.withheld).map((one) => one.user_id));
  const holders = new Map<string, Account[]>();
  for (const account of accounts.filter((one) => !isVacated(one))) {
    // A removed account has no email of its own.
    const email = account.email ?? users.get(account.user_id)?.email;
    for (const hash of new Set([account.login_hash, email && hashEmail(customer, email)])) {
      if (hash) holders.set(hash, [...(holders.get(hash) ?? []), account]);
    }
  }
  const formerOf = (user: User): Account | undefined => {
    const found = user.email ? holders.get(hashEmail(customer, user.email)) : [];
    return found?.find((one) => !one.removed || one.user_id !== user.id);
  };

  return [...users.values()]
    .filter((user) => user.active && user.externalId && !served.has(user.id))
    .sort((one, other) => Number(one.id) - Number(other.id))
    .map((user) => [
      user.id,
      {
        name: user.name ?? null,
        email: user.email ?? null,
        former: formerOf(user)?.id ?? null,
        removed: withheld.has(user.id),
      },
    ]);
}
