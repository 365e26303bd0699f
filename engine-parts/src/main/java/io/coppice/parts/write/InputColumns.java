package io.coppice.parts.write;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.ArrayType;
import io.coppice.parts.arrow.ArrowArray;
import io.coppice.parts.arrow.ArrowColumns;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Encodings;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ColumnExpression;
import io.coppice.parts.expression.ExactConversion;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.expression.RefusedValue;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.sent.SentBatch;
import io.coppice.parts.sent.SentValues;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.InputNames;
import io.coppice.parts.table.TableDefinition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.dictionary.DictionaryProvider;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.Field;

/**
 * Makes the stored columns of a table from batches: columns are found by name, converted exactly
 * where their Arrow type is not the table's, and filled from DEFAULT and MATERIALIZED expressions
 * where they are absent.
 *
 * <p>Confined to one thread.
 */
final class InputColumns {
  private final TableDefinition table;
  private final BufferAllocator allocator;
  private final Surroundings surroundings;
  private final Map<String, DataType> types = new LinkedHashMap<>();
  private final Map<String, ColumnExpression> expressions = new HashMap<>();

  /**
   * @param surroundings for defaults and conversions, which have the zone that its settings name
   */
  InputColumns(TableDefinition table, Surroundings surroundings, BufferAllocator allocator) {
    this.table = table;
    this.surroundings = inZone(surroundings);
    this.allocator = allocator;
    for (ColumnDefinition column : table.columns()) {
      types.put(column.name(), column.type());
    }
  }

  /** The stored columns of one batch: some borrowed from it, some made for it. */
  static final class Rows implements AutoCloseable {
    private final List<FieldVector> stored = new ArrayList<>();
    private final List<FieldVector> made = new ArrayList<>();
    private final Set<String> given = new HashSet<>();
    private final Map<ColumnDefinition, FieldVector> ephemeral = new HashMap<>();
    private final VectorSchemaRoot batch;

    /** Whether the batch spells a column otherwise than the table. */
    private boolean renamed;

    private Rows(VectorSchemaRoot batch) {
      this.batch = batch;
    }

    /** The values that the client has sent. */
    SentValues sent() {
      SentValues sent =
          SentBatch.sentOf(batch)
              .filter(known -> !renamed)
              .orElseGet(() -> SentValues.of(batch.getRowCount(), given, Map.of()));
      for (Map.Entry<ColumnDefinition, FieldVector> column : ephemeral.entrySet()) {
        sent = sent.withEphemeral(column.getKey(), column.getValue());
      }
      return sent;
    }

    /** In the order of the table's stored columns; valid until closed. */
    List<FieldVector> stored() {
      return stored;
    }

    /** Whether the input has a column, which otherwise was made. */
    boolean isGiven(ColumnDefinition column) {
      return given.contains(column.name());
    }

    @Override
    public void close() {
      Vectors.close(made);
      made.clear();
    }
  }

  /**
   * The stored columns for the rows of {@code batch}, which is borrowed until the result is closed.
   *
   * @param rowsBefore rows of the input before the batch, for messages
   */
  Rows of(VectorSchemaRoot batch, DictionaryProvider dictionaries, long rowsBefore) {
    Rows rows = new Rows(batch);
    boolean done = false;
    try {
      Map<String, FieldVector> present = new HashMap<>();
      List<String> names =
          InputNames.matched(
              batch.getSchema().getFields().stream().map(Field::getName).toList(), types.keySet());
      for (int i = 0; i < names.size(); i++) {
        String name = names.get(i);
        rows.renamed |= !name.equals(batch.getVector(i).getName());
        if (present.containsKey(name)) {
          throw EngineException.of(
              ErrorCode.DUPLICATE_COLUMN, "column %s is in the input twice", name);
        }
        try {
          present.put(
              name, converted(name, batch.getVector(i), dictionaries, batch.getRowCount(), rows));
        } catch (RefusedValue e) {
          throw e.in(name, rowsBefore);
        }
      }
      rows.given.addAll(present.keySet());
      for (ColumnDefinition column : table.columns()) {
        if (column.defaultKind() == DefaultKind.EPHEMERAL && rows.isGiven(column)) {
          rows.ephemeral.put(column, present.get(column.name()));
        }
      }
      for (ColumnDefinition column : table.storedColumns()) {
        rows.stored.add(value(column, present, batch.getRowCount(), rows, new TreeSet<>()));
      }
      done = true;
      return rows;
    } finally {
      if (!done) {
        rows.close();
      }
    }
  }

  /** The surroundings of an insert, in the zone that its settings name. */
  static Surroundings inZone(Surroundings surroundings) {
    return QueryKeys.SESSION_TIMEZONE.in(surroundings.settings()).isEmpty()
        ? surroundings
        : surroundings.under(surroundings.settings());
  }

