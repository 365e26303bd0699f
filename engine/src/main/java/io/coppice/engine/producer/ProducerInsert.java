package io.coppice.engine.producer;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Event;
import io.coppice.engine.FeedingInsert;
import io.coppice.engine.InsertResult;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.ProducerMark;
import io.coppice.engine.ProducerSequence;
import io.coppice.engine.StorageInsert;
import io.coppice.engine.TableInsert;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.runtime.BatchCopy;
import io.coppice.replicated.producer.Position;
import io.coppice.replicated.producer.PositionChange;
import io.coppice.replicated.replica.Znodes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * The insert of an idempotent producer. Rows that a table has are left out before anything is
 * written, and each table commits its parts together with its position.
 *
 * <p>If an earlier attempt has reached some targets of views and not the others, the rows are cut
 * at their positions. Each range is then an insert of its own into the tables that lack it.
 *
 * <p>A small insert keeps its rows. It trusts the positions that this engine remembers, and begins
 * again if they were out of date. A large one reads the positions first. Confined to one thread.
 */
public final class ProducerInsert implements StorageInsert {
  private static final long MAX_KEPT_BYTES = 8 << 20;

  private final InsertRoute route;
  private final InsertSettings settings;
  private final ProducerSequence sequence;
  private final ProducerTree tree;
  private final SequenceNumbers numbers;
  private final BufferAllocator allocator;
  private final List<Kept> kept = new ArrayList<>();
  private final List<InsertResult> results = new ArrayList<>();
  private final Map<ProducerTree, Long> attempted = new HashMap<>();
  private long keptBytes;
  private long addedRows;
  private long committedRows;
  private boolean streaming;
  private boolean fresh;
  private Optional<ProducerState> state = Optional.empty();
  private Optional<Range> range = Optional.empty();

  private record Kept(VectorSchemaRoot rows, SequenceNumbers.OfBatch numbers, boolean ends) {}

  /** The inserts for the rows from one position to the next. */
  private static final class Range {
    final FeedingInsert root;
    final Map<ProducerTree, TableInsert> inserts = new HashMap<>();
    long rowCount;

    Range(FeedingInsert root) {
      this.root = root;
    }
  }

