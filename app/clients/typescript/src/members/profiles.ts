// Reads the members' declared attributes and managers, and translates users to logins.
//
// A user's id alone does not identify a person. A placeholder has one too, and after a restore or a
// change of provider the id may be another person's. So the user must also have the external ID
// that the library knows for that member.
import type { Directory } from '../customers/connect.js';
import type { Engine } from '../engine/engine.js';
import { Unavailable } from '../errors.js';
import { pathOf, type Api } from '../http/api.js';
import type { Options } from '../options.js';
import { isConnectedDirectory, type CopiedUser } from '../provisioning/copy.js';
import type { Customer } from '../records.js';
import { Items } from '../storage/items.js';
import { readPairs } from '../storage/rows.js';
import type { Store } from '../storage/store.js';
import { isStaleMatch } from './status.js';

/** What the provider says about a member, as `Members.profiles` returns it. */
export type MemberProfile = {
  /**
   * Each attribute of the setting `ROLLCALL_ATTRIBUTES`, except `manager`. A value is null if the
   * provider has sent none, or several.
   */
  attributes: Record<string, string | null>;
  /** The id of the manager's login, or null unless the manager is a matched member too. */
  manager: string | null;
};

type Ids = { id: string | null; externalId: string | null };
type ListedUser = Ids & { attributes: MemberProfile['attributes']; manager: Ids | null };
type Page = { users: ListedUser[]; next: string; more: boolean };

export async function readProfiles<C>(
  engine: Engine<C>,
  name: string,
): Promise<Record<string, MemberProfile>> {
  await engine.read(name, connectedCustomer);
  const users = await listUsers(engine.api, name);
  // Check the directory last, because it may have been replaced between two pages.
  await requireSameDirectory(engine, name);
  const matched = await engine.read(name, (store) => matchedMembers(engine.options, store));
  const logins = new Map([...matched].filter(([identity]) => users.has(identity)));
  const profiles = new Map<string, MemberProfile>();
  for (const [identity, user] of users) {
    const login = logins.get(identity);
    const manager = user.manager && logins.get(identityOf(user.manager));
    if (login) profiles.set(login, { attributes: user.attributes, manager: manager ?? null });
  }
  return Object.fromEntries(profiles);
}

function identityOf({ id, externalId }: Ids): string {
  return JSON.stringify([id, externalId]);
}

async function listUsers(api: Api, name: string): Promise<Map<string, ListedUser>> {
  const users = new Map<string, ListedUser>();
  let page: Page = { users: [], next: '0', more: true };
  while (page.more) {
    page = await api.request('GET', `${pathOf(name)}/profiles?since=${page.next}`);
    for (const user of page.users) users.set(identityOf(user), user);
  }
  return users;
}

async function connectedCustomer<C>(store: Store<C>): Promise<Customer> {
  const customer = await store.customer();
  if (customer.connected) return customer;
  throw new Unavailable(`The customer ${customer.name} is not connected. Call \`connect\` first.`);
}

async function requireSameDirectory<C>(engine: Engine<C>, name: string): Promise<void> {
  const directory = await engine.api.request<Directory>('GET', pathOf(name));
  if (!(await engine.read(name, (store) => isConnectedDirectory(store, directory.created)))) {
    throw new Unavailable(
      `The directory ${name} is not the connected one. Call \`connect\` again.`,
    );
  }
}

/** Returns the matched members' logins, keyed by the identities of their users. */
async function matchedMembers<C>(app: Options<C>, store: Store<C>): Promise<Map<string, string>> {
  // An account omits an external ID that equals the userName or email, but the copy has it.
  const copied = await new Items<C, CopiedUser>(store, 'user').all();
  const keys = new Map(copied.map(({ user }) => [user.id, user.externalId]));
  const pairs = await readPairs(app, store, null);
  const customer = await connectedCustomer(store);
  const logins = new Map<string, string>();
  for (const pair of pairs) {
    const { account } = pair;
    if (!pair.row || !account?.user_id) continue;
    if (!account.open || account.removed) continue;
    if (!customer.live && isStaleMatch(pair)) continue;
    const externalId = account.user_key ?? keys.get(account.user_id);
    if (externalId) logins.set(identityOf({ id: account.user_id, externalId }), pair.id);
  }
  return logins;
}
