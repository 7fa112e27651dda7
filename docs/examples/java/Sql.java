import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;

/** Binds the values of a statement, as Spring's JdbcTemplate does. */
final class Sql {
  private Sql() {}

  static PreparedStatement prepare(Connection database, String sql, Object... values)
      throws SQLException {
    var statement = database.prepareStatement(sql);
    for (int i = 0; i < values.length; i++) {
      statement.setObject(i + 1, values[i]);
    }
    return statement;
  }

  /** Returns the number of changed rows. */
  static int update(Connection database, String sql, Object... values) throws SQLException {
    try (var statement = prepare(database, sql, values)) {
      return statement.executeUpdate();
    }
  }
}
