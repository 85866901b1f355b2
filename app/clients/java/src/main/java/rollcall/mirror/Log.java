package rollcall.mirror;

/**
 * Logs warnings, and errors that end no call. Spring Boot sends the platform's logger to its own.
 */
final class Log {
  private static final System.Logger LOGGER = System.getLogger("rollcall.mirror");

  private Log() {}

  static void warning(String message) {
    LOGGER.log(System.Logger.Level.WARNING, "Rollcall: " + message);
  }

  static void error(RollcallException failure) {
    LOGGER.log(System.Logger.Level.ERROR, failure.getMessage(), failure);
  }

  static void error(String task, Throwable failure) {
    error(RollcallException.during(task, failure));
  }
}
