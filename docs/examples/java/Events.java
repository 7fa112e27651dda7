import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.net.URI;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.OffsetDateTime;
import java.util.Set;

/** Applies each event once, by the rule in docs/guides/events.md. */
record Events(String relayUrl, String token) {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final int TIMEOUT_MS = 5000;
  private static final Set<String> TYPES =
      Set.of("SubmissionJudged", "SubmissionParked", "SubmissionCancelled");

  /** Stores the event's id and its effects in the caller's transaction. */
  void applyOnce(Connection database, byte[] body) throws IOException, SQLException {
    JsonNode event = JSON.readTree(body);
    String type = event.path("type").asText();
    String externalId = event.at("/data/external_id").asText();
    if (!TYPES.contains(type) || !externalId.matches("[1-9][0-9]{0,17}")) {
      return;
    }
    long id = Long.parseLong(externalId);
    String remember = "insert into seen_events values (?::uuid) on conflict do nothing";
    // The lock makes concurrent events of one solution take turns.
    try (var lock = Sql.prepare(database, "select * from solutions where id = ? for update", id)) {
      var row = lock.executeQuery();
      if (!row.next() || Sql.update(database, remember, event.get("id").asText()) == 0) {
        return;
      }
      Sql.update(database, "insert into history values (?, ?)", id, type);

      var time = OffsetDateTime.parse(event.get("timestamp").asText());
      var storedTime = row.getObject("event_at", OffsetDateTime.class);
      long sequence = event.get("sequence").asLong();
      boolean hasHigherSequence = sequence > row.getLong("event_sequence");
      if (time.isAfter(storedTime) || time.isEqual(storedTime) && hasHigherSequence) {
        String advance = "update solutions set event_at = ?, event_sequence = ? where id = ?";
        Sql.update(database, advance, time, sequence, id);
        Outcome.ofEvent(type, event.get("data"), row.getBoolean("excluded")).store(database, id);
      } else if (hasHigherSequence) {
        // Time and sequence disagree after a loss of data, so the current state decides.
        JsonNode current = lookUp(id);
        if (current != null) {
          Outcome.ofSubmission(current).store(database, id);
        }
      }
    }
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
