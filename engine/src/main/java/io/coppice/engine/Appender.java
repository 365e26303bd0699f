package io.coppice.engine;

import io.coppice.base.bytes.Heap;
import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.thread.Lasting;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.producer.ProducerInsert;
import io.coppice.engine.producer.ProducerTree;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.view.ManagedStorage;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.parts.row.RecordShape;
import io.coppice.parts.row.RowBuffer;
import io.coppice.parts.row.RowWriter;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * Inserts single rows of Java values. They are gathered into batches, which a thread of the
 * appender writes in their order while the next batch fills.
 *
 * <pre>{@code
 * try (Appender flights = table.appender()) {
 *   flights.append("SFO", 75);
 *   flights.appendRecord(new Flight("JFK", 3));
 *   flights.committed().thenRun(() -> acknowledge());
 * }
 * }</pre>
 *
 * <p>A row with a value that its column cannot hold is refused at once, and the appender goes on. A
 * batch that cannot be inserted ends the appender: no later row is written, and every later call
 * throws. Equal batches are never deduplicated, but rows can have {@link
 * AppenderSettings#withSequence sequence numbers}, or be {@link AppenderSettings#withUpserts
 * upserts}.
 *
 * <p>Thread-safe. At most two batches are on the heap; appending waits while both are full. The
 * owner closes it, or else the engine does when it is closed.
 */
public final class Appender implements AutoCloseable {
  private static final System.Logger LOG = System.getLogger(Appender.class.getName());

  /** Stands for any longer delay, so that sums of nanoseconds do not overflow. */
  private static final Duration LONGEST_DELAY = Duration.ofDays(36_500);

  /** The size of a batch is summed up at least once in so many rows. */
  private static final int MAX_UNMEASURED_ROWS = 16;

  /** A batch takes at most one such share of the budget. There are two, which grow by doubling. */
  private static final int HEAP_SHARES = 8;

  private final Storage table;
  private final AppenderSettings settings;
  private final EngineResources resources;
  private final TimeSource time;
  private final Schema schema;
  private final List<String> names;
  private final Map<Class<?>, int[]> components = new ConcurrentHashMap<>();
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition changed = lock.newCondition();

  private RowBuffer filling;

  /** The other buffer; null while it is being written. */
  private RowBuffer spare;

  private CompletableFuture<Void> fillingDone = new CompletableFuture<>();
  private CompletableFuture<Void> writingDone = CompletableFuture.completedFuture(null);
  private int measureAtRows;
  private long batchBytes;
  private long dueNanos;
  private long appendedRows;
  private long committedRows;
  private boolean full;
  private boolean closed;
  private boolean stopped;
  private Throwable failure;

  /** The numbers of the next batch. Confined to the writer's thread. */
  private Optional<ProducerSequence> sequence;

  /** Takes the batches in place of the table. */
  private final Optional<Staging> transaction;

  /** Runs the insert of a batch in a transaction, and returns it when it has ended. */
  interface Staging {
    StorageInsert insert(Function<InsertRoute, StorageInsert> beginning, VectorSchemaRoot batch)
        throws IOException;

    void upsert(InsertSettings settings, VectorSchemaRoot batch) throws IOException;
  }

  private Appender(
      Storage table,
      AppenderSettings settings,
      EngineResources resources,
      Optional<Staging> transaction) {
    if (settings.upserts()) {
      AppendedUpserts.requireSupported((ManagedStorage) table);
    }
    this.transaction = transaction;
    this.table = table;
    this.settings = settings;
    this.resources = resources;
    sequence = settings.sequence();
    time = resources.config().time();
    schema = schemaOf(table, settings.columns());
    names = schema.getFields().stream().map(Field::getName).toList();
    filling = new RowBuffer(schema, settings.insert()::zoneOf);
    spare = new RowBuffer(schema, settings.insert()::zoneOf);
  }

