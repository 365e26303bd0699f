package io.coppice.server;

import io.coppice.base.check.Internal;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.PartImport;
import io.coppice.engine.ProducerSequence;
import io.coppice.engine.Replication;
import io.coppice.engine.ReplicationConfig;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.InsertKeys;
import io.coppice.language.setting.ReplicaKeys;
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
import io.coppice.replicated.insert.LoadIds;
import io.coppice.replicated.insert.ReplicatedInsert;
import io.coppice.replicated.queue.Activity;
import io.coppice.replicated.replica.CatalogMark;
import io.coppice.replicated.replica.Peer;
import io.coppice.replicated.replica.ReplicaSettings;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.replica.Znodes;
import io.coppice.replicated.table.ReplicatedTable;
import io.coppice.replicated.znode.ReplicaAddress;
import io.coppice.replicated.znode.ReplicaMark;
import io.coppice.replicated.znode.TableSchema;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Pattern;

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
  private static final String TABLE = Peer.LOADER_TABLE;

  private static final String COMPATIBILITY = "compatibility";

  private static final String TOKEN = InsertKeys.INSERT_DEDUPLICATION_TOKEN.name();

  /** Settings that only decide whether a load comes to its end. */
  private static final Pattern LIMITS =
      Pattern.compile(".*timeout.*|max_(execution_time|memory_usage|partitions_per_insert_block)");

  /** For a session to time out, and then for queues that back off for a minute. */
  private static final int PATIENCE_SECONDS = 180;

  private final Engine engine;
  private final Session session;
  private final Replication.Place place;
  private final Path scratch;
  private final int copies;
  private final boolean withoutViews;

  /** The settings that may decide which rows a block has. */
  private final SortedMap<String, String> shaping;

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
      throw EngineException.of(
          ErrorCode.NO_REPLICA_HAS_PART,
          "can't fetch part %s: this process is a bulk loader, which only sends parts;"
              + " fetch it on a replica of the table",
          part);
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
          "the load has a quorum of %d, expected 1 or more, because the loader itself"
              + " keeps no copy of the parts",
          target.copies());
    }
    engine =
        Engine.open(
            EngineConfig.at(scratch.resolve("data"))
                .withDurability(Durability.FAST)
                .withBackgroundThreads(0)
                .withReplication(
                    replication
                        .withCompatibility(
                            target
                                .settings()
                                .getOrDefault(COMPATIBILITY, replication.compatibility()))
                        .withTransport(new OneWay(replication.network().transport()))));
    session = new Session(engine);
    this.scratch = scratch;
    copies = target.copies();
    shaping = new TreeMap<>(target.settings());
    shaping.keySet().removeIf(LIMITS.asMatchPredicate());
    shaping.remove(COMPATIBILITY);
    withoutViews = InsertKeys.MATERIALIZED_VIEWS_IGNORE_ERRORS.inTexts(shaping);
    shaping.remove(InsertKeys.MATERIALIZED_VIEWS_IGNORE_ERRORS.name());
    try {
      place = engine.requireReplication("load").place(target.path());
      session.execute(settings(target)).close();
      ReplicatedTable replica =
          engine
              .createTable(definition(target, replication.network().transport().scheme()))
              .replica()
              .orElseThrow();
      replica.stop(Activity.FETCHES, true);
      replica.stop(Activity.CLEANUP, true);
      ids().tidy();
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  private static SetSettings settings(Target target) {
    Map<String, Literal> all = new LinkedHashMap<>();
    // Rows are folded by merges: 18.16 does not tell by which columns.
    all.put(InsertKeys.OPTIMIZE_ON_INSERT.name(), Literal.IntegerLiteral.of(0));
    all.put(InsertKeys.INSERT_QUORUM.name(), Literal.IntegerLiteral.of(target.copies() + 1L));
    target
        .settings()
        .forEach(
            (name, value) -> {
              if (name.equals(COMPATIBILITY)) {
                return;
              }
              if (name.equals(TOKEN)
                  || all.putIfAbsent(name, Session.settingValue(name, value)) != null) {
                throw EngineException.of(
                    ErrorCode.BAD_ARGUMENTS, "the loader sets %s itself; leave it out", name);
              }
            });
    return new SetSettings(all);
  }

  /** Asks until nothing is in the way any more. */
  private void awaitCleared(ErrorCode code, String otherwise, Supplier<Optional<String>> obstacle) {
    int seconds = 0;
    for (Optional<String> found = obstacle.get(); found.isPresent(); found = obstacle.get()) {
      if (seconds == 0) {
        System.getLogger(BulkLoad.class.getName())
            .log(Level.WARNING, "waiting up to {0} s: {1}", PATIENCE_SECONDS, found.get());
      }
      if (seconds++ == PATIENCE_SECONDS) {
        throw EngineException.of(code, "%s; %s", found.get(), otherwise);
      }
      Cancellation.current().check();
      engine.config().time().pause(Duration.ofSeconds(1));
    }
  }

  private static boolean loader(String host) {
    return !host.isEmpty() && ReplicaAddress.parse(host).table().equals(TABLE);
  }

  private void requireServers(Coordinator zookeeper, Target target, String scheme) {
    List<Peer> servers =
        Peer.all(zookeeper, place.paths()).stream()
            .filter(peer -> peer.serving() && !loader(peer.host()))
            .toList();
    if (servers.size() < target.copies()) {
      throw EngineException.of(
          ErrorCode.TOO_FEW_LIVE_REPLICAS,
          "%d replicas of %s must have each part, but only %d are active; start more, or"
              + " lower the quorum",
          target.copies(),
          target.path(),
          servers.size());
    }
    for (Peer server : servers) {
      String spoken = ReplicaAddress.parse(server.host()).scheme();
      if (!spoken.equals(scheme)) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "replica %s fetches parts by %s, but the loader would serve them by %s;"
                + " configure the loader's interserver port like that of the servers",
            server.name(),
            spoken,
            scheme);
      }
    }
  }

  private void requireNoViews() {
    Coordinator zookeeper = place.ensemble().session();
    for (Peer peer : withoutViews ? List.<Peer>of() : Peer.all(zookeeper, place.paths())) {
      if (peer.mark().isPresent()
          && CatalogMark.feedsViews(Znodes.text(zookeeper.get(peer.paths().mark())))) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "can't load into the table at %s: a materialized view on replica %s would not"
                + " get the rows; INSERT them on a replica, detach the view, or load with %s = 1,"
                + " with which the view misses the rows",
            place.paths().root(),
            peer.name(),
            InsertKeys.MATERIALIZED_VIEWS_IGNORE_ERRORS);
      }
    }
  }

  /** The replicas that do not say whether their table feeds materialized views. */
  @Internal
  public List<String> replicasWithUnknownViews() {
    return Peer.all(place.ensemble().session(), place.paths()).stream()
        .filter(
            peer ->
                !withoutViews
                    && !peer.loader()
                    && peer.mark().filter(ReplicaMark::identities).isEmpty())
        .map(Peer::name)
        .toList();
  }

  private CreateTable definition(Target target, String scheme) {
    Replication replication = engine.requireReplication("load");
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
    if (zookeeper.get(place.paths().shared().root()).isPresent()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "can't load into the table at %s: it has %s, so its replicas fetch no parts; INSERT the rows on a replica",
          target.path(),
          ReplicaKeys.SHARED_STORAGE);
    }
    TablePaths.OfReplica own = place.paths().replica(target.replica());
    if (zookeeper.get(own.host()).filter(host -> loader(host.text())).isPresent()) {
      // One that was killed counts as active until its session has timed out.
      awaitCleared(
          ErrorCode.REPLICA_ALREADY_EXISTS,
          "wait until that loader has ended, or give this loader another replica name",
          () ->
              zookeeper
                  .get(own.active())
                  .map(
                      node ->
                          "an earlier loader with the same replica name is still active, and holds the"
                              + " znode "
                              + own.active()));
      replication.dropReplica(target.path(), target.replica());
    }
    requireServers(zookeeper, target, scheme);
    requireNoViews();
    CreateTable given = target.definition().orElseGet(schema::definition);
    Definition kind =
        given
            .engine()
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.BAD_ARGUMENTS,
                        "the table definition of the load has no ENGINE clause; add the engine of the"
                            + " replicated table"));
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
   * Loads a file, and returns when the replicas have its parts. Those are left out that a load of
   * the same bytes has brought within a week, unless their partition is empty now.
   *
   * @param file which may be a pipe
   * @param format unless the name tells it
   * @param reload whether such parts come again that are not in the table any more
   * @throws EngineException as an INSERT with a quorum does; NO_SUCH_DATA_PART for such a part
   *     without {@code reload}
   */
  public InsertResult add(Path file, Optional<DataFormat> format, boolean reload)
      throws IOException {
    DataFormat read = format.orElseGet(() -> DataFormat.ofFileName(file.toString()));
    if (Files.isRegularFile(file)) {
      return insert(file, read, reload);
    }
    Path copy = Files.createTempFile(scratch, "input", "-" + file.getFileName());
    try (InputStream in = Files.newInputStream(file)) {
      try (OutputStream out = Files.newOutputStream(copy)) {
        pour(in, out);
      }
      return insert(copy, read, reload);
    } finally {
      Files.delete(copy);
    }
  }

  /**
   * Begins a load of parts that other processes build. The caller ends it with {@link #commit} and
   * closes it. Of the target's settings only {@code compatibility} applies.
   */
  public PartImport importParts(Duration quorumTimeout) {
    ReplicatedInsert quorum = ReplicatedInsert.DEFAULT.withQuorum(copies + 1, quorumTimeout);
    return engine.table(TABLE).importParts(InsertSettings.DEFAULT.withReplicated(quorum));
  }

  /**
   * Loads the parts of {@link #importParts}, and returns when the replicas have them.
   *
   * @param id names the load: those parts are left out that it has brought within a week
   * @throws EngineException as an INSERT with a quorum does; BAD_ARGUMENTS if that load had other
   *     parts, so that nobody can tell which rows are missing
   */
  public InsertResult commit(PartImport parts, Optional<String> id) throws IOException {
    requireNoViews();
    if (id.isEmpty()) {
      return parts.commit();
    }
    String load = digest(id.get()) + "-";
    String token = load + digest(parts.contents().toString());
    Coordinator zookeeper = place.ensemble().session();
    String loads = place.paths().of(TablePaths.LOADS);
    for (String other : zookeeper.children(loads)) {
      if (other.startsWith(load) && !other.equals(token)) {
        settle(other, false);
        if (!zookeeper.children(loads + "/" + other).isEmpty()) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS,
              "nothing was loaded: an earlier load with the id '%s' has stored different"
                  + " parts; to replace the earlier load, drop its partitions first. To add these"
                  + " rows as well, choose another id",
              id.get());
        }
      }
    }
    settle(token, false);
    return parts.commit(token);
  }

  /**
   * Loads the parts of {@link #importParts} as the item with a producer's sequence number, unless
   * the table has that. A loader keeps nothing, so the mark moves only when the replicas have the
   * parts. Until then they are known as those of a load with an id.
   */
  public void commit(PartImport parts, ProducerSequence sequence) throws IOException {
    String id = sequence.producer() + " " + sequence.first();
    if (!parts.has(sequence)) {
      commit(parts, Optional.of(id));
      try (PartImport none = engine.table(TABLE).importParts(InsertSettings.DEFAULT)) {
        none.commit(sequence);
      }
    }
    Coordinator zookeeper = place.ensemble().session();
    String loads = place.paths().of(TablePaths.LOADS);
    List<String> own =
        zookeeper.children(loads).stream()
            .filter(token -> token.startsWith(digest(id) + "-"))
            .map(token -> loads + "/" + token)
            .toList();
    Znodes.each(zookeeper, Znodes.deletion(zookeeper, own));
  }

  private void settle(String token, boolean reload) {
    awaitCleared(
        ErrorCode.UNKNOWN_STATUS_OF_INSERT,
        "repeat the load when system.replication_queue is empty on all replicas of the table",
        () -> ids().settle(token, reload));
  }

  private static String digest(String text) {
    return HexFormat.of().formatHex(sha256().digest(text.getBytes(StandardCharsets.UTF_8)), 0, 16);
  }

  private static MessageDigest sha256() {
    try {
      return MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JVM has it", e);
    }
  }

  private LoadIds ids() {
    return new LoadIds(place.ensemble().session(), place.paths(), peer -> !loader(peer.host()));
  }

  private InsertResult insert(Path file, DataFormat format, boolean reload) throws IOException {
    requireNoViews();
    String token = token(file, format);
    if (InsertKeys.INSERT_DEDUPLICATE.inTexts(shaping)) {
      settle(token, reload);
    }
    session.execute(new SetSettings(Map.of(TOKEN, new Literal.StringLiteral(token)))).close();
    try (QueryResult result =
        session.execute(
            "INSERT INTO %s FROM INFILE %s FORMAT %s"
                .formatted(
                    TABLE, new Literal.StringLiteral(file.toString()).text(), format.text()))) {
      return result.inserted().orElseThrow();
    }
  }

  /**
   * Blocks are known by their numbers in a file, so its name among the ids is made of all that
   * decides which rows a block has. The parts' own bytes would not do: a default may be now().
   */
  private String token(Path file, DataFormat format) throws IOException {
    MessageDigest digest = sha256();
    List<String> columns =
        engine.table(TABLE).definition().columns().stream()
            .map(column -> column.name() + " " + column.type().text())
            .toList();
    digest.update(
        List.of(format.text(), columns, shaping).toString().getBytes(StandardCharsets.UTF_8));
    try (InputStream in = Files.newInputStream(file)) {
      pour(in, new DigestOutputStream(OutputStream.nullOutputStream(), digest));
    }
    return HexFormat.of().formatHex(digest.digest(), 0, 16);
  }

  private static void pour(InputStream in, OutputStream out) throws IOException {
    byte[] buffer = new byte[1 << 16];
    for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
      Cancellation.current().check();
      out.write(buffer, 0, count);
    }
  }

  /** Leaves the table. */
  @Override
  public void close() {
    try (engine) {
      engine.dropTable(TableName.of("default", TABLE), true);
    }
  }

  /** Tells a listener what reading a file detected, skipped or filled with defaults. */
  public void onNote(Consumer<String> listener) {
    session.onNote(listener);
  }
}
