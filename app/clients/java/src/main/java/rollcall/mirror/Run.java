package rollcall.mirror;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One call of {@link Mirror#catchUp} for a connected customer: it reads, decides, and carries out
 * the plan.
 */
record Run(
    Database database, Directory directory, Callbacks callbacks, Report report, Customer customer) {
  /** The status, whose waiting people have no reason yet, and what the run knows at its end. */
  record Result(
      Status status,
      Map<String, Link> links,
      Domains domains,
      @Nullable Confirmation confirmation) {
    static final Result OFF = new Result(Status.OFF, Map.of(), Domains.UNREAD, null);
  }

  Result call(Duration timeForChanges) {
    Directory.State state = directory.requireConnectedTo(customer);
    // Rule 16: a report that was read later could cover a leaver whom this run has not seen.
    Json lastReport = report.read();
    Facts facts = readFacts(state);
    Plan plan = Decision.decide(facts);

    var budget = Budget.start(timeForChanges);
    var writer = new Writer(database, callbacks, customer, facts);
    var removals = new Removals(facts, new Users(directory), callbacks, writer);
    List<String> remaining = removals.carryOut(plan.removals());
    var confirmation =
        new Confirmation(report, lastReport, writer, facts, remaining, plan.unmanaged().size());
    confirmation.sendRemovals();

    // Rule 14: neither removals nor idle runs wait for the domains.
    if (plan.needsDomains()) {
      facts = facts.with(directory.domains());
      plan = Decision.decide(facts);
    }
    var changes = new Changes(facts, writer, budget);
    changes.carryOut(plan.changes());
    Map<String, String> differing = changes.repeatRenames(plan.differing());
    updatePlaceholders(facts, plan, () -> writer.isOvertaken() || budget.isSpent());

    var status =
        new Status(
            state.live() ? Status.State.LIVE : Status.State.REHEARSAL,
            state.warnings(),
            concat(plan.waiting(), changes.declined()),
            changes.pending(),
            List.copyOf(plan.unmanaged()),
            concat(remaining, changes.failing()),
            differing,
            writer.isOvertaken());
    return new Result(status, writer.links(), facts.domains(), confirmation);
  }

  /**
   * Rule 2: the database comes first, or a person who joins between the reads would look like a
   * leaver.
   */
  private Facts readFacts(Directory.State before) {
    Map<String, Link> links = Links.read(database, customer.org());
    Map<String, Member> members = callbacks.list(customer.org());
    var users = new Users(directory);
    List<Person> people = users.people();
    List<Leaver> leavers = users.leavers();
    Set<String> withoutEmail = before.wasLive() ? Set.of() : users.idsWithoutEmail(people);
    Facts facts =
        users.withKeys(
            new Facts(
                before.live(),
                before.wasLive(),
                before.restored(),
                links,
                members,
                people,
                leavers,
                withoutEmail,
                Domains.UNREAD));
    // The directory may have been replaced or restored while the lists were read.
    return directory.requireConnectedTo(customer).restored() ? facts.asRestored() : facts;
  }

  /** Another application may rely on a placeholder, so only the one that reports withdraws any. */
  private void updatePlaceholders(Facts facts, Plan plan, BooleanSupplier mustStop) {
    var announcements = new Announcements(directory, mustStop);
    if (report.enabled()) {
      announcements.withdraw(Placeholders.outdated(facts, plan.unmanaged()));
    }
    announcements.announce(plan.announce().stream().map(facts::member).toList());
  }

  private static <T> List<T> concat(List<T> first, List<T> second) {
    return Stream.concat(first.stream(), second.stream()).toList();
  }
}
