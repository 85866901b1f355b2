package rollcall.mirror;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Rule 18: gives each matched member the attributes and the manager of its user. */
final class Profiles {
  private record User(
      Identity identity, Map<String, @Nullable String> attributes, @Nullable Identity manager) {}

  private Profiles() {}

  static Map<String, Profile> read(
      Directory directory, Map<String, Link> links, Set<String> members) {
    Map<Identity, List<String>> logins = matchedLogins(links, members);
    var profiles = new HashMap<String, Profile>();
    for (User user : directory.readPages("/profiles?limit=1000", "users", Profiles::user)) {
      List<String> managers = logins.getOrDefault(user.manager(), List.of());
      var profile = new Profile(user.attributes(), managers.size() == 1 ? managers.get(0) : null);
      for (String login : logins.getOrDefault(user.identity(), List.of())) {
        profiles.put(login, profile);
      }
    }
    return Collections.unmodifiableMap(profiles);
  }

  private static Map<Identity, List<String>> matchedLogins(
      Map<String, Link> links, Set<String> members) {
    var logins = new HashMap<Identity, List<String>>();
    for (String login : members) {
      Link link = links.getOrDefault(login, Link.EMPTY);
      if (link.isMatched()) {
        logins
            .computeIfAbsent(new Identity(link.id(), link.key()), user -> new ArrayList<>())
            .add(login);
      }
    }
    return logins;
  }

  private static User user(Json item) {
    Map<String, @Nullable String> attributes = new LinkedHashMap<>();
    for (String name : item.get("attributes").names()) {
      Json value = item.get("attributes").get(name);
      attributes.put(name, value.isNull() ? null : value.textOrEmpty());
    }
    Json manager = item.required("manager");
    return new User(
        new Identity(item.get("id").text(), keyOf(item)),
        Collections.unmodifiableMap(attributes),
        manager.isNull()
            ? null
            : new Identity(manager.required("id").textOrEmpty(), keyOf(manager)));
  }

  private static String keyOf(Json user) {
    return user.required("externalId").textOrEmpty();
  }
}
