import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.OffsetDateTime;
import java.util.Set;

/** Applies each event once, by the rule in docs/guides/events.md. */
record Events(String relayUrl, String token) {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final int TIMEOUT_MS = 5000;
  private static final Set<String> TYPES =
      Set.of("SubmissionJudged", "SubmissionParked", "SubmissionCancelled");

  /** Stores the event's effects in the caller's transaction. */
  void applyOnce(Connection database, byte[] body) throws IOException, SQLException {
    JsonNode event = JSON.readTree(body);
    String type = event.path("type").asText();
    String externalId = event.at("/data/external_id").asText();
    if (!TYPES.contains(type) || !externalId.matches("[1-9][0-9]{0,17}")) {
      return;
    }
    long id = Long.parseLong(externalId);
    // The lock makes concurrent events of one solution take turns.
    try (var lock = Sql.prepare(database, "select * from solutions where id = ? for update", id)) {
      var row = lock.executeQuery();
      if (row.next()) {
        String remember = "insert into history values (?::uuid, ?, ?) on conflict do nothing";
        Sql.update(database, remember, event.get("id").asText(), id, type);
        update(database, row, event);
      }
    }
  }

  private void update(Connection database, ResultSet row, JsonNode event)
      throws IOException, SQLException {
    long id = row.getLong("id");
    String type = event.get("type").asText();
    var time = OffsetDateTime.parse(event.get("timestamp").asText());
    long sequence = event.get("sequence").asLong();
    boolean isLater = time.isAfter(row.getObject("event_at", OffsetDateTime.class));
    boolean isHigher = sequence > row.getLong("event_sequence");
    if (!isLater && !isHigher) {
      return;
    }
    boolean isNewVerdict = type.equals("SubmissionJudged") && isLater && isHigher;
    JsonNode current = isNewVerdict ? null : lookUp(id);
    if (current != null) {
      Outcome.ofSubmission(current).store(database, id);
      advance(database, id, OffsetDateTime.parse(current.get("updated_at").asText()), sequence);
    } else if (isLater) {
      Outcome.ofEvent(type, event.get("data"), row.getBoolean("excluded")).store(database, id);
    }
    advance(database, id, time, sequence);
  }

  /** Moves the row's marker forward. */
  private static void advance(Connection database, long id, OffsetDateTime time, long sequence)
      throws SQLException {
    String marker =
        "event_at = greatest(event_at, ?), event_sequence = greatest(event_sequence, ?)";
    Sql.update(database, "update solutions set " + marker + " where id = ?", time, sequence, id);
  }

  /** Returns the solution's newest submission, or null. */
  private JsonNode lookUp(long id) throws IOException {
    var url = URI.create(relayUrl + "/v1/submissions?external_id=" + id).toURL();
    var request = url.openConnection();
    request.setRequestProperty("Authorization", "Bearer " + token);
    request.setConnectTimeout(TIMEOUT_MS);
    request.setReadTimeout(TIMEOUT_MS);
    try (var response = request.getInputStream()) {
      return JSON.readTree(response).get("items").get(0);
    }
  }
}
