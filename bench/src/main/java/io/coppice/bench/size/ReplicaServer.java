package io.coppice.bench.size;

import io.coppice.bench.ServerProcess;
import io.coppice.fixtures.peer.ClickHousePeer;
import io.coppice.fixtures.peer.FreePorts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** A server process of either kind that has a keeper. Many threads may send statements. */
interface ReplicaServer extends Sql, AutoCloseable {
  long pid() throws IOException;

  void stop() throws IOException;

  void start() throws IOException, InterruptedException;

  @Override
  void close() throws IOException;

  /** Coppice. Like the other, it does not wait for the disk. */
  final class Coppice implements ReplicaServer {
    private final Path directory;
    private final Path config;
    private ServerProcess process;

    Coppice(Path directory, LoneKeeper keeper) throws IOException, InterruptedException {
      this.directory = directory;
      String yaml =
          """
          zookeeper: {hosts: '%s'}
          interserver_http_host: 127.0.0.1
          interserver_http_port: %s
          durability: fast
          """
              .formatted(keeper.address(), FreePorts.next());
      config = Files.writeString(directory.resolveSibling("coppice.yaml"), yaml);
      start();
    }

    @Override
    public String text(String sql) throws IOException {
      return process.text(sql);
    }

    @Override
    public long pid() {
      return process.handle().pid();
    }

    @Override
    public void stop() throws IOException {
      process.close();
    }

    @Override
    public void start() throws IOException, InterruptedException {
      process = new ServerProcess(directory, Optional.of(config));
    }

    @Override
    public void close() throws IOException {
      stop();
    }
  }

  /** ClickHouse 18.16.1. */
  record ClickHouse(Path directory, ClickHousePeer peer) implements ReplicaServer {
    ClickHouse(Path directory, LoneKeeper keeper) {
      this(
          directory,
          ClickHousePeer.up(directory, 1, "--zk", keeper.address(), "--log-level", "warning"));
    }

    @Override
    public String text(String sql) {
      return new String(peer.query(sql, "TSV"), StandardCharsets.UTF_8);
    }

    @Override
    public long pid() throws IOException {
      return Long.parseLong(Files.readString(directory.resolve("node1/pid")).strip());
    }

    @Override
    public void stop() {
      peer.stop(1);
    }

    @Override
    public void start() {
      peer.start(1);
    }

    @Override
    public void close() {
      peer.close();
    }
  }
}
