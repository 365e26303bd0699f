package io.coppice.engine;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.Clusters;
import io.coppice.distributed.insert.InsertOptions;
import io.coppice.distributed.link.NativeConnector;
import io.coppice.distributed.link.ReplicaErrors;
import io.coppice.distributed.link.ShardConnection;
import io.coppice.distributed.link.ShardConnector;
import io.coppice.distributed.send.SpoolServices;
import io.coppice.engine.catalog.Catalog;
import io.coppice.engine.distributed.LocalShardConnection;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.runtime.ThreadScheduler;
import io.coppice.engine.view.Tables;
import io.coppice.language.statement.TableName;
import io.coppice.protocol.Endpoint;
import io.coppice.protocol.Timeouts;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** What the Distributed tables of an engine share: clusters, connections, threads. Thread-safe. */
public final class Distribution {
  private static final int SENDER_THREADS = 16;
  private static final int FOREGROUND_THREADS = 64;
  private static final Pattern MACRO = Pattern.compile("\\{([^{}]+)}");

  private final Supplier<Tables> tables;
  private final Map<String, Supplier<Optional<Cluster>>> provided = new ConcurrentHashMap<>();
  private final Map<String, String> macros = new HashMap<>();
  private final NativeConnector network;
  private final Optional<ThreadScheduler> threads;
  private final SpoolServices services;
  private final ReplicaErrors errors;

  /** The tables whose senders may be running. */
  private final Set<UUID> spools = ConcurrentHashMap.newKeySet();

  private volatile Clusters configured;
  private volatile boolean closing;

  Distribution(EngineResources resources, Supplier<Tables> tables) {
    EngineConfig engine = resources.config();
    DistributionConfig config = engine.distribution();

    this.tables = tables;
    errors = new ReplicaErrors(engine.time());
    configured = config.clusters();
    engine.replication().ifPresent(replication -> macros.putAll(replication.macros()));
    macros.putAll(config.macros());
    network =
        new NativeConnector(
            config.tls(),
            new Timeouts(config.connectTimeout(), config.receiveTimeout(), config.receiveTimeout()),
            engine.time(),
            resources.backgroundAllocator());
    threads =
        config.scheduler().isPresent()
            ? Optional.empty()
            : Optional.of(
                new ThreadScheduler(
                    engine.time(),
                    Map.of(
                        SpoolServices.BACKGROUND,
                        new ThreadScheduler.Threads("coppice-spool", SENDER_THREADS),
                        SpoolServices.FOREGROUND,
                        new ThreadScheduler.Threads("coppice-shard-inserts", FOREGROUND_THREADS))));
    ShardConnector remote = config.connector().orElse(network);
    services =
        new SpoolServices(
            replica -> replica.local() ? connect(replica) : remote.connect(replica),
            config.scheduler().orElseGet(threads::orElseThrow),
            engine.time(),
            resources.backgroundAllocator(),
            engine.uuids(),
            (event, count) -> resources.statistics().count(counted(event), count));
  }

  private static Event counted(SpoolServices.Event event) {
    return switch (event) {
      case FAILED_SEND -> Event.DISTRIBUTED_ASYNC_INSERTION_FAILURES;
      case DELAYED_INSERT -> Event.DISTRIBUTED_DELAYED_INSERTS;
      case DELAYED_MILLISECONDS -> Event.DISTRIBUTED_DELAYED_INSERTS_MILLISECONDS;
      case REJECTED_INSERT -> Event.DISTRIBUTED_REJECTED_INSERTS;
      case FOREGROUND_TIMEOUT -> Event.DISTRIBUTED_SYNC_INSERTION_TIMEOUT_EXCEEDED;
    };
  }

  /** The clusters of this moment: the configured ones, and those that databases provide. */
  public Clusters clusters() {
    Clusters now = configured;
    List<Cluster> all = new ArrayList<>(now.all());
    provided.forEach(
        (name, source) -> {
          if (now.find(name).isEmpty()) {
            source.get().ifPresent(all::add);
          }
        });
    return new Clusters(all);
  }

  /** The clusters of the configuration alone. */
  public Clusters configured() {
    return configured;
  }

  /**
   * Replaces the configured clusters. Running statements keep the cluster that they began with.
   * Later statements, and the files in spools, go to the new one.
   */
  public void replaceClusters(Clusters clusters) {
    configured = clusters;
  }

  /**
   * Adds a cluster that does not come from the configuration, such as that of a Replicated
   * database. A configured cluster of the same name hides it.
   *
   * @param source asked at each use, for a cluster of this name; must not wait
   * @return what removes it again
   */
  @Internal
  public Runnable provideCluster(String name, Supplier<Optional<Cluster>> source) {
    provided.put(name, source);
    return () -> provided.remove(name, source);
  }

  /**
   * The cluster with a name, in which macros are expanded.
   *
   * @throws EngineException CLUSTER_DOESNT_EXIST
   */
  public Cluster cluster(String name) {
    String expanded =
        MACRO
            .matcher(name)
            .replaceAll(
                macro ->
                    Matcher.quoteReplacement(macros.getOrDefault(macro.group(1), macro.group())));
    return configured
        .find(expanded)
        .or(() -> provided.getOrDefault(expanded, Optional::empty).get())
        .orElseGet(() -> clusters().require(expanded));
  }

  /** The open Distributed tables, by database and name. */
  public List<DistributedTable> tables() {
    return tables.get().storages().stream()
        .filter(DistributedTable.class::isInstance)
        .map(DistributedTable.class::cast)
        .toList();
  }

  /** Where and how the native protocol reaches a replica. */
  @Internal
  public Endpoint endpoint(Cluster.Replica replica) {
    return network.endpoint(replica);
  }

  /** A connection to this engine as the given replica, which the caller closes. */
  @Internal
  public ShardConnection connect(Cluster.Replica replica) {
    return new LocalShardConnection(
        this,
        tables.get(),
        replica.defaultDatabase().isEmpty() ? Catalog.DEFAULT_DATABASE : replica.defaultDatabase());
  }

  /**
   * Begins an insert whose blocks are the files of another server's spool, with the ids that the
   * setting {@code coppice_block_ids} gives them. The caller closes it.
   */
  @Internal
  public StorageInsert receive(TableName table, InsertSettings settings, InsertOptions options) {
    return tables.get().insertRoute(table).receive(settings, options);
  }

  @Internal
  public SpoolServices services() {
    return services;
  }

  /** Keeps two senders from working on one directory. */
  @Internal
  public void claimSpool(UUID table) {
    if (!spools.add(table)) {
      throw new EngineException(
          ErrorCode.ABORTED,
          "the Distributed table cannot be attached, because its earlier DETACH has not"
              + " finished; try again in a moment");
    }
  }

  @Internal
  public void releaseSpool(UUID table) {
    spools.remove(table);
  }

  @Internal
  public void closeIdleConnections() {
    network.closeExpired();
  }

  /** Tells the tables that the engine is being closed, so they have little time left. */
  void beginClose() {
    closing = true;
  }

  @Internal
  public boolean closing() {
    return closing;
  }

  /** Ends the threads and connections, after the tables have been shut down. */
  @Internal
  public void close() {
    threads.ifPresent(ThreadScheduler::close);
    network.close();
  }

  /** The failures of queries at other servers, for {@code system.clusters}. */
  @Internal
  public ReplicaErrors errors() {
    return errors;
  }
}
