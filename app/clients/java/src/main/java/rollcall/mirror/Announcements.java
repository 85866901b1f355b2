package rollcall.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;

/**
 * Rules 9 and 15: adds and deletes placeholder users, until the run must stop. The next run does
 * the rest.
 */
record Announcements(Directory directory, BooleanSupplier mustStop) {
  private static final int MAX_NAME_BYTES = 1024;

  /** Deletes those of the users that were announced under this token's name. */
  void withdraw(List<String> ids) {
    if (ids.isEmpty() || mustStop.getAsBoolean()) {
      return;
    }
    try {
      Set<String> announced = announcedIds();
      for (String id : ids) {
        if (announced.contains(id) && !mustStop.getAsBoolean()) {
          // The answer is 404 if the provider has assigned the user meanwhile.
          directory.request("DELETE", "/announcements/" + Directory.escape(id), null, 404);
        }
      }
    } catch (RollcallException failure) {
      Log.error(failure);
    }
  }

  void announce(List<Member> members) {
    try {
      members.stream().takeWhile(member -> !mustStop.getAsBoolean()).forEach(this::add);
    } catch (RollcallException failure) {
      boolean isFrozenOrFull = failure.status() == 429 || failure.status() == 507;
      if (!isFrozenOrFull) {
        throw failure;
      }
      Log.error(failure);
    }
  }

  /** Members choose their own names, so the email replaces a name that Rollcall refuses. */
  private void add(Member member) {
    String name = member.name();
    if (!name.isBlank() && name.getBytes(UTF_8).length <= MAX_NAME_BYTES) {
      int status = post(name, member.email(), 400, 409, 422);
      if (status != 400 && status != 422) {
        return;
      }
    }
    post(member.email(), member.email(), 409, 422);
  }

  private int post(String name, String email, int... tolerated) {
    return directory
        .request("POST", "/users", Map.of("name", name, "email", email), tolerated)
        .status();
  }

  private Set<String> announcedIds() {
    List<Json> users = directory.get("/announcements").body().items();
    return users.stream().map(user -> user.get("id").id()).collect(Collectors.toSet());
  }
}
