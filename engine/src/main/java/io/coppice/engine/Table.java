package io.coppice.engine;

import io.coppice.base.check.Check;
import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.engine.disks.TableDisks;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.producer.PositionHandOver;
import io.coppice.engine.producer.Producers;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.runtime.BatchCopy;
import io.coppice.engine.scan.TableScan;
import io.coppice.engine.storage.MoveInfo;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.table.OpenTableSource;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.PartName;
import io.coppice.parts.row.RecordShape;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.set.LoadReport;
import io.coppice.parts.set.Part;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.replicated.table.ReplicatedTable;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.ipc.ArrowReader;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * A MergeTree table of an {@link Engine}.
 *
 * <pre>{@code
 * InsertResult inserted = table.insert(batch);
 * try (BatchStream batches = table.scan().columns("id").where("id > 5").open(allocator)) {
 *   while (batches.next()) { … batches.batch() … }
 * }
 * }</pre>
 *
 * <p>Thread-safe. What was begun while the table was there ends as it would have: a scan goes on
 * over its snapshot when the table is dropped. What begins afterwards is refused by an error.
 */
public final class Table {
  private final AbstractMergeTreeStorage storage;

  @Internal
  public Table(AbstractMergeTreeStorage storage) {
    this.storage = storage;
  }

  @Internal
  public AbstractMergeTreeStorage storage() {
    return storage;
  }

  /** The table's name with its database. */
  public TableName name() {
    return storage.name();
  }

  /** Columns, keys and settings. */
  public TableDefinition definition() {
    return storage.state().definition();
  }

  /** The Arrow fields of the columns that an insert takes: all that are not computed. */
  public Schema schema() {
    return Appender.schemaOf(storage, List.of());
  }

  /** The statement that makes such a table; its text is that of {@code SHOW CREATE TABLE}. */
  public CreateTable create() {
    return storage.create();
  }

  /** The table's identity, which also names its directory. */
  public UUID uuid() {
    return storage.uuid();
  }

  /** The directory that holds the parts; to be looked at only. */
  public Disk directory() {
    TableDisks disks = storage.state().disks();
    return disks.spread() ? disks.directory() : disks.home();
  }

  /** The volumes and disks that hold the parts. */
  public StoragePolicy storagePolicy() {
    return storage.state().disks().policy();
  }

  /** The table's directory on each disk of its policy, as text for people. */
  public List<String> dataPaths() {
    return storage.state().disks().members().stream()
        .map(one -> one.directory().describe(""))
        .toList();
  }

  /** The name of the disk that holds a part. */
  public String diskOf(Part part) {
    return storage.state().disks().of(part).disk().name();
  }

  /** The name of the disk that holds a path of {@link #directory}, such as a detached part. */
  public String diskOf(String path) {
    return storage.state().disks().holding(path).disk().name();
  }

  /** What was found when the table was opened: broken parts and leftovers among it. */
  public LoadReport loadReport() {
    return storage.state().partSet().loadReport();
  }

  /**
   * The replica that this table is; empty unless it is replicated, in an engine that replicates.
   */
  public Optional<ReplicatedTable> replica() {
    return ReplicatedStorage.from(storage).map(ReplicatedStorage::protocol);
  }

  /** Whether an unfinished SYSTEM RESTORE REPLICA has taken rows out, so that reads are refused. */
  public boolean restoring() {
    return storage.state().hooks().restoring();
  }

  // Inserting

  /** Opens an appender for rows of Java values with the columns of {@link #schema}. */
  public Appender appender() {
    return appender(AppenderSettings.DEFAULT);
  }

  /** Opens an appender, which the caller closes. */
  public Appender appender(AppenderSettings settings) {
    return Appender.open(storage, settings, storage.state().resources());
  }

  /** Opens an appender for the columns that a record has. The others get their defaults. */
  public Appender appender(Class<? extends Record> record) {
    return appender(record, AppenderSettings.DEFAULT);
  }

  /** As {@link #appender(Class)}, with settings that name no columns. */
  public Appender appender(Class<? extends Record> record, AppenderSettings settings) {
    Check.argument(
        settings.columns().isEmpty(),
        "both the record class and the appender's settings name the columns; give them"
            + " in one place");
    List<String> names = storage.columns().stream().map(ColumnDefinition::name).toList();
    int[] columns = RecordShape.of(record).positionsIn(names);
    return appender(
        settings.withColumns(IntStream.of(columns).mapToObj(names::get).toArray(String[]::new)));
  }

