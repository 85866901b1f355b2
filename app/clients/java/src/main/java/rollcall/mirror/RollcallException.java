package rollcall.mirror;

import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A call of the mirror has failed. The message has no token. */
public sealed class RollcallException extends RuntimeException permits ConnectRefusedException {
  private static final long serialVersionUID = 1;
  private static final String FOREIGN =
      "this is not the directory that the customer is connected to; "
          + "check Rollcall's URL, or delete the directory and connect again";

  /** The HTTP status, or 0. */
  private final int status;

  RollcallException(String message, int status, @Nullable Throwable cause) {
    super("Rollcall: " + message, cause);
    this.status = status;
  }

  RollcallException(String message) {
    this(message, 0, null);
  }

  /** Returns the HTTP status of Rollcall's answer, or 0 if there is none. */
  public int status() {
    return status;
  }

  /** Wraps a task's failure. If that is an interrupt, the thread stays interrupted. */
  static RollcallException during(String task, Throwable cause) {
    if (cause instanceof InterruptedException) {
      Thread.currentThread().interrupt();
    }
    return new RollcallException(task + ": " + describe(cause), 0, cause);
  }

  /**
   * Adds the class of the innermost cause, which tells an unknown host from a refused connection.
   * That cause's message is left out, because it may quote an answer that echoes the token.
   */
  static String describe(Throwable failure) {
    // Causes can form a cycle.
    Set<Throwable> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    Throwable innermost = failure;
    for (Throwable one = failure; one != null && seen.add(one); one = one.getCause()) {
      innermost = one;
    }
    String name = innermost.getClass().getName();
    String text = failure.toString();
    return text.contains(name) ? text : text + " (caused by " + name + ")";
  }

  static RollcallException foreign() {
    return new RollcallException(FOREIGN);
  }

  static ConnectRefusedException refusedAsForeign() {
    return new ConnectRefusedException(FOREIGN);
  }

  static ConnectRefusedException refusedUnlessImported() {
    return new ConnectRefusedException(
        FOREIGN + "; if you have imported its users, use `Setup.imported(true)` instead");
  }

  static RollcallException incomplete() {
    return new RollcallException(
        "an answer is incomplete or outdated; "
            + "if the next run fails too, check Rollcall's URL and any proxy before it");
  }
}
