// Judges an invitation by the customer's status, and by the login that holds the email.
import type { AcceptOptions, Refusal } from '../logins/invitations.js';
import { OWNER } from '../logins/options.js';
import type { Login } from '../logins/reader.js';
import type { CopiedUser } from '../provisioning/copy.js';
import type { Account } from '../records.js';
import { keyOf } from '../rules/binding.js';
import { fold } from '../rules/identity.js';
import { hashEmail } from '../rules/logins.js';
import type { User } from '../rules/messages.js';
import { isManaged } from '../rules/roster.js';
import { Items } from '../storage/items.js';
import type { Store } from '../storage/store.js';
import type { Outsider, Reading } from './status.js';

/** A login that holds an email, and what the library knows of it. */
export type Holder = {
  login: Login;
  /** The login's roles at this customer, if it is a member. */
  held: string[] | undefined;
  account: Account | null | undefined;
  /** True if the provider decides whether this login is a member. */
  wasAssigned: boolean;
};

export class Admission {
  /** The people who are waiting under the invited address. */
  readonly #waiting: Outsider[];

  /** @param email The invited email, in lower case. */
  constructor(
    readonly reading: Reading,
    readonly email: string,
    readonly options: Pick<AcceptOptions, 'guest' | 'confirmed'>,
  ) {
    this.#waiting = reading.waitingAt.get(email) ?? [];
  }

  refusalByStatus(): Refusal | null {
    if (this.reading.status.state === 'off') return 'off';
    // Only Rollcall knows who has just left, and whether a rehearsal has just ended.
    if (!this.reading.status.checked && !this.reading.isRestored) return 'unavailable';
    // The library has not yet decided about a pending person, who may be a leaver's successor.
    return this.reading.pendingAt.has(this.email) ? 'unavailable' : null;
  }

  /** Takes the login that holds the email, if any. */
  refusalByHolder(holder: Holder | null): Refusal | null {
    if (holder?.held) return this.#refusalOfMember(holder, holder.held);
    // The directory may be live while its webhook is late. Going live has then already removed the
    // unassigned people, and so would miss this one.
    if (this.reading.status.state === 'rehearsal' && !this.reading.isDirectoryLive) return null;
    const refusal =
      (holder && this.#refusalOfFormerMember(holder)) ?? this.#refusalOfPerson(holder);
    return refusal ?? (this.isKnownLeaver(holder) ? 'unassigned' : null);
  }

  admits(holder: Holder | null): boolean {
    return !this.refusalByStatus() && !this.refusalByHolder(holder);
  }

  /**
   * Returns true if a waiting person would get a login that was another member's. Once the former
   * member's login has given up the email, nobody inherits anything.
   */
  isInherited(holder: Holder | null): boolean {
    const account = holder?.account;
    if (!account) return false;
    const hasFormer = this.#waiting.some(({ entry }) => entry.former !== null);
    if (holder.held) {
      return hasFormer && account.login_hash === hashEmail(account.customer, this.email);
    }
    return hasFormer || !this.#waiting.every(({ user }) => belongsTo(account, user));
  }

  /** After a restore, a leaver may seem to be waiting. The next run would remove them. */
  isKnownLeaver(holder: Holder | null): boolean {
    if (!holder?.wasAssigned || holder.account?.open) return false;
    return this.#waiting.some(({ user }) => user.id === holder.account?.user_id);
  }

  /** An unverified member is matched to nobody, but the invitation proves the mailbox. */
  #refusalOfMember(holder: Holder, held: string[]): Refusal | null {
    if (this.#waiting.length === 0) return 'member';
    if (isMatched(holder)) return 'conflict';
    if (holder.login.verified || this.options.guest) return 'member';
    if (held.includes(OWNER) && !this.options.confirmed) return 'unconfirmed';
    return this.#refusalOfPerson(holder);
  }

  /**
   * The next run follows the login's account, whoever has read the mail. It would remove a leaver
   * again, or give the login a removed person's roles.
   */
  #refusalOfFormerMember({ account, wasAssigned }: Holder): Refusal | null {
    if (!account) return null;
    if (this.#waiting.length === 0) return wasAssigned && this.options.guest ? 'unassigned' : null;
    const isOwn = this.#waiting.every(({ user }) => belongsTo(account, user));
    return wasAssigned && account.open && !isOwn ? 'conflict' : null;
  }

  #refusalOfPerson(holder: Holder | null): Refusal | null {
    const { guest, confirmed } = this.options;
    const isRemoved = this.#waiting.some(({ entry }) => entry.removed);
    if ((isRemoved || this.isInherited(holder)) && !confirmed) return 'unconfirmed';
    if (guest) return null;
    if (!this.reading.status.checked) return 'unavailable';
    // The library matches emails only within ASCII, so the login åsa@ would never follow Åsa@.
    const addresses = this.#waiting.flatMap(({ user }) => [fold(user.email), fold(user.userName)]);
    return addresses.includes(this.email) ? null : 'unassigned';
  }
}

/** Reads what the library knows of a login. */
export async function readHolder<C>(store: Store<C>, login: Login): Promise<Holder> {
  const account = await store.account(login.id);
  const wasAssigned = account ? await isManagedIn(store, account) : false;
  return { login, held: login.roles.get(store.name), account, wasAssigned };
}

export function isMatched({ account, wasAssigned }: Holder): boolean {
  return wasAssigned || Boolean(account?.user_key);
}

async function isManagedIn<C>(store: Store<C>, account: Account): Promise<boolean> {
  const users = new Items<C, CopiedUser>(store, 'user');
  const own = account.user_id ? await users.get(account.user_id) : undefined;
  return isManaged(account, own ?? undefined);
}

function belongsTo(account: Account, user: User): boolean {
  const hasKey = account.user_key !== null && account.user_key === keyOf(user);
  return hasKey || user.id === (account.user_id ?? account.former_ids.at(-1));
}
