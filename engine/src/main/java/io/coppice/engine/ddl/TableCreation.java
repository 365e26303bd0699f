package io.coppice.engine.ddl;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.FirstRows;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.Replication;
import io.coppice.engine.Storage;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.distributed.DistributedStorage;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.engine.view.MemoryStorage;
import io.coppice.engine.view.Routes;
import io.coppice.engine.view.TableVersion;
import io.coppice.engine.view.Tables;
import io.coppice.engine.view.ViewStorage;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.PartitionId;
import io.coppice.language.statement.Query;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.MergingKind;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * The CREATE statements of tables and views. One that comes with rows is staged: it is filled under
 * no name, and then takes its name in one change of the catalog. Thread-safe.
 */
public record TableCreation(TableRegistry registry, WaitingRows waiting) {
  private static final System.Logger LOG = System.getLogger(TableCreation.class.getName());

  private static final Pattern SHARD_FUNCTION =
      Pattern.compile("\\b(remote(Secure)?|cluster(AllReplicas)?)\\(");

  /** Creates a table or view; with IF NOT EXISTS it returns the one that exists. */
  ManagedStorage create(CreateTable create, Map<String, Literal> allowing) {
    if (create.source().orElse(null) instanceof CreateTable.Source.Like like && like.withRows()) {
      clone(create, like.table(), allowing);
      return registry.storage(create.name());
    }
    return createComplete(complete(create), allowing);
  }

  /** Creates a table, or a view whose query need not fit its tables as they are now. */
  public ManagedStorage createComplete(CreateTable complete, Map<String, Literal> allowing) {
    return waiting.changed(
        concerned(complete),
        () -> {
          sendSpool(complete);
          return registry.newTables().create(complete, allowing);
        });
  }

  private CreateTable complete(CreateTable create) {
    return create.view().isPresent() ? registry.views().complete(create) : create;
  }

  /** The name that a statement gives, and the source of its materialized view. */
  private static Predicate<TableName> concerned(CreateTable create) {
    TableName name = Tables.inDefault(create.name());
    Optional<TableName> source = ViewStorage.sourceOf(name, create);
    return table -> table.equals(name) || source.equals(Optional.of(table));
  }

  private Optional<ManagedStorage> replaced(CreateTable create) {
    return registry
        .findAnywhere(create.name())
        .filter(any -> create.orReplace() && !create.ifNotExists())
        .map(Tables::holder);
  }

  /**
   * Sends the spools that lead to a table whose place the new one takes. The files of a replaced
   * Distributed table would be deleted, so those must be sent.
   */
  private void sendSpool(CreateTable create) {
    TableName name = Tables.inDefault(create.name());
    Set<TableName> left = registry.formerlyNamed(name);
    if (replaced(create).isPresent()) {
      left.add(name);
    }
    if (!left.isEmpty()) {
      waiting.sendTo(left::contains);
    }
    if (replaced(create).orElse(null) instanceof DistributedStorage old) {
      old.requireSent("replace");
      if (old.queues().stream().anyMatch(queue -> queue.broken().files() > 0)) {
        throw EngineException.of(
            ErrorCode.DISTRIBUTED_BROKEN_BATCH_FILES,
            "can't replace %s while its spool has undeliverable files in broken/; repair and"
                + " resend them (see coppice spool list), or delete them with TRUNCATE",
            old.name().text());
      }
    }
  }

  /** Creates a table or view with rows; empty if it exists and IF NOT EXISTS allows that. */
  Optional<InsertResult> create(CreateTable create, Map<String, Literal> allowing, FirstRows rows)
      throws IOException {
    try (NameWatches.Watch names = registry.watchNames()) {
      try {
        return create(complete(create), allowing, rows, names);
      } catch (EngineException e) {
        // Work can only continue if the new table has got its name.
        throw names.changed(Tables.inDefault(create.name())) ? e : Cancellation.undone(e);
      }
    }
  }

