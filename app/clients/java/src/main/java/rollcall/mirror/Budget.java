package rollcall.mirror;

import java.time.Duration;

/**
 * Rule 10: the time in which a run may add and update members. A long run would delay the next
 * run's removals.
 */
record Budget(Duration length, long startNanos) {
  static Budget start(Duration length) {
    return new Budget(length, System.nanoTime());
  }

  /** An interrupt also ends the budget, so that the application can shut down. */
  boolean isSpent() {
    return System.nanoTime() - startNanos > length.toNanos()
        || Thread.currentThread().isInterrupted();
  }
}
