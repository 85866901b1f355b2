package rollcall.mirror;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Rules 3 and 4: finds the person to whom each login belongs. */
final class Matching {
  private final Facts facts;
  private final Ties ties;
  private final Map<String, Leaver> leaverById = new HashMap<>();
  private final Map<String, Person> personByLogin = new HashMap<>();
  private final Set<String> memberKeys = new HashSet<>();

  Matching(Facts facts, Ties ties, List<String> logins) {
    this.facts = facts;
    this.ties = ties;
    facts.leavers().forEach(leaver -> leaverById.put(leaver.id(), leaver));
    matchByLink();
    matchByAddress(logins, Person::email);
    matchByAddress(logins, Person::userName);
  }

  @Nullable Person personOf(String login) {
    return personByLogin.get(login);
  }

  boolean isMember(Person person) {
    return memberKeys.contains(person.key());
  }

  boolean isLeaver(String id) {
    return leaverById.containsKey(id);
  }

  /**
   * Returns the link, with a leaver's external ID if it has none. A new provider's user may leave
   * before a run has stored its external ID.
   */
  Link linkOf(String login) {
    Link link = facts.linkOf(login);
    Leaver leaver = leaverById.get(link.id());
    return leaver != null && link.awaitsKey()
        ? new Link(link.id(), leaver.key(), link.state())
        : link;
  }

  /**
   * The id stays the same when the provider changes, and the external ID when a user is deleted and
   * created again.
   */
  private void matchByLink() {
    var byId = new HashMap<String, Person>();
    var byKey = new HashMap<String, Person>();
    facts.people().forEach(person -> byId.put(person.id(), person));
    facts.assigned().forEach(person -> byKey.put(person.key(), person));
    facts
        .links()
        .forEach((login, link) -> {
          Person person = byId.getOrDefault(link.id(), byKey.get(linkOf(login).key()));
          if (person != null) {
            match(login, person);
          }
        });
  }

  /** Members have no link if they were invited, or joined before directory sync. */
  private void matchByAddress(List<String> logins, Function<Person, String> addressOf) {
    var free = new HashMap<String, String>();
    for (String login : logins) {
      Member member = facts.members().get(login);
      if (member != null && isFree(login, member.email())) {
        free.put(member.email(), login);
      }
    }
    for (Person person : facts.assigned()) {
      String login = isMember(person) ? null : free.remove(addressOf.apply(person));
      if (login != null) {
        match(login, person);
      }
    }
  }

  private void match(String login, Person person) {
    personByLogin.put(login, person);
    if (person.isAssigned() && facts.members().containsKey(login)) {
      memberKeys.add(person.key());
    }
  }

  /**
   * A login with an open link, or with a tie to a leaver, is normally not free. A new person could
   * otherwise get a leaver's account.
   */
  private boolean isFree(String login, String email) {
    Link link = linkOf(login);
    return !email.isEmpty()
        && personOf(login) == null
        && !ties.isDeprovisioned(link)
        && (!link.isOpen() || isSuperseded(link, email));
  }

  /**
   * A new provider that knows a person by another email creates a second user, and going live
   * deactivates the first. The person has not left, so the login may be matched to the second user.
   */
  private boolean isSuperseded(Link link, String email) {
    Leaver former = leaverById.get(link.id());
    return link.awaitsKey()
        && !link.isContested()
        && former != null
        && !former.email().equals(email);
  }
}
