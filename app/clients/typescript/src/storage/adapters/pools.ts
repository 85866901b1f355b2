// Prevents a lost `pg` connection from crashing the process or shrinking the connection pool.
import { EventEmitter } from 'node:events';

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
   * so that a lost connection fails only the call. Without this option, the adapter searches for
   * the pool at its first use, and replaces `EventEmitter.prototype.emit` during that search.
   */
  pool?: PoolEvents;
}

/** The options, or the index that `shards.map(kysely)` passes in their place, which is ignored. */
export type PoolOptionsOrIndex = PoolOptions | (number & PoolOptions);

const NOT_A_POOL = 'The option `pool` must be a Pool of pg or of @neondatabase/serverless.';
const NOT_FOUND =
  'Rollcall did not find the connection pool, so a lost connection may end the process or shrink ' +
  'the pool. Pass the pool to the adapter: kysely(db, { pool }) or prisma(client, { pool }).';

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

/** Makes the ORM acquire and release a connection, and calls `watch` just before the release. */
type PoolUse = (watch: () => void) => PromiseLike<unknown>;

/**
 * Protects the ORM's pool, and returns a function that the adapter awaits before it uses the ORM.
 * If the application has not passed the pool, that function searches for it once.
 */
export function protectPool(
  { pool }: PoolOptions,
  protect: (pool: PoolEvents) => void,
  use: PoolUse,
): () => Promise<void> {
  if (pool && !isPool(pool)) throw new TypeError(NOT_A_POOL);
  if (pool) protect(pool);
  let isDone = Boolean(pool);
  return async () => {
    if (isDone) return;
    const pools = await findPools(use);
    pools.forEach(protect);
    // Simultaneous first calls each search, and only the first to finish warns.
    if (pools.length === 0 && !isDone) process.emitWarning(NOT_FOUND);
    isDone = true;
  };
}

/**
 * For each running `findPools` call, the pools that it has found so far. The calls share one patch
 * of `emit`, because separate patches could be undone in the wrong order.
 */
const searches = new Set<EventEmitter[]>();
let stopWatching: (() => void) | undefined;

/**
 * Finds the `pg` pool that an ORM keeps in private fields. A pool emits `release` when it gets a
 * connection back, so this function watches all event emitters while the ORM releases one. The
 * result may include unrelated pools that emitted `release` at the same time. It misses Neon's
 * pool, which has its own copy of `EventEmitter`.
 */
async function findPools(use: PoolUse): Promise<EventEmitter[]> {
  const found: EventEmitter[] = [];
  try {
    await use(() => {
      stopWatching ??= watchReleases();
      searches.add(found);
    });
    return found;
  } finally {
    searches.delete(found);
    if (searches.size === 0) {
      stopWatching?.();
      stopWatching = undefined;
    }
  }
}

/**
 * Patches `emit` to see which pools emit `release`, and returns a function that undoes the patch.
 * It uses `Reflect.set`, because an assignment would throw on a frozen prototype.
 */
function watchReleases(): () => void {
  const { emit } = EventEmitter.prototype;
  function watching(this: EventEmitter, event: string, ...values: unknown[]): boolean {
    if (event === 'release' && isPool(this)) searches.forEach((found) => found.push(this));
    return emit.call(this, event, ...values);
  }
  Reflect.set(EventEmitter.prototype, 'emit', watching);
  return () => {
    if (EventEmitter.prototype.emit === watching) EventEmitter.prototype.emit = emit;
  };
}