  @Internal
  public static Appender open(Storage table, AppenderSettings settings, EngineResources resources) {
    Appender appender = new Appender(table, settings, resources, Optional.empty());
    if (table instanceof AbstractMergeTreeStorage mergeTree) {
      mergeTree.inserts().admit(settings.insert());
    }
    if (settings.sequence().isPresent()) {
      ProducerTree.of(appender.table().route()).requireSupported();
    }
    resources.appenders().add(appender);
    return appender.start();
  }

  static Appender open(
      Storage table, AppenderSettings settings, EngineResources resources, Staging transaction) {
    return new Appender(table, settings, resources, Optional.of(transaction)).start();
  }

  private Appender start() {
    Thread writer = new Thread(this::writeBatches, "coppice-appender");
    writer.setDaemon(true);
    writer.start();
    return this;
  }

  /** The fields of these columns, or of all that an INSERT without a list takes. */
  static Schema schemaOf(Storage table, List<String> columns) {
    if (Set.copyOf(columns).size() < columns.size()) {
      throw EngineException.of(
          ErrorCode.DUPLICATE_COLUMN,
          "the appender's columns %s name a column twice; list each column once",
          columns);
    }
    Stream<ColumnDefinition> chosen =
        columns.isEmpty()
            ? table.columns().stream().filter(c -> c.defaultKind() == DefaultKind.DEFAULT)
            : columns.stream().map(name -> insertable(table, name));
    return new Schema(chosen.map(c -> ArrowMapping.field(c.name(), c.type())).toList());
  }

