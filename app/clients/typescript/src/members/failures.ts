// Passes the errors of one run of the job to `failed`, so that the run can go on.
import { ApiError } from '../errors.js';
import type { Failed } from './feed.js';

export class Failures {
  #wasRefused = false;

  constructor(readonly failed: Failed) {}

  async attempt(name: string, work: () => Promise<unknown>): Promise<void> {
    try {
      await work();
    } catch (error) {
      await this.report(error, name);
    }
  }

  /** A rejected API token fails every customer, so that error is reported only once. */
  async report(error: unknown, name: string): Promise<void> {
    const isRefusal = error instanceof ApiError && [401, 403].includes(error.status);
    if (!isRefusal || !this.#wasRefused) await this.failed(error, name);
    this.#wasRefused ||= isRefusal;
  }
}
