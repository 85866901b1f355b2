package rollcall.mirror;

import static java.util.Objects.requireNonNull;

import org.jspecify.annotations.Nullable;

/** The optional arguments of {@code Mirror.checkLogins}. Each method returns these options. */
public final class CheckOptions {
  /** Asks the application whether a login may use a customer's data. */
  @FunctionalInterface
  public interface AccessProbe {
    /** Returns true if the login with this id may use the data of the customer {@code org}. */
    boolean test(String org, String id) throws Exception;
  }

  boolean signUpVerifies;
  @Nullable String owner;
  @Nullable AccessProbe hasAccess;

  /** Makes options that declare nothing. */
  public CheckOptions() {}

  /**
   * Declares that nobody can sign up without following a mailed link. Otherwise {@code signUp} must
   * follow no link.
   */
  public CheckOptions signUpVerifies(boolean signUpVerifies) {
    this.signUpVerifies = signUpVerifies;
    return this;
  }

  /** Names a login that owns the first customer. The check only reads it. */
  public CheckOptions owner(String id) {
    this.owner = requireNonNull(id, "id");
    return this;
  }

  /** Lets the check require that a member's access ends with {@link LoginStore#removeMember}. */
  public CheckOptions hasAccess(AccessProbe hasAccess) {
    this.hasAccess = requireNonNull(hasAccess, "hasAccess");
    return this;
  }
}
