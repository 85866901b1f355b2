package rollcall.mirror;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toSet;

import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Rules 5, 6 and 20: decides on the logins that have no person. */
final class Departures {
  private final Facts facts;
  private final Matching matching;
  private final Ties ties;
  private final Set<String> activeEmails;
  private final Set<String> linkedIds;
  private final Map<String, List<Leaver>> leaversByEmail;

  Departures(Facts facts, Matching matching, Ties ties) {
    this.facts = facts;
    this.matching = matching;
    this.ties = ties;
    activeEmails = facts.people().stream().map(Person::email).collect(toSet());
    linkedIds = facts.links().values().stream().map(Link::id).collect(toSet());
    leaversByEmail = facts.leavers().stream().collect(groupingBy(Leaver::email));
  }

  Step stepFor(String login, Link link, @Nullable Member member) {
    if (facts.restored() && !link.hasLeft() && !matching.isLeaver(link.id())) {
      return Step.link(login, link); // The person joined after the backup.
    }
    // No active user has the external ID, so the person has left, even if it is an owner.
    if (!link.key().isEmpty()) {
      return Step.removeIf(member != null || link.isOpen(), login, link.closed());
    }
    if (member == null) {
      boolean endsTie = !link.isOpen() && Tie.storedIn(link) != null;
      return Step.link(login, endsTie ? Link.EMPTY : link.closed());
    }
    if (link.isOpen()) {
      return stepWithoutKey(login, link, member);
    }
    Tie tie = ties.of(link, member);
    return tie == null ? stepByEmail(login, link, member) : stepByTie(login, link, member, tie);
  }

  private Step stepByTie(String login, Link link, Member member, Tie tie) {
    if (ties.removes(tie, member)) {
      return Step.removeTied(login, tie);
    }
    // A tie gives nothing, so it does not protect a member who has since verified a leaver's email.
    Step byEmail = stepByEmail(login, link, member);
    if (member.isVerified() && byEmail.action() == Step.Action.REMOVE) {
      return byEmail;
    }
    return Step.link(login, tie.link());
  }

  /** A removal is unfinished, or a new provider has not assigned the person. */
  private static Step stepWithoutKey(String login, Link link, Member member) {
    if (link.isLeaving() || !member.keep()) {
      return Step.remove(login, link.closed());
    }
    return Step.link(login, link.isContested() ? link : link.closed());
  }

  /**
   * Removes a member who has a leaver's email. The link then names the leaver, so that this happens
   * once.
   */
  private Step stepByEmail(String login, Link link, Member member) {
    List<Leaver> leavers = leaversWithEmailOf(member);
    if (leavers.isEmpty()) {
      return Step.link(login, link);
    }
    // The login could belong to any of several leavers, so the link names none.
    if (leavers.size() > 1) {
      return Step.removeIf(!member.keep(), login, Link.NOBODYS);
    }
    String id = leavers.get(0).id();
    if (link.id().equals(id) || link.id().equals("-" + id)) {
      return Step.link(login, link);
    }
    // The hyphen keeps a returning leaver out of a login that may be somebody else's.
    boolean isDoubtful = !member.isVerified() || linkedIds.contains(id) || !link.id().isEmpty();
    return Step.removeIf(!member.keep(), login, new Link(isDoubtful ? "-" + id : id, "", ""));
  }

  /**
   * An import's leavers have no external ID, and so get no tie. They are deactivated, and so only
   * deactivated users count for an unverified email.
   */
  private List<Leaver> leaversWithEmailOf(Member member) {
    String email = member.address();
    if (email.isEmpty() || activeEmails.contains(email)) {
      return List.of();
    }
    return leaversByEmail.getOrDefault(email, List.of()).stream()
        .filter(leaver -> member.isVerified() || leaver.inactive())
        .toList();
  }
}
