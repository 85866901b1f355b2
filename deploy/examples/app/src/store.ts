// The application's customers, accounts and sessions. Columns marked "Rollcall" were added for rollcall.ts.
import { createHash, randomBytes } from 'node:crypto';
import { DatabaseSync } from 'node:sqlite';

export type Customer = {
  name: string;
  issuer: string;
  client_id: string;
  client_secret: string;
  key_claim: string | null;
};
export type Account = {
  id: number;
  customer: string;
  name: string | null;
  email: string | null;
  roles: string;
  active: number;
  realm: string | null;
  subject: string | null;
  user_id: string | null;
};
/** The claims of a verified ID token. */
export type Claims = { sub: string; [name: string]: unknown };

/** A refused sign-in. The person sees the message. */
export class Refusal extends Error {}

const SESSION_MS = 8 * 3600 * 1000;

export const db = new DatabaseSync(process.env.DATABASE ?? 'example.db', { timeout: 5000 });
const SCHEMA = `
    CREATE TABLE IF NOT EXISTS customers (
        name TEXT PRIMARY KEY,                -- also the name of its directory
        issuer TEXT NOT NULL, client_id TEXT NOT NULL, client_secret TEXT NOT NULL,
        key_claim TEXT                        -- Rollcall: the claim that equals externalId; null until connected
    );
    CREATE TABLE IF NOT EXISTS accounts (
        id INTEGER PRIMARY KEY, customer TEXT NOT NULL REFERENCES customers,
        name TEXT, email TEXT COLLATE NOCASE, roles TEXT NOT NULL DEFAULT '[]', active INTEGER NOT NULL DEFAULT 1,
        realm TEXT, subject TEXT,             -- where and as whom the owner last signed in
        user_id TEXT,                         -- Rollcall: the user's id
        UNIQUE (customer, user_id)
    );
    CREATE TABLE IF NOT EXISTS sessions (
        hash TEXT PRIMARY KEY, account INTEGER NOT NULL REFERENCES accounts, expires INTEGER NOT NULL
    );
    CREATE INDEX IF NOT EXISTS sessions_by_account ON sessions (account);
    CREATE TABLE IF NOT EXISTS teams (        -- Rollcall: the customer's groups
        customer TEXT, id TEXT, name TEXT NOT NULL, PRIMARY KEY (customer, id)
    );
    CREATE TABLE IF NOT EXISTS team_members (
        customer TEXT, team TEXT, account INTEGER, PRIMARY KEY (customer, team, account)
    );
    CREATE INDEX IF NOT EXISTS team_members_by_account ON team_members (account);
    CREATE TABLE IF NOT EXISTS warnings (     -- Rollcall: what the customer's administrator should know
        customer TEXT, kind TEXT, message TEXT NOT NULL, PRIMARY KEY (customer, kind)
    );
`;
db.exec(SCHEMA);

export function saveCustomer(
  name: string,
  issuer: string,
  clientId: string,
  clientSecret: string,
): void {
  db.prepare(
    `INSERT INTO customers (name, issuer, client_id, client_secret) VALUES (?1, ?2, ?3, ?4)
            ON CONFLICT DO UPDATE SET issuer = ?2, client_id = ?3, client_secret = ?4`,
  ).run(name, issuer, clientId, clientSecret);
}

export function customerNamed(name: string): Customer {
  const customer = db.prepare('SELECT * FROM customers WHERE name = ?').get(name);
  if (!customer) throw new Refusal(`There is no customer "${name}".`);
  return customer as Customer;
}

export function connectedCustomers(): Customer[] {
  return db.prepare('SELECT * FROM customers WHERE key_claim NOT NULL').all() as Customer[];
}

export function addAccount(
  customer: string,
  email: string,
  name: string,
  ...roles: string[]
): number {
  return Number(
    db
      .prepare('INSERT INTO accounts (customer, email, name, roles) VALUES (?, ?, ?, ?)')
      .run(customerNamed(customer).name, email, name, JSON.stringify(roles)).lastInsertRowid,
  );
}

export function accountsOf(customer: string): Account[] {
  return db
    .prepare('SELECT * FROM accounts WHERE customer = ? ORDER BY id')
    .all(customer) as Account[];
}

/** Returns the name of a project's role. It means something only together with the account's customer. */
export function editorOf(project: string): string {
  return `_${project}:editor`;
}

export function isAdmin(account: Account): boolean {
  return JSON.parse(account.roles).includes('admin');
}

/** Only a customer's administrators see its warnings. */
export function warningsFor(account: Account): string[] {
  if (!isAdmin(account)) return [];
  return db
    .prepare('SELECT message FROM warnings WHERE customer = ? ORDER BY kind')
    .all(account.customer)
    .map((row) => String(row.message));
}

/** A `sub` names one person only for one issuer and client. */
export function realmOf(customer: Customer): string {
  return `${customer.issuer} ${customer.client_id}`;
}

/** The sign-in without Rollcall: an account is found by its email the first time, and by `sub` afterwards. */
export function findAccount(customer: Customer, claims: Claims): Account | undefined {
  const email =
    typeof claims.email === 'string' && claims.email_verified !== false ? claims.email : null;
  return db
    .prepare(
      `SELECT * FROM accounts WHERE customer = ?1 AND iif(realm IS ?2, subject = ?3, email = ?4)
                   ORDER BY realm IS ?2 DESC, active DESC`,
    )
    .get(customer.name, realmOf(customer), claims.sub, email) as Account | undefined;
}

function hash(secret: string): string {
  return createHash('sha256').update(secret).digest('hex');
}

/** Returns the secret for the session's cookie. */
export function openSession(customer: Customer, claims: Claims, account: number | string): string {
  const secret = randomBytes(32).toString('base64url');
  db.prepare('UPDATE accounts SET realm = ?, subject = ? WHERE id = ?').run(
    realmOf(customer),
    claims.sub,
    account,
  );
  db.prepare('DELETE FROM sessions WHERE account = ? AND expires <= ?').run(account, Date.now());
  db.prepare('INSERT INTO sessions VALUES (?, ?, ?)').run(
    hash(secret),
    account,
    Date.now() + SESSION_MS,
  );
  return secret;
}

export function accountOfSession(secret: string): Account | undefined {
  return db
    .prepare(
      'SELECT accounts.* FROM sessions JOIN accounts ON id = account WHERE hash = ? AND expires > ?',
    )
    .get(hash(secret), Date.now()) as Account | undefined;
}

export function closeSession(secret: string): void {
  db.prepare('DELETE FROM sessions WHERE hash = ?').run(hash(secret));
}
