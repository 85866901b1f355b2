package rollcall.mirror;

import static java.util.Objects.requireNonNull;

import java.time.Instant;

/**
 * Asks the holder of an email to join a customer. The customer's administrator sets the two flags.
 *
 * @param email exactly the email to which you mailed the secret link
 * @param expires the time from which the invitation is refused
 * @param guest true if the provider does not manage this person
 * @param confirmed true if the person may join although the login may be a leaver's, or the person
 *     was removed
 */
public record Invitation(String email, Instant expires, boolean guest, boolean confirmed) {
  /** Requires an email and a time of expiry. */
  public Invitation {
    requireNonNull(email, "Rollcall: set the invitation's `email`");
    requireNonNull(expires, "Rollcall: set the invitation's `expires`");
  }

  /** Returns an invitation that is neither a guest's nor confirmed. */
  public static Invitation of(String email, Instant expires) {
    return new Invitation(email, expires, false, false);
  }

  /** Returns a copy with this value of {@link #guest}. */
  public Invitation withGuest(boolean guest) {
    return new Invitation(email, expires, guest, confirmed);
  }

  /** Returns a copy with this value of {@link #confirmed}. */
  public Invitation withConfirmed(boolean confirmed) {
    return new Invitation(email, expires, guest, confirmed);
  }
}
