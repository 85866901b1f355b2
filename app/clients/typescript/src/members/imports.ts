// Marks the unverified members whose email belongs to an imported, deactivated user. Such a user
// has no external ID, so nobody is tied to it. Going live removes the marked members, as
// rules/marks.ts explains. A verified member is marked when Rollcall refuses its placeholder. An
// unverified member gets no placeholder, so this module compares the emails itself.
import type { Directory } from '../customers/connect.js';
import type { Engine } from '../engine/engine.js';
import type { Writer } from '../engine/writer.js';
import { pathOf } from '../http/api.js';
import type { Customer } from '../records.js';
import { fold } from '../rules/identity.js';
import { isMarked } from '../rules/marks.js';
import type { Found } from '../rules/messages.js';
import type { Pair } from '../storage/rows.js';
import { chunks } from '../storage/sql.js';

const MARKED_PER_TRANSACTION = 100;

/** A mark without an email clears the member's mark. */
type Mark = { account: string; email: string | null };

/** Returns true if the local copy suggests that one of these members needs a mark. */
export function hasImportedLeavers(customer: Customer, members: Pair[], copied: Found[]): boolean {
  const emails = new Set(customer.live ? [] : findUnmarked(members).map((one) => fold(one.email)));
  if (emails.size === 0) return false;
  return copied.some(
    ({ user }) => !user.active && !user.externalId && emails.has(fold(user.email)),
  );
}

/** Once a directory has been live, such a member may have been invited back, and stays. */
export async function markImportedLeavers<C>(
  engine: Engine<C>,
  name: string,
  directory: Directory,
  members: Pair[],
): Promise<void> {
  const unmarked = findUnmarked(members);
  if (unmarked.length === 0 || directory.live || directory.was_live) return;
  const path = `${pathOf(name)}/users?active=false`;
  const users = await engine.api.request<{ email?: string }[]>('GET', path);
  const inactive = new Set(users.map(({ email }) => fold(email)));
  const marks = unmarked.filter(({ email }) => inactive.has(fold(email)));
  await take(engine, name, marks);
}

/**
 * Clears the mark of each unverified member who has another email now, or is in `tied`. A tied
 * member has an assigned person's email, and stays until that person leaves.
 */
export async function unmarkOutdated<C>(
  engine: Engine<C>,
  name: string,
  members: Pair[],
  tied: Set<string>,
): Promise<void> {
  const isOutdated = ({ id, row, account }: Pair): boolean => {
    if (!row || row.email || !account?.marked_hash) return false;
    return tied.has(id) || !isMarked(account, row.unverifiedEmail);
  };
  const marks = members.filter(isOutdated).map(({ id }) => ({ account: id, email: null }));
  await take(engine, name, marks);
}

/** Returns the mark that each member with an unverified email could get. */
function findUnmarked(members: Pair[]): Mark[] {
  return members.flatMap(({ id, row, account }) => {
    const email = row?.unverifiedEmail;
    if (!email || row.keep || !account || account.user_id || account.guest) return [];
    return isMarked(account, email) ? [] : [{ account: id, email }];
  });
}

async function take<C>(engine: Engine<C>, name: string, marks: Mark[]): Promise<void> {
  for (const portion of chunks(marks, MARKED_PER_TRANSACTION)) {
    const work = async (writer: Writer<C>): Promise<void> => {
      for (const mark of portion) await writer.take({ do: 'mark', ...mark, people: [] });
    };
    await engine.write(name, work, 'catch_up');
  }
}