  /** Inserts the rows of a batch, which is borrowed for the call. */
  public InsertResult insert(VectorSchemaRoot batch) throws IOException {
    try (TableInsert insert = insert()) {
      insert.add(batch);
      return insert.finish();
    }
  }

  /** Inserts all that a reader gives; the reader stays the caller's to close. */
  public InsertResult insert(ArrowReader reader) throws IOException {
    try (TableInsert insert = insert()) {
      while (reader.loadNextBatch()) {
        insert.add(reader.getVectorSchemaRoot(), reader);
      }
      return insert.finish();
    }
  }

  /** Begins an insert of any number of batches, which the caller closes. */
  public TableInsert insert() {
    return insert(InsertSettings.DEFAULT);
  }

  /**
   * Begins an insert of any number of batches, which the caller closes. It waits first when the
   * table has many parts.
   *
   * @throws EngineException TOO_MANY_PARTS when it has too many; NOT_IMPLEMENTED when it feeds a
   *     materialized view that cannot run here, and the settings do not say to leave that without
   *     rows
   */
  public TableInsert insert(InsertSettings settings) {
    return storage.insert(settings.forProgram(definition()));
  }

  /** As {@link Storage#insert(InsertSettings, ProducerSequence)}. */
  public StorageInsert insert(InsertSettings settings, ProducerSequence sequence) {
    return storage.insert(settings.forProgram(definition()), sequence);
  }

  /** Fences all earlier writers of a producer with a new epoch, and tells where to resume. */
  public ProducerMark openProducer(String producer) throws IOException {
    return storage.openProducer(producer);
  }

  /** The positions of the producers that insert into this table, in the order of their names. */
  public List<ProducerMark> producers() {
    return storage.producers();
  }

  /** Forgets a producer, so that its numbers can begin anew. Returns false if there is none. */
  public boolean dropProducer(String producer) throws IOException {
    return storage.dropProducer(producer);
  }

  /** As {@link Storage#setProducer}. */
  public void setProducer(String producer, long nextSequence) throws IOException {
    storage.setProducer(producer, nextSequence);
  }

  /**
   * The producers whose position in this table is unknown, also those that reach it through views.
   * It does not ask ZooKeeper.
   */
  public List<String> unknownProducers() {
    return Producers.unknown(storage);
  }

  /**
   * Takes the positions of a table whose rows this one has got.
   *
   * @throws EngineException BAD_ARGUMENTS if a producer has written to both tables
   */
  public void copyProducers(Table from) throws IOException {
    PositionHandOver.copy(storage, from.storage.positions().all(), from.storage.sourceId());
  }

  /** As {@link #copyProducers(Table)}, from the replicated table at a path in ZooKeeper. */
  public void copyProducers(String zooKeeperPath) throws IOException {
    PositionHandOver.copy(storage, zooKeeperPath);
  }

  /** Begins an insert of parts that other processes build, which the caller closes. */
  public PartImport importParts(InsertSettings settings) {
    return new PartImport(storage, settings);
  }

  /**
   * Inserts the rows of a batch, which is borrowed for the call, together with those of other such
   * inserts: many small ones make few parts.
   *
   * @return done when the rows are durable, or failed by what is wrong with them; it tells the
   *     insert's own rows, and parts and bytes of all that were written together
   */
  public CompletableFuture<InsertResult> insertAsync(VectorSchemaRoot batch) {
    return insertAsync(batch, InsertSettings.DEFAULT, AsyncInsertSettings.DEFAULT);
  }

  /** As {@link #insertAsync(VectorSchemaRoot)}, with settings; those that differ go apart. */
  public CompletableFuture<InsertResult> insertAsync(
      VectorSchemaRoot batch, InsertSettings settings, AsyncInsertSettings when) {
    storage.inserts().admit(settings);
    EngineResources resources = storage.state().resources();
    List<String> columns =
        batch.getSchema().getFields().stream().map(field -> field.getName()).toList();
    VectorSchemaRoot copy = BatchCopy.of(batch, resources.allocator());
    return resources
        .asyncInserts()
        .add(
            this,
            new AsyncInserts.Origin(columns, "", "Arrow"),
            List.of(copy),
            BatchCopy.sizeBytes(copy),
            Optional.empty(),
            settings.forProgram(definition()),
            when);
  }

