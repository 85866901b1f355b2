package rollcall.mirror;

/**
 * A login that belongs to the customer. Its emails are in lower case, and at least one is "".
 *
 * @param email the email if it is verified
 * @param unverifiedEmail the email if it is not verified, which can only end the membership
 * @param name the name, or ""
 * @param keep true if going live keeps the member, even if the provider has not assigned them
 */
record Member(String email, String unverifiedEmail, String name, boolean keep) {
  boolean isVerified() {
    return !email.isEmpty();
  }

  /** Returns the email, verified or not. */
  String address() {
    return isVerified() ? email : unverifiedEmail;
  }
}
