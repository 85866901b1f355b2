package rollcall.mirror;

import static java.util.Objects.requireNonNull;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Everything that a run has read. The links and members are by login.
 *
 * @param withoutEmail the ids of the unassigned people whose email is only their userName
 */
record Facts(
    boolean live,
    boolean wasLive,
    boolean restored,
    Map<String, Link> links,
    Map<String, Member> members,
    List<Person> people,
    List<Leaver> leavers,
    Set<String> withoutEmail,
    Domains domains) {

  Facts with(Domains other) {
    return new Facts(live, wasLive, restored, links, members, people, leavers, withoutEmail, other);
  }

  Facts withLeavers(List<Leaver> other) {
    return new Facts(live, wasLive, restored, links, members, people, other, withoutEmail, domains);
  }

  Facts asRestored() {
    return new Facts(live, wasLive, true, links, members, people, leavers, withoutEmail, domains);
  }

  /** Rule 2: returns the ids of the leavers whose missing external ID can change the plan. */
  List<String> idsLackingKeys() {
    var ids = new HashSet<String>();
    for (Link link : links.values()) {
      Tie tie = Tie.storedIn(link);
      if (link.awaitsKey()) {
        ids.add(link.id());
      } else if (tie != null) {
        ids.add(tie.id());
      }
    }
    Set<String> emails = emailsAwaitingTies();
    return leavers.stream()
        .filter(Leaver::lacksKey)
        .filter(leaver -> ids.contains(leaver.id()) || emails.contains(leaver.email()))
        .map(Leaver::id)
        .toList();
  }

  /** Returns the logins that have a link or are members, in ascending order. */
  List<String> logins() {
    var logins = new HashSet<>(links.keySet());
    logins.addAll(members.keySet());
    return logins.stream().sorted(Facts::compareByCodePoints).toList();
  }

  /** Returns the member for a login that is known to be one. */
  Member member(String login) {
    return requireNonNull(members.get(login));
  }

  Link linkOf(String login) {
    return links.getOrDefault(login, Link.EMPTY);
  }

  List<Person> assigned() {
    return people.stream().filter(Person::isAssigned).toList();
  }

  Set<String> assignedAddresses() {
    var addresses = new HashSet<String>();
    for (Person person : assigned()) {
      addresses.add(person.email());
      addresses.add(person.userName());
    }
    return addresses;
  }

  /** Returns the unverified emails by which only a leaver could get a new tie. */
  private Set<String> emailsAwaitingTies() {
    var emails = new HashSet<String>();
    members.forEach((login, member) -> {
      Link link = linkOf(login);
      if (!link.isClaimed() && Tie.storedIn(link) == null) {
        emails.add(member.unverifiedEmail());
      }
    });
    emails.remove("");
    emails.removeAll(assignedAddresses());
    return emails;
  }

  /** The other mirrors sort UTF-8, whose order differs from that of {@link String#compareTo}. */
  private static int compareByCodePoints(String first, String second) {
    for (int i = 0; i < Math.min(first.length(), second.length()); i++) {
      if (first.charAt(i) != second.charAt(i)) {
        return Integer.compare(first.codePointAt(i), second.codePointAt(i));
      }
    }
    return Integer.compare(first.length(), second.length());
  }
}
