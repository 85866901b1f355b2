package rollcall.mirror;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Rules 7 to 10 and 14: plans a run. It uses neither the database nor the network. */
final class Decision {
  private final Facts facts;
  private final List<String> logins;
  private final Matching matching;
  private final Departures departures;
  private final Set<String> assignedAddresses;
  private final Set<String> servedKeys = new HashSet<>(); // These people need no new login.
  private final List<Person> waiting = new ArrayList<>();
  private final Map<String, String> differing = new TreeMap<>();

  private Decision(Facts facts) {
    this.facts = facts;
    logins = facts.logins();
    var ties = new Ties(facts);
    matching = new Matching(facts, ties, logins);
    departures = new Departures(facts, matching, ties);
    assignedAddresses = facts.assignedAddresses();
  }

  static Plan decide(Facts facts) {
    return new Decision(facts).plan();
  }

  private Plan plan() {
    var removals = new ArrayList<Step>();
    var changes = new ArrayList<Step>();
    var unmanaged = new ArrayList<String>();
    for (String login : logins) {
      Step step = stepFor(login);
      if (step.action() == Step.Action.REMOVE) {
        removals.add(step);
        continue;
      }
      // Rule 8: even an empty link is stored, because it keeps the login from a new person.
      if (!step.link().equals(facts.links().get(login))) {
        changes.add(step);
      }
      if (isUnmanaged(login)) {
        unmanaged.add(login);
      }
    }
    if (facts.live()) {
      changes.addAll(creations());
    }
    return new Plan(
        removals, changes, waiting, Placeholders.missing(facts, unmanaged), unmanaged, differing);
  }

  private Step stepFor(String login) {
    Link link = matching.linkOf(login);
    Member member = facts.members().get(login);
    Person person = matching.personOf(login);
    if (person == null) {
      return departures.stepFor(login, link, member);
    }
    return member == null
        ? stepForFormerMember(login, link, person)
        : stepForMember(login, link, member, person);
  }

  private Step stepForMember(String login, Link link, Member member, Person listed) {
    servedKeys.add(listed.key());
    // After a restore, a leaver may look active, and roles may be outdated.
    if (!listed.confirmed() && link.isLeaving()) {
      return Step.remove(login, listed.link(Link.OUT));
    }
    if (!listed.confirmed() && link.isOpen() && !link.state().equals(Link.OUT)) {
      return Step.link(login, listed.link(link.state()));
    }
    // A member who signs in with the userName keeps that address.
    String email = member.email();
    Person person =
        !email.isEmpty() && email.equals(listed.userName()) ? listed.withEmail(email) : listed;
    boolean differs = !email.isEmpty() && !email.equals(person.email());
    String mark = differs && isContested(link, email, person) ? Link.CONTESTED : "";
    Link next = person.link(nextState(link, email, person) + mark);
    if (isDue(link, email, person)) {
      return Step.change(login, next, person);
    }
    if (differs) {
      differing.put(login, person.email());
    }
    return Step.link(login, next);
  }

  /**
   * Rule 14: {@code changed} is also due if a newly verified domain may allow a rename that it has
   * skipped.
   */
  private boolean isDue(Link link, String email, Person person) {
    if (!link.hasVersionOf(person)) {
      return true;
    }
    Domains domains = facts.domains();
    if (!domains.areKnown() || domains.doubts(email, person.email()) >= link.doubts()) {
      return false;
    }
    return !email.equals(person.email()) || link.doubts() == Link.MAX_DOUBTS;
  }

  private String nextState(Link link, String email, Person person) {
    boolean keepsDoubts = facts.domains().areUnknown() && link.hasVersionOf(person);
    int doubts = keepsDoubts ? link.doubts() : facts.domains().doubts(email, person.email());
    return person.version() + Link.DOUBT.repeat(doubts);
  }

  /** Checks whether the provider may have given the login's email to another person. */
  private boolean isContested(Link link, String email, Person person) {
    return link.isContested()
        || (person.isAssigned()
            && (!link.hasVersionOf(person) || assignedAddresses.contains(email)));
  }

  private Step stepForFormerMember(String login, Link link, Person person) {
    if (matching.isMember(person)) {
      return Step.link(login, Link.EMPTY); // The person has moved to another login.
    }
    servedKeys.add(person.key());
    // A leaver whom the provider assigns again returns to the old login.
    if (link.hasLeft() && person.confirmed()) {
      return Step.change(login, person.link(nextState(link, "", person)), person);
    }
    // The application has removed the member, or a restore has made a leaver active.
    if (facts.live() && person.isAssigned()) {
      waiting.add(person);
    }
    return Step.link(login, person.link(Link.OUT));
  }

  /** Rule 8: after a restore, a leaver may look active, so an unconfirmed person only waits. */
  private List<Step> creations() {
    var steps = new ArrayList<Step>();
    for (Person person : facts.assigned()) {
      if (!servedKeys.add(person.key())) {
        continue;
      }
      if (person.confirmed()) {
        steps.add(Step.create(person));
      } else {
        waiting.add(person);
      }
    }
    return steps;
  }

  private boolean isUnmanaged(String login) {
    Person person = matching.personOf(login);
    return facts.members().containsKey(login) && (person == null || !person.isAssigned());
  }
}
