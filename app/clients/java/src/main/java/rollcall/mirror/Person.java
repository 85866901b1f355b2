package rollcall.mirror;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An active user of the directory. The email and userName are in lower case, and a missing string
 * is "".
 *
 * @param id the user's id in Rollcall
 * @param key the provider's externalId, which is case-sensitive
 * @param name the person's full name
 * @param email the person's email
 * @param userName the name with which the person signs in to the provider
 * @param roles null before going live, which means that the member keeps their roles
 * @param confirmed false after a restore of Rollcall, until the provider sends the user again
 * @param version a hash of the name, email, userName and roles
 * @param reason why the person is in {@link Status#waiting}, and null everywhere else
 */
public record Person(
    String id,
    String key,
    String name,
    String email,
    String userName,
    @Nullable List<String> roles,
    boolean confirmed,
    String version,
    @Nullable Reason reason) {

  Identity identity() {
    return new Identity(id, key);
  }

  boolean isAssigned() {
    return !key.isEmpty();
  }

  boolean hasAddress(String address) {
    return address.equals(email) || address.equals(userName);
  }

  Link link(String state) {
    return new Link(id, key, state);
  }

  Person withEmail(String other) {
    return new Person(id, key, name, other, userName, roles, confirmed, version, reason);
  }

  Person withReason(Reason other) {
    return new Person(id, key, name, email, userName, roles, confirmed, version, other);
  }
}
