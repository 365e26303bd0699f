package io.coppice.query.shard;

import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.language.setting.ClusterKeys;
import io.coppice.language.statement.Statement;
import io.coppice.language.statement.TableName;
import io.coppice.protocol.Revision;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.BorrowedRows;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.NamedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.exec.SortKey;
import io.coppice.query.exec.SortRows;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * The rows of several shards as one stream. All shards get their statement at once and work at the
 * same time. Closing it cancels those that have not finished. Confined to one thread.
 */
public final class ShardRows implements Rows {
  private static final Duration WAIT = Duration.ofMillis(5);

  private final ShardContext context;
  private final List<ShardStream> all = new ArrayList<>();
  private final Deque<ShardStream> unfinished = new ArrayDeque<>();
  private List<OutputColumn> columns = List.of();
  private Conversion conversion;
  private boolean inTurn;
  private Optional<IntFunction<Statement>> casting = Optional.empty();
  private Optional<Rows> current = Optional.empty();

  /** Gives rows other types. */
  @FunctionalInterface
  public interface Conversion {
    Rows convert(Rows rows, List<OutputColumn> to);
  }

  private ShardRows(ShardContext context) {
    this.context = context;
  }

  /**
   * Connects to a replica of each of some shards.
   *
   * @throws EngineException ALL_CONNECTION_TRIES_FAILED for a shard without a usable replica; with
   *     {@code skip_unavailable_shards} only if no shard has one
   */
  public static ShardRows connect(
      ShardContext context, ShardedTable table, List<Integer> shards, LocalShard local)
      throws IOException {
    return connect(context, table, List.of(), shards, local);
  }

  /** The same for a query whose joins and sets read other tables of the shards. */
  public static ShardRows connect(
      ShardContext context,
      ShardedTable table,
      List<TableName> joined,
      List<Integer> shards,
      LocalShard local)
      throws IOException {
    return connect(context, table, joined, shards, local, shards.size());
  }

  /** Connects to the first shard of a table that has a usable replica. */
  public static ShardRows connectToAny(ShardContext context, ShardedTable table, LocalShard local)
      throws IOException {
    return connect(context, table, List.of(), table.shardNumbers(), local, 1);
  }

  private static ShardRows connect(
      ShardContext context,
      ShardedTable table,
      List<TableName> joined,
      List<Integer> shards,
      LocalShard local,
      int enough)
      throws IOException {
    boolean skips =
        enough < shards.size() || context.settings().get(ClusterKeys.SKIP_UNAVAILABLE_SHARDS);
    ShardRows rows = new ShardRows(context);
    List<EngineException> skipped = new ArrayList<>();
    List<Cluster.Replica> own = new ArrayList<>();
    try {
      for (int i = 0; i < shards.size() && rows.all.size() < enough; i++) {
        ReplicaChoice replicas = new ReplicaChoice(context, table, joined, shards.get(i));
        Optional<ReplicaChoice.Chosen> chosen = replicas.choose(Revision.OLDEST, local);
        if (chosen.isPresent()) {
          rows.all.add(new ShardStream(context, local, replicas, shards.get(i), chosen.get()));
          chosen.filter(one -> one.client().isEmpty()).ifPresent(one -> own.add(one.replica()));
        } else if (skips) {
          skipped.add(replicas.unavailable());
        } else {
          throw replicas.unavailable();
        }
      }
      if (rows.all.isEmpty() && !skipped.isEmpty()) {
        throw skipped.get(0);
      }
      if (enough > 1) {
        own.forEach(
            self ->
                Stream.concat(table.tablesOn(self, local).stream(), joined.stream())
                    .forEach(name -> local.requireNoMove(self, name)));
      }
      return rows;
    } catch (RuntimeException | Error e) {
      rows.close();
      throw e;
    }
  }

  /** Whether a replica that was chosen is as old as ClickHouse 18.16. */
  public boolean hasClassicShard() {
    return all.stream().anyMatch(shard -> shard.revision() < Revision.SETTINGS_AS_STRINGS);
  }

