// All that concerns Rollcall. The folder rollcall-client is the source of the package of that name.
import { deleteAccount, saveTeam, setTeams } from './members.js';
import { Rollcall, sqlite } from './rollcall-client/index.js';
import type { Account as Member, Provider } from './rollcall-client/index.js';
import { setting } from './settings.js';
import {
  Refusal,
  accountsOf,
  addAccount,
  connectedCustomers,
  customerNamed,
  db,
  findAccount,
  openSession,
  realmOf,
} from './store.js';
import type { Account, Claims, Customer } from './store.js';

const database = sqlite(db);

function create(connection: typeof db, { customer, previous_id }: Member): number | bigint | null {
  // A person whom an administrator has removed returns only by an invitation.
  if (previous_id) return null;
  const insert = connection.prepare('INSERT INTO accounts (customer) VALUES (?)');
  return insert.run(customer).lastInsertRowid;
}

function changed(connection: typeof db, member: Member): void {
  const { customer, id, name, email, open, roles, user_id, erased, groups } = member;
  const sql = `UPDATE accounts SET name = ?, email = ?, active = ?, roles = coalesce(?, roles),
               user_id = ?, subject = iif(?, NULL, subject) WHERE id = ?`;
  connection
    .prepare(sql)
    .run(name, email, Number(open), roles && JSON.stringify(roles), user_id, Number(erased), id);
  setTeams(customer, id, groups ?? []);
}

function warning(
  connection: typeof db,
  customer: string,
  kind: string,
  message: string | null,
): void {
  if (!message) {
    connection.prepare('DELETE FROM warnings WHERE customer = ? AND kind = ?').run(customer, kind);
  } else {
    connection.prepare('REPLACE INTO warnings VALUES (?, ?, ?)').run(customer, kind, message);
  }
}

function client(token: () => string): Rollcall<typeof db> {
  return new Rollcall({
    // Settings are read at their use, because not every command needs them.
    get url() {
      return setting('ROLLCALL_URL');
    },
    get token() {
      return token();
    },
    get secret() {
      return setting('WEBHOOK_SECRET');
    },
    database,
    provision: true,
    create,
    changed,
    group: (_, group) => saveTeam(group),
    failed: (error, { customer, id }) => console.error('A callback failed:', customer, id, error),
    endSessions: (db, { id }) => db.prepare('DELETE FROM sessions WHERE account = ?').run(id),
    warning,
  });
}

export const rollcall = client(() => setting('ROLLCALL_TOKEN'));
const support = client(() => process.env.ROLLCALL_LINK_TOKEN || setting('ROLLCALL_TOKEN'));

/** Returns the secret of a new session. */
export async function signIn(customer: Customer, claims: Claims): Promise<string> {
  if (customer.key_claim)
    return rollcall.admit(customer.name, { ...claims, iss: customer.issuer }, (_, { id }) =>
      openSession(customer, claims, id),
    );
  const account = findAccount(customer, claims);
  if (!account?.active)
    throw new Refusal('You have no access to this application. Ask your administrator.');
  return database.transaction(async () => openSession(customer, claims, account.id));
}

export const receive = rollcall.receive.bind(rollcall);

/** Returns the link at which the customer's administrator connects a provider, gives roles and goes live. */
export function setupLink(customer: string): Promise<string> {
  return support.link(customer, { return_url: process.env.APP_URL });
}

/** Returns the id of the new account. The provider may assign the person before or afterwards. */
export function invite(
  customer: string,
  email: string,
  name: string,
  ...roles: string[]
): Promise<number> {
  return database.transaction(async () => {
    const id = addAccount(customer, email, name, ...roles);
    await rollcall.within(db).add(customer, id, { email, name });
    return id;
  });
}

export function remove({ customer, id }: Account): Promise<void> {
  return database.transaction(async () => {
    await rollcall.within(db).remove(customer, id);
    deleteAccount(id);
  });
}

/** Repeats failed callbacks, and creates the accounts that webhooks have left for later. */
export async function catchUp(): Promise<void> {
  for (const { name } of connectedCustomers()) {
    await rollcall.catchUp(name).catch((error) => console.error('catchUp failed:', name, error));
  }
}

// --- The back office ---

/** Sends a request for which the library has no call. An error status throws, unless it is the `expected` one. */
async function call<T>(path: string, body?: object, expected?: number): Promise<T> {
  const headers = {
    Authorization: `Bearer ${setting('ROLLCALL_TOKEN')}`,
    'Content-Type': 'application/json',
  };
  const response = await fetch(setting('ROLLCALL_URL') + path, {
    method: body ? 'POST' : 'GET',
    headers,
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(15_000),
  });
  if (response.ok || response.status === expected) return response.json();
  throw new Error(`Rollcall answered ${response.status} at ${path}: ${await response.text()}`);
}

/** Creates the roles and the endpoint, once for all customers. Returns the endpoint's secret. */
export async function install(url: string): Promise<string> {
  await call(
    '/roles',
    { name: 'admin', display_name: 'Admin', description: 'Manages billing' },
    409,
  );
  await call(
    '/roles',
    { name: 'member', display_name: 'Member', description: 'Uses the application' },
    409,
  );
  return (await call<{ secret: string }>('/webhooks', { url, batch: 100 })).secret;
}

/** Tells the library of the customer's accounts, in the open transaction. */
async function addAll(customer: Customer, accounts: Account[]): Promise<void> {
  for (const { id, name, email, active, realm, subject, user_id } of accounts) {
    const login = realm === realmOf(customer) && { issuer: customer.issuer, subject };
    await rollcall
      .within(db)
      .add(customer.name, id, { name, email, open: !!active, user_id, ...login });
  }
}

/** Returns a line for each account that was left out. */
export async function connect(name: string, claim: string, provider = 'other'): Promise<string[]> {
  const customer = customerNamed(name);
  if (!customer.key_claim) await database.transaction(() => addAll(customer, accountsOf(name)));
  // In a second rehearsal the keys were released already, and the new provider may have begun to send.
  const { live, was_live } = await call<{ live?: boolean; was_live?: boolean }>(
    `/directories/${name}`,
    undefined,
    404,
  );
  const leftOut = await rollcall.connect(name, {
    issuer: customer.issuer,
    provider: provider as Provider,
    claim,
    settings: { default_role: 'member' },
    ...(was_live && !live && { release: false }),
  });
  db.prepare('UPDATE customers SET key_claim = ? WHERE name = ?').run(claim, name);
  return accountsOf(name)
    .filter(({ id }) => leftOut[id])
    .map(({ id, email }) => `Account ${id} (${email}) was left out: ${leftOut[id]}`);
}

// --- At the start ---

await rollcall.migrate();
