package rollcall.mirror;

/**
 * Why a person is in {@link Status#waiting}. The first reason that fits is given. Outside the
 * verified domains, a reason reveals only the logins of the customer's present and former members.
 */
public enum Reason {
  /** The person has no email. */
  EMAIL,
  /** The login with that email is staff. */
  STAFF,
  /** The email belongs to several logins, to a similar email, or to another person's member. */
  CONFLICT,
  /** The customer has no free seat. */
  SEAT,
  /** The provider has not sent the person since a restore. An invitation must be confirmed. */
  RESTORED,
  /** Your application has removed the person. An invitation must be confirmed. */
  REMOVED,
  /** The login was another member's. An invitation must be confirmed. */
  FORMER,
  /** An unverified owner has the email. An invitation must be confirmed. */
  OWNER,
  /** An unverified login has the email. If it is a member, an invitation must be confirmed. */
  UNVERIFIED,
  /** The customer has not verified the email's domain. An invitation admits the person. */
  DOMAIN
}
