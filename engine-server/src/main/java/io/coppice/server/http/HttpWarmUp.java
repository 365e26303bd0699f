package io.coppice.server.http;

import io.coppice.base.check.Check;
import io.coppice.base.duty.Cancellation;
import io.coppice.engine.Engine;
import io.coppice.query.system.ProcessList;
import io.coppice.query.system.ServerState;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * The part of a warm-up that sends requests through an HTTP interface without a port. Stateless.
 */
public final class HttpWarmUp {
  private static final int REQUESTS = 40;
  private static final List<String> FORMATS = List.of("TSV", "JSON", "CSV", "Native");

  private HttpWarmUp() {}

  /** Sends small queries to an engine, until the thread's {@link Cancellation} ends them. */
  public static void run(Engine engine) {
    User user = new User("default", User.hash(""), false, Map.of());
    HttpSettings settings =
        new HttpSettings(
            List.of(),
            Map.of(user.name(), user),
            4,
            4,
            1 << 20,
            Duration.ofMinutes(1),
            Duration.ZERO);
    ServerState state =
        new ServerState(new ProcessList(engine.config().time(), REQUESTS), List.of(), List.of());
    try (HttpInterface http = new HttpInterface(engine, state, settings)) {
      UnaryOperator<String> client = http.inProcess();
      for (int i = 0; i < REQUESTS; i++) {
        Cancellation.current().check();
        String sql = "SELECT " + i + " SETTINGS max_threads = 2";
        String answer =
            client.apply(
                "POST /?default_format=%s HTTP/1.1\r\nHost: localhost\r\nContent-Length: %s\r\n\r\n%s"
                    .formatted(FORMATS.get(i % FORMATS.size()), sql.length(), sql));
        Check.invariant(
            answer != null && answer.startsWith("HTTP/1.1 200"), "the answer is %s", answer);
      }
    }
  }
}
