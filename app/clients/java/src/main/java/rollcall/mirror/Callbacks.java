package rollcall.mirror;

import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** What a run needs of the application. The numbered rules call these methods by name. */
interface Callbacks {
  /** Returns all of the customer's members, by login. */
  Map<String, Member> list(String org);

  /** Finds or adds the person's login, and returns its id. An empty result declines the person. */
  Optional<String> create(Scope scope, Domains domains, Person person) throws Exception;

  /** Writes the membership, or ends it if the person is null. */
  void changed(Scope scope, Domains domains, String id, @Nullable Person person) throws Exception;
}
