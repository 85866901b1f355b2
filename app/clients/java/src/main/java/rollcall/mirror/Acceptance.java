package rollcall.mirror;

import org.jspecify.annotations.Nullable;

/**
 * The result of {@link Mirror#accept}. Exactly one of its fields is null.
 *
 * @param login the id of the new member's login
 * @param refusal the reason why the invitation admits nobody
 */
public record Acceptance(@Nullable String login, @Nullable Refusal refusal) {
  /** The reasons for a refusal. */
  public enum Refusal {
    /** The invitation has expired. */
    EXPIRED,
    /** The email is empty, or has a capital letter outside ASCII. */
    SPELLING,
    /** The person cannot be checked now, and should try again later. */
    UNAVAILABLE,
    /** The customer is not connected. Use your ordinary invitation. */
    OFF,
    /** The administrator must mark the invitation as confirmed. */
    UNCONFIRMED,
    /** The provider has not assigned the person, or has removed them. */
    UNASSIGNED,
    /** The email belongs to staff, to several logins, or to a similar email. */
    CONFLICT,
    /** The login is already a member. */
    MEMBER,
    /** The customer has no free seat. */
    FULL
  }
}
