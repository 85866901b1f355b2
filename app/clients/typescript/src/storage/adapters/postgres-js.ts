// What the adapter for Drizzle must do differently on postgres.js.
import { setImmediate } from 'node:timers/promises';
import { hasSqlState } from '../sql.js';

type Work<T> = (scope: Scope) => Promise<T>;

/** What postgres.js gives to the work of a transaction or a savepoint, as far as Drizzle uses it. */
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
 * Version 3 of the driver would write it to the closed socket, which ends the process. If the pool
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
      // Watch for a lost connection here, because the driver rejects this promise once the socket
      // has closed, without waiting for the work.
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
        // Skip the work's own error, because it may be about another connection, such as one to a
        // mail server.
        if (error !== errorOfWork) this.#notice(error);
        reject(error);
      });
    });
  }

  /**
   * Never settles if the connection is lost, because the driver would then send COMMIT or ROLLBACK
   * on it.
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
    // Wait two turns of the event loop, so that Node.js emits `close`. Version 3 reports a socket's
    // error before that, and would never answer a query that is sent in between.
    await setImmediate();
    await setImmediate();
    throw error;
  }
}

/**
 * Returns true if the error may be an earlier connection's. Version 3 keeps the error of a
 * terminated backend, and fails the next connection's first query.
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
