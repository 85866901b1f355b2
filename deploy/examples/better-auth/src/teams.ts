// Keeps a team for each group of a directory.
import type { PoolClient } from 'pg';
import type { Account, Group } from 'rollcall-client';

export async function organizationOf(db: PoolClient, customer: string): Promise<string> {
  const { rows } = await db.query('SELECT id FROM organization WHERE customer = $1', [customer]);
  if (rows.length === 0) throw new Error(`${customer} has no organization. Run connect.js.`);
  return rows[0].id;
}

/** A deleted group leaves a closed team, which a new group with the same key takes over. */
export async function group(
  db: PoolClient,
  { customer, id, key, name, open }: Group,
): Promise<void> {
  const organizationId = await organizationOf(db, customer);
  const { rows } = await db.query(
    `SELECT id, "groupId" FROM team WHERE "organizationId" = $1
     AND ("groupId" = $2 OR "groupId" IS NULL AND "groupKey" = $3)
     ORDER BY "groupId" NULLS LAST LIMIT 1`,
    [organizationId, id, key],
  );
  const [team] = rows;
  if (team) {
    if (open && !team.groupId) await emptyTeam(db, team.id);
    const update = 'UPDATE team SET "groupId" = $2, "groupKey" = $3, name = $4 WHERE id = $1';
    await db.query(update, [team.id, open ? id : null, key, name]);
    return;
  }
  if (!open) return;
  await db.query(
    `INSERT INTO team (id, "organizationId", "groupId", "groupKey", name, "memberCount", "createdAt")
     VALUES (gen_random_uuid(), $1, $2, $3, $4, 0, now())`,
    [organizationId, id, key, name],
  );
}

/** A reopened team may have a former directory's members. `changed` adds those of the group. */
async function emptyTeam(db: PoolClient, id: string): Promise<void> {
  await db.query('DELETE FROM "teamMember" WHERE "teamId" = $1', [id]);
  await db.query('UPDATE team SET "memberCount" = 0 WHERE id = $1', [id]);
}

/** Only a leaver also loses the teams that were made in the application. */
export async function setTeams(
  db: PoolClient,
  organizationId: string,
  account: Account,
): Promise<void> {
  const values = [organizationId, account.id, account.groups ?? []];
  await db.query(
    `WITH removed AS (
       DELETE FROM "teamMember" USING team
       WHERE team.id = "teamId" AND "organizationId" = $1 AND "userId" = $2
       AND (NOT $4 OR "groupId" IS NOT NULL AND "groupId" <> ALL($3))
       RETURNING "teamId")
     UPDATE team SET "memberCount" = "memberCount" - 1 FROM removed WHERE id = "teamId"`,
    [...values, account.open],
  );
  await db.query(
    `WITH added AS (
       INSERT INTO "teamMember" (id, "teamId", "userId", "createdAt")
       SELECT gen_random_uuid(), id, $2, now() FROM team
       WHERE "organizationId" = $1 AND "groupId" = ANY($3)
       AND id NOT IN (SELECT "teamId" FROM "teamMember" WHERE "userId" = $2)
       RETURNING "teamId")
     UPDATE team SET "memberCount" = "memberCount" + 1 FROM added WHERE id = "teamId"`,
    values,
  );
}
