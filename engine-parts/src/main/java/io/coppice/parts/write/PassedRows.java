package io.coppice.parts.write;

import io.coppice.base.check.Internal;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.sent.SentBatch;
import io.coppice.parts.sent.Variation;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.dictionary.DictionaryProvider;

/**
 * Applies the defaults and constraints of a table that passes its rows on to another.
 *
 * <p>Confined to one thread.
 */
@Internal
public final class PassedRows {
  private final TableDefinition own;
  private final TableDefinition target;
  private final InputColumns input;
  private final RowChecks checks;
  private final List<String> computed;
  private long rowCount;

  /** Takes the rows for the target, which are borrowed for the call. */
  public interface Receiver {
    void add(VectorSchemaRoot batch) throws IOException;
  }

  private PassedRows(
      TableDefinition own,
      TableDefinition target,
      List<String> computed,
      Surroundings surroundings,
      BufferAllocator allocator) {
    this.own = own;
    this.target = target;
    this.computed = computed;
    this.input = new InputColumns(own, surroundings, allocator);
    Map<String, DataType> schema = new LinkedHashMap<>();
    own.storedColumns().forEach(column -> schema.put(column.name(), column.type()));
    this.checks = new RowChecks(own, ExpressionCompiler.of(schema).in(surroundings));
  }

  /** For one insert; empty if the target would do the same to the rows by itself. */
  public static Optional<PassedRows> of(
      TableDefinition own,
      TableDefinition target,
      Surroundings surroundings,
      BufferAllocator allocator) {
    List<String> computed =
        own.storedColumns().stream()
            .filter(column -> column.expression().isPresent())
            .filter(
                column ->
                    target
                        .column(column.name())
                        .filter(its -> its.defaultKind() == DefaultKind.DEFAULT)
                        .filter(its -> !its.expression().equals(column.expression()))
                        .isPresent())
            .map(ColumnDefinition::name)
            .toList();
    return computed.isEmpty() && target.constraints().containsAll(own.constraints())
        ? Optional.empty()
        : Optional.of(new PassedRows(own, target, computed, surroundings, allocator));
  }

  /** Checks a batch, which is borrowed, and passes it on with the defaults that it lacks. */
  public void pass(VectorSchemaRoot batch, Receiver to) throws IOException {
    int count = batch.getRowCount();
    try (InputColumns.Rows rows =
        input.of(batch, new DictionaryProvider.MapDictionaryProvider(), rowCount)) {
      checks.check(rows.stored(), count, rowCount);
      rowCount += count;
      List<FieldVector> vectors = new ArrayList<>(batch.getFieldVectors());
      vectors.removeIf(vector -> onlyFeedsDefaults(vector.getName()));
      List<ColumnDefinition> stored = own.storedColumns();
      for (int i = 0; i < stored.size(); i++) {
        if (computed.contains(stored.get(i).name()) && !rows.isGiven(stored.get(i))) {
          vectors.add(rows.stored().get(i));
        }
      }
      to.add(new SentBatch(vectors, rows.sent()));
    }
  }

  /** The columns to which it may give values from the clock or from chance. */
  public Set<String> varying() {
    return computed.stream()
        .filter(
            name ->
                Variation.of(own, any -> false, own.column(name).orElseThrow()).varies(Set.of()))
        .collect(Collectors.toSet());
  }

  private boolean onlyFeedsDefaults(String column) {
    return target.column(column).isEmpty()
        && own.column(column).filter(one -> one.defaultKind() == DefaultKind.EPHEMERAL).isPresent();
  }
}
