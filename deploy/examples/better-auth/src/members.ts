// The library's callbacks for accounts. An account's id is the id of Better Auth's user.
// They use only `db`, because `auth.api` would wait for another pool under the customer's lock.
import { randomUUID } from 'node:crypto';
import type { PoolClient } from 'pg';
import type { Account } from 'rollcall-client';
import { warning } from './notices.js';
import { organizationOf, setTeams } from './teams.js';

const NO_OWNER = 'Your last owner has left. Ask our support to name another.';

export async function create(db: PoolClient, account: Account): Promise<string> {
  // A removed member who signs in again keeps the login.
  const previous = await db.query('SELECT id FROM "user" WHERE id = $1', [account.previous_id]);
  if (previous.rowCount) return previous.rows[0].id;

  // An identity provider can send any email, so an email never leads to an existing login.
  const id = randomUUID();
  const name = account.name ?? '';
  const insert = `INSERT INTO "user" (id, name, email, "emailVerified")
                  VALUES ($1, $2, lower($3), false) ON CONFLICT (email) DO NOTHING`;
  const { rowCount } = await db.query(insert, [id, name, account.email ?? placeholder(id)]);
  if (!rowCount) await db.query(insert, [id, name, placeholder(id)]);
  return id;
}

function placeholder(id: string): string {
  return `${id}@unknown.invalid`.toLowerCase();
}

export async function changed(db: PoolClient, account: Account): Promise<void> {
  const organizationId = await organizationOf(db, account.customer);
  await setTeams(db, organizationId, account);
  if (account.open) {
    await saveMember(db, organizationId, account);
  } else {
    await deleteMember(db, organizationId, account);
  }
  if (account.erased) await erase(db, account);
}

async function saveMember(db: PoolClient, organizationId: string, account: Account): Promise<void> {
  // `roles` is null until the customer's roles apply. An owner's role stays with Better Auth.
  const granted = account.roles?.filter((name) => name !== 'owner');
  const role = granted ? granted.join() || 'member' : null;
  const values = [organizationId, account.id, role];
  const { rowCount } = await db.query(
    `UPDATE member SET role =
       CASE WHEN 'owner' = ANY(string_to_array(role, ',')) THEN role ELSE coalesce($3, role) END
     WHERE "organizationId" = $1 AND "userId" = $2`,
    values,
  );
  if (rowCount) return;
  await db.query(
    `INSERT INTO member (id, "organizationId", "userId", role, "createdAt")
     VALUES (gen_random_uuid(), $1, $2, coalesce($3, 'member'), now())`,
    values,
  );
}

/** Only an owner can name another, so your staff must help when the last one leaves. */
async function deleteMember(
  db: PoolClient,
  organizationId: string,
  account: Account,
): Promise<void> {
  const { rows } = await db.query(
    'DELETE FROM member WHERE "organizationId" = $1 AND "userId" = $2 RETURNING role',
    [organizationId, account.id],
  );
  if (!rows[0]?.role.split(',').includes('owner')) return;
  const owners = await db.query(
    `SELECT FROM member WHERE "organizationId" = $1 AND 'owner' = ANY(string_to_array(role, ','))`,
    [organizationId],
  );
  if (!owners.rowCount) await warning(db, account.customer, 'no_owner', NO_OWNER);
}

/** A login that has another organization or another way to sign in keeps its name and email. */
async function erase(db: PoolClient, { customer, id }: Account): Promise<void> {
  await db.query('DELETE FROM account WHERE "providerId" = $1 AND "userId" = $2', [customer, id]);
  await db.query(
    `UPDATE "user" SET name = '', email = $2, image = NULL WHERE id = $1
     AND NOT EXISTS (SELECT FROM member WHERE "userId" = $1)
     AND NOT EXISTS (SELECT FROM account WHERE "userId" = $1)`,
    [id, placeholder(id)],
  );
}

/** A session from another customer's identity provider has no access here, so it stays. */
export async function endSessions(db: PoolClient, { customer, id }: Account): Promise<void> {
  await db.query(
    'DELETE FROM session WHERE "userId" = $1 AND ("ssoCustomer" IS NULL OR "ssoCustomer" = $2)',
    [id, customer],
  );
}
