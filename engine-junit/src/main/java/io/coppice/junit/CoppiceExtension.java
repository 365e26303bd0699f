package io.coppice.junit;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.check.Check;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * Runs a ClickHouse-compatible server, or a cluster with a keeper, in the JVM of a test.
 *
 * <pre>
 * &#64;RegisterExtension
 * static final CoppiceExtension clickHouse = CoppiceExtension.server().withSql("CREATE TABLE …");
 *
 * &#64;Test
 * void reads() throws SQLException {
 *   try (Connection connection = DriverManager.getConnection(clickHouse.jdbcUrl(), "default", "")) { … }
 * }
 * </pre>
 *
 * <p>In a static field, or named by {@code ExtendWith}, it serves all tests of the class. In an
 * instance field it gives each test new servers. Tests may take the extension, its first {@link
 * TestServer} or its {@link TestClock} as parameters. The user is {@code default}, without a
 * password. Each {@code with…} method returns a new extension. Thread-safe.
 */
public final class CoppiceExtension
    implements BeforeAllCallback,
        AfterAllCallback,
        BeforeEachCallback,
        AfterEachCallback,
        ParameterResolver,
        AutoCloseable {
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(60);

  private final Setup setup;
  private final TestClock clock = new TestClock();

  /** The classes, tests and callers of {@link #start} that use the servers now. */
  @GuardedBy("this")
  private final Set<Object> users = new HashSet<>();

  private volatile Optional<RunningServers> running = Optional.empty();

  /** The same as {@link #server()}, for {@code ExtendWith}. */
  public CoppiceExtension() {
    this(Setup.of(1, 1, false));
  }

  private CoppiceExtension(Setup setup) {
    this.setup = setup;
  }

  /** One server without a keeper. Replicated tables and ON CLUSTER need {@link #cluster}. */
  public static CoppiceExtension server() {
    return new CoppiceExtension();
  }

  /**
   * Shards of replicas with a keeper. They form the cluster {@code default}, and have the macros
   * {cluster}, {shard} (1, 2, …) and {replica} (r1, r2, …).
   */
  public static CoppiceExtension cluster(int shards, int replicas) {
    return new CoppiceExtension(Setup.of(shards, replicas, true));
  }

  /** Gives the cluster the name that the schema uses. */
  public CoppiceExtension withClusterName(String name) {
    return new CoppiceExtension(setup.withClusterName(name));
  }

  /** Sets a key of each server's configuration, such as {@code profiles/default/max_threads}. */
  public CoppiceExtension withConfig(String key, Object value) {
    return new CoppiceExtension(setup.withConfig(key, value.toString()));
  }

  /** Runs statements, separated by semicolons, on the first server after the start. */
  public CoppiceExtension withSql(String statements) {
    return new CoppiceExtension(setup.withScript(statements));
  }

  /** As {@link #withSql} for a UTF-8 resource of the class path, such as {@code db/schema.sql}. */
  public CoppiceExtension withSqlResource(String name) {
    ClassLoader loader =
        Objects.requireNonNullElse(
            Thread.currentThread().getContextClassLoader(), getClass().getClassLoader());
    try (InputStream in = loader.getResourceAsStream(name.replaceFirst("^/", ""))) {
      Check.argument(in != null, "the class path has no resource %s", name);
      return withSql(new String(in.readAllBytes(), StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts the {@link #clock} at a time other than the present. */
  public CoppiceExtension withTime(Instant start) {
    return new CoppiceExtension(setup.withTime(TestClock.checked(start)));
  }

  /** {@link TestServer#httpUrl} of the first server. */
  public String httpUrl() {
    return first().httpUrl();
  }

  /** {@link TestServer#nativeUrl} of the first server. */
  public String nativeUrl() {
    return first().nativeUrl();
  }

  /** {@link TestServer#jdbcUrl} of the first server. */
  public String jdbcUrl() {
    return first().jdbcUrl();
  }

  /** {@link TestServer#sql} on the first server that is running. */
  public String sql(String statements) {
    return servers().stream()
        .filter(TestServer::isRunning)
        .findFirst()
        .orElseGet(this::first)
        .sql(statements);
  }

  /** All servers, shard by shard, also those that are stopped. */
  public List<TestServer> servers() {
    return running().servers();
  }

  /** One server. Shards and replicas count from 1. */
  public TestServer replica(int shard, int replica) {
    Check.argument(
        shard >= 1 && shard <= setup.shards() && replica >= 1 && replica <= setup.replicas(),
        "no replica %d of shard %d: there are %d shards of %d replicas, counted from 1",
        replica,
        shard,
        setup.shards(),
        setup.replicas());
    return servers().get((shard - 1) * setup.replicas() + replica - 1);
  }

  /** The clock of all servers. Each start puts it back. */
  public TestClock clock() {
    return clock;
  }

  /** The directory in which {@code file()} reads and writes, for all servers. */
  public Path userFiles() {
    return running().userFiles();
  }

  /**
   * Waits until the running servers have done what is due: asynchronous inserts, sends of
   * Distributed tables, replication, refreshes of views, mutations, and merges, also those for a
   * TTL.
   *
   * @throws EngineException if some of that fails or takes over a minute, as when it needs a server
   *     that is stopped
   */
  public void awaitIdle() {
    awaitIdle(IDLE_TIMEOUT);
  }

  /** As {@link #awaitIdle()} with another timeout. */
  public void awaitIdle(Duration timeout) {
    BackgroundWork.finish(servers(), timeout);
  }

  private TestServer first() {
    return servers().get(0);
  }

  private RunningServers running() {
    return running.orElseThrow(
        () ->
            new IllegalStateException(
                "the servers are not started: annotate the field with @RegisterExtension, make it"
                    + " static to use it in @BeforeAll, or call start()"));
  }

  /**
   * Starts the servers without JUnit, and keeps them until {@link #close} or the end of the JVM.
   * Test classes that register this extension then share them.
   */
  public CoppiceExtension start() {
    acquire(this);
    return this;
  }

  /** Undoes {@link #start}. The servers end, and their data goes, once no test uses them. */
  @Override
  public void close() {
    release(this);
  }

  private synchronized void acquire(Object user) {
    if (running.isEmpty()) {
      setup.time().ifPresentOrElse(clock::set, clock::reset);
      try {
        running = Optional.of(new RunningServers(setup, clock));
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    users.add(user);
  }

  private synchronized void release(Object user) {
    if (users.remove(user) && users.isEmpty()) {
      try (RunningServers ended = running()) {
        running = Optional.empty();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  @Override
  public void beforeAll(ExtensionContext context) {
    acquire(context.getUniqueId());
  }

  @Override
  public void afterAll(ExtensionContext context) {
    release(context.getUniqueId());
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    acquire(context.getUniqueId());
  }

  @Override
  public void afterEach(ExtensionContext context) {
    release(context.getUniqueId());
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return type == CoppiceExtension.class || type == TestServer.class || type == TestClock.class;
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    Class<?> type = parameter.getParameter().getType();
    return type == TestServer.class ? first() : type == TestClock.class ? clock : this;
  }
}
