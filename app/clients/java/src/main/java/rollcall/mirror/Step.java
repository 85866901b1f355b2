package rollcall.mirror;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * An action on one login, and the link to save with it.
 *
 * @param person null for REMOVE and LINK
 * @param tie the leaver, if a tie causes the removal
 */
record Step(Action action, String login, Link link, @Nullable Person person, @Nullable Tie tie) {
  enum Action {
    /** Ends the membership. */
    REMOVE,
    /** Writes the membership. */
    CHANGE,
    /** Finds or adds a login, and writes its membership. The step's login is "". */
    CREATE,
    /** Only saves the link. */
    LINK,
    /** Only writes the email. It is never part of a plan. */
    RENAME
  }

  static Step link(String login, Link link) {
    return new Step(Action.LINK, login, link, null, null);
  }

  static Step remove(String login, Link link) {
    return new Step(Action.REMOVE, login, link, null, null);
  }

  /**
   * The login may be a stranger's, who must not return with the leaver, so the link names nobody.
   */
  static Step removeTied(String login, Tie tie) {
    return new Step(Action.REMOVE, login, Link.NOBODYS, null, tie);
  }

  static Step removeIf(boolean leaves, String login, Link link) {
    return leaves ? remove(login, link) : link(login, link);
  }

  static Step change(String login, Link link, Person person) {
    return new Step(Action.CHANGE, login, link, person, null);
  }

  static Step create(Person person) {
    return new Step(Action.CREATE, "", person.link(person.version()), person, null);
  }

  static Step rename(String login, Link link, Person person) {
    return new Step(Action.RENAME, login, link, person, null);
  }

  String describe() {
    return "%s of login '%s', user '%s'"
        .formatted(action.name().toLowerCase(Locale.ROOT), login, link.id());
  }
}
