package rollcall.mirror;

import java.sql.Connection;

/** The customer and the transaction for which a method of {@link LoginStore} runs. */
public final class Scope {
  private final String org;
  private final Connection connection;

  Scope(String org, Connection connection) {
    this.org = org;
    this.connection = connection;
  }

  /** Returns the customer's id. */
  public String org() {
    return org;
  }

  /** Returns the transaction's connection, for a store in plain JDBC. Do not commit or close it. */
  public Connection connection() {
    return connection;
  }
}
