package io.coppice.examples;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Appender;
import io.coppice.engine.AppenderSettings;
import io.coppice.engine.Engine;
import io.coppice.engine.Table;
import io.coppice.query.Session;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * A web service that embeds Coppice. It records page visits and reports the most visited pages.
 *
 * <pre>
 * java -cp … io.coppice.examples.VisitService data 8080
 * curl -d /pricing localhost:8080/visits
 * curl 'localhost:8080/top?10'
 * </pre>
 *
 * <p>All requests share one appender, so concurrent visits become one part. A visit is answered
 * when it is durable.
 */
public final class VisitService implements AutoCloseable {
  private static final int MAX_PAGE_BYTES = 2000;

  /** The column {@code at} is left to its default. */
  record Visit(String page) {}

  record PageCount(String page, long visits, Instant lastVisit) {}

  private final Engine engine;
  private final Appender visits;
  private final ExecutorService threads = Executors.newFixedThreadPool(64);
  private final HttpServer server;

  /** Starts on a port of the loopback interface; 0 takes a free one. */
  public VisitService(Path directory, int port) throws IOException {
    engine = Engine.open(directory);
    Table table =
        engine.createTable(
            """
            CREATE TABLE IF NOT EXISTS visits (page String, at DateTime DEFAULT now())
            ENGINE = MergeTree PARTITION BY toYYYYMM(at) ORDER BY (page, at)
            """);
    visits =
        table.appender(Visit.class, AppenderSettings.DEFAULT.withDelay(Duration.ofMillis(100)));
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
    server.createContext("/", this::answer);
    server.setExecutor(threads);
    server.start();
  }

  public InetSocketAddress address() {
    return server.getAddress();
  }

  private void answer(HttpExchange request) throws IOException {
    try (request) {
      try {
        switch (request.getRequestMethod() + " " + request.getRequestURI().getPath()) {
          case "POST /visits" -> recordVisit(request);
          case "GET /top" -> reply(request, 200, top(request.getRequestURI().getQuery()));
          default -> reply(request, 404, "POST /visits or GET /top?COUNT\n");
        }
      } catch (EngineException e) {
        reply(request, e.code().kind() == ErrorCode.Kind.USAGE ? 400 : 503, e.getMessage() + "\n");
      } catch (CompletionException e) {
        reply(request, 503, e.getCause().getMessage() + "\n");
      }
    }
  }

  private void recordVisit(HttpExchange request) throws IOException {
    byte[] page = request.getRequestBody().readNBytes(MAX_PAGE_BYTES + 1);
    if (page.length > MAX_PAGE_BYTES) {
      reply(request, 413, "the page's name is too long\n");
      return;
    }
    visits.appendRecord(new Visit(new String(page, StandardCharsets.UTF_8)));
    visits.committed().join();
    reply(request, 200, "recorded\n");
  }

  /** A session belongs to one thread, so each request has its own. */
  private String top(String count) throws IOException {
    String sql =
        """
        SELECT page, count() AS visits, max(at) AS last_visit FROM visits
        GROUP BY page ORDER BY visits DESC, page LIMIT {count:UInt16}
        """;
    return new Session(engine)
        .query(PageCount.class, sql, count == null ? "10" : count).stream()
            .map(row -> row.page() + "\t" + row.visits() + "\t" + row.lastVisit() + "\n")
            .collect(Collectors.joining());
  }

  private static void reply(HttpExchange request, int status, String text) throws IOException {
    request.getResponseHeaders().set("Content-Type", "text/plain; charset=utf-8");
    request.sendResponseHeaders(status, 0);
    request.getResponseBody().write(text.getBytes(StandardCharsets.UTF_8));
  }

  /** Lets the running requests end, and then closes the appender and the engine. */
  @Override
  public void close() {
    threads.shutdown();
    try (engine;
        visits) {
      threads.awaitTermination(1, TimeUnit.MINUTES);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      server.stop(0);
    }
  }

  /** Takes a data directory and a port. */
  public static void main(String[] arguments) throws IOException {
    VisitService service = new VisitService(Path.of(arguments[0]), Integer.parseInt(arguments[1]));
    Runtime.getRuntime().addShutdownHook(new Thread(service::close));
    System.out.println("listening on port " + service.address().getPort());
  }
}
