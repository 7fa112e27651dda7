import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.Arrays;
import java.util.Base64;
import java.util.function.UnaryOperator;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Checks that judge-relay has signed a request, and that it did so recently. */
final class WebhookVerifier {
  private static final long TOLERANCE_SECONDS = 300;

  private final SecretKeySpec key;

  WebhookVerifier(String secret) {
    byte[] bytes = Base64.getDecoder().decode(secret.replaceFirst("^whsec_", ""));
    key = new SecretKeySpec(bytes, "HmacSHA256");
  }

  /** Takes the body as it arrived: JSON that was parsed and written again has other bytes. */
  boolean accepts(UnaryOperator<String> headers, byte[] body) throws GeneralSecurityException {
    String id = headers.apply("webhook-id");
    String timestamp = headers.apply("webhook-timestamp");
    String signatures = headers.apply("webhook-signature");
    if (id == null || timestamp == null || signatures == null || !isRecent(timestamp)) {
      return false;
    }
    Mac mac = Mac.getInstance(key.getAlgorithm());
    mac.init(key);
    mac.update((id + "." + timestamp + ".").getBytes(UTF_8));
    String expected = "v1," + Base64.getEncoder().encodeToString(mac.doFinal(body));
    // During a rotation, each secret has a signature. isEqual() takes constant time.
    return Arrays.stream(signatures.split(" "))
        .anyMatch(given -> MessageDigest.isEqual(expected.getBytes(UTF_8), given.getBytes(UTF_8)));
  }

  private static boolean isRecent(String timestamp) {
    return timestamp.matches("[0-9]{1,18}")
        && Math.abs(Instant.now().getEpochSecond() - Long.parseLong(timestamp)) < TOLERANCE_SECONDS;
  }
}
