// Fetches a customer's verified domains. When a domain is newly verified, the `create` and
// `changed` callbacks run again, because they may have rejected emails in that domain. Each
// transaction stores the remaining work, so that the next run can finish it after a crash.
import type { Directory } from '../customers/connect.js';
import { isUnknown } from '../customers/forget.js';
import { catchUp } from '../engine/catch-up.js';
import type { Engine } from '../engine/engine.js';
import type { Writer } from '../engine/writer.js';
import { pathOf, type Api } from '../http/api.js';
import { isCopyOf } from '../provisioning/copy.js';
import { sameAddress } from '../rules/identity.js';
import { waitingIds } from '../storage/backlog.js';
import { covers, readDomains, saveDomains, type Domains } from '../storage/domains.js';
import { readPairs, type Row } from '../storage/rows.js';

const FETCHES_MAX = 3;

/** Rollcall sends an international domain's `unicode_name` only if that spelling is safe. */
type Claim = { name: string; unicode_name?: string; verified: boolean };

/**
 * Fetches and stores the verified domains, in the transaction that connects the customer. People
 * may return as soon as that transaction commits, and `changed` ends a returning login's old
 * password only in a verified domain. So if the request fails, `connect` fails too.
 */
export async function loadDomains<C>(api: Api, writer: Writer<C>): Promise<void> {
  const names = await fetchNames(api, writer.customer.name);
  await replaceNames(writer, await readDomains(writer.store), names);
}

/**
 * Fetches the verified domains, and reruns `create` and `changed` if a domain is new. `known` holds
 * the domains that the caller read from the database. They stay in effect if the request fails.
 * Work that takes longer than `limitMs` stays queued. Returns true if the domains have changed.
 */
export async function refreshDomains<C>(
  engine: Engine<C>,
  customer: string,
  known: Domains,
  limitMs: number,
): Promise<boolean> {
  const domains = await fetchAndStore(engine, customer, known);
  if (!domains) return false;
  const hasAdded = domains.added.length > 0;
  if (hasAdded) await queueRenames(engine, customer, domains);
  else if (areEqual(known.names, domains.names)) return false;
  await catchUp(engine, customer, { asksDeclined: false, limitMs });
  return true;
}

/**
 * Fetches the verified domains from Rollcall, stores them, and returns them. Returns null if the
 * customer has been disconnected, or its directory has been recreated.
 */
async function fetchAndStore<C>(
  engine: Engine<C>,
  customer: string,
  known: Domains,
): Promise<Domains | null> {
  const api = engine.api.hasty();
  const path = pathOf(customer);
  for (let fetches = 0; fetches < FETCHES_MAX; fetches++) {
    const names = await fetchNames(api, customer);
    if (areEqual(known.names, names)) break;
    const { created } = await api.request<Directory>('GET', path);
    const domains = await writeIfConnected(engine, customer, async (writer) => {
      if (!(await isCopyOf(writer.store, created))) return null;
      const stored = await readDomains(writer.store);
      return areEqual(stored.names, known.names) ? replaceNames(writer, stored, names) : stored;
    });
    if (!domains || areEqual(domains.names, names)) return domains;
    // Fetch again, because a concurrent job has stored a different list, which may be newer.
    known = domains;
  }
  return known;
}

async function fetchNames(api: Api, customer: string): Promise<string[]> {
  const claims = await api.request<Claim[]>('GET', `${pathOf(customer)}/domains`);
  return claims
    .filter(({ verified }) => verified)
    .flatMap(spellingsOf)
    .sort();
}

function spellingsOf({ name, unicode_name }: Claim): string[] {
  return unicode_name ? [name, unicode_name] : [name];
}

async function replaceNames<C>(
  { store, copy }: Writer<C>,
  stored: Domains,
  names: string[],
): Promise<Domains> {
  const isNew = (name: string): boolean => !stored.names.includes(name);
  if (names.some(isNew)) {
    await copy?.unprovided.append(await waitingIds(store, 'declined'));
    await copy?.declined.clear();
  }
  const added = names.filter((name) => isNew(name) || stored.added.includes(name));
  await saveDomains(store, { names, added });
  return { names, added };
}

/**
 * Queues a call of `changed` for each member whose email may now be updated. The callback may have
 * rejected an email change while a domain was unverified. The search for these members needs no
 * lock, because concurrent webhooks already see the new domains.
 */
async function queueRenames<C>(
  engine: Engine<C>,
  customer: string,
  domains: Domains,
): Promise<void> {
  const pairs = await engine.read(customer, (store) => readPairs(engine.options, store, null));
  const userIds: string[] = [];
  for (const { row, account } of pairs) {
    if (!row || !account?.open || account.removed || !account.user_id) continue;
    if (mayAllowRename(domains, row, account.email)) userIds.push(account.user_id);
  }
  await writeIfConnected(engine, customer, async ({ store, copy }) => {
    const stored = await readDomains(store);
    if (!areEqual(stored.names, domains.names) || !areEqual(stored.added, domains.added)) return;
    await copy?.untold.append(userIds);
    await saveDomains(store, { names: domains.names, added: [] });
  });
}

function writeIfConnected<C, T>(
  engine: Engine<C>,
  customer: string,
  work: (writer: Writer<C>) => Promise<T>,
): Promise<T | null> {
  return engine.write(customer, async (writer) => {
    // `forget` may have just deleted the customer. Taking the lock has then created a blank row for
    // the customer, so delete that row.
    if (isUnknown(writer.customer)) await writer.store.deleteCustomer();
    return writer.customer.connected ? work(writer) : null;
  });
}

/**
 * Returns true if a newly verified domain may allow the member's email to be updated. The library
 * calls `changed` again only in that case, because a needless call could overwrite a role that was
 * set by hand.
 */
function mayAllowRename({ names, added }: Domains, row: Row, email: string | null): boolean {
  // If the `list` callback does not return the member's current email, check only the new email.
  if (!row.email) return covers(names, email);
  if (sameAddress(row.email, email)) return false;
  return covers(added, row.email) || covers(added, email);
}

function areEqual(names: string[], others: string[]): boolean {
  return names.join() === others.join();
}
