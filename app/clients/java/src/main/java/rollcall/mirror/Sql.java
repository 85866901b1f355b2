package rollcall.mirror;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Runs one statement. */
final class Sql {
  interface RowReader<T> {
    T read(ResultSet row) throws SQLException;
  }

  private Sql() {}

  static <T> List<T> query(Connection db, String sql, RowReader<T> reader, Object... values)
      throws SQLException {
    try (var statement = db.prepareStatement(sql);
        var rows = bind(statement, values).executeQuery()) {
      var results = new ArrayList<T>();
      while (rows.next()) {
        results.add(reader.read(rows));
      }
      return results;
    }
  }

  static long number(Connection db, String sql, Object... values) throws SQLException {
    return query(db, sql, row -> row.getLong(1), values).get(0);
  }

  static int update(Connection db, String sql, Object... values) throws SQLException {
    try (var statement = db.prepareStatement(sql)) {
      return bind(statement, values).executeUpdate();
    }
  }

  private static PreparedStatement bind(PreparedStatement statement, Object[] values)
      throws SQLException {
    for (int i = 0; i < values.length; i++) {
      statement.setObject(i + 1, values[i]);
    }
    return statement;
  }
}
