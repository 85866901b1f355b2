// Ties a member who is matched to nobody to the person who has that member's email.
//
// Anybody can sign up with any email, so only a verified email matches a member to a person. But
// the member may well be that person, and must then lose access when the person leaves. So a *tie*
// only takes: it gives no role, no new email, and no membership to a person who returns.
//
// A tie names a user, and so outlasts a change of either email. It ends when the member is matched
// or gone, or when the directory is replaced.
import { withPresentKey } from './binding.js';
import type { Draft } from './draft.js';
import { hashKey } from './identity.js';
import { closeSecondLogin, hashEmail, note } from './logins.js';
import type { Found, User } from './messages.js';
import type { Customer } from './records.js';
import type { Listed } from './steps.js';

/** A tie has only ids and hashes, so erasing its user leaves no personal data in it. */
export type Tie = {
  /** The member's id. */
  login: string;
  /** The user whom the member follows, or null if the member is tied to nobody. */
  user_id: string | null;
  /** A hash of that user's external ID, or null if the user has lost it. */
  key_hash: string | null;
  /** For a member who is tied to nobody, a hash of the email that no deleted user had. */
  email_hash: string | null;
};

/** A member who is matched to no assigned person. */
export type Unmatched = {
  login: string;
  /** The lower-case email by which the member can be tied, or ''. */
  email: string;
  /** True for an owner or a guest. */
  keep: boolean;
  /** True if the member is linked to an unassigned user, such as a placeholder. */
  hasUser: boolean;
};

export function blankTie(login: string): Tie {
  return { login, user_id: null, key_hash: null, email_hash: null };
}

/** Finds the person for a member among these users. Of two with one id, the later one counts. */
export class People {
  readonly users = new Map<string | null, User>();
  readonly #customer: string;
  #holders?: Map<string, User>;
  #activeByKey?: Map<string | null, User>;

  constructor(customer: Customer, people: Iterable<Found>) {
    this.#customer = customer.name;
    for (const { user, sequence } of people) {
      this.users.set(user.id, withPresentKey(customer, user, sequence));
    }
  }

  /**
   * Returns the assigned person who has this lower-case address. An active person is preferred,
   * then the email to the userName, and then the lowest id. A person who has left counts only by
   * email.
   */
  holderOf(email: string): User | undefined {
    this.#holders ??= indexByAddress([...this.users.values()]);
    return this.#holders.get(email);
  }

  /** Returns the tie as it is now. It ties an untied member only to an active person. */
  follow(member: Unmatched, tie: Tie): Tie {
    let user = this.users.get(tie.user_id);
    const keyHash = user ? this.#hashOf(user) : tie.key_hash;
    if (!keyHash) {
      const holder = this.holderOf(member.email);
      if (holder?.active) user = holder;
    } else if (!user?.active) {
      // A person who was deleted may be back, as a new user with the same external ID.
      user = this.#activeWith(keyHash) ?? user;
    }
    return user ? this.#tieTo(member, user) : tie;
  }

  /** Like `follow`, but also ties an untied member to a person who has already left. */
  followOrFindLeaver(member: Unmatched, stored: Tie): Tie {
    const tie = this.follow(member, stored);
    const leaver = tie.user_id || member.hasUser ? undefined : this.holderOf(member.email);
    return leaver ? this.follow(member, this.#tieTo(member, leaver)) : tie;
  }

  /** Returns true if the tied user is inactive, and the member must therefore go. */
  isDeactivated(member: Unmatched, tie: Tie): boolean {
    const user = this.users.get(tie.user_id);
    return Boolean(user && !user.active && !this.spares(member, tie));
  }

  /** A new provider may merely skip a user. Owners and guests outlast that. */
  spares(member: Unmatched, tie: Tie): boolean {
    const user = this.users.get(tie.user_id);
    return Boolean(member.keep && user && !user.externalId);
  }

  lacks(tie: Tie): boolean {
    return tie.user_id !== null && !this.users.has(tie.user_id);
  }

  tieToNobody({ login, email }: Unmatched): Tie {
    return { ...blankTie(login), email_hash: hashEmail(this.#customer, email) };
  }

  #tieTo({ login }: Unmatched, user: User): Tie {
    return { ...blankTie(login), user_id: user.id, key_hash: this.#hashOf(user) };
  }

  #hashOf({ externalId }: User): string | null {
    return externalId ? hashKey(this.#customer, externalId) : null;
  }

  #activeWith(keyHash: string): User | undefined {
    const active = this.users.values().filter((user) => user.active);
    this.#activeByKey ??= new Map(active.map((user) => [this.#hashOf(user), user]));
    return this.#activeByKey.get(keyHash);
  }
}

function indexByAddress(users: User[]): Map<string, User> {
  const assigned = users.filter((user) => user.externalId);
  assigned.sort((one, other) => Number(one.id) - Number(other.id));
  const holders = new Map<string, User>();
  const add = (address: string | null | undefined, user: User): void => {
    if (address && !holders.has(address.toLowerCase())) holders.set(address.toLowerCase(), user);
  };
  const active = assigned.filter((user) => user.active);
  for (const user of active) add(user.email, user);
  for (const user of active) add(user.userName, user);
  for (const user of assigned) add(user.email, user);
  return holders;
}

/**
 * Returns true if the directory, whose active people are `active`, lacks the member's person.
 *
 * @param known The people of whom the library has heard, which may not include the newest.
 */
export function hasLeft(member: Unmatched, stored: Tie, known: People, active: People): boolean {
  if (!stored.user_id && active.holderOf(member.email)) return false;
  const tie = known.followOrFindLeaver(member, stored);
  return !known.spares(member, tie) && active.lacks(active.follow(member, tie));
}

/**
 * Adds the inactive users of events, which come newest first, to the people. The events of an
 * erased user have only its id, so that user is taken from `people`. Any other event without an
 * external ID shows no assigned person's departure.
 */
export function withLeavers(people: Found[], leavers: Found[]): Found[] {
  const erased = new Set(leavers.filter(({ user }) => !user.userName).map(({ user }) => user.id));
  const gone = people
    .filter(({ user }) => erased.has(user.id))
    .map((one) => ({ ...one, user: { ...one.user, active: false } }));
  return [...people, ...gone, ...leavers.filter(({ user }) => user.externalId).reverse()];
}

/**
 * Removes a member who follows no user of its own, because its person has left.
 *
 * The login may be a stranger's, who must not come back with the leaver. So the account gets no
 * link to the leaver, and loses a link to a placeholder. The hash of `step.email` stays, so that
 * the next person with that email needs a confirmed invitation.
 */
export function expel(draft: Draft, step: Listed): void {
  const account = draft.withId(step.account);
  if (!account) return;
  note(draft, step);
  if (account.keep) draft.customer.had_owner = true;
  closeSecondLogin(draft, account);
  delete account.marked_hash;
  account.owed = true;
  if (account.user_key) return;
  account.user_id = null;
  account.former_ids = [];
}
