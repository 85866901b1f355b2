// Prevents a lost `pg` connection from crashing the process or shrinking the connection pool.

export interface ErrorSource {
  on?(event: 'error', listener: () => void): unknown;
}

interface Connection extends ErrorSource {
  once(event: 'end', listener: () => void): unknown;
}

/** The events of a pool of `pg`, or of a compatible driver such as Neon's. */
interface PoolEvents {
  on(event: 'error', listener: () => void): unknown;
  on(event: 'acquire', listener: (client: Connection) => void): unknown;
  listeners(event: 'acquire'): unknown[];
}

/** The options of `kysely` and `prisma`. */
export interface PoolOptions {
  /**
   * The pool that the ORM uses, of `pg` or `@neondatabase/serverless`. The adapter listens to it,
   * so that a lost connection fails only the call.
   */
  pool: PoolEvents;
}

const NOT_A_POOL = 'The option `pool` must be a Pool of pg or of @neondatabase/serverless.';

const guarded = new WeakSet<ErrorSource>();

/**
 * Adds an empty `error` listener, because Node.js would otherwise exit when a connection is lost.
 * No handling is needed: the queries fail too, and the pool discards the connection.
 */
export function guard(source: ErrorSource): void {
  if (guarded.has(source)) return;
  guarded.add(source);
  source.on?.('error', () => {});
}

export function isPool(candidate: unknown): boolean {
  const { connect, totalCount } = Object(candidate);
  return typeof connect === 'function' && typeof totalCount === 'number';
}

/** Adds an `error` listener to a pool, and to each connection that is acquired from now on. */
export function guardAll(pool: PoolEvents): void {
  guard(pool);
  if (!pool.listeners('acquire').includes(guard)) pool.on('acquire', guard);
}

/**
 * The private API of a `pg` pool, which this module uses to remove a connection. The public
 * `release` is not used, because it throws if the ORM releases the same connection too.
 */
interface PoolInternals {
  _clients?: unknown[];
  _remove(client: unknown): void;
  _pulseQueue(): void;
}

const tracked = new WeakSet<Connection>();

/** Makes a pool replace each closed connection, even if the ORM never releases it. */
export function replaceLostConnections(pool: PoolEvents): void {
  guardAll(pool);
  if (!pool.listeners('acquire').includes(track)) pool.on('acquire', track);
}

function track(this: PoolInternals, client: Connection): void {
  if (tracked.has(client)) return;
  tracked.add(client);
  client.once('end', () => {
    if (!this._clients?.includes(client)) return;
    this._remove(client);
    this._pulseQueue();
  });
}

/** Returns the option `pool`, or throws an error that shows the call `usage`. */
export function requirePool(pool: PoolEvents | undefined, usage: string): PoolEvents {
  if (!pool) {
    throw new TypeError(
      `Pass the ORM's pool to the adapter, as in ${usage}. ` +
        'Without it, a lost connection could end the process or shrink the pool.',
    );
  }
  if (!isPool(pool)) throw new TypeError(NOT_A_POOL);
  return pool;
}
