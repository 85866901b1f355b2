// Workarounds that the Drizzle adapter needs for the driver postgres.js.
import { setImmediate } from 'node:timers/promises';
import { hasSqlState } from '../sql.js';

type Work<T> = (scope: Scope) => Promise<T>;

/** The methods that Drizzle uses on a transaction or savepoint of postgres.js. */
export interface Scope {
  unsafe(...query: unknown[]): Promise<unknown>;
  savepoint<T>(work: Work<T>): Promise<T>;
}

export interface PostgresJs {
  begin<T>(work: Work<T>): Promise<T>;
}

/**
 * Stops a transaction from sending a statement after its connection is lost.
 *
 * postgres.js 3 would write the statement to the closed socket, which ends the process. If the pool
 * has reconnected meanwhile, the statement would even run outside the transaction.
 */
export class Fence implements PostgresJs {
  #loss?: { error: unknown };

  constructor(readonly pool: PostgresJs) {}

  async begin<T>(work: Work<T>): Promise<T> {
    let hasBegun = false;
    const run: Work<T> = (scope) => {
      hasBegun = true;
      return this.#stallIfLost(work(this.#fenced(scope)));
    };
    try {
      // Await `begin` to detect a lost connection. postgres.js rejects its promise as soon as the
      // socket closes, even if `work` is still running.
      return await this.pool.begin(run).catch((error) => {
        if (hasBegun || !mayBeStale(error)) throw error;
        return this.pool.begin(run);
      });
    } catch (error) {
      this.#loss ??= { error };
      throw this.#loss.error;
    }
  }

  #fenced(scope: Scope): Scope {
    const { unsafe, savepoint } = scope;
    scope.unsafe = (...query) => {
      if (this.#loss) throw this.#loss.error;
      const result = unsafe(...query);
      result.catch((error) => this.#notice(error));
      return result;
    };
    scope.savepoint = (work) => this.#savepoint(savepoint, work);
    return scope;
  }

  #savepoint<T>(savepoint: Scope['savepoint'], work: Work<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      if (this.#loss) throw this.#loss.error;
      let errorOfWork: unknown;
      const run: Work<T> = async (scope) => {
        try {
          return await work(this.#fenced(scope));
        } catch (error) {
          errorOfWork = error;
          throw error;
        } finally {
          if (this.#loss) reject(this.#loss.error);
        }
      };
      savepoint((scope) => this.#stallIfLost(run(scope))).then(resolve, (error) => {
        // Do not treat an error thrown by `work` as a lost database connection. It may concern
        // another connection, such as one to a mail server.
        if (error !== errorOfWork) this.#notice(error);
        reject(error);
      });
    });
  }

  /**
   * Returns a promise that has the outcome of `work`, but never settles if the connection is lost.
   * That keeps postgres.js from sending COMMIT or ROLLBACK on the lost connection.
   */
  #stallIfLost<T>(work: Promise<T>): Promise<T> {
    return work.finally(() => this.#loss && new Promise(() => {}));
  }

  #notice(error: unknown): void {
    const { code, severity, syscall } = Object(error);
    if (code === 'CONNECTION_CLOSED' || severity === 'FATAL' || syscall) this.#loss ??= { error };
  }
}

/** Runs work that only reads, outside a transaction. */
export async function readFromPool<T>(read: () => Promise<T>): Promise<T> {
  try {
    return await read().catch((error) => (mayBeStale(error) ? read() : Promise.reject(error)));
  } catch (error) {
    // Wait two iterations of the event loop, until Node.js has emitted the socket's `close`.
    // postgres.js 3 reports the error earlier, and a query that is sent before `close` would hang.
    await setImmediate();
    await setImmediate();
    throw error;
  }
}

/**
 * Returns true if the error may belong to an earlier connection. After PostgreSQL terminates a
 * connection, postgres.js 3 keeps the error, and throws it at the next connection's first query.
 */
function mayBeStale(error: unknown): boolean {
  return hasSqlState(error, '57P01');
}

/** Undoes the driver's option `transform`, which turns `member_id` into `memberId` or the like. */
export function inSnakeCase(row: unknown): unknown {
  const restore = (name: string): string => name.replace(/-|\B(?=[A-Z])/g, '_').toLowerCase();
  const columns = Object.entries(Object(row));
  return Object.fromEntries(columns.map(([name, value]) => [restore(name), value]));
}
