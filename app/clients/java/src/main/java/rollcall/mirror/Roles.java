package rollcall.mirror;

import static java.util.Objects.requireNonNullElse;

import java.util.List;

/**
 * The application's names for roles.
 *
 * @param assignable the roles that a provider may give, from the highest to the default
 * @param guest the role of guests, whom the provider does not manage
 * @param publicMembers whether anybody may become a member, so that the default role may be guest
 */
record Roles(List<String> assignable, String guest, boolean publicMembers) {
  static final String OWNER = "owner";

  Roles {
    if (assignable.isEmpty() || assignable.contains("")) {
      throw new IllegalArgumentException(
          "Rollcall: `roles` must name the roles that a provider may give, "
              + "from the highest to the default");
    }
    if (assignable.contains(OWNER)) {
      throw new IllegalArgumentException(
          "Rollcall: remove \"owner\" from `roles`; only your application may name owners");
    }
    if (guest.isEmpty() || guest.equals(OWNER)) {
      throw new IllegalArgumentException(
          "Rollcall: `guest` must name the role of your guests, and cannot be \"owner\"");
    }
  }

  String defaultRole() {
    return assignable.getLast();
  }

  /** Returns the person's assignable roles, highest first, or else the default role. */
  List<String> wantedFor(Person person) {
    List<String> sent = requireNonNullElse(person.roles(), List.of());
    List<String> wanted = assignable.stream().filter(sent::contains).toList();
    return wanted.isEmpty() ? List.of(defaultRole()) : wanted;
  }
}