  private FieldVector converted(
      String name, FieldVector vector, DictionaryProvider dictionaries, int rowCount, Rows rows) {
    ColumnDefinition column =
        table
            .column(name)
            .orElseThrow(
                () ->
                    EngineException.of(
                        ErrorCode.NO_SUCH_COLUMN_IN_TABLE,
                        "the input has a column %s, which table %s does not have; it has %s",
                        name,
                        table.name(),
                        String.join(", ", types.keySet())));
    if (column.defaultKind() == DefaultKind.MATERIALIZED
        || column.defaultKind() == DefaultKind.ALIAS) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_COLUMN,
          "column %s is %s: it is computed and cannot be given; leave it out of the input",
          name,
          column.defaultKind());
    }
    if (!ArrowMapping.readable(column.type())) {
      throw ArrowMapping.unwritable(name, column.type());
    }
    Field wanted = ArrowMapping.field(name, column.type());
    if (vector.getName().equals(name) && sameLayout(vector.getField(), wanted, false)) {
      refuseNulls(vector, wanted, rowCount);
      boolean foreign = !vector.getField().getMetadata().containsKey(ArrowMapping.TYPE_KEY);
      if (!foreign || !hasNull(vector)) {
        ExactConversion.requireStorable(vector, column.type());
        return vector;
      }
    }
    FieldVector made =
        ArrowColumns.read(
            ArrowArray.of(vector, dictionaries),
            rowCount,
            name,
            column.type(),
            false,
            surroundings,
            allocator);
    rows.made.add(made);
    return made;
  }

  /** What lies under NULL may be anything, and a part would keep it: such vectors are copied. */
  private static boolean hasNull(FieldVector vector) {
    boolean counts = vector.getField().isNullable() || vector.getField().getChildren().isEmpty();
    return (counts && vector.getNullCount() > 0)
        || vector.getChildrenFromFields().stream().anyMatch(InputColumns::hasNull);
  }

  /**
   * Whether two fields have the same buffers, so that one vector may stand for the other.
   *
   * @param named whether the name counts, as that of an element of a tuple does
   */
  private static boolean sameLayout(Field given, Field wanted, boolean named) {
    if (given.getDictionary() != null
        || ArrowMapping.isCanonicalUuid(given)
        || (named && !given.getName().equals(wanted.getName()))
        || !given.getType().equals(wanted.getType())
        || given.getChildren().size() != wanted.getChildren().size()) {
      return false;
    }
    String label = given.getMetadata().get(ArrowMapping.TYPE_KEY);
    if (label != null && !label.equals(wanted.getMetadata().get(ArrowMapping.TYPE_KEY))) {
      return false;
    }
    if (label == null
        && wanted.getType() instanceof ArrowType.Binary
        && ArrowMapping.typeOf(wanted).bare().isSemiStructured()) {
      return false; // bytes that do not name their type are text
    }
    boolean tuple =
        label == null
            && wanted.getType() instanceof ArrowType.Struct
            && wanted.getMetadata().containsKey(ArrowMapping.TYPE_KEY);
    for (int i = 0; i < given.getChildren().size(); i++) {
      if (!sameLayout(given.getChildren().get(i), wanted.getChildren().get(i), tuple)) {
        return false;
      }
    }
    return true;
  }

  private void refuseNulls(FieldVector vector, Field wanted, int rowCount) {
    if (!wanted.isNullable() && vector.getField().isNullable() && vector.getNullCount() > 0) {
      throw EngineException.of(
          ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN,
          "column %s of table %s has NULL in %d of %d rows and is not Nullable; give those"
              + " rows a value, or make the column Nullable",
          vector.getName(),
          table.name(),
          vector.getNullCount(),
          rowCount);
    }
  }

  private FieldVector value(
      ColumnDefinition column,
      Map<String, FieldVector> present,
      int rowCount,
      Rows rows,
      Set<String> computing) {
    FieldVector given = present.get(column.name());
    if (given != null) {
      return given;
    }
    FieldVector made;
    if (column.expression().isEmpty()) {
      made = ArrowMapping.field(column.name(), column.type()).createVector(allocator);
      rows.made.add(made);
      Optional<ListVector> sibling = sibling(column, present, rows.given);
      if (sibling.isPresent()) {
        Vectors.fillArrays(made, ((ArrayType) column.type()).element(), sibling.get(), rowCount);
      } else {
        Defaults.of(column.type()).appendAbsent(made, 0, rowCount);
        Vectors.finish(made, rowCount);
      }
    } else {
      if (!computing.add(column.name())) {
        throw EngineException.of(
            ErrorCode.CYCLIC_ALIASES,
            "the default of column %s of table %s needs the column itself; break the cycle",
            column.name(),
            table.name());
      }
      ColumnExpression compiled = expression(column);
      List<FieldVector> inputs = new ArrayList<>();
      for (String name : compiled.columns()) {
        ColumnDefinition input = table.column(name).orElseThrow();
        inputs.add(value(input, present, rowCount, rows, computing));
      }
      try {
        made =
            compiled.evaluate(
                new VectorSchemaRoot(
                    inputs.stream().map(FieldVector::getField).toList(), inputs, rowCount),
                ArrowMapping.field(column.name(), column.type()),
                allocator);
      } catch (EngineException e) {
        throw e.within("the default of column " + column.name());
      }
      rows.made.add(made);
      computing.remove(column.name());
    }
    present.put(column.name(), made);
    return made;
  }

  private ColumnExpression expression(ColumnDefinition column) {
    return expressions.computeIfAbsent(
        column.name(),
        name ->
            ColumnExpression.of(
                name,
                column.defaultKind().name(),
                column.type(),
                column.expression().orElseThrow(),
                ExpressionCompiler.of(types).in(surroundings)));
  }

  /**
   * An array of the same Nested that the input has: one that it has not gets arrays of the same
   * lengths, as ClickHouse fills it.
   */
  private Optional<ListVector> sibling(
      ColumnDefinition column, Map<String, FieldVector> present, Set<String> given) {
    Optional<String> nested = Encodings.nestedTable(column.name());
    if (nested.isEmpty() || !column.type().isArray()) {
      return Optional.empty();
    }
    for (ColumnDefinition other : table.columns()) {
      if (other.type().isArray()
          && Encodings.nestedTable(other.name()).equals(nested)
          && given.contains(other.name())
          && present.get(other.name()) instanceof ListVector list) {
        return Optional.of(list);
      }
    }
    return Optional.empty();
  }
}
