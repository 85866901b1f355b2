// Keeps a lost connection of `pg` from ending the process, or from shrinking its pool.
import { EventEmitter } from 'node:events';

export interface ErrorSource {
  on?(event: 'error', listener: () => void): unknown;
}

const guarded = new WeakSet<ErrorSource>();

/**
 * Listens for `error`, because a lost connection would otherwise end the process. The listener has
 * nothing to do, since the queries fail too, and the pool discards the connection.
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

/** Guards a pool, and each connection that it lends from now on. */
export function guardAll(pool: EventEmitter): void {
  guard(pool);
  if (!pool.listeners('acquire').includes(guard)) pool.on('acquire', guard);
}

/** The private parts of a pool. Its public `release` would throw if the borrower called it too. */
interface PoolInternals {
  _clients?: unknown[];
  _remove(client: unknown): void;
  _pulseQueue(): void;
}

const tracked = new WeakSet<EventEmitter>();

/** Makes a pool replace each connection that ends, even if its borrower never releases it. */
export function replaceLostConnections(pool: EventEmitter): void {
  if (!pool.listeners('acquire').includes(track)) pool.on('acquire', track);
}

function track(this: PoolInternals, client: EventEmitter): void {
  if (tracked.has(client)) return;
  tracked.add(client);
  client.once('end', () => {
    if (!this._clients?.includes(client)) return;
    this._remove(client);
    this._pulseQueue();
  });
}

/** Concurrent calls of `findPools` share one patch of `emit`, because they may end in any order. */
const searches = new Set<EventEmitter[]>();
let stopWatching: (() => void) | undefined;

/**
 * Finds a pool that an ORM keeps in private fields. Such a pool is visible only as the emitter of
 * `release`, so all emitters are watched while the ORM gives a connection back. The result also
 * has any other pool that got one back at that moment.
 *
 * @param use Makes the ORM use a connection, and calls `watch` as late as it can before the release.
 */
export async function findPools(
  use: (watch: () => void) => PromiseLike<unknown>,
): Promise<EventEmitter[]> {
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
