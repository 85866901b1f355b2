package rollcall.mirror;

/** A deleted user, or an {@code inactive} one, whose email Rollcall gives to no new user. */
record Leaver(String id, String email, String key, boolean inactive) {
  /** The list of inactive users has no external IDs. */
  boolean lacksKey() {
    return inactive && key.isEmpty();
  }
}