  private static ColumnDefinition insertable(Storage table, String name) {
    ColumnDefinition column =
        table
            .definition()
            .column(name)
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.NO_SUCH_COLUMN_IN_TABLE,
                        "table %s has no column %s",
                        table.name().text(),
                        name));
    if (column.defaultKind() == DefaultKind.MATERIALIZED
        || column.defaultKind() == DefaultKind.ALIAS) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_COLUMN,
          "column %s is %s: it is computed and cannot be inserted; leave it out of the"
              + " appender's columns",
          name,
          column.defaultKind());
    }
    return column;
  }

  /** The columns of a row, in their order. */
  public Schema schema() {
    return schema;
  }

  /** Appends a row that has a value for each column. */
  public void append(Object... values) {
    appendRow(
        row -> {
          for (Object value : values) {
            row.add(value);
          }
        });
  }

  /** Appends a record that has a component for each column, {@link RecordShape found by name}. */
  public void appendRecord(Record record) {
    RecordShape shape = RecordShape.of(record.getClass());
    int[] order = components.get(record.getClass());
    int[] byColumn = order != null ? order : componentsByColumn(record.getClass());
    appendRow(
        row -> {
          for (int component : byColumn) {
            row.add(shape.component(record, component));
          }
        });
  }

  private int[] componentsByColumn(Class<?> record) {
    int[] columns = RecordShape.of(record).positionsIn(names);
    if (columns.length != names.size()) {
      throw EngineException.of(
          ErrorCode.INCORRECT_NUMBER_OF_COLUMNS,
          "the record %s has %d components, but the appender has the columns %s; open the"
              + " appender with the record's class, so that the other columns get their defaults",
          record.getSimpleName(),
          columns.length,
          names);
    }
    int[] byColumn = new int[columns.length];
    for (int component = 0; component < columns.length; component++) {
      byColumn[columns[component]] = component;
    }
    components.put(record, byColumn);
    return byColumn;
  }

  /**
   * Appends a row without boxing its numbers: {@code appendRow(row -> row.add(id).add(name))}.
   *
   * @param values called once, while other threads wait; it must not use this appender
   */
  public void appendRow(Consumer<RowWriter> values) {
    lock.lock();
    try {
      if (full || closed || failure != null) {
        awaitRoom();
      }
      RowBuffer buffer = filling;
      buffer.discardRow();
      values.accept(buffer);
      buffer.endRow();
      appendedRows++;
      if (buffer.rowCount() >= measureAtRows) {
        measure();
      }
    } finally {
      lock.unlock();
    }
  }

  private void awaitRoom() {
    await(() -> !full || closed || failure != null);
    requireWorking();
    if (closed) {
      throw new IllegalStateException("the appender is closed");
    }
  }

  private void measure() {
    int rows = filling.rowCount();
    long bytes = filling.sizeBytes();
    if (rows == 1) {
      batchBytes = Math.min(settings.batchBytes(), Heap.limitBytes() / HEAP_SHARES);
    }
    long rowsToGo = (batchBytes - bytes) / (bytes / rows + 1);
    long step = Math.max(1, Math.min(MAX_UNMEASURED_ROWS, rowsToGo / 2));
    measureAtRows = (int) Math.min(settings.batchRows(), rows + step);
    full = rows >= settings.batchRows() || bytes >= batchBytes;
    if (rows == 1) {
      Duration delay = Collections.min(List.of(settings.delay(), LONGEST_DELAY));
      dueNanos = time.monotonicNanos() + delay.toNanos();
    }
    if (rows == 1 || full) {
      changed.signalAll();
    }
  }

  /**
   * Completes when all rows appended so far are committed, or fails with the reason why they are
   * not. Committed rows are visible, and with {@link Durability#DURABLE} they survive a power cut.
   * Asking does not write a batch earlier. Dependent actions run on another thread than the writer.
   */
  public CompletableFuture<Void> committed() {
    lock.lock();
    try {
      if (failure != null) {
        return CompletableFuture.failedFuture(failed());
      }
      return committedRows == appendedRows
          ? CompletableFuture.completedFuture(null)
          : (filling.rowCount() > 0 ? fillingDone : writingDone).copy();
    } finally {
      lock.unlock();
    }
  }

  /** How many rows are committed. They are the first ones that were appended. */
  public long committedRows() {
    lock.lock();
    try {
      return committedRows;
    } finally {
      lock.unlock();
    }
  }

  /** Writes the rows appended so far, and returns when they are {@link #committed}. */
  public void flush() {
    lock.lock();
    try {
      awaitAppended();
      requireWorking();
    } finally {
      lock.unlock();
    }
  }

  @Internal
  public ManagedStorage table() {
    return (ManagedStorage) table;
  }

  boolean upserts() {
    return settings.upserts();
  }

  /**
   * As {@link #flush}, before a statement changes a table. Only the owner learns of a failure.
   *
   * @param hasTurn whether the statement has the turn of any table
   */
  @Internal
  public void flushForStatement(BooleanSupplier hasTurn) {
    if (upserts() && hasTurn.getAsBoolean()) {
      return; // its commit may wait for this statement, whose first attempt has flushed it
    }
    lock.lock();
    try {
      awaitAppended();
    } finally {
      lock.unlock();
    }
  }

  private void awaitAppended() {
    long wanted = appendedRows;
    dueNanos = time.monotonicNanos();
    changed.signalAll();
    await(() -> committedRows >= wanted || failure != null);
  }

  /** Commits the remaining rows. Throws if any appended row was not committed. */
  @Override
  public void close() {
    lock.lock();
    try {
      closed = true;
      changed.signalAll();
      awaitStopped();
      requireWorking();
    } finally {
      lock.unlock();
    }
  }

  void awaitStopped() {
    lock.lock();
    try {
      while (!stopped) {
        changed.awaitUninterruptibly();
      }
    } finally {
      lock.unlock();
    }
  }

  /** Closes it without waiting. Its transaction has ended, and refuses the remaining rows. */
  void abandon() {
    lock.lock();
    try {
      closed = true;
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }

  private void await(BooleanSupplier condition) {
    try {
      while (!condition.getAsBoolean()) {
        changed.await();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new EngineException(
          ErrorCode.QUERY_WAS_CANCELLED,
          "interrupted while waiting for the appender; rows appended earlier are still written",
          e);
    }
  }

  private void requireWorking() {
    if (failure != null) {
      throw failed();
    }
  }

  private EngineException failed() {
    return new EngineException(
        failure instanceof EngineException e
            ? e.code()
            : failure instanceof IOException
                ? ErrorCode.CANNOT_WRITE_TO_FILE_DESCRIPTOR
                : ErrorCode.ABORTED,
        "the appender of %s has stopped after committing the first %s of %s rows: %s"
            .formatted(table.name().text(), committedRows, appendedRows, failure.getMessage()),
        failure);
  }

  // The writer's thread

  private void writeBatches() {
    Throwable problem = null;
    try {
      for (RowBuffer batch = take(); batch != null; batch = take()) {
        if (settings.upserts()) {
          upsert(batch);
        } else {
          insert(batch);
        }
        giveBack(batch);
      }
    } catch (IOException | InterruptedException | RuntimeException | Error e) {
      problem = e;
    }
    Lasting.lock(lock);
    try {
      failure = problem;
      stopped = true;
      changed.signalAll();
      if (failure != null) {
        announce(writingDone, Optional.of(failed()));
        announce(fillingDone, Optional.of(failed()));
        LOG.log(
            transaction.isPresent() ? System.Logger.Level.DEBUG : System.Logger.Level.WARNING,
            failed().getMessage());
      }
    } finally {
      lock.unlock();
      resources.appenders().remove(this);
    }
  }

  /** Waits until a batch is due; null when none will come. */
  private RowBuffer take() throws InterruptedException {
    lock.lock();
    try {
      while (filling.rowCount() == 0 && !closed) {
        changed.await();
      }
      while (!full && !closed && time.monotonicNanos() - dueNanos < 0) {
        time.await(lock, changed, dueNanos);
      }
      if (filling.rowCount() == 0) {
        return null;
      }
      RowBuffer batch = filling;
      filling = spare;
      spare = null;
      writingDone = fillingDone;
      fillingDone = new CompletableFuture<>();
      full = false;
      measureAtRows = 0;
      changed.signalAll();
      return batch;
    } finally {
      lock.unlock();
    }
  }

  private void upsert(RowBuffer rows) throws IOException {
    try (VectorSchemaRoot batch = rows.toBatch(resources.allocator())) {
      if (transaction.isPresent()) {
        transaction.get().upsert(settings.insert(), batch);
      } else {
        AppendedUpserts.commit(table(), settings.insert(), batch);
      }
    }
  }

  private void insert(RowBuffer rows) throws IOException {
    if (transaction.isPresent()) {
      try (VectorSchemaRoot batch = rows.toBatch(resources.allocator())) {
        follow(transaction.get().insert(this::begin, batch));
      }
      return;
    }
    InsertSettings how = settings.insert().forProgram(table.definition());
    try (StorageInsert insert =
        sequence
            .map(numbers -> table.insert(how, numbers))
            .orElseGet(() -> table.insert(how).withoutDeduplication())) {
      try (VectorSchemaRoot batch = rows.toBatch(resources.allocator())) {
        insert.add(batch);
      }
      insert.finish();
      follow(insert);
    }
  }

  private StorageInsert begin(InsertRoute route) {
    InsertSettings how = settings.insert().forProgram(route.definition());
    return sequence
        .map(numbers -> route.begin(how, numbers))
        .orElseGet(() -> route.begin(how).withoutDeduplication());
  }

  private void follow(StorageInsert finished) {
    if (finished instanceof ProducerInsert numbered) {
      sequence = Optional.of(numbered.following());
    }
  }

  /** Completes a batch's future on another thread, so that callers' actions hold up no write. */
  private static void announce(CompletableFuture<Void> batch, Optional<EngineException> problem) {
    if (batch.getNumberOfDependents() > 0) {
      batch
          .defaultExecutor()
          .execute(
              () ->
                  problem.ifPresentOrElse(
                      batch::completeExceptionally, () -> batch.complete(null)));
    }
  }

  private void giveBack(RowBuffer batch) {
    lock.lock();
    try {
      committedRows += batch.rowCount();
      batch.clear();
      spare = batch;
      announce(writingDone, Optional.empty());
      changed.signalAll();
    } finally {
      lock.unlock();
    }
  }
}
