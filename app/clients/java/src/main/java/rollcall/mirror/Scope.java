package rollcall.mirror;

import java.sql.Connection;
import org.jspecify.annotations.Nullable;

/** The customer and the transaction for which a method of {@link LoginStore} runs. */
public final class Scope {
  private final String org;
  private final @Nullable Connection connection;

  /** Makes a scope without a connection, for a unit test of a store that uses none. */
  public Scope(String org) {
    this.org = org;
    this.connection = null;
  }

  /** Makes a scope for a test of a store in plain JDBC. */
  public Scope(String org, Connection connection) {
    this.org = org;
    this.connection = connection;
  }

  /** Returns the customer's id. */
  public String org() {
    return org;
  }

  /** Returns the transaction's connection, for a store in plain JDBC. Do not commit or close it. */
  public Connection connection() {
    if (connection == null) {
      throw new IllegalStateException("Rollcall: pass a connection to this Scope's constructor");
    }
    return connection;
  }
}