  public ProducerInsert(InsertRoute route, InsertSettings settings, ProducerSequence sequence) {
    this.route = route;
    this.settings = settings;
    this.sequence = sequence;
    this.tree = ProducerTree.of(route);
    this.numbers = new SequenceNumbers(sequence, route.definition());
    this.allocator = route.context().resources().allocator();
    tree.requireSupported();
    if (settings.withoutViews() && tree.positions().isEmpty()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "a producer that writes to %s cannot ignore the errors of that table's"
              + " materialized views, because only their target tables remember which rows it"
              + " has sent; set materialized_views_ignore_errors = 0",
          tree.table().name().text());
    }
    tree.tops().forEach(top -> AbstractMergeTreeStorage.of(top.table()).inserts().admit(settings));
  }

  /** Gives a producer an epoch that no other writer has, and returns its position. */
  public static ProducerMark open(InsertRoute route, String producer) throws IOException {
    ProducerTree tree = ProducerTree.of(route);
    tree.requireSupported();
    for (int attempt = 1; ; attempt++) {
      ProducerState state = new ProducerState(route, tree, ProducerSequence.of(producer, 0, 0));
      if (state.epoch() == Long.MAX_VALUE) {
        throw EngineException.of(
            ErrorCode.LIMIT_EXCEEDED,
            "producer '%s' has the highest epoch already; continue under another name",
            producer);
      }
      long epoch = Math.max(1, state.epoch() + 1);
      try {
        state.store(epoch);
        return Producers.published(producer, new Position(epoch, state.first(), state.from()));
      } catch (PositionChange.Overtaken e) {
        if (attempt == Znodes.MOST_ATTEMPTS) {
          throw e;
        }
      }
    }
  }

  /** The numbers of the insert that follows this one. */
  public ProducerSequence following() {
    return sequence.withFirst(numbers.next());
  }

  @Override
  public void add(VectorSchemaRoot batch) throws IOException {
    add(batch, true);
  }

  @Override
  public void add(VectorSchemaRoot batch, boolean ends) throws IOException {
    Cancellation.current().check();
    if (batch.getRowCount() == 0) {
      return;
    }
    SequenceNumbers.OfBatch own = numbers.of(batch);
    addedRows += batch.getRowCount();
    keptBytes += BatchCopy.sizeBytes(batch);
    if (!streaming && keptBytes <= MAX_KEPT_BYTES) {
      kept.add(new Kept(BatchCopy.of(batch, allocator), own, ends));
      return;
    }
    if (!streaming) {
      streaming = true;
      fresh = true;
      writeKept();
      release();
    }
    write(new Kept(batch, own, ends));
  }

  private void writeKept() throws IOException {
    for (Kept batch : kept) {
      write(batch);
    }
  }

  private void write(Kept batch) throws IOException {
    int rows = batch.rows().getRowCount();
    while (true) {
      ProducerState at = sequence();
      at.requireNotBeforeFirst(batch.numbers().first());
      int from = batch.numbers().rowsBelow(at.from());
      int to = batch.numbers().rowsBelow(at.until());
      if (to - from == rows) {
        range().root.add(batch.rows(), batch.ends());
      } else if (to > from) {
        try (VectorSchemaRoot some = BatchCopy.of(batch.rows(), from, to - from, allocator)) {
          range().root.add(some, batch.ends());
        }
      }
      range.ifPresent(open -> open.rowCount += to - from);
      if (to == rows) {
        return;
      }
      commit(at.until());
    }
  }

  private ProducerState sequence() throws IOException {
    while (state.isEmpty()) {
      ProducerState read = new ProducerState(route, tree, sequence, fresh, attempted);
      read.requireInOrder();
      if (read.needsStart()) {
        read.store(sequence.epoch());
        fresh = true;
      } else {
        read.awaitRepeated(settings);
        state = Optional.of(read);
      }
    }
    return state.get();
  }

  private Range range() throws IOException {
    if (range.isEmpty()) {
      range = Optional.of(new Range(route.begin(settings)));
      attach(tree, range.get().root);
    }
    return range.get();
  }

  /**
   * Every table that lacks the rows gets an insert, so that its position moves even without any.
   */
  private void attach(ProducerTree node, FeedingInsert insert) throws IOException {
    insert.withoutDeduplication();
    if (insert instanceof TableInsert parts) {
      range.orElseThrow().inserts.put(node, parts);
    }
    if (insert.views().isEmpty()) {
      return;
    }
    for (ProducerTree target : node.targets()) {
      Optional<FeedingInsert> fed =
          insert.views().get().lead(target.view().orElseThrow(), !sequence().isAhead(target));
      if (fed.isPresent()) {
        attach(target, fed.get());
      }
    }
  }

  /** Commits the rows below a number, and forgets the positions that were read. */
  private void commit(long next) throws IOException {
    ProducerState at = sequence();
    Range open = range();
    open.inserts.forEach(
        (node, insert) -> insert.advancing(at.change(node, sequence.epoch(), next)));
    open.inserts.keySet().forEach(node -> attempted.put(node, next));
    open.root.prepare();
    results.add(open.root.commit());
    committedRows += open.rowCount;
    abandonRange();
  }

  private void abandonRange() throws IOException {
    Optional<Range> open = range;
    range = Optional.empty();
    state = Optional.empty();
    fresh = true;
    if (open.isPresent()) {
      open.get().root.close();
    }
  }

  @Override
  public InsertResult finish() throws IOException {
    for (int attempt = 1; ; attempt++) {
      try {
        writeKept();
        commitRest();
        break;
      } catch (PositionChange.Overtaken e) {
        if (streaming || attempt == Znodes.MOST_ATTEMPTS) {
          throw e;
        }
        abandonRange();
      }
    }
    if (addedRows > committedRows) {
      route.noteRepeated();
    }
    route
        .context()
        .resources()
        .statistics()
        .count(Event.REPEATED_PRODUCER_ROWS, addedRows - committedRows);
    return new InsertResult(
        results.stream().mapToLong(InsertResult::rows).sum(),
        results.stream().flatMap(result -> result.parts().stream()).toList(),
        results.stream().mapToLong(InsertResult::sizeBytes).sum(),
        addedRows - committedRows,
        results.stream().mapToInt(InsertResult::roundTrips).sum());
  }

  private void commitRest() throws IOException {
    fresh |= addedRows == 0; // no commit would notice that the writer is fenced
    while (sequence().until() < numbers.next()) {
      commit(sequence().until());
    }
    if (sequence().from() < numbers.next()) {
      commit(numbers.next());
    } else {
      sequence().store(sequence.epoch());
    }
  }

  @Override
  public StorageInsert ofColumns(List<String> given) {
    return this;
  }

  @Override
  public StorageInsert withToken(String text) {
    throw new EngineException(
        ErrorCode.BAD_ARGUMENTS,
        "a producer's rows are deduplicated by their sequence numbers, so the insert"
            + " cannot also have a token; leave out insert_deduplication_token");
  }

  /** The sequence numbers count in any case. */
  @Override
  public StorageInsert withoutDeduplication() {
    return this;
  }

  private void release() {
    kept.forEach(batch -> batch.rows().close());
    kept.clear();
  }

  @Override
  public void close() throws IOException {
    release();
    abandonRange();
  }
}
