// Lists the people whose access is not what the provider wants, for the report to Rollcall.
//
// The list has ids of directory users, and no names. It comes from the local tables, so it costs no
// request.
import type { Engine } from '../engine/engine.js';
import type { LoginRules } from '../logins/rules.js';
import type { Found } from '../rules/messages.js';
import { Items } from '../storage/items.js';
import type { Pair } from '../storage/rows.js';
import { explain } from './reasons.js';
import { readStatus } from './status.js';

/** The most people that Rollcall accepts in a report. */
const PEOPLE_MAX = 100;
const STILL_MEMBER = 'still_member';

export type Roll = {
  people: { user: string; reason: string }[];
  /** Counts everybody by reason, also those whom `people` omits. */
  totals: Record<string, number>;
};

export function storedRoll({ people, totals }: Partial<Roll>): Roll {
  const entries = (people ?? []).map(({ user, reason }) => ({ user, reason }));
  return { people: entries, totals: { ...totals } };
}

/** Replaces the leavers. They come first, so that the limit drops other people. */
export function withLeavers(roll: Roll, userIds: string[], count: number): Roll {
  const leavers = userIds.map((user) => ({ user, reason: STILL_MEMBER }));
  const others = roll.people.filter(
    ({ user, reason }) => reason !== STILL_MEMBER && !userIds.includes(user),
  );
  const totals: Roll['totals'] = { ...roll.totals, [STILL_MEMBER]: count };
  if (count === 0) delete totals[STILL_MEMBER];
  return { people: [...leavers, ...others].slice(0, PEOPLE_MAX), totals };
}

/** Returns the waiting people, and then the pending ones. */
export async function readOutsiders<C>(
  engine: Engine<C>,
  rules: LoginRules<C>,
  name: string,
): Promise<Roll> {
  const reading = await readStatus(engine, name, null);
  const { status } = await engine.read(name, (store) => explain(store, rules, reading));
  const people = [
    ...reading.waiting.map(({ user }, i) => ({
      user: user.id,
      reason: `${status.waiting[i].reason}`,
    })),
    ...reading.pending.map(({ user }) => ({ user: user.id, reason: 'pending' })),
  ];
  const totals: Roll['totals'] = {};
  for (const { reason } of people) totals[reason] = (totals[reason] ?? 0) + 1;
  return { people: people.slice(0, PEOPLE_MAX), totals };
}

/**
 * Returns the users of the leavers who are still members. Deleted users are left out. An unmatched
 * member counts as the deactivated user who has the member's email, if only one does.
 */
export async function findUsersOf<C>(
  engine: Engine<C>,
  name: string,
  leavers: Pair[],
): Promise<string[]> {
  if (leavers.length === 0) return [];
  const copied = await engine.read(name, (store) => new Items<C, Found>(store, 'user').all());
  const ids = new Set(copied.map(({ user }) => user.id));
  const inactive = copied.filter(({ user }) => user.email && !user.active);
  const byEmail = Map.groupBy(inactive, ({ user }) => user.email?.toLowerCase());
  const found = new Set<string>();
  for (const { row, account } of leavers) {
    const holders = byEmail.get((row?.email ?? row?.unverifiedEmail)?.toLowerCase());
    if (account?.user_id && ids.has(account.user_id)) found.add(account.user_id);
    else if (holders?.length === 1) found.add(holders[0].user.id);
  }
  return [...found].sort((one, other) => Number(one) - Number(other)).slice(0, PEOPLE_MAX);
}
