package io.coppice.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.fixtures.peer.ClickHousePeer;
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

  /** Two Coppice servers, asked in the same way. */
  record Coppice(List<ServerProcess> servers) implements ReplicaPair {
    @Override
    public void run(int replica, String sql) throws IOException {
      servers.get(replica - 1).text(sql);
    }

    @Override
    public long number(int replica, String sql) throws IOException {
      return Long.parseLong(servers.get(replica - 1).text(sql).strip());
    }

    @Override
    public Duration cpu() {
      return servers.get(0).cpu().plus(servers.get(1).cpu());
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
