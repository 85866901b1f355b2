package rollcall.mirror;

import org.jspecify.annotations.Nullable;

/**
 * Rule 20: the user with whom an unmatched member leaves.
 *
 * @param id the user's id
 * @param key the user's external ID, or "" if the user has lost it
 */
record Tie(String id, String key) {
  /** Begins the id of a link that stores a tie. No user has such an id, so it matches nobody. */
  private static final String PREFIX = "~";

  static @Nullable Tie storedIn(Link link) {
    if (!link.id().startsWith(PREFIX)) {
      return null;
    }
    String[] parts = link.id().substring(PREFIX.length()).split(":", 2);
    return new Tie(parts[0], parts.length == 2 ? parts[1] : "");
  }

  boolean isAssigned() {
    return !key.isEmpty();
  }

  Link link() {
    return new Link(PREFIX + id + ":" + key, "", "");
  }
}
