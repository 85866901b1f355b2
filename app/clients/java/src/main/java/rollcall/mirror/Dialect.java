package rollcall.mirror;

import java.sql.Connection;
import java.sql.SQLException;

/** The SQL in which the supported databases differ. MariaDB counts as MySQL. */
enum Dialect {
  POSTGRESQL,
  MYSQL;

  static Dialect of(Connection db) throws SQLException {
    String product = db.getMetaData().getDatabaseProductName();
    return switch (product) {
      case "PostgreSQL" -> POSTGRESQL;
      case "MySQL", "MariaDB" -> MYSQL;
      default ->
          throw new SQLException(product + " is not supported; use PostgreSQL, MariaDB or MySQL");
    };
  }

  /** Returns a query for the milliseconds since 1970. */
  String clockQuery() {
    return switch (this) {
      case POSTGRESQL -> "SELECT floor(extract(epoch FROM clock_timestamp()) * 1000)::bigint";
      case MYSQL -> "SELECT TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(3)) DIV 1000";
    };
  }

  String onDuplicateCustomer() {
    return switch (this) {
      case POSTGRESQL -> "ON CONFLICT (customer) DO UPDATE SET";
      case MYSQL -> "ON DUPLICATE KEY UPDATE";
    };
  }
}