  // Reading

  /**
   * A scan of the rows that are there when it is opened. Its stream holds the parts it reads until
   * it is closed, whatever becomes of the table.
   */
  public Scan scan() {
    return storage.reader().scan(part -> true);
  }

  /**
   * A scan that is planned into splits, for a query engine. Splits are read independently, on any
   * thread or in another process. It can read FINAL.
   */
  public TableScan newScan() {
    return TableScan.of(name(), new OpenTableSource(storage.state()));
  }

  /**
   * A scan with {@code select_sequential_consistency}: it sees all inserts that have had their
   * quorum before this call, and none that still waits for it. Of a table that is not replicated,
   * all.
   *
   * @throws EngineException REPLICA_IS_NOT_IN_QUORUM when this replica lacks some;
   *     TABLE_IS_READ_ONLY
   */
  public Scan scanConsistent() {
    return storage.reader().scan(confirmedParts());
  }

  /** Checks this replica as {@link #scanConsistent} does, and tells which parts that reads. */
  @Internal
  public Predicate<PartName> confirmedParts() {
    if (replica().isPresent()) {
      storage.context().ddl().gate().await(List.of(name()));
      storage.state().publisher().awaitAnnounced();
    }
    return replica().map(ReplicatedTable::confirmed).orElse(part -> true);
  }

  /** The active parts in the order of their names. */
  public List<PartInfo> parts() {
    return storage.reader().parts();
  }

  /**
   * The parts that are active at this moment, each row in one of them: the states of {@link
   * #allParts} change while they are looked at. They are not held. A scan of one sees its pending
   * ALTERs and lightweight UPDATEs. Patch parts are listed too, and hold no rows of the table.
   */
  public List<Part> activeParts() {
    return storage.reader().activeParts();
  }

  /**
   * All parts of this moment, in the order of their names, those too that wait to be deleted. They
   * are not held: their files may go at any time.
   */
  public List<Part> allParts() {
    return storage.reader().allParts();
  }

  /** Rows in all parts that readers see. */
  public long rowCount() {
    storage.state().publisher().awaitAnnounced();
    return storage.reader().shownRowCount();
  }

  // Merges and mutations

  /**
   * Merges parts as OPTIMIZE TABLE says, in the calling thread.
   *
   * @return why nothing was merged, or not in all partitions; empty if all was done
   * @throws EngineException ABORTED when merges are stopped, or the parts were dropped meanwhile;
   *     UNFINISHED when a part cannot become as the table's definition is now
   */
  public Optional<String> optimize(OptimizeOptions options) throws IOException {
    return storage.optimize(options, Map.of());
  }

  /**
   * Ends merges and mutations and begins no more, or allows them again: SYSTEM STOP and START
   * MERGES.
   */
  public void stopMerges(boolean stop) {
    storage.stopMerges(stop);
  }

  /** The same for merges that are done only for a TTL. */
  public void stopTtlMerges(boolean stop) {
    storage.merges().stopTtl(stop);
  }

  /**
   * Ends moves between disks and begins no more, or allows them again: SYSTEM STOP and START MOVES.
   */
  public void stopMoves(boolean stop) {
    storage.moves().stop(stop);
  }

  /** The parts that are on their way to another disk. */
  public List<MoveInfo> moves() {
    return storage.moves().now();
  }

  /** The merges that are going on, and the parts that are being mutated. */
  public List<MergeInfo> merges() {
    return storage.runningMerges();
  }

  /** The number and size of the active parts. It is cheap while they do not change. */
  public PartTotals totals() {
    return storage.reader().totals();
  }

  /** A sentence about the merges that are running, or about why none is. */
  public String explainMerges() {
    return storage.explainMerges();
  }

  /** The mutations that there are, those too that were done not long ago. */
  public List<MutationInfo> mutations() {
    return storage.mutations();
  }

  /**
   * Ends a mutation for good: parts that have not gone through it yet will not.
   *
   * @return false if it cannot be ended, for the table's definition has changed with it
   */
  public boolean killMutation(MutationInfo mutation) throws IOException {
    storage.state().refuseIfOpenedReadOnly("kill a mutation of");
    return storage.killMutation(mutation);
  }
}
