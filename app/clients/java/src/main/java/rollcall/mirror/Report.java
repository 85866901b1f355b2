package rollcall.mirror;

import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Rule 16: tells Rollcall whether leavers have lost access, if the option is enabled. A failed
 * request is only logged.
 */
record Report(Database database, Directory directory, boolean enabled) {
  private static final Http.Answer NO_ANSWER = new Http.Answer(0, Json.NULL, "");

  /** Returns the stored report. Leavers wait meanwhile, so the request has a short timeout. */
  Json read() {
    return request(directory.impatient(), "GET", null).body();
  }

  /**
   * Returns true if Rollcall has accepted the report. Sends nothing if another job has changed the
   * customer's links.
   */
  boolean confirm(Customer customer, Map<String, Object> body) {
    if (!Customer.read(database, customer.org()).equals(customer)) {
      return false;
    }
    Http.Answer answer = send(directory.impatient(), body, 409);
    if (!Customer.read(database, customer.org()).isConnected()) {
      disconnect(); // The request above may have overtaken a disconnection.
    }
    return answer.status() == 204;
  }

  /** Stores the time of the call first, so that a later run repeats a request that is lost. */
  void disconnect() {
    if (enabled) {
      long calledMs = database.nowMs();
      Customer.noteDisconnection(database, directory.org(), calledMs);
      sendDisconnection(calledMs);
    }
  }

  /**
   * Repeats a disconnection that Rollcall has not acknowledged. If Rollcall has a newer report, the
   * customer's row may come from a backup, and repeating the call would silence a true alarm.
   */
  void repeatDisconnection(Customer customer) {
    long calledMs = -customer.revision();
    if (!enabled || customer.isConnected() || calledMs <= 0) {
      return;
    }
    try {
      long askedMs = database.nowMs();
      // The answer is 404 if the directory has been deleted.
      Http.Answer answer = request(directory, "GET", null, 404);
      long answeredMs = database.nowMs();
      long receivedMs = receivedMs(answer) - skewMs(answer.date(), askedMs, answeredMs);
      boolean isNewer = calledMs < receivedMs && receivedMs <= answeredMs;
      if (answer.isProblem(404) || isNewer) {
        settle(calledMs);
      } else if (answer.body().get("newest").isNumber()) {
        sendDisconnection(calledMs);
      }
    } catch (RollcallException | DateTimeParseException failure) {
      Log.error(customer.org() + ": repeat the disconnection", failure);
    }
  }

  private static long receivedMs(Http.Answer answer) {
    Json received = answer.body().get("received");
    return received.isNull() ? 0 : Instant.parse(received.text()).toEpochMilli();
  }

  /**
   * Returns the most by which Rollcall's clock can be ahead of the database's, or 0 if they may
   * agree. The date is an answer's header, which has whole seconds.
   */
  private static long skewMs(String date, long askedMs, long answeredMs) {
    try {
      long dateMs = DateTimeFormatter.RFC_1123_DATE_TIME.parse(date, Instant::from).toEpochMilli();
      long most = dateMs + 1000 - askedMs;
      return dateMs <= answeredMs && most >= 0 ? 0 : most;
    } catch (DateTimeParseException missing) {
      return 0;
    }
  }

  private void sendDisconnection(long calledMs) {
    Http.Answer answer = send(directory, Map.of("connected", false), 404, 409);
    // If the report is another application's, Rollcall has none of ours that could raise an alarm.
    if (answer.status() == 204 || answer.isOtherApplication()) {
      settle(calledMs);
    }
  }

  private void settle(long calledMs) {
    try {
      Customer.settleDisconnection(database, directory.org(), calledMs);
    } catch (RollcallException failure) {
      Log.error(failure); // The next run tries again.
    }
  }

  /** The answer is also 409 if another run has sent a newer report, which needs no remedy. */
  private Http.Answer send(Directory target, Map<String, Object> report, int... tolerated) {
    Http.Answer answer = request(target, "PUT", report, tolerated);
    if (answer.isOtherApplication()) {
      String route = "PUT " + target.path() + "/report";
      Log.error(new RollcallException(route + ": " + target.http().describe(answer)));
    }
    return answer;
  }

  private Http.Answer request(
      Directory target, String method, @Nullable Map<String, Object> body, int... tolerated) {
    try {
      return enabled ? target.request(method, "/report", body, tolerated) : NO_ANSWER;
    } catch (RollcallException failure) {
      Log.error(failure);
      return NO_ANSWER;
    }
  }
}
