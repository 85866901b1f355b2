package rollcall.mirror;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** Reads a directory's people and leavers. */
record Users(Directory directory) {
  List<Person> people() {
    return directory.readPages("/access-list?limit=1000", "users", Users::person);
  }

  /**
   * Rule 2: the list of people shows the userName as the email of a user who has none. Only the
   * list of unassigned users tells the two cases apart.
   */
  Set<String> idsWithoutEmail(List<Person> people) {
    if (people.stream().allMatch(one -> one.isAssigned() || !one.email().equals(one.userName()))) {
      return Set.of();
    }
    return directory.get("/users?claimed=false").body().items().stream()
        .filter(user -> emailOf(user).isEmpty())
        .map(user -> user.get("id").id())
        .collect(Collectors.toSet());
  }

  List<Leaver> leavers() {
    var leavers = new ArrayList<Leaver>();
    directory
        .readPages("/events?type=user.deleted", "events", Users::deleted)
        .forEach(deleted -> deleted.ifPresent(leavers::add));
    for (Json user : directory.get("/users?active=false").body().items()) {
      leavers.add(new Leaver(user.get("id").id(), emailOf(user), "", true));
    }
    return leavers;
  }

  /** Rule 2: fetches the external IDs that the plan needs, at the cost of a request for each. */
  Facts withKeys(Facts facts) {
    Set<String> ids = Set.copyOf(facts.idsLackingKeys());
    return facts.withLeavers(
        facts.leavers().stream()
            .map(one -> one.lacksKey() && ids.contains(one.id()) ? withKey(one) : one)
            .toList());
  }

  /**
   * The result is empty if Rollcall says that the value does not identify exactly one active user.
   */
  Optional<Identity> findActive(String field, String value) {
    Http.Answer answer =
        directory.get("/access?" + field + "=" + Directory.escape(value), 404, 409);
    Json body = answer.body();
    if (body.get("reason").is("no_user") || answer.isProblem(409) || !body.get("allowed").flag()) {
      return Optional.empty();
    }
    return Optional.of(identityOf(body.get("user")));
  }

  private Leaver withKey(Leaver leaver) {
    Json answer = directory.get("/access?id=" + Directory.escape(leaver.id()), 404).body();
    if (answer.get("reason").is("no_user")) {
      return leaver;
    }
    String key = identityOf(answer.get("user")).key();
    return new Leaver(leaver.id(), leaver.email(), key, leaver.inactive());
  }

  /**
   * Skips withdrawn placeholders, and other events such as the notice that older ones have expired.
   */
  private static Optional<Leaver> deleted(Json event) {
    String type = event.get("type").textOrEmpty();
    if (!type.isEmpty() && !type.equals("user.deleted")) {
      return Optional.empty();
    }
    Json user = event.get("data").get("user");
    Identity identity = identityOf(user);
    if (event.get("data").get("withdrawn").flagOrFalse()) {
      return Optional.empty();
    }
    return Optional.of(new Leaver(identity.id(), emailOf(user), identity.key(), false));
  }

  private static Person person(Json item) {
    Json user = item.get("user");
    Identity identity = identityOf(user);
    String name = user.get("name").textOrEmpty();
    String email = user.get("email").textOrEmpty();
    String userName = user.get("userName").textOrEmpty();
    List<String> roles = item.get("roles").isNull() ? null : item.get("roles").texts();
    String versioned = String.join("\0", name, email, userName);
    if (roles != null) {
      versioned += "\0" + String.join("\n", roles);
    }
    return new Person(
        identity.id(),
        identity.key(),
        name,
        Emails.lower(email),
        Emails.lower(userName),
        roles,
        item.get("confirmed").flagOrFalse(),
        sha256(versioned),
        null);
  }

  private static Identity identityOf(Json user) {
    return new Identity(user.get("id").text(), user.get("externalId").textOrEmpty());
  }

  private static String emailOf(Json user) {
    return Emails.lower(user.get("email").textOrEmpty());
  }

  private static String sha256(String text) {
    try {
      return HexFormat.of()
          .formatHex(MessageDigest.getInstance("SHA-256").digest(text.getBytes(UTF_8)));
    } catch (NoSuchAlgorithmException impossible) {
      throw new AssertionError("every JVM has SHA-256", impossible);
    }
  }
}
