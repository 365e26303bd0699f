package io.coppice.spark;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.PartImport;
import io.coppice.language.parse.Parser;
import io.coppice.server.BulkLoad;
import io.coppice.server.ReplicaLinks;
import io.coppice.server.ServerConfig;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A replicated table, which the driver joins as a {@link BulkLoad} for the time of the write. */
record ReplicatedDestination(Options options, Overwrite overwrite) implements Destination {
  private static final long QUORUM_TIMEOUT_MILLIS = 600_000;

  ReplicatedDestination {
    options.refuse(
        List.of("endpoint"), "a write; a shared table takes rows only by INSERT on a replica");
    options.refuse(List.of("path", "table", "backup"), "a replicated table, which tablePath names");
    if (overwrite != Overwrite.NOTHING) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "a replicated table can't be overwritten; truncate it on a server, and append");
    }
  }

  @Override
  public Opened open(List<AutoCloseable> owned) throws IOException {
    BulkLoad.Target target =
        new BulkLoad.Target(
            options.required("tablePath", "the table's path in ZooKeeper"),
            options.text("replica").orElse("spark"),
            options.text("create").map(Parser::createTable),
            (int) options.number("quorum", 1, Short.MAX_VALUE, 1),
            options.flag("ignoreViews", false)
                ? Map.of("materialized_views_ignore_errors", "1")
                : Map.of());
    Duration timeout =
        Duration.ofMillis(
            options.number("quorumTimeoutMillis", 1, Integer.MAX_VALUE, QUORUM_TIMEOUT_MILLIS));
    Staging staging =
        Staging.below(options.file("staging", "a directory that driver and executors share"));
    owned.add(staging);
    ReplicaLinks links = new ReplicaLinks(config(), 0);
    owned.add(links);
    BulkLoad load =
        new BulkLoad(links.replication(), target, staging.directory().resolve("loader"));
    owned.add(load);
    PartImport parts = load.importParts(timeout);
    owned.add(parts);
    return new Opened(
        staging.directory(),
        parts,
        () -> load.commit(parts, options.text("loadId")),
        sequence -> load.commit(parts, sequence));
  }

  private ServerConfig config() throws IOException {
    ServerConfig config = ServerConfig.NONE;
    if (options.text("config").isPresent()) {
      config = ServerConfig.read(options.file("config", "a file"));
    } else {
      options.required("zookeeper", "host:port,host:port of the table's ensemble");
    }
    boolean secure = config.values().containsKey("interserver_https_port");
    config = with(config, "zookeeper/hosts", options.text("zookeeper"));
    config = with(config, "interserver_http_host", options.text("interserverHost"));
    return with(
        config,
        secure ? "interserver_https_port" : "interserver_http_port",
        options.text("interserverPort"));
  }

  private static ServerConfig with(ServerConfig config, String key, Optional<String> value) {
    return value.map(text -> config.with(key, text)).orElse(config);
  }
}
