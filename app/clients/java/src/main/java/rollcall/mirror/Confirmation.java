package rollcall.mirror;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Rule 16: what one run reports. The removals are confirmed at once, and the waiting people follow
 * when their reasons are known.
 */
final class Confirmation {
  private final Report report;
  private final Writer writer;
  private final Roll leavers;
  private final Map<String, Object> counts;
  private boolean hasCounts;
  private boolean mayReport;
  private Roll last;

  /** Takes the report that Rollcall had when the run began. */
  Confirmation(
      Report report,
      Json stored,
      Writer writer,
      Facts facts,
      List<String> remaining,
      int unmanaged) {
    this.report = report;
    this.writer = writer;
    leavers = Roll.stillMembers(facts, remaining);
    counts =
        Map.of(
            "connected",
            true,
            "sequence",
            stored.get("newest").element(),
            "remaining",
            remaining.size(),
            "unmanaged",
            unmanaged);
    hasCounts =
        counts.entrySet().stream().allMatch(one -> stored.get(one.getKey()).is(one.getValue()));
    mayReport = stored.get("newest").isNumber();
    last = Roll.storedIn(stored);
  }

  /** Keeps the stored report's waiting people. */
  void sendRemovals() {
    send(last);
  }

  void sendOutsiders(Status status) {
    send(Roll.outsidersOf(status));
  }

  /** Sends nothing if the report is unchanged, or if the run's earlier one was not accepted. */
  private void send(Roll outsiders) {
    Roll roll = outsiders.withLeavers(leavers);
    if (!mayReport || (hasCounts && roll.equals(last))) {
      return;
    }
    var body = new HashMap<>(counts);
    body.putAll(roll.fields());
    mayReport = report.confirm(writer.customer(), body);
    hasCounts = true;
    last = roll;
  }
}
