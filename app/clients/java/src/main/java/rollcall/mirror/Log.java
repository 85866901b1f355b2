package rollcall.mirror;

/** Logs the errors that do not end a call. Spring Boot sends the platform's logger to its own. */
final class Log {
  private static final System.Logger LOGGER = System.getLogger("rollcall.mirror");

  private Log() {}

  static void error(RollcallException failure) {
    LOGGER.log(System.Logger.Level.ERROR, failure.getMessage(), failure);
  }

  static void error(String task, Throwable failure) {
    error(RollcallException.during(task, failure));
  }
}
