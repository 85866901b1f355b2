package rollcall.mirror;

import static java.util.Objects.requireNonNull;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A login, which is an account of the application.
 *
 * @param id the login's id, as text
 * @param email the login's email, verified or not
 * @param name the name of the login's user
 * @param verified true if the user has proved that they receive mail at this email
 * @param staff true if the login has rights beyond its memberships, as a superuser has
 * @param roles the roles at each customer. The login is a member if the customer's id is present,
 *     also with an empty list, or while suspended. Report the role of a customer's owners as
 *     "owner".
 */
public record LoginRow(
    String id,
    @Nullable String email,
    @Nullable String name,
    boolean verified,
    boolean staff,
    Map<String, List<String>> roles) {
  /** Copies the roles, because an ORM's lazy collection cannot be read after its transaction. */
  public LoginRow {
    requireNonNull(id, "a LoginRow needs an id");
    var copy = new HashMap<String, List<String>>();
    roles.forEach((org, names) -> copy.put(org, List.copyOf(names)));
    roles = Map.copyOf(copy);
  }

  String emailOrEmpty() {
    return email == null ? "" : email;
  }

  /**
   * Returns true if a customer may have this holder of the email. The email is compared again,
   * because the database may ignore accents, and {@code holders} also finds a login's further
   * addresses.
   */
  boolean isUsableFor(String wanted) {
    return !staff && Emails.lowerAscii(emailOrEmpty()).equals(wanted);
  }

  List<String> rolesAt(String org) {
    return roles.getOrDefault(org, List.of());
  }

  boolean hasExactly(String org, List<String> names) {
    return Set.copyOf(rolesAt(org)).equals(Set.copyOf(names));
  }

  boolean isMemberOf(String org) {
    return roles.containsKey(org);
  }

  boolean isOwnerOf(String org) {
    return rolesAt(org).contains(Roles.OWNER);
  }

  boolean isMemberElsewhere(String org) {
    return roles.keySet().stream().anyMatch(other -> !other.equals(org));
  }
}
