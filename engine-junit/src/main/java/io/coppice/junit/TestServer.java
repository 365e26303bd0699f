package io.coppice.junit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.engine.Engine;
import io.coppice.expression.vector.ColumnBatch;
import io.coppice.language.parse.Script;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.replicated.table.ReplicatedTable;
import io.coppice.server.CoppiceServer;
import io.coppice.server.ServerConfig;
import io.coppice.server.loopback.LoopbackCluster;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/**
 * One server of a test. It keeps its addresses and its data when it is stopped and started again.
 * Thread-safe.
 */
public final class TestServer {
  private final String name;
  private final ServerConfig config;
  private final int httpPort;
  private final int nativePort;
  private final TestClock clock;

  private volatile Optional<CoppiceServer> running = Optional.empty();

  @GuardedBy("this")
  private boolean ended;

  TestServer(String name, ServerConfig config, int httpPort, int nativePort, TestClock clock) {
    this.name = name;
    this.config = config.with("http_port", httpPort).with("tcp_port", nativePort);
    this.httpPort = httpPort;
    this.nativePort = nativePort;
    this.clock = clock;
  }

  /** The loopback address on which it listens. */
  public String host() {
    return LoopbackCluster.HOST;
  }

  public int httpPort() {
    return httpPort;
  }

  public int nativePort() {
    return nativePort;
  }

  /** The endpoint of HTTP clients, as {@code http://127.0.0.1:PORT}. */
  public String httpUrl() {
    return "http://" + host() + ":" + httpPort;
  }

  /** The endpoint of the native protocol, as {@code clickhouse://127.0.0.1:PORT}. */
  public String nativeUrl() {
    return "clickhouse://" + host() + ":" + nativePort;
  }

  /** The URL of the database {@code default} for ClickHouse's JDBC driver. */
  public String jdbcUrl() {
    return "jdbc:clickhouse:" + httpUrl() + "/default";
  }

  /**
   * Runs statements, separated by semicolons, in a new session with all rights.
   *
   * @return the rows of the last one without the last line feed, in TSV unless it names a format
   * @throws EngineException with ClickHouse's code, for the first one that fails
   */
  public String sql(String statements) {
    CoppiceServer server = server();
    Session session = server.newSession();
    Script script = new Script(statements);
    String rows = "";
    try {
      for (Optional<Script.Item> item = script.next(session.dialect());
          item.isPresent();
          item = script.next(session.dialect())) {
        try (QueryResult result = session.execute(item.get())) {
          rows = result.givesRows() ? text(result, server.engine()) : "";
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      session.end();
    }
    return rows;
  }

  private static String text(QueryResult result, Engine engine) throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (BatchWriter writer =
        BatchWriter.open(
            DataFormat.named(result.format().orElse("TSV")),
            out,
            result.schema(),
            new BatchWriter.Options(result.zone(), result.formats(), false),
            result.workers(),
            engine.allocator())) {
      for (ColumnBatch batch; (batch = result.nextColumns()) != null; ) {
        writer.writeColumns(batch);
      }
      result.totals().ifPresent(writer::totals);
    }
    String text = out.toString(StandardCharsets.UTF_8);
    return text.endsWith("\n") ? text.substring(0, text.length() - 1) : text;
  }

  /** The engine of the running server. A restart gives it another one. */
  public Engine engine() {
    return server().engine();
  }

  private CoppiceServer server() {
    return running.orElseThrow(
        () -> new IllegalStateException(this + " is stopped; call start() first"));
  }

  public boolean isRunning() {
    return running.isPresent();
  }

  /** Ends its statements and closes its ports. It does nothing if the server is stopped. */
  public synchronized void stop() {
    Optional<CoppiceServer> server = running;
    running = Optional.empty();
    server.ifPresent(CoppiceServer::close);
  }

  /**
   * Starts a stopped server, and returns when its replicated tables take inserts. It does nothing
   * if the server is running.
   */
  public synchronized void start() {
    if (ended) {
      throw new IllegalStateException(this + " belongs to a test that has ended");
    }
    if (running.isEmpty()) {
      CoppiceServer server = new CoppiceServer(config, engine -> engine.withTime(clock.source()));
      running = Optional.of(server);
      server
          .engine()
          .tables()
          .forEach(table -> table.replica().ifPresent(ReplicatedTable::awaitStart));
    }
  }

  /** Stops it for good. */
  synchronized void end() {
    ended = true;
    stop();
  }

  @Override
  public String toString() {
    return name + " at " + httpUrl();
  }
}
