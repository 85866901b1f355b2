// The lock on a customer's row. It orders sign-ins and webhooks, so that a deactivation either
// comes before a session is stored, or sees and ends that session.
import { Unavailable } from '../errors.js';
import { inTurn } from './database.js';
import { hasSqlState, type Sql } from './sql.js';

const QUERY_CANCELED = '57014';
const LOCK_NOT_AVAILABLE = '55P03';

const INSERT = "INSERT INTO rollcall_customers VALUES (?, '{}') ON CONFLICT (name) DO NOTHING";
// The setting `rollcall.written` names the row that this transaction has written, until it ends.
const LOCK = `
  SELECT data, current_setting('rollcall.written', true) AS written
  FROM rollcall_customers WHERE name = ? FOR NO KEY UPDATE`.trim();
const WRITE = `
  UPDATE rollcall_customers SET data = data WHERE name = ?
  RETURNING set_config('rollcall.written', name, true)`;

export class LockTimeout extends Error {}

/**
 * Locks the customer until the transaction ends, and returns its `data`.
 *
 * @param willSave Whether the caller writes the row in any case, which saves a statement here.
 */
export async function lockCustomer<C>(
  sql: Sql<C>,
  name: string,
  willSave: boolean,
): Promise<string> {
  if (await sql.isSqlite()) {
    await sql.run(INSERT, name); // Any write locks the whole database.
    const [data] = await sql.column('SELECT data FROM rollcall_customers WHERE name = ?', name);
    return data;
  }

  const [free] = await sql.rows(`${LOCK} SKIP LOCKED`, name);
  const row = free ?? (await waitForCustomer(sql, name));
  // Under REPEATABLE READ, the lock's next holder would not see a session that this transaction
  // stores. Write the row, so that the next holder fails instead. Write it only once, because each
  // row version slows down this transaction's later calls.
  if (!willSave && row.written !== name) await sql.run(WRITE, name);
  return row.data;
}

async function waitForCustomer<C>(sql: Sql<C>, name: string): Promise<Record<string, string>> {
  try {
    return await withLockTimeout(sql, async () => {
      for (;;) {
        // Try the lock before the INSERT, because a waiting INSERT does not join the lock's queue.
        const [row] = await sql.rows(LOCK, name);
        if (row) return row;
        await sql.run(INSERT, name);
      }
    });
  } catch (cause) {
    if (!(cause instanceof LockTimeout)) throw cause;
    throw new Unavailable(`Another transaction keeps the customer ${name} locked. Try again.`, {
      cause,
    });
  }
}

/**
 * Bounds the wait of these statements in PostgreSQL, and leaves the transaction usable. The limit
 * is `statement_timeout`, because `lock_timeout` begins again whenever the lock changes hands.
 */
export function withLockTimeout<C, T>(sql: Sql<C>, work: () => Promise<T>): Promise<T> {
  // Run overlapping calls of one transaction in turn, because each would mistake the other's limit
  // for the application's own.
  return inTurn(Object(sql.connection), () => runWithLimit(sql, work));
}

async function runWithLimit<C, T>(sql: Sql<C>, work: () => Promise<T>): Promise<T> {
  const setLimit = "SELECT set_config('statement_timeout', ?, true)";
  const [ownLimit] = await sql.column("SELECT current_setting('statement_timeout')");
  try {
    return await sql.savepoint(async () => {
      await sql.run(setLimit, String(Math.max(1, Math.round(sql.lockTimeoutMs))));
      const result = await work();
      await sql.run(setLimit, ownLimit);
      return result;
    });
  } catch (cause) {
    const hasTimedOut =
      hasSqlState(cause, QUERY_CANCELED) || hasSqlState(cause, LOCK_NOT_AVAILABLE);
    throw hasTimedOut ? new LockTimeout('The wait for a lock timed out.', { cause }) : cause;
  }
}
