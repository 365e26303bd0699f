package io.coppice.server;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.InsertResult;
import io.coppice.engine.Replication;
import io.coppice.engine.ReplicationConfig;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.Definition;
import io.coppice.language.statement.SetSettings;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.PartName;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import io.coppice.replicated.exchange.PartSource;
import io.coppice.replicated.exchange.PartStream;
import io.coppice.replicated.exchange.PartTransport;
import io.coppice.replicated.health.Membership;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.ReplicaSettings;
import io.coppice.replicated.table.ReplicatedTable;
import io.coppice.replicated.znode.ReplicaAddress;
import io.coppice.replicated.znode.TableSchema;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Builds parts here and has the replicas of a table fetch them, so that these neither parse, sort
 * nor compress. For that time it is a replica that fetches and merges nothing.
 *
 * <p>Every part is committed with a quorum. If the loader dies, a part is on another replica
 * already, or those give it up as one whose quorum has failed; the same load again adds what is
 * missing, and deletes the replica that was left. Confined to one thread, whose {@link
 * Cancellation} ends what it does; its owner closes it, also then.
 */
public final class BulkLoad implements AutoCloseable {
  /** Its table's name, which its address tells: by that a loader's replica is known from others. */
  private static final String TABLE = "coppice_bulk_load";

  private static final int PATIENCE_SECONDS = 60;

  private final Engine engine;
  private final Session session;

  /**
   * What is loaded into.
   *
   * @param path of the table in ZooKeeper
   * @param replica the name that the loader has among the replicas
   * @param definition where the znodes do not tell all of it
   * @param copies replicas that must have a part before it counts as loaded, 1 or more
   * @param settings of its inserts, values without quotes
   */
  public record Target(
      String path,
      String replica,
      Optional<CreateTable> definition,
      int copies,
      Map<String, String> settings) {}

  /** Serves parts and fetches none. */
  private record OneWay(PartTransport serving) implements PartTransport {
    @Override
    public String scheme() {
      return serving.scheme();
    }

    @Override
    public boolean fetches() {
      return false;
    }

    @Override
    public Runnable serve(ReplicaAddress address, String path, PartSource source) {
      return serving.serve(address, path, source);
    }

    @Override
    public PartStream fetch(ReplicaAddress address, String path, PartName part, Duration timeout) {
      throw EngineException.of(ErrorCode.NO_REPLICA_HAS_PART, "a loader fetches nothing");
    }
  }

  /**
   * Joins the table.
   *
   * @param scratch an empty directory with room for all parts
   * @throws EngineException UNKNOWN_TABLE when there is none at the path; REPLICA_ALREADY_EXISTS
   */
  public BulkLoad(ReplicationConfig replication, Target target, Path scratch) throws IOException {
    if (target.copies() < 1) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "a quorum of %d, expected 1 or more: the loader keeps nothing",
          target.copies());
    }
    engine =
        Engine.open(
            EngineConfig.at(scratch)
                .withDurability(Durability.FAST)
                .withBackgroundThreads(0)
                .withReplication(
                    replication.withTransport(new OneWay(replication.network().transport()))));
    session = new Session(engine);
    try {
      session.execute(settings(target)).close();
      ReplicatedTable replica = engine.createTable(definition(target)).replica().orElseThrow();
      replica.stop(Activity.REPLICATION_QUEUES, true);
      replica.stop(Activity.CLEANUP, true);
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  private static SetSettings settings(Target target) {
    Map<String, Literal> all = new LinkedHashMap<>();
    // Rows are folded by merges: 18.16 does not tell by which columns.
    all.put("optimize_on_insert", Literal.IntegerLiteral.of(0));
    all.put("insert_quorum", Literal.IntegerLiteral.of(target.copies() + 1L));
    target
        .settings()
        .forEach(
            (name, value) -> {
              if (all.putIfAbsent(name, Session.settingValue(name, value)) != null) {
                throw EngineException.of(
                    ErrorCode.BAD_ARGUMENTS, "the loader sets %s itself; leave it out", name);
              }
            });
    return new SetSettings(all);
  }

  /** A loader that was killed counts as active until its session has timed out. */
  private void awaitGone(Coordinator zookeeper, String active) {
    for (int seconds = 0; zookeeper.get(active).isPresent(); seconds++) {
      if (seconds == 0) {
        System.getLogger(BulkLoad.class.getName())
            .log(
                Level.WARNING,
                "waiting up to {0} s for the session of an earlier loader to end",
                PATIENCE_SECONDS);
      } else if (seconds == PATIENCE_SECONDS) {
        throw EngineException.of(
            ErrorCode.REPLICA_ALREADY_EXISTS,
            "another loader holds %s; wait for it, or give this one another name",
            active);
      }
      Cancellation.current().check();
      engine.config().time().pause(Duration.ofSeconds(1));
    }
  }

  private CreateTable definition(Target target) {
    Replication replication = engine.requireReplication("load");
    Replication.Place place = replication.place(target.path());
    Coordinator zookeeper = place.ensemble().session();
    TableSchema schema =
        Membership.find(zookeeper, place.paths())
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.UNKNOWN_TABLE,
                        "there is no table at %s; see zookeeper_path in system.replicas of a server",
                        target.path()))
            .schema();
    if (zookeeper
        .get(place.paths().replica(target.replica()).host())
        .filter(
            host ->
                !host.text().isEmpty() && ReplicaAddress.parse(host.text()).table().equals(TABLE))
        .isPresent()) {
      awaitGone(zookeeper, place.paths().replica(target.replica()).of("is_active"));
      replication.dropReplica(target.path(), target.replica());
    }
    long active = Peer.all(zookeeper, place.paths()).stream().filter(Peer::serving).count();
    if (active < target.copies()) {
      throw EngineException.of(
          ErrorCode.TOO_FEW_LIVE_REPLICAS,
          "%d replicas of %s are to have each part, and %d are active; start more, or lower the quorum",
          target.copies(),
          target.path(),
          active);
    }
    CreateTable given = target.definition().orElseGet(schema::definition);
    Definition kind =
        given
            .engine()
            .orElseThrow(
                () ->
                    EngineException.of(ErrorCode.BAD_ARGUMENTS, "the definition names no engine"));
    List<Expression> arguments =
        new ArrayList<>(
            List.of(
                new Literal.StringLiteral(target.path()),
                new Literal.StringLiteral(target.replica())));
    kind.arguments().stream().dropWhile(Literal.class::isInstance).forEach(arguments::add);
    Map<String, Literal> settings = new LinkedHashMap<>(given.settings());
    settings.put(ReplicaSettings.CAN_LEAD.name(), Literal.IntegerLiteral.of(0));
    return given
        .named(false, TableName.of("default", TABLE), Optional.empty())
        .with(new Definition(kind.name().replaceFirst("^(Replicated)?", "Replicated"), arguments))
        .with(settings);
  }

  /**
   * Loads a file, or all that a pattern matches, and returns when the replicas have its parts.
   *
   * @param format unless the name tells it
   * @throws EngineException as an INSERT with a quorum does
   */
  public InsertResult add(String file, Optional<DataFormat> format) throws IOException {
    try (QueryResult result =
        session.execute(
            "INSERT INTO "
                + TABLE
                + " FROM INFILE "
                + new Literal.StringLiteral(file).text()
                + " FORMAT "
                + format.orElseGet(() -> DataFormat.ofFileName(file)).text())) {
      return result.inserted().orElseThrow();
    }
  }

  /** Leaves the table. */
  @Override
  public void close() {
    try (engine) {
      engine.dropTable(TableName.of("default", TABLE), true);
    }
  }
}
