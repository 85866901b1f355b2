// Makes calls that need a customer's lock wait in an in-memory queue, before they take a database
// connection. Otherwise one busy customer could use up the pool, and block all other customers.
import { LockTimeout } from './locks.js';

/**
 * The maximum number of calls per customer that may hold a database connection at once. One call
 * holds the lock. The other waits for it in the database, where the lock timeout applies.
 */
const RUNNING_MAX = 2;

type Waiter = { resolve: () => void; reject: (error: Error) => void };
type Queue = { running: number; waiting: Waiter[] };

export class Turns {
  readonly #queues = new Map<string, Queue>();

  /**
   * Runs the work once fewer than `RUNNING_MAX` of the customer's calls are running. Urgent work
   * goes to the front of the queue, so that a flood of sign-ins cannot delay a deactivation.
   */
  async take<T>(customer: string, work: () => Promise<T>, isUrgent: boolean): Promise<T> {
    const queue = this.#queues.get(customer) ?? { running: 0, waiting: [] };
    this.#queues.set(customer, queue);
    if (queue.running < RUNNING_MAX) {
      queue.running++;
    } else {
      await new Promise<void>((resolve, reject) => {
        if (isUrgent) queue.waiting.unshift({ resolve, reject });
        else queue.waiting.push({ resolve, reject });
      });
    }

    try {
      return await work();
    } catch (error) {
      // Fail the queued calls too, because they wait for the same lock, and would time out one
      // after another.
      if (error instanceof Error && error.cause instanceof LockTimeout) {
        for (const waiter of queue.waiting.splice(0)) waiter.reject(error);
      }
      throw error;
    } finally {
      this.#passOn(customer, queue);
    }
  }

  #passOn(customer: string, queue: Queue): void {
    const next = queue.waiting.shift();
    if (next) return next.resolve();
    queue.running--;
    if (queue.running === 0) this.#queues.delete(customer);
  }
}
