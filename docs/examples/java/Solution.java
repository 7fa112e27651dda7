import java.sql.Connection;
import java.sql.SQLException;

/** A user's program. Its options are null, or JSON such as {"version": "c++17"}. */
record Solution(long userId, String problemId, String language, String source, String options) {
  // PostgreSQL converts neither a number to text nor a string to jsonb, so the call casts them.
  private static final String ENQUEUE = """
      select enqueue_source(
        problem_id => ?, user_id => ?::text, language => ?, source => ?, options => ?::jsonb,
        idempotency_key => ?, external_id => ?::text)
      """;

  /** Stores and submits the solution in the caller's transaction, and returns its row's id. */
  long submit(Connection database) throws SQLException {
    long id = insert(database);
    String key = "solution-" + id;
    try (var enqueue = Sql.prepare(
        database, ENQUEUE, problemId, userId, language, source, options, key, id)) {
      // The function returns the submission's id, so executeUpdate() would throw.
      enqueue.executeQuery();
    }
    return id;
  }

  private long insert(Connection database) throws SQLException {
    String sql = "insert into solutions (user_id, problem_id) values (?, ?) returning id";
    try (var insert = Sql.prepare(database, sql, userId, problemId)) {
      var row = insert.executeQuery();
      row.next();
      return row.getLong("id");
    }
  }
}
