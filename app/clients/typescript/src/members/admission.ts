// Judges an invitation by the customer's status, and by the login that holds the email.
import { isDoubtful, type AcceptOptions, type Refusal } from '../logins/invitations.js';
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

export class Admission {
  /** The people who are waiting under the invited address. */
  readonly #waiting: Outsider[];

  /** @param email The invited email, in lower case. */
  constructor(
    readonly reading: Reading,
    readonly email: string,
    readonly options: AcceptOptions,
  ) {
    this.#waiting = withAddress(reading.waiting, email);
  }

  refusalByStatus(): Refusal | null {
    if (this.reading.status.state === 'off') return 'off';
    // The library has not yet decided about a pending person, who may be a leaver's successor.
    return withAddress(this.reading.pending, this.email).length > 0 ? 'unavailable' : null;
  }

  /** Takes the login that holds the email, if any. The caller must hold the customer's lock. */
  async refusalByLogin<C>(store: Store<C>, login: Login | null): Promise<Refusal | null> {
    const account = login && (await store.account(login.id));
    const wasAssigned = account ? await isManagedIn(store, account) : false;
    const held = login?.roles.get(store.name);
    if (login && held) {
      const isMatched = wasAssigned || Boolean(account?.user_key);
      return this.#refusalOfMember(login, held, isMatched);
    }
    // The directory may be live while its webhook is late. Going live has then already removed the
    // unassigned people, and so would miss this one.
    if (this.reading.status.state === 'rehearsal' && !this.reading.isDirectoryLive) return null;
    const refusal = account ? this.#refusalOfFormerMember(account, wasAssigned) : null;
    // After a restore, a leaver may seem to be waiting. The next run would remove them.
    const isWaiting = this.#waiting.some(({ user }) => user.id === account?.user_id);
    const isKnownLeaver = isWaiting && wasAssigned && !account?.open;
    return refusal ?? this.#refusalOfPerson() ?? (isKnownLeaver ? 'unassigned' : null);
  }

  /** An unverified member is matched to nobody, but the invitation proves the mailbox. */
  #refusalOfMember(login: Login, held: string[], isMatched: boolean): Refusal | null {
    if (this.#waiting.length === 0) return 'member';
    if (isMatched) return 'conflict';
    if (login.verified || this.options.guest) return 'member';
    if (held.includes(OWNER) && !this.options.confirmed) return 'unconfirmed';
    return this.#refusalOfPerson();
  }

  /**
   * The next run follows the login's account, whoever has read the mail. It would remove a leaver
   * again, or give the login a removed person's roles.
   */
  #refusalOfFormerMember(account: Account, wasAssigned: boolean): Refusal | null {
    if (this.#waiting.length === 0) return wasAssigned && this.options.guest ? 'unassigned' : null;
    if (this.#waiting.every(({ user }) => belongsTo(account, user))) return null;
    if (wasAssigned && account.open) return 'conflict';
    const hadEmail = account.login_hash === hashEmail(account.customer, this.email);
    return (wasAssigned || hadEmail) && !this.options.confirmed ? 'unconfirmed' : null;
  }

  #refusalOfPerson(): Refusal | null {
    const { guest, confirmed } = this.options;
    if (this.#waiting.some(({ entry }) => isDoubtful(entry)) && !confirmed) return 'unconfirmed';
    if (guest) return null;
    if (!this.reading.status.checked) return 'unavailable';
    // The library matches emails only within ASCII, so the login åsa@ would never follow Åsa@.
    const addresses = this.#waiting.flatMap(({ user }) => [fold(user.email), fold(user.userName)]);
    return addresses.includes(this.email) ? null : 'unassigned';
  }
}

function withAddress(people: Outsider[], email: string): Outsider[] {
  const isEmail = (address?: string | null): boolean => address?.toLowerCase() === email;
  return people.filter(({ user }) => isEmail(user.email) || isEmail(user.userName));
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
