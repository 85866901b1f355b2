// Most work for `catchUp` is listed in backlogs. The rest arises rarely: a callback fails, a user loses
// its account, or release 0.8.0 has applied a webhook. The customer's record then requests a survey,
// in which `catchUp` reads all records once. Requests are numbered, because a survey holds no lock.
import type { Account, Customer, Survey } from '../rules/records.js';

const KEYS = ['entered_key', 'user_key', 'subject'] as const;

/**
 * Returns true if release 0.8.0 has applied a webhook. It advances the customer's sequence number,
 * but not that of `survey`.
 */
export function isFromOlderRelease({ survey, sequence, issuer }: Customer): boolean {
  return survey ? survey.sequence !== sequence : sequence > 0 || issuer !== null;
}

/** @param stored The customer as the table has it. */
export function surveyOf(stored: Customer): Survey {
  const { requested = 0, done = 0, has_waiting = false } = stored.survey ?? {};
  const survey = { sequence: stored.sequence, requested, done, has_waiting };
  if (isFromOlderRelease(stored)) survey.requested += 1;
  return survey;
}

/** What one transaction has to add to the customer's `survey`. */
export class SurveyNotes {
  isRequested = false;
  /** The new value of `has_waiting`, or undefined to keep the stored one. */
  hasWaiting?: boolean;
  #done = 0;
  #hasFreedUser = false;
  #mayEndWait = false;

  /**
   * Starts a survey, and returns the number of its request. It clears `hasWaiting`, because the
   * survey determines that anew.
   */
  begin(stored: Customer): number {
    this.isRequested = true;
    this.hasWaiting = false;
    return surveyOf(stored).requested + 1;
  }

  finish(request: number): void {
    this.#done = request;
  }

  /** Notes a change of an account after which its user may need another account. */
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
