package rollcall.mirror;

import static java.util.stream.Collectors.joining;

import java.sql.Connection;
import java.util.List;
import java.util.Map;

/**
 * Compares the options and the store with Rollcall, for {@link Mirror#connect}. A mismatch would
 * otherwise show only when the customer goes live.
 */
record Integration(LoginRules rules, Http http, String org) {
  /**
   * Returns the fields of a new directory that follow from the roles.
   *
   * @throws ConnectRefusedException if Rollcall lacks a role that a group must be able to give
   */
  Map<String, Object> requireRoles() {
    Json answer = http.request("GET", "/roles", null).body();
    List<String> shared = answer.items().stream().map(role -> role.get("name").text()).toList();
    Roles roles = rules.roles();
    List<String> missing = roles.mapped().stream().filter(role -> !shared.contains(role)).toList();
    if (!missing.isEmpty()) {
      // Under a path such as /directories/NAME, /roles lists other roles. This request then fails,
      // and names the URL.
      http.request("GET", "/whoami", null);
      throw new ConnectRefusedException(
          "`roles` has %s, but the shared roles are %s; ".formatted(quote(missing), quote(shared))
              + "create each missing role with `POST /roles`, "
              + "or use Rollcall's name in `roles` and in your store");
    }
    String defaultRole = roles.defaultRole();
    return shared.contains(defaultRole) ? Map.of("default_role", defaultRole) : Map.of();
  }

  /** The warning is logged, and is not part of the status, because customers read the status. */
  void warnOfMissingOwner() {
    List<String> held;
    try {
      held = rules.database().limited("read the members", this::readRoles);
    } catch (RollcallException ignored) {
      return; // A failed read only skips the warning, because `connect` has already succeeded.
    }
    if (!held.contains(Roles.OWNER)) {
      Log.warning(
          org
              + ": `members` returns nobody with the role \"owner\"; it returns the roles "
              + quote(held)
              + ". Going live can remove or demote the real owner, and an owner whom `members`"
              + " omits keeps access after leaving. Report each owner with the role \"owner\" in"
              + " `members` and `login`.");
    }
  }

  private List<String> readRoles(Connection db) throws Exception {
    return rules.store().members(new Scope(org, db)).stream()
        .flatMap(login -> login.rolesAt(org).stream())
        .toList();
  }

  private static String quote(List<String> roles) {
    return roles.stream()
        .distinct()
        .sorted()
        .map(role -> '"' + role + '"')
        .collect(joining(", ", "[", "]"));
  }
}
