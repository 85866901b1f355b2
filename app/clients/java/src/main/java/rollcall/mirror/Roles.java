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
    // Guests stay although the provider has not assigned them, so a leaver could keep access.
    if (assignable.getLast().equals(guest) && !publicMembers) {
      throw new IllegalArgumentException(
          "Rollcall: the last of `roles` is the default role, and cannot be the guests' role; "
              + "end `roles` with another role, or set `publicMembers` if anybody may be a member");
    }
  }

  String defaultRole() {
    return assignable.getLast();
  }

  /**
   * Returns the roles that Rollcall must share among all customers. No group needs to give the
   * default role, and a name that begins with "_" is a customer's custom role.
   */
  List<String> mapped() {
    return assignable.stream()
        .filter(role -> !role.equals(defaultRole()) && !role.startsWith("_"))
        .toList();
  }

  /** Returns the person's assignable roles, highest first, or else the default role. */
  List<String> wantedFor(Person person) {
    List<String> sent = requireNonNullElse(person.roles(), List.of());
    List<String> wanted = assignable.stream().filter(sent::contains).toList();
    return wanted.isEmpty() ? List.of(defaultRole()) : wanted;
  }
}
