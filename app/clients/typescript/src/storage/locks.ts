// The lock on a customer's row, which serializes sign-ins and webhooks. A deactivation therefore
// either runs before a sign-in stores its session, or sees that session and ends it.
import { Unavailable } from '../errors.js';
import { inTurn } from './database.js';
import { hasSqlState, type Sql } from './sql.js';

const QUERY_CANCELED = '57014';
const LOCK_NOT_AVAILABLE = '55P03';

const INSERT = "INSERT INTO rollcall_customers VALUES (?, '{}') ON CONFLICT (name) DO NOTHING";
// `WRITE` stores the customer's name in the transaction-local setting `rollcall.written`. `LOCK`
// reads that setting, to learn whether this transaction has already updated the row.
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
 * @param willSave True if the caller will update the row anyway. This function then skips the no-op
 *   UPDATE that it runs after locking the row.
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
  // Update the row without changing it, so that any REPEATABLE READ transaction that waits for the
  // lock fails with a serialization error. If that transaction continued with its old snapshot, it
  // could miss a leaver's new session. Update only once per transaction, because each new row
  // version slows down later queries.
  if (!willSave && row.written !== name) await sql.run(WRITE, name);
  return row.data;
}

async function waitForCustomer<C>(sql: Sql<C>, name: string): Promise<Record<string, string>> {
  try {
    return await withLockTimeout(sql, async () => {
      for (;;) {
        // Wait for the row lock first, and INSERT only if the row is missing. A blocked INSERT does
        // not join the queue for the row lock, so other transactions could overtake it.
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
 * Limits how long the statements of `work` may wait for a lock in PostgreSQL. The transaction stays
 * usable after a timeout. The limit is set as `statement_timeout`, because `lock_timeout` restarts
 * whenever the lock passes to another transaction.
 */
export function withLockTimeout<C, T>(sql: Sql<C>, work: () => Promise<T>): Promise<T> {
  // Run concurrent calls on one connection one after another. Otherwise the second call would read
  // the first call's `statement_timeout`, and later restore it as if the application had set it.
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