  /**
   * Sends each shard its statement.
   *
   * @param statements by the number of the shard
   * @param tables that the statements can read; borrowed until this is closed
   * @param expected the first columns of the answers, to whose types they are converted
   * @param ordered whether the shards take turns, so that sums of floats come out the same each
   *     time; else whichever has rows goes first
   */
  public void start(
      IntFunction<Statement> statements,
      Map<String, List<VectorSchemaRoot>> tables,
      List<OutputColumn> expected,
      Conversion converting,
      boolean ordered) {
    columns = List.copyOf(expected);
    conversion = converting;
    inTurn = ordered;
    int revision = hasClassicShard() ? Revision.OLDEST : Revision.SETTINGS_AS_STRINGS;
    for (ShardStream shard : all) {
      shard.start(statements.apply(shard.number()), tables, revision);
      unfinished.add(shard);
    }
  }

  /**
   * Names the statements that a shard gets instead if its answer cannot be converted to the
   * expected types, as the state of an aggregate function of another type cannot.
   */
  public void onOtherTypes(IntFunction<Statement> statements) {
    casting = Optional.of(statements);
  }

  @Override
  public List<OutputColumn> columns() {
    return columns;
  }

  @Override
  public boolean next() throws IOException {
    release();
    while (!unfinished.isEmpty()) {
      ShardStream shard = awaitReady(unfinished.element(), inTurn);
      unfinished.remove(shard);
      Optional<VectorSchemaRoot> batch = shard.next();
      if (batch.isEmpty()) {
        shard.close();
        continue;
      }
      unfinished.add(shard);
      try {
        current = Optional.of(expected(batch.get()));
        if (current.get().next()) {
          return true;
        }
      } catch (EngineException e) {
        if (current.isPresent() || casting.isEmpty() || !shard.canRestart()) {
          throw shard.failure(e);
        }
        shard.restart(casting.get().apply(shard.number()));
      }
      release();
    }
    return false;
  }

  /**
   * The rows of shards that have each sorted them, merged. The caller reads these instead of this,
   * and closes them first.
   */
  public Rows merged(List<SortKey> order, Supplier<SortRows.Resources> sorts) {
    List<Rows> answers =
        all.stream().<Rows>map(shard -> new SortedAnswer(this, shard, order, sorts)).toList();
    return answers.isEmpty()
        ? FixedRows.empty(columns, sorts.get().allocator())
        : SortRows.merging(answers, order, sorts.get());
  }

  /** The next batch of one shard, as it has sent it; empty at its end. */
  Optional<VectorSchemaRoot> next(ShardStream shard) throws IOException {
    Optional<VectorSchemaRoot> batch =
        unfinished.contains(shard) ? awaitReady(shard, true).next() : Optional.empty();
    if (batch.isEmpty() && unfinished.remove(shard)) {
      shard.close();
    }
    return batch;
  }

  /**
   * Looks at every shard, so that a failure of any ends the wait.
   *
   * @param only whether no other than the first shard will do
   */
  private ShardStream awaitReady(ShardStream first, boolean only) {
    while (true) {
      context.read().refuseIfCancelled();
      List<ShardStream> ready = unfinished.stream().filter(ShardStream::ready).toList();
      if (ready.contains(first)) {
        return first;
      }
      if (!only && !ready.isEmpty()) {
        return ready.get(0);
      }
      first.await(WAIT);
    }
  }

  /** A batch with the expected columns. */
  Rows expected(VectorSchemaRoot batch) {
    List<Field> fields = batch.getSchema().getFields();
    if (fields.size() < columns.size()) {
      throw EngineException.of(
          ErrorCode.INCOMPATIBLE_COLUMNS,
          "the shard sent %d columns, expected %d; give the shard's local table the columns"
              + " of the Distributed table",
          fields.size(),
          columns.size());
    }
    VectorSchemaRoot first =
        Batches.of(
            new Schema(fields.subList(0, columns.size())),
            batch.getFieldVectors().subList(0, columns.size()),
            batch.getRowCount());
    return new NamedRows(conversion.convert(new BorrowedRows(List.of(first)), columns), columns);
  }

  private void release() throws IOException {
    Optional<Rows> rows = current;
    current = Optional.empty();
    if (rows.isPresent()) {
      rows.get().close();
    }
  }

  @Override
  public VectorSchemaRoot batch() {
    return current.map(Rows::batch).orElse(null);
  }

  @Override
  public void close() throws IOException {
    all.forEach(ShardStream::cancel);
    try {
      release();
    } finally {
      Closing.all(all);
    }
  }
}
