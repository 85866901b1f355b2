package rollcall.mirror;

import static java.util.stream.Collectors.joining;

import java.sql.Connection;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Warns of a store or options that do not fit Rollcall. Such a mistake causes no error, and would
 * show only when the customer goes live. The status cannot name it, because customers read the
 * status.
 */
record Integration(LoginRules rules, Http http, String org) {
  void warn() {
    warnOf(this::checkOwner);
    warnOf(this::checkSharedRoles);
    warnOf(this::checkDefaultRole);
  }

  private void warnOf(Supplier<Optional<String>> check) {
    try {
      check.get().ifPresent(problem -> Log.warning(org + ": " + problem));
    } catch (RollcallException ignored) {
      // A failed read only skips its comparison, because `connect` has already succeeded.
    }
  }

  private Optional<String> checkOwner() {
    List<String> held = rules.database().limited("read the members", this::readRoles);
    if (held.contains(Roles.OWNER)) {
      return Optional.empty();
    }
    return Optional.of(
        "`members` returns nobody with the role \"owner\"; it returns the roles "
            + quote(held)
            + ". Going live can remove or demote the real owner, and an owner whom `members` omits"
            + " keeps access after leaving. Report each owner with the role \"owner\" in `members`"
            + " and `login`.");
  }

  private List<String> readRoles(Connection db) throws Exception {
    return rules.store().members(new Scope(org, db)).stream()
        .flatMap(login -> login.rolesAt(org).stream())
        .toList();
  }

  /** No group needs to give the default role, and a name with "_" is a customer's custom role. */
  private Optional<String> checkSharedRoles() {
    Roles roles = rules.roles();
    List<String> mapped =
        roles.assignable().stream()
            .filter(role -> !role.equals(roles.defaultRole()) && !role.startsWith("_"))
            .toList();
    if (mapped.isEmpty()) {
      return Optional.empty();
    }
    Json answer = http.impatient().request("GET", "/roles", null).body();
    List<String> shared = answer.items().stream().map(role -> role.get("name").text()).toList();
    List<String> missing = mapped.stream().filter(role -> !shared.contains(role)).toList();
    if (missing.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "`roles` has "
            + quote(missing)
            + ", but Rollcall's shared roles are "
            + quote(shared)
            + ". No group can give a missing role, so going live demotes the members who have it."
            + " Create it with `POST /roles`, or use Rollcall's name in `roles` and in your"
            + " store.");
  }

  private Optional<String> checkDefaultRole() {
    Roles roles = rules.roles();
    if (roles.publicMembers() || !roles.defaultRole().equals(roles.guest())) {
      return Optional.empty();
    }
    return Optional.of(
        "The default role \""
            + roles.guest()
            + "\", the last of `roles`, is a guests' role. Members with it stay although the"
            + " provider has not assigned them, so a leaver can keep access. End `roles` with"
            + " another role, or set `publicMembers` if anybody may be a member.");
  }

  private static String quote(List<String> roles) {
    return roles.stream()
        .distinct()
        .sorted()
        .map(role -> '"' + role + '"')
        .collect(joining(", ", "[", "]"));
  }
}
