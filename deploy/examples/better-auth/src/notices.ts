// Keeps Rollcall's warnings for each organization's administrators.
import type { PoolClient } from 'pg';
import type { WarningKind } from 'rollcall-client';

export const NOTICES_TABLE = `CREATE TABLE IF NOT EXISTS notices (
  customer text, kind text, message text NOT NULL, PRIMARY KEY (customer, kind))`;

export async function warning(
  db: PoolClient,
  customer: string,
  kind: WarningKind,
  message: string | null,
): Promise<void> {
  await db.query('DELETE FROM notices WHERE customer = $1 AND kind = $2', [customer, kind]);
  if (message) await db.query('INSERT INTO notices VALUES ($1, $2, $3)', [customer, kind, message]);
}
