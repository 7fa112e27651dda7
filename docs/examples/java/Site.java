import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Objects;
import java.util.concurrent.Executors;

/**
 * The commands, transactions and HTTP server of the site that docs/examples/java/README.md
 * explains.
 */
final class Site {
  // A longer body is cut, so its signature does not match.
  private static final int BODY_BYTES_MAX = 1 << 20;

  private final WebhookVerifier verifier = new WebhookVerifier(variable("WEBHOOK_SECRET"));
  private final Events events = new Events(variable("RELAY"), variable("TOKEN"));

  public static void main(String[] args) throws IOException, SQLException {
    if ((args.length == 5 || args.length == 6) && args[0].equals("submit")) {
      String source = Files.readString(Path.of(args[4]));
      String options = args.length == 6 ? args[5] : null;
      submit(new Solution(Long.parseLong(args[1]), args[2], args[3], source, options));
    } else if (args.length == 2 && args[0].equals("receive")) {
      new Site().listen(Integer.parseInt(args[1]));
    } else {
      System.err.println("usage: Site submit USER PROBLEM LANGUAGE FILE [OPTIONS] | receive PORT");
      System.exit(2);
    }
  }

  private static void submit(Solution solution) throws SQLException {
    try (var database = begin()) {
      long id = solution.submit(database);
      database.commit();
      System.out.println(id);
    }
  }

  private void listen(int port) throws IOException {
    var server = HttpServer.create(new InetSocketAddress("127.0.0.1", port), 0);
    server.createContext("/webhook", request -> {
      try (request) {
        request.sendResponseHeaders(receive(request), -1);
      }
    });
    server.setExecutor(Executors.newFixedThreadPool(16));
    server.start();
  }

  /** Returns the response's status. After a failure, judge-relay sends the event again. */
  private int receive(HttpExchange request) {
    try {
      byte[] body = request.getRequestBody().readNBytes(BODY_BYTES_MAX);
      if (!verifier.accepts(request.getRequestHeaders()::getFirst, body)) {
        return 401;
      }
      try (var database = begin()) {
        events.applyOnce(database, body);
        database.commit();
      }
      return 204;
    } catch (GeneralSecurityException | IOException | SQLException | RuntimeException failure) {
      failure.printStackTrace();
      return 500;
    }
  }

  /** PostgreSQL rolls the transaction back if the connection is closed without a commit. */
  private static Connection begin() throws SQLException {
    // The URL names the user. It must not have the password, because JDBC's errors quote it.
    var database =
        DriverManager.getConnection(variable("JDBC_URL"), null, variable("JDBC_PASSWORD"));
    database.setAutoCommit(false);
    return database;
  }

  private static String variable(String name) {
    return Objects.requireNonNull(System.getenv(name), "set the variable " + name);
  }
}
