package rollcall.mirror;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the application's logins and memberships, and decides nothing. A login is an
 * account of the application, and its id is passed as text. The tables need unique indexes on the
 * email and on the membership.
 *
 * <p>Each method runs in a transaction of the mirror, and must neither commit nor begin another. An
 * exception rolls that transaction back. Test your store with {@link Mirror#checkLogins}.
 */
public interface LoginStore {
  /**
   * Returns all of the customer's members, also suspended ones. Their roles may omit the other
   * customers.
   */
  List<LoginRow> members(Scope scope) throws Exception;

  /**
   * Returns the login with its roles at all customers. The result is empty if the login is unknown
   * or anonymised, or if the application has replaced its email.
   */
  Optional<LoginRow> login(Scope scope, String id) throws Exception;

  /**
   * Returns the ids of all logins that have this lower-case email in any spelling, verified or not,
   * or that can sign in by it. It may return too many, but never too few.
   */
  List<String> holders(Scope scope, String email) throws Exception;

  /** Adds a verified login without a usable password, and returns its id. The name may be empty. */
  String addLogin(Scope scope, String email, String name) throws Exception;

  /**
   * Stores the email and marks it as verified, in one write, even if it seems unchanged. The login
   * gives up its old email.
   */
  void setEmail(Scope scope, String id, String email) throws Exception;

  /**
   * Ends whatever signs the login in by itself: its password, sessions, passkeys, linked sign-ins,
   * API keys, further addresses, and pending resets and changes of email. It keeps mere second
   * factors.
   */
  void endCredentials(Scope scope, String id) throws Exception;

  /**
   * Adds the membership, or revives a removed one. With one role for each member, store the first.
   */
  void addMember(Scope scope, String id, List<String> roles) throws Exception;

  /**
   * Writes the new roles only where the roles still are the old ones, because the member may just
   * have become an owner. Put that condition into the statement that writes.
   */
  void setRoles(Scope scope, String id, List<String> oldRoles, List<String> newRoles)
      throws Exception;

  /**
   * Ends the membership, which may already be gone, and the member's API keys at this customer.
   * {@link #members} and {@link #login} omit the membership afterwards. An owner who cannot be
   * removed must stay in both.
   */
  void removeMember(Scope scope, String id) throws Exception;

  /** Returns true if the customer may have one more member. By default, there is no limit. */
  default boolean hasSeat(Scope scope) throws Exception {
    return true;
  }

  /** Stores the login's name. Override this method if names should follow the identity provider. */
  default void setName(Scope scope, String id, String name) throws Exception {}

  /**
   * Runs after a member was added, updated or removed, in the same transaction. Override it to keep
   * further data, such as teams. For a leaver, the person is null.
   */
  default void synced(Scope scope, String id, @Nullable Person person) throws Exception {}
}
