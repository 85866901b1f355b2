package rollcall.mirror;

/**
 * Records which user a login belongs to, or last belonged to. It is kept after the membership ends.
 *
 * @param id the user's id, or a stored {@link Tie}
 * @param key the user's external ID
 * @param state the version of the person that was last applied; or {@link #OUT}, or {@link
 *     #LEAVING}. A version may have suffixes: up to three {@link #DOUBT}, and then one {@link
 *     #CONTESTED}. Once the person has left, the state is empty, and the link is called closed.
 */
record Link(String id, String key, String state) {
  static final Link EMPTY = new Link("", "", "");

  /** The link of a login that was removed because of a leaver, but may be somebody else's. */
  static final Link NOBODYS = new Link("-", "", "");

  /** The state of an active person who must not become a member without an invitation. */
  static final String OUT = "out";

  /** The state from the start of a removal until the store no longer lists the member. */
  static final String LEAVING = "leaving";

  /** Marks a login whose email the provider may give to somebody else. */
  static final String CONTESTED = "!";

  /** Rule 14: marks a rename that may have been skipped, once for each unverified domain. */
  static final String DOUBT = "?";

  /** The number of doubts after a change during which the domains could not be read. */
  static final int MAX_DOUBTS = 3;

  boolean isOpen() {
    return !state.isEmpty();
  }

  boolean isLeaving() {
    return state.equals(LEAVING);
  }

  boolean hasLeft() {
    return !isOpen() || isLeaving();
  }

  boolean isMatched() {
    return !key.isEmpty() && !hasLeft() && !state.equals(OUT);
  }

  /** Returns true if the login belongs to a person whom the provider manages, or who has left. */
  boolean isClaimed() {
    return isOpen() || !key.isEmpty();
  }

  boolean names(Person person) {
    return id.equals(person.id()) || (person.isAssigned() && key.equals(person.key()));
  }

  boolean awaitsKey() {
    return key.isEmpty() && !hasLeft();
  }

  boolean isContested() {
    return state.endsWith(CONTESTED);
  }

  boolean hasVersionOf(Person person) {
    return state.replace(DOUBT, "").replace(CONTESTED, "").equals(person.version());
  }

  int doubts() {
    return state.length() - state.replace(DOUBT, "").length();
  }

  Link withState(String other) {
    return new Link(id, key, other);
  }

  Link closed() {
    return withState("");
  }
}
