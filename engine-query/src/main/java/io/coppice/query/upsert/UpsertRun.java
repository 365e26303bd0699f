package io.coppice.query.upsert;

import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.InsertRoute;
import io.coppice.engine.InsertSettings;
import io.coppice.engine.StorageInsert;
import io.coppice.engine.Transaction;
import io.coppice.engine.runtime.BatchCopy;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.DeleteRows;
import io.coppice.language.statement.UpdateRows;
import io.coppice.parts.aggregate.Reserved;
import io.coppice.parts.expression.LookupRows;
import io.coppice.parts.expression.LookupShape;
import io.coppice.parts.expression.NamelessRows;
import io.coppice.query.analyze.QueryPlanner;
import io.coppice.query.context.Context;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.insert.Inserts;
import io.coppice.query.upsert.UpsertPlan.Action;
import io.coppice.query.upsert.UpsertPlan.Kind;
import io.coppice.query.upsert.UpsertPlan.Stored;
import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.arrow.vector.IntVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * One run of an {@link UpsertPlan} in a transaction. {@link #read} changes nothing, and {@link
 * #apply} follows it. New rows go into parts as they come, and the changes of other rows wait in
 * memory. Confined to one thread.
 */
public final class UpsertRun implements Closeable {
  private static final String NEW_VALUES = "the new values of an upsert";

  private final Context context;
  private final UpsertPlan plan;
  private final Function<InsertRoute, InsertSettings> insertSettings;
  private final List<OutputColumn> identity;
  private final ChosenRows changed;
  private final ChosenRows updated;
  private final ChosenRows deleted;
  private final Reserved memory;
  private final LookupShape shape;
  private final LookupRows.Builder newValues;

  /** By the numbers of their actions. */
  private final Map<Integer, StorageInsert> inserts = new TreeMap<>();

  private long count;
  private long insertedBytes;

  public UpsertRun(
      Context context, UpsertPlan plan, Function<InsertRoute, InsertSettings> insertSettings) {
    this.context = context;
    this.plan = plan;
    this.insertSettings = insertSettings;
    this.identity = plan.columns().subList(1, 1 + plan.identity().size());
    this.changed = new ChosenRows(context, plan.identity(), identity);
    this.updated = new ChosenRows(context, plan.identity(), identity);
    this.deleted = new ChosenRows(context, plan.identity(), identity);
    this.memory = new Reserved(context.allocator(), NEW_VALUES);
    this.shape =
        new LookupShape(
            NEW_VALUES,
            Stream.concat(identity.stream(), columns(plan.updated()).stream())
                .map(one -> new LookupShape.Column(one.name(), one.type(), Optional.empty()))
                .toList(),
            identity.size(),
            LookupShape.Kind.FIRST,
            Optional.empty());
    this.newValues = new LookupRows.Builder(shape, memory::growTo);
  }

  private List<OutputColumn> columns(Stored values) {
    return plan.columns().subList(values.first(), values.first() + values.columns().size());
  }

  /**
   * Runs the query.
   *
   * @param counting gets the number of a set of parameters for each row that this set changes
   */
  public void read(IntConsumer counting) throws IOException {
    QueryPlanner planner = QueryPlanner.of(context);
    try (Rows rows = planner.converted(planner.plan(plan.query()), plan.columns())) {
      rows.markAsOutput();
      while (rows.next()) {
        take(rows.batch(), counting);
      }
    }
  }

  private void take(VectorSchemaRoot batch, IntConsumer counting) throws IOException {
    IntVector numbers = (IntVector) batch.getVector(0);
    for (int i = 0; i < plan.actions().size(); i++) {
      int number = i + 1;
      Action action = plan.actions().get(i);
      int[] rows =
          IntStream.range(0, batch.getRowCount())
              .filter(row -> numbers.get(row) == number)
              .toArray();
      if (rows.length > 0 && action.kind() != Kind.INSERT) {
        rows = unchanged(batch, rows);
      }
      if (rows.length > 0) {
        take(number, action, batch, rows);
      }
      count += rows.length;
      if (plan.batch().isPresent()) {
        IntVector sets = (IntVector) batch.getVector(plan.batch().get().numberColumn());
        Arrays.stream(rows).map(sets::get).forEach(counting);
      }
    }
  }

  /** Those of some joined rows whose row of the table has no action yet. */
  private int[] unchanged(VectorSchemaRoot batch, int[] rows) {
    int[] fresh;
    try (VectorSchemaRoot some = copy(batch, 1, identity, rows)) {
      fresh = changed.add(some);
    }
    if (fresh.length < rows.length && plan.changesOnce()) {
      throw EngineException.of(
          ErrorCode.INCORRECT_RESULT_OF_SCALAR_SUBQUERY,
          "MERGE INTO %s: several rows of the source would change one row of the table; remove the duplicates from the source, or make ON stricter",
          plan.table().text());
    }
    return Arrays.stream(fresh).map(place -> rows[place]).toArray();
  }

  private void take(int number, Action action, VectorSchemaRoot batch, int[] rows)
      throws IOException {
    Kind kind = action.kind();
    if (kind == Kind.UPDATE) {
      try (VectorSchemaRoot keys = copy(batch, 1, identity, rows);
          VectorSchemaRoot values = copy(batch, plan.updated(), rows)) {
        updated.add(keys);
        newValues.add(
            Stream.concat(keys.getFieldVectors().stream(), values.getFieldVectors().stream())
                .toList());
      }
    } else if (kind == Kind.DELETE || kind == Kind.MOVE) {
      try (VectorSchemaRoot keys = copy(batch, 1, identity, rows)) {
        deleted.add(keys);
      }
    }
    if (kind == Kind.INSERT || kind == Kind.MOVE) {
      StorageInsert into = inserts.computeIfAbsent(number, any -> begin(action));
      try (VectorSchemaRoot values = copy(batch, action.inserted(), rows)) {
        into.add(values);
      }
    }
  }

  private StorageInsert begin(Action action) {
    return new Inserts(context)
        .beginOfUpsert(
            plan.table(),
            action.inserted().columns(),
            action.kind() == Kind.INSERT,
            insertSettings);
  }

  private VectorSchemaRoot copy(VectorSchemaRoot batch, Stored values, int[] rows) {
    return copy(
        batch,
        values.first(),
        values.columns().stream().map(one -> new OutputColumn(one.name(), one.type())).toList(),
        rows);
  }

  /** Some rows of the columns from one on, under other names. The caller closes them. */
  private VectorSchemaRoot copy(
      VectorSchemaRoot batch, int first, List<OutputColumn> columns, int[] rows) {
    VectorSchemaRoot borrowed =
        Batches.of(
            Batches.schema(columns),
            batch.getFieldVectors().subList(first, first + columns.size()),
            batch.getRowCount());
    return BatchCopy.of(borrowed, rows, context.allocator());
  }

  /**
   * Changes the table, and returns the number of rows. The DELETE comes first, because it only
   * marks rows. An UPDATE may apply a TTL, which changes the offsets of the others. The inserts
   * come last, because the DELETE may free their keys.
   */
  public long apply() throws IOException {
    Transaction transaction = context.snapshot().transaction().orElseThrow();
    Map<String, Literal> settings = new LinkedHashMap<>(context.settings());
    // The identity has only what a transaction's rewrites keep of a part's name.
    settings.put(ChangeKeys.ALLOW_NONDETERMINISTIC_MUTATIONS.name(), Literal.IntegerLiteral.of(1));
    Optional<Alter.Update> update = updated.isEmpty() ? Optional.empty() : Optional.of(update());
    context.snapshot().release();
    if (!deleted.isEmpty()) {
      deleted.requireFound(
          transaction.change(
              new DeleteRows(plan.table(), Optional.empty(), deleted.condition(), settings)));
    }
    if (update.isPresent()) {
      updated.requireFound(
          transaction.change(new UpdateRows(plan.table(), update.get(), settings)));
    }
    for (StorageInsert insert : inserts.values()) {
      transaction.noteUpsert(plan.table());
      insertedBytes += insert.finish().sizeBytes();
    }
    return count;
  }

  /** The size of the rows that {@link #apply} has inserted. */
  public long insertedBytes() {
    return insertedBytes;
  }

  private Alter.Update update() {
    NamelessRows values = new NamelessRows(shape, newValues.build());
    return new Alter.Update(
        plan.setting()
            .apply(
                shape.attributes().stream()
                    .map(column -> values.get(column.name(), plan.identity()))
                    .toList()),
        Optional.empty(),
        updated.condition());
  }

  @Override
  public void close() throws IOException {
    try (changed;
        updated;
        deleted;
        memory) {
      Closing.all(List.copyOf(inserts.values()));
    }
  }
}
