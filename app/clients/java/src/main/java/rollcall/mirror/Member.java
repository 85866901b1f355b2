package rollcall.mirror;

/**
 * A login that belongs to the customer.
 *
 * @param email the verified email in lower case, or "" if it is not verified
 * @param name the name, or ""
 * @param keep true if going live keeps the member, even if the provider has not assigned them
 */
record Member(String email, String name, boolean keep) {}
