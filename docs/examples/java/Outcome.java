import com.fasterxml.jackson.databind.JsonNode;
import java.sql.Connection;
import java.sql.SQLException;

/** What the site shows of a solution. The verdict and the score may be null. */
record Outcome(String state, String verdict, Number score, boolean excluded) {
  static Outcome ofEvent(String type, JsonNode data, boolean wasExcluded) {
    boolean excluded = data.path("excluded").asBoolean(wasExcluded);
    if (type.equals("SubmissionJudged")) {
      return new Outcome(
          "judged", data.get("verdict").textValue(), data.path("score").numberValue(), excluded);
    }
    // An exclusion, its end, and a rejudge that is parked or cancelled leave the earlier verdict.
    return new Outcome(
        type.equals("SubmissionParked") ? "parked" : data.get("state").textValue(),
        data.path("standing_verdict").textValue(),
        data.path("standing_score").numberValue(),
        excluded);
  }

  static Outcome ofSubmission(JsonNode submission) {
    return new Outcome(
        submission.get("state").textValue(),
        submission.path("verdict").textValue(),
        submission.path("score").numberValue(),
        submission.hasNonNull("excluded_at"));
  }

  void store(Connection database, long id) throws SQLException {
    String sql = "update solutions set state = ?, verdict = ?, score = ?, excluded = ?";
    Sql.update(database, sql + " where id = ?", state, verdict, score, excluded, id);
  }
}
