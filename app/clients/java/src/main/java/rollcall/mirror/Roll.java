package rollcall.mirror;

import static java.util.stream.Collectors.groupingBy;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Rule 16: lists the people whose access is not what the provider wants. It has ids, and no names.
 *
 * @param totals counts everybody by reason, also those whom {@code people} omits
 */
record Roll(List<Entry> people, Map<String, Integer> totals) {
  record Entry(String user, String reason) {}

  /** The most people that Rollcall accepts in a report. */
  private static final int MAX_PEOPLE = 100;

  private static final String STILL_MEMBER = "still_member";

  /** Lists are sorted by id, so that an unchanged one is recognized. */
  private static final Comparator<String> BY_ID =
      Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());

  /** A malformed list counts as empty, because the next report replaces it. */
  static Roll storedIn(Json report) {
    var people = new ArrayList<Entry>();
    var totals = new HashMap<String, Integer>();
    try {
      for (Json one : report.get("people").items()) {
        people.add(new Entry(one.get("user").id(), one.get("reason").text()));
      }
      Json counts = report.get("totals");
      counts.names().forEach(reason -> totals.put(reason, counts.get(reason).count()));
      return new Roll(people, totals);
    } catch (RollcallException malformed) {
      return new Roll(List.of(), Map.of());
    }
  }

  /** Lists the waiting people, and then the pending ones. */
  static Roll outsidersOf(Status status) {
    var waiting = new TreeMap<String, String>(BY_ID);
    for (Person person : status.waiting()) {
      waiting.put(person.id(), String.valueOf(person.reason()).toLowerCase(Locale.ROOT));
    }
    var pending = new TreeMap<String, String>(BY_ID);
    status.pending().forEach(person -> pending.put(person.id(), "pending"));
    pending.keySet().removeAll(waiting.keySet());
    List<Entry> people = Stream.concat(entriesOf(waiting), entriesOf(pending)).toList();
    var totals = new HashMap<String, Integer>();
    people.forEach(one -> totals.merge(one.reason(), 1, Integer::sum));
    return new Roll(people, totals);
  }

  /**
   * Lists the leavers who still have these logins. A login counts as the deactivated user of its
   * link, or else as the only one who has its email. Any other login is only counted.
   */
  static Roll stillMembers(Facts facts, List<String> logins) {
    List<Leaver> inactive = facts.leavers().stream().filter(Leaver::inactive).toList();
    Map<String, List<Leaver>> byId = inactive.stream().collect(groupingBy(Leaver::id));
    Map<String, List<Leaver>> byEmail =
        inactive.stream().filter(one -> !one.email().isEmpty()).collect(groupingBy(Leaver::email));
    var reasons = new TreeMap<String, String>(BY_ID);
    for (String login : logins) {
      Member member = facts.members().get(login);
      List<Leaver> holders =
          byEmail.getOrDefault(member == null ? "" : member.address(), List.of());
      List<Leaver> users = byId.getOrDefault(facts.linkOf(login).id(), holders);
      if (users.size() == 1) {
        reasons.put(users.getFirst().id(), STILL_MEMBER);
      }
    }
    return new Roll(entriesOf(reasons).toList(), Map.of(STILL_MEMBER, logins.size()));
  }

  /** Replaces the leavers. They come first, so that the limit drops other people. */
  Roll withLeavers(Roll leavers) {
    Stream<Entry> others = people.stream().filter(one -> !one.reason().equals(STILL_MEMBER));
    var counts = new HashMap<>(totals);
    counts.putAll(leavers.totals);
    counts.values().removeIf(count -> count == 0);
    return new Roll(
        Stream.concat(leavers.people.stream(), others).limit(MAX_PEOPLE).toList(), counts);
  }

  Map<String, Object> fields() {
    List<Map<String, String>> entries =
        people.stream().map(one -> Map.of("user", one.user(), "reason", one.reason())).toList();
    return Map.of("people", entries, "totals", totals);
  }

  private static Stream<Entry> entriesOf(Map<String, String> reasons) {
    return reasons.entrySet().stream().map(one -> new Entry(one.getKey(), one.getValue()));
  }
}
