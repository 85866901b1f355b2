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

  /** Rule 7: returns true if the store no longer returns the login. */
  boolean isRetired(Scope scope, String id) throws Exception;

  /** Rule 19: returns the member's verified email in lower case, or "". */
  String emailOf(Scope scope, String id) throws Exception;

  /** Rule 19: writes only the person's email. Returns false if a rule forbids that. */
  boolean repeatRename(Scope scope, Domains domains, String id, Person person) throws Exception;
}