  private Optional<InsertResult> create(
      CreateTable complete, Map<String, Literal> allowing, FirstRows rows, NameWatches.Watch names)
      throws IOException {
    Routes begun = registry.routes();
    Runnable check =
        () -> {
          requireSameReplaced(complete, rows.sources(), begun, names);
          requireSameSources(complete, rows.sources(), names);
        };
    waiting.flush(name -> registry.routes().reads(rows.sources(), name::equals));
    boolean readsReplaced =
        replaced(complete)
            .filter(old -> registry.routes().reads(rows.sources(), old.name()::equals))
            .isPresent();
    Optional<ManagedStorage> read =
        replaced(complete)
            .filter(
                old ->
                    readsReplaced
                        || (asksServers(rows) && !ChangeKeys.COPPICE_ALLOW_ROW_LOSS.in(allowing)));
    if (read.isEmpty()) {
      return staged(complete, allowing, rows, check, false);
    }
    // A row that came after the query has read the table would be in neither of the two.
    ManagedStorage old = read.get();
    if (readsReplaced
        && old instanceof ReplicatedStorage
        && Replication.of(complete)
        && old.sharesInserts()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "can't replace table %s with its own rows: it has other replicas, and each would add all rows again. Create a new table on all of them, fill it once with INSERT SELECT, then EXCHANGE TABLES",
          old.name().text());
    }
    waiting.sendTo(old.name()::equals);
    return waiting.during(
        old.name()::equals,
        () ->
            registry
                .running()
                .without(
                    old,
                    () -> {
                      // An insert into a local shard ends before the insert that feeds it shows its
                      // rows.
                      registry.newTables().context().publications().await(old.uuid());
                      return staged(complete, allowing, rows, check, readsReplaced);
                    }));
  }

  /**
   * Whether the rows may come from any table of this server, by way of its address or a cluster.
   */
  private boolean asksServers(FirstRows rows) {
    Predicate<Query.Body> asks = query -> SHARD_FUNCTION.matcher(query.text(0)).find();
    Routes routes = registry.routes();
    return rows.query().filter(asks).isPresent()
        || routes.reads(
            rows.sources(),
            name ->
                routes
                    .find(name)
                    .filter(
                        table ->
                            table.storage() instanceof DistributedStorage
                                || table
                                    .view()
                                    .map(ViewStorage.Links::query)
                                    .filter(asks)
                                    .isPresent())
                    .isPresent());
  }

  /**
   * Only the table that the query reads under the replaced name is closed to changes. No other may
   * be replaced in its stead, and no table that the query has read under another name.
   */
  private void requireSameReplaced(
      CreateTable create, Set<TableName> sources, Routes begun, NameWatches.Watch names) {
    TableName name = Tables.inDefault(create.name());
    if (!create.orReplace() || !names.changed(name)) {
      return;
    }
    Optional<UUID> now = replaced(create).map(Storage::uuid);
    Predicate<TableName> replaced =
        read ->
            read.equals(name)
                || (now.isPresent()
                    && begun.find(read).map(one -> one.storage().uuid()).equals(now));
    if (begun.reads(sources, replaced)) {
      throw changedMeanwhile(name, name);
    }
  }

  /** A view follows no table before it has its name, and has missed rows if its source was away. */
  private void requireSameSources(
      CreateTable create, Set<TableName> sources, NameWatches.Watch names) {
    TableName name = Tables.inDefault(create.name());
    Optional<TableName> first = ViewStorage.sourceOf(name, create);
    for (TableName read : first.isPresent() ? sources : Set.<TableName>of()) {
      if (names.changed(read)
          && (first.get().equals(read) || registry.findAnywhere(read).isEmpty())) {
        throw changedMeanwhile(name, read);
      }
    }
  }

  private static EngineException changedMeanwhile(TableName created, TableName changed) {
    return EngineException.of(
        ErrorCode.ABORTED,
        "can't create %s: table %s was renamed, replaced, detached or dropped while the query ran, so rows could be lost; run the statement again",
        created.text(),
        changed.text());
  }

  /**
   * @param readsReplaced whether the rows come from the table that is replaced
   */
  @SuppressWarnings("try") // discarding only has to happen
  private Optional<InsertResult> staged(
      CreateTable create,
      Map<String, Literal> allowing,
      FirstRows rows,
      Runnable check,
      boolean readsReplaced)
      throws IOException {
    Optional<List<TableEntry>> entries = registry.newTables().registered(create, allowing);
    if (entries.isEmpty()) {
      return Optional.empty();
    }
    List<ManagedStorage> made = new ArrayList<>();
    try (Closeable discarding = () -> discard(made)) {
      registry.newTables().stage(entries.get(), made);
      Optional<InsertResult> result =
          fill(create, made, rows, ChangeKeys.COPPICE_ALLOW_ROW_LOSS.in(allowing));
      Optional<ManagedStorage> old = replaced(create);
      if (old.isPresent()) {
        for (ManagedStorage table : made) {
          registry.handOver().replace(old.get(), table, readsReplaced);
        }
      } else if (create.view().isEmpty()
          && !rows.sources().isEmpty()
          && registry.findAnywhere(create.name()).isEmpty()) {
        registry.handOver().takeFreeName(made.get(0));
      }
      boolean named =
          waiting.changed(
              concerned(create),
              () -> {
                sendSpool(create);
                Cancellation.current().check();
                return registry.newTables().commit(create, made, check);
              });
      return result.filter(any -> named);
    }
  }

  /** Writes the first rows; empty if the new table is a replica that gets them from others. */
  private Optional<InsertResult> fill(
      CreateTable create, List<ManagedStorage> made, FirstRows rows, boolean allowsLoss)
      throws IOException {
    if (create.ifNotExists()
        && made.get(0) instanceof ReplicatedStorage replica
        && replica.othersHaveParts()) {
      requireNoOwnRows(create, rows.sources());
      LOG.log(
          System.Logger.Level.INFO,
          "{0} gets the rows of its other replicas; with IF NOT EXISTS, its query is not run",
          Tables.inDefault(create.name()).text());
      return Optional.empty();
    }
    openAndFeed(create, made, rows, allowsLoss);
    return Optional.of(rows.insert(registry.route(made.get(0))));
  }

  /** Each insert into the source of a view is either in its first rows or feeds it. */
  private void openAndFeed(
      CreateTable create, List<ManagedStorage> made, FirstRows rows, boolean allowsLoss)
      throws IOException {
    Routes before = registry.routes();
    Optional<TableVersion> source =
        ViewStorage.sourceOf(Tables.inDefault(create.name()), create)
            .flatMap(before::find)
            .map(before::storing)
            .filter(
                table -> table.present().isPresent() || table.storage() instanceof MemoryStorage);
    if (source.isEmpty() || allowsLoss) {
      rows.open();
      registry.newTables().feed(made);
      return;
    }
    waiting.during(
        source.get().name()::equals,
        () -> {
          registry
              .running()
              .between(
                  source.get().storage(),
                  registry.routes(),
                  () -> {
                    registry.newTables().feed(made);
                    return registry.routes();
                  },
                  rows::open);
          return Optional.empty();
        });
  }

  /** Whether other replicas have the rows of a table that only this server has is not known. */
  private void requireNoOwnRows(CreateTable create, Set<TableName> sources) {
    TableName name = Tables.inDefault(create.name());
    Set<TableName> read = ViewStorage.sourceOf(name, create).map(Set::of).orElse(sources);
    for (ManagedStorage table : registry.open()) {
      if ((table instanceof MergeTreeStorage || table instanceof MemoryStorage)
          && registry.routes().reads(read, table.name()::equals)
          && table.rowCount() > 0) {
        throw EngineException.of(
            ErrorCode.TABLE_ALREADY_EXISTS,
            "table %s already has rows on other replicas, and it is unknown whether they"
                + " include those of the non-replicated table %s; create it without rows, and add"
                + " the missing ones with INSERT SELECT",
            name.text(),
            table.name().text());
      }
    }
  }

  @SuppressWarnings("try") // the binding only has to be there
  private void discard(List<ManagedStorage> made) {
    try (Cancellation.Binding shielded = Cancellation.shield()) {
      registry.newTables().discard(made);
    }
  }

  /** CLONE AS: the new table gets hard links of the parts of another. */
  private void clone(CreateTable create, TableName from, Map<String, Literal> allowing) {
    if (create.attach()) {
      throw new EngineException(
          ErrorCode.NOT_IMPLEMENTED, "ATTACH cannot be combined with CLONE AS; use CREATE TABLE");
    }
    if (registry.find(create.name()).isPresent() && (create.ifNotExists() || !create.orReplace())) {
      registry.newTables().create(create, allowing); // refuses, unless it says IF NOT EXISTS
      return;
    }
    if (registry.storage(from).table().isEmpty()
        || create.engine().filter(own -> MergingKind.ofEngine(own.name()).isEmpty()).isPresent()) {
      throw EngineException.of(
          ErrorCode.SUPPORT_IS_DISABLED,
          "CLONE AS %s: both tables must be of the MergeTree family; use CREATE TABLE … AS"
              + " SELECT instead",
          from.text());
    }
    FirstRows parts =
        new FirstRows() {
          @Override
          public Set<TableName> sources() {
            return Set.of(Tables.inDefault(from));
          }

          @Override
          public InsertResult insert(InsertRoute route) throws IOException {
            ManagedStorage table = route.version().storage();
            Alter.Command attach = new Alter.ReplacePartition(new PartitionId.All(), from, false);
            table.alter(new Alter(table.name(), List.of(attach), Map.of()));
            return new InsertResult(table.rowCount(), List.of(), 0, 0, 0);
          }
        };
    try {
      create(create, allowing, parts);
    } catch (IOException e) {
      throw IoFailures.ofWrite("clone table " + from.text(), e);
    }
  }
}
