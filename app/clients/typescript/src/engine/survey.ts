// Tracks when `catchUp` must run a survey: a full scan of a customer's records.
//
// Most pending work is stored in queues. A scan is needed only if a callback has failed, a user has
// lost its account, or the record dates from release 0.8.0. The scan holds no lock, so another
// transaction may request a new scan while one is running. Requests are stored as a counter rather
// than a flag, so that finishing one scan does not cancel the next.
import type { Account, Customer, Survey } from '../rules/records.js';

const KEYS = ['entered_key', 'user_key', 'subject'] as const;

/**
 * Returns true if release 0.8.0 or older applied the customer's last webhook. Newer releases store
 * each sequence number twice: in `sequence`, and inside `survey`. The older ones update only
 * `sequence`, so the two numbers then differ.
 */
export function isFromOlderRelease({ survey, sequence, issuer }: Customer): boolean {
  return survey ? survey.sequence !== sequence : sequence > 0 || issuer !== null;
}

/**
 * Returns the customer's counters of requested and finished full scans (`survey`). If release 0.8.0
 * or older applied the last webhook, `requested` is increased by one. The extra scan finds any work
 * that the old release left undone.
 */
export function surveyOf(stored: Customer): Survey {
  const { requested = 0, done = 0, has_waiting = false } = stored.survey ?? {};
  const survey = { sequence: stored.sequence, requested, done, has_waiting };
  if (isFromOlderRelease(stored)) survey.requested += 1;
  return survey;
}

/** Collects one transaction's changes to `customer.survey`, which tracks full scans. */
export class SurveyNotes {
  isRequested = false;
  /**
   * Whether some user's new account is on hold because an existing account may turn out to belong
   * to that person. If this field is not set, the stored `has_waiting` stays as it is.
   */
  hasWaiting?: boolean;
  #done = 0;
  #hasFreedUser = false;
  #mayEndWait = false;

  /**
   * Records the start of a full scan, and returns the request number to pass to `finish`.
   * `hasWaiting` is reset, because the scan computes it again.
   */
  begin(stored: Customer): number {
    this.isRequested = true;
    this.hasWaiting = false;
    return surveyOf(stored).requested + 1;
  }

  finish(request: number): void {
    this.#done = request;
  }

  /** Records whether some directory user may need a new account after this change. */
  noteChange(old: Account | undefined, account: Account): void {
    if (!old?.user_id) {
      this.#mayEndWait ||= old !== undefined || !account.user_id;
      return;
    }
    const losesUser = account.user_id !== old.user_id || account.removed !== old.removed;
    this.#hasFreedUser ||= losesUser && old.leaver !== 'left';
    this.#mayEndWait ||= KEYS.some((key) => old[key] && old[key] !== account[key]);
  }

  /** Returns the value of `survey` to save with `customer`. */
  applyTo(stored: Customer, customer: Customer): Survey {
    const survey = surveyOf(stored);
    survey.sequence = customer.sequence;
    survey.done = Math.max(survey.done, this.#done);
    survey.has_waiting = this.hasWaiting ?? survey.has_waiting;
    const mayBeDue = this.#hasFreedUser || (this.#mayEndWait && survey.has_waiting);
    if (this.isRequested || (customer.live && mayBeDue)) survey.requested += 1;
    return survey;
  }
}
