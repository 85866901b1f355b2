package rollcall.mirror;

import java.util.List;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Words what {@link StoreCheck} expects and finds, and compares the two. */
final class Expectations {
  private Expectations() {}

  static void require(boolean holds, String duty, String expected, String found) {
    if (!holds) {
      throw new RollcallException(duty + ": expected " + expected + ", found " + found);
    }
  }

  static void expect(String duty, String expected, String found) {
    require(found.equals(expected), duty, expected, found);
  }

  /** Both reads must show the effect of a write. If only one misses it, that read is wrong. */
  static void compare(
      String method, String duty, String expected, String byLogin, String byMembers) {
    boolean isWritten = byLogin.equals(expected) || byMembers.equals(expected);
    require(isWritten, "`" + method + "` must " + duty, expected, byLogin);
    expect(
        "`login` must show the login at all customers after `" + method + "`", expected, byLogin);
    expect(
        "`members` must show the customer's members after `" + method + "`", expected, byMembers);
  }

  static void expectSignIn(String duty, boolean expected, boolean found) {
    expect(duty, expected ? "a sign-in" : "no sign-in", found ? "a sign-in" : "no sign-in");
  }

  static String describeRoles(@Nullable List<String> roles, String org) {
    return roles == null
        ? "no membership at " + org
        : "the roles " + new TreeSet<>(roles) + " at " + org;
  }

  static String describeEmail(String email, boolean isVerified) {
    return (isVerified ? "the verified email " : "the unverified email ") + email;
  }

  static String idIn(@Nullable LoginRow login) {
    return login == null ? "no login" : "the login " + login.id();
  }

  static String emailIn(@Nullable LoginRow login) {
    return login == null ? "no login" : describeEmail(login.emailOrEmpty(), login.verified());
  }

  static String rolesIn(@Nullable LoginRow login, String org) {
    return describeRoles(login == null ? null : login.roles().get(org), org);
  }
}
