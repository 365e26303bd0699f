package io.coppice.readme;

import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.object.ObjectDisk;
import io.coppice.base.object.sim.SimObjectStore;
import io.coppice.engine.Engine;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import io.coppice.fixtures.peer.FreePorts;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.Caller;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.query.system.ProcessList;
import io.coppice.query.system.ServerState;
import io.coppice.readme.ManualPage.Example;
import io.coppice.server.CoppiceServer;
import io.coppice.server.ServerConfig;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.regex.Pattern;

/**
 * Runs the examples of one page in one session of a new server on loopback. The server has a
 * directory for backups, a simulated bucket as the disk {@code s3}, and the policy {@code tiers}. A
 * page that needs them also gets a keeper, and a second shard in the cluster {@code main}.
 */
final class ExampleServers implements AutoCloseable {
  private static final Pattern NEEDS_SHARDS = Pattern.compile("\\bmain\\b");
  private static final Pattern NEEDS_KEEPER = Pattern.compile("Replicated|ON CLUSTER");
  private static final Pattern NEEDS_CLIENT = Pattern.compile("\\b(file|url|s3)\\(");
  private static final String HOST = "127.0.0.1";
  private static final String PASSWORD = "secret";

  private final List<CoppiceServer> servers = new ArrayList<>();
  private final List<Integer> ports = List.of(FreePorts.next(), FreePorts.next());
  private final SimObjectStore bucket = new SimObjectStore(1);
  private boolean asClient;

  private ExampleServers() {}

  /** Returns a line for each example whose outcome is not the one that the page shows. */
  static List<String> run(ManualPage page, Path directory) throws IOException {
    try (ExampleServers servers = new ExampleServers()) {
      servers.start(page, directory);
      servers.asClient = mentions(page, NEEDS_CLIENT);
      Session admin = servers.confined(new Session(servers.engine()));
      List<String> failures = new ArrayList<>();
      for (Example example : page.examples()) {
        servers
            .failure(example, admin)
            .ifPresent(text -> failures.add(page.name() + ":" + example.line() + ": " + text));
      }
      return failures;
    }
  }

  private static boolean mentions(ManualPage page, Pattern words) {
    return page.examples().stream().anyMatch(example -> words.matcher(example.sql()).find());
  }

  private void start(ManualPage page, Path directory) throws IOException {
    int shards = mentions(page, NEEDS_SHARDS) ? 2 : 1;
    ServerConfig config =
        ServerConfig.NONE
            .with("durability", "fast")
            .with("http_port", 0)
            .with("interserver_http_port", 0)
            .with("macros/replica", "r1")
            .with("user_files_path", directory.resolve("files"))
            .with("backups/allowed_path", directory.resolve("backups"));
    for (int shard = 0; shard < shards; shard++) {
      String replica = "remote_servers/main/shard/" + shard + "/replica/";
      config = config.with(replica + "host", HOST).with(replica + "port", ports.get(shard));
    }
    if (shards == 1 && !mentions(page, NEEDS_KEEPER)) {
      startShard(config, directory);
      return;
    }
    config = config.with("distributed_ddl/host_name", HOST);
    startShard(config.with("keeper_server/tcp_port", 0), directory);
    if (shards == 2) {
      int keeperPort = servers.get(0).keeper().orElseThrow().port();
      startShard(config.with("zookeeper/hosts", HOST + ":" + keeperPort), directory);
    }
  }

  private void startShard(ServerConfig config, Path directory) throws IOException {
    int shard = servers.size() + 1;
    Path own = directory.resolve("shard" + shard);
    LocalDisk names = new LocalDisk(Files.createDirectories(own.resolve("s3")));
    ObjectDisk s3 = new ObjectDisk(names, bucket, "shard" + shard + "/", new Random(shard));
    StorageConfig storage =
        StorageConfig.NONE
            .withDisk(DiskConfig.of("s3", s3))
            .withPolicy(
                StoragePolicy.of("tiers", Volume.of("hot", "default"), Volume.of("cold", "s3")));
    servers.add(
        new CoppiceServer(
            config
                .with("path", own.resolve("data"))
                .with("tcp_port", ports.get(shard - 1))
                .with("macros/shard", shard),
            engine -> engine.withStorage(storage)));
  }

  private Engine engine() {
    return servers.get(0).engine();
  }

  /** Only a client is kept to the server's own files and hosts. */
  private Session confined(Session session) {
    ServerState state = new ServerState(new ProcessList(engine().config().time(), 0), List.of());
    return asClient ? session.copyFor(new Caller(state, "default", false, "", () -> {})) : session;
  }

  private Optional<String> failure(Example example, Session admin) throws IOException {
    Session session =
        example.user().map(user -> confined(Session.of(engine(), user, PASSWORD))).orElse(admin);
    String sql = example.sql().replace(HOST + ":9000", HOST + ":" + ports.get(0));
    String rows;
    try (QueryResult result = session.execute(sql)) {
      rows = values(result);
    } catch (EngineException e) {
      return e.code().number() == example.errorCode()
          ? Optional.empty()
          : Optional.of("fails with error " + e.code().number() + ": " + e.getMessage());
    }
    if (example.errorCode() != 0) {
      return Optional.of("succeeds, but the page says error " + example.errorCode());
    }
    return example
        .rows()
        .filter(shown -> !shown.replace(", ", ",").equals(rows.replace(", ", ",")))
        .map(shown -> "returns " + rows + ", but the page says " + shown);
  }

  /** The rows in the format Values. Rows of one column have no brackets. */
  private String values(QueryResult result) throws IOException {
    ByteArrayOutputStream printed = new ByteArrayOutputStream();
    try (BatchWriter writer =
        BatchWriter.open(
            DataFormat.VALUES, printed, result.schema(), ZoneOffset.UTC, engine().allocator())) {
      while (result.next()) {
        writer.write(result.batch());
      }
    }
    String rows = printed.toString(StandardCharsets.UTF_8).strip();
    if (rows.isEmpty()) {
      return "no rows";
    }
    return result.schema().getFields().size() == 1
        ? rows.substring(1, rows.length() - 1).replace("),(", ",")
        : rows;
  }

  /** Closes the first server last, because it has the keeper. */
  @Override
  public void close() {
    for (int i = servers.size() - 1; i >= 0; i--) {
      servers.get(i).close();
    }
  }
}
