// Says why each waiting person is no member, and who can accept an ordinary invitation.
import { OWNER } from '../logins/options.js';
import type { LoginReader } from '../logins/reader.js';
import { usableHolder, type LoginRules } from '../logins/rules.js';
import { fold } from '../rules/identity.js';
import { covers, readDomains } from '../storage/domains.js';
import type { Store } from '../storage/store.js';
import { Admission, isMatched, readHolder, type Holder } from './admission.js';
import type { MembersStatus, Outsider, Reading, Waiting, WaitingReason } from './status.js';

export type Explanation = {
  /** The status, with a reason for each waiting person. */
  status: MembersStatus;
  /** The lower-case emails that `accept` would admit without `confirmed`. */
  due: string[];
};

export async function explain<C>(
  store: Store<C>,
  rules: LoginRules<C>,
  reading: Reading,
): Promise<Explanation> {
  if (reading.waiting.length === 0) return { status: reading.status, due: [] };
  const reader = rules.readerOf(store.sql.connection, store.name);
  const reasons = new Reasons(store, reader, reading, (await readDomains(store)).names);
  const waiting = [];
  const due = new Set<string>();
  for (const person of reading.waiting) {
    const { reason, isDue } = await reasons.judge(person);
    waiting.push({ ...person.entry, reason });
    if (isDue) due.add(emailOf(person));
  }
  return { status: { ...reading.status, waiting }, due: [...due] };
}

class Reasons<C> {
  #hasSeat?: boolean;

  constructor(
    readonly store: Store<C>,
    readonly reader: LoginReader<C>,
    readonly reading: Reading,
    readonly domains: string[],
  ) {}

  /** Returns the reason that the customer may see, and whether the person can accept. */
  async judge(person: Outsider): Promise<{ reason: WaitingReason; isDue: boolean }> {
    const email = emailOf(person);
    // The library matches emails only within ASCII, so the login åsa@ would never follow Åsa@.
    if (!email.includes('@') || email !== fold(person.user.email)) {
      return { reason: 'email', isDue: false };
    }
    const holders = await this.reader.holders(email);
    const sole = await this.reader.sole(holders);
    const login = usableHolder(sole, email);
    const holder = login && (await readHolder(this.store, login));
    const admission = new Admission(this.reading, email, {});
    let reason: WaitingReason = sole?.staff ? 'staff' : 'conflict';
    if (holder || holders.length === 0) {
      reason = await this.#firstReason(person.entry, holder, admission);
    }
    const isDue = ['unverified', 'domain'].includes(reason) && admission.admits(holder);
    // A provider can send any email. Outside its verified domains, a customer must not learn
    // whether a stranger has a login, so the reason is the one for an email without a login.
    if (!covers(this.domains, email) && !holders.some((id) => this.reading.logins.has(id))) {
      reason = await this.#firstReason(person.entry, null, admission);
    }
    return { reason, isDue };
  }

  async #firstReason(
    entry: Waiting,
    holder: Holder | null,
    admission: Admission,
  ): Promise<WaitingReason> {
    if (holder?.held) {
      if (holder.login.verified || isMatched(holder)) return 'conflict';
    } else {
      this.#hasSeat ??= await this.reader.hasSeat();
      if (!this.#hasSeat) return 'seat';
    }
    if (this.reading.isRestored || admission.isKnownLeaver(holder)) return 'restored';
    if (entry.removed) return 'removed';
    if (admission.isInherited(holder)) return 'former';
    if (!holder || holder.login.verified) return 'domain';
    return holder.held?.includes(OWNER) ? 'owner' : 'unverified';
  }
}

function emailOf({ user }: Outsider): string {
  return user.email?.toLowerCase() ?? '';
}
