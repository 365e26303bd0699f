package io.coppice.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.engine.Engine;
import io.coppice.fixtures.peer.ClickHousePeer;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Two replicas, numbered 1 and 2, of either kind; both kinds are told the same SQL. Safe for many
 * threads.
 */
interface ReplicaPair {
  /** Carries out a statement. */
  void run(int replica, String sql) throws IOException;

  /** The answer of a query that is one whole number. */
  long number(int replica, String sql) throws IOException;

  /** Processor time that the replicas have taken so far. */
  Duration cpu();

  /** Two servers 18.16.1, asked over HTTP connections that are kept open. */
  record Servers(ClickHousePeer peer, Path directory) implements ReplicaPair {
    @Override
    public void run(int replica, String sql) {
      peer.query(replica, sql, "TSV");
    }

    @Override
    public long number(int replica, String sql) {
      return Long.parseLong(new String(peer.query(replica, sql, "TSV"), UTF_8).strip());
    }

    @Override
    public Duration cpu() {
      return cpuOf(directory.resolve("node1")).plus(cpuOf(directory.resolve("node2")));
    }
  }

  /** Two engines in this process, each with its own session; parts go between them over HTTP. */
  record Engines(List<Engine> engines) implements ReplicaPair {
    @Override
    public void run(int replica, String sql) throws IOException {
      new Session(engines.get(replica - 1)).execute(sql).close();
    }

    @Override
    public long number(int replica, String sql) throws IOException {
      try (QueryResult result = new Session(engines.get(replica - 1)).execute(sql)) {
        result.next();
        return ((Number) result.batch().getVector(0).getObject(0)).longValue();
      }
    }

    @Override
    public Duration cpu() {
      return ProcessHandle.current().info().totalCpuDuration().orElse(Duration.ZERO);
    }
  }

  /** Processor time of the process that has left its number in a directory of the peer. */
  static Duration cpuOf(Path directory) {
    try {
      return ProcessHandle.of(Long.parseLong(Files.readString(directory.resolve("pid")).strip()))
          .flatMap(process -> process.info().totalCpuDuration())
          .orElse(Duration.ZERO);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
