package rollcall.mirror;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Rules 9 and 15: until a directory has been live, each member who would lose access has a
 * placeholder user, so that the set-up page can list them. This class decides which are missing or
 * outdated.
 */
final class Placeholders {
  private Placeholders() {}

  /** Returns the logins that need a placeholder. */
  static List<String> missing(Facts facts, List<String> unmanaged) {
    if (facts.wasLive()) {
      return List.of();
    }
    var unusable = new HashSet<>(facts.assignedAddresses());
    unusable.add("");
    // A user whose email is only its userName has no email once it is deactivated, so rule 6 would
    // not find its member without a placeholder.
    facts.people().stream()
        .filter(person -> !facts.withoutEmail().contains(person.id()))
        .forEach(person -> unusable.add(person.email()));
    facts.leavers().stream().filter(Leaver::inactive).map(Leaver::email).forEach(unusable::add);
    return unmanaged.stream()
        .filter(login -> !facts.member(login).keep())
        .filter(login -> !unusable.contains(facts.member(login).email()))
        .toList();
  }

  /** Returns the ids of the placeholders whose member is gone, or would keep access. */
  static List<String> outdated(Facts facts, List<String> unmanaged) {
    if (facts.wasLive()) {
      return List.of();
    }
    Set<String> assigned = facts.assignedAddresses();
    Set<String> losing =
        unmanaged.stream()
            .map(facts::member)
            .filter(member -> !member.keep() && !assigned.contains(member.email()))
            .map(Member::email)
            .collect(Collectors.toSet());
    // After a restore, a member's user can look like a placeholder.
    // Deleting that user would remove the member.
    Set<String> linked =
        facts.members().keySet().stream()
            .map(login -> facts.linkOf(login).id())
            .collect(Collectors.toSet());
    return facts.people().stream()
        .filter(person -> !person.isAssigned() && !losing.contains(person.email()))
        .map(Person::id)
        .filter(id -> !linked.contains(id))
        .toList();
  }
}
