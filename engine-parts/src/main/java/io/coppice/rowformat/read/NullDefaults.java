package io.coppice.rowformat.read;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.scalar.Types;
import io.coppice.expression.vector.BatchColumn;
import io.coppice.expression.vector.BatchMemory;
import io.coppice.language.type.DataType;
import io.coppice.parts.column.Defaults;
import io.coppice.parts.column.Gather;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.expression.ColumnExpression;
import io.coppice.parts.expression.ExactConversion;
import io.coppice.parts.expression.RefusedValue;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.sent.MissingValues;
import io.coppice.parts.sent.SentBatch;
import io.coppice.parts.sent.SentValues;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.BatchReader;
import io.coppice.parts.text.FormatSetting;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.types.pojo.Field;

/**
 * Gives a column that holds no NULL its default where the input has one. It serves inputs that come
 * by columns; the readers of text do so as they parse. Immutable.
 */
public final class NullDefaults {
  private final TableDefinition table;
  private final Surroundings surroundings;

  /** Whether values are converted as those of a file, or else as those of a query. */
  private final boolean exact;

  private final boolean usesExpressions;
  private final Predicate<ColumnDefinition> expected;
  private final BufferAllocator allocator;

  private NullDefaults(
      TableDefinition table,
      Surroundings surroundings,
      boolean exact,
      boolean usesExpressions,
      Predicate<ColumnDefinition> expected,
      BufferAllocator allocator) {
    this.allocator = allocator;
    this.table = table;
    this.surroundings = surroundings;
    this.exact = exact;
    this.expected = expected;
    this.usesExpressions = usesExpressions;
  }

  /** For INSERT SELECT. */
  public static NullDefaults ofQuery(
      TableDefinition table, Surroundings surroundings, BufferAllocator allocator) {
    return new NullDefaults(table, surroundings, false, true, column -> false, allocator);
  }

  /** For data in a format; empty if its settings make NULL an error. */
  public static Optional<NullDefaults> ofFormat(
      TableDefinition table, BatchReader.Options options, BufferAllocator allocator) {
    return options.settings().is(FormatSetting.NULL_AS_DEFAULT)
        ? Optional.of(
            new NullDefaults(
                table,
                options.surroundings(),
                true,
                options.settings().is(FormatSetting.DEFAULTS_FOR_OMITTED_FIELDS),
                column -> InputColumn.isExpected(column, options),
                allocator))
        : Optional.empty();
  }

  /** The batch of a reader, with defaults if the settings ask for them. It is taken over. */
  static VectorSchemaRoot filled(
      VectorSchemaRoot batch,
      TableDefinition table,
      BatchReader.Options options,
      BufferAllocator allocator) {
    return ofFormat(table, options, allocator)
        .map(defaults -> defaults.filled(batch))
        .orElse(batch);
  }

  /** The type in which a reader gives a column, so that its NULLs arrive here. */
  static DataType readAs(ColumnDefinition column, BatchReader.Options options) {
    DataType nullable = Types.nullable(column.type().bare());
    return options.settings().is(FormatSetting.NULL_AS_DEFAULT)
            && !column.type().holdsNull()
            && nullable.nullable()
            && !column.type().bare().isAggregate()
        ? nullable
        : column.type();
  }

  /** Whether values of one type may be NULL, and those of the other may not. */
  public static boolean concerns(DataType from, DataType to) {
    return from.holdsNull() && !to.holdsNull();
  }

  private boolean concerns(Field field) {
    return field.getMetadata().containsKey(ArrowMapping.TYPE_KEY)
        && table
            .column(field.getName())
            .filter(column -> concerns(ArrowMapping.typeOf(field), column.type()))
            .isPresent();
  }

  /**
   * A batch, with the table's types and defaults if it {@link #concerns} this class. It is taken
   * over.
   */
  public VectorSchemaRoot filled(VectorSchemaRoot batch) {
    if (batch.getSchema().getFields().stream().noneMatch(this::concerns)) {
      return batch;
    }
    Map<String, FieldVector> given = new LinkedHashMap<>();
    Map<String, BitSet> missing = new LinkedHashMap<>();
    int rows = batch.getRowCount();
    try (batch) {
      for (FieldVector vector : batch.getFieldVectors()) {
        ColumnDefinition column = table.column(vector.getName()).orElseThrow();
        BitSet nulls = column.type().holdsNull() ? new BitSet() : nulls(vector);
        if (missing.put(column.name(), nulls) != null) {
          throw EngineException.of(
              ErrorCode.DUPLICATE_COLUMN, "column %s is in the input twice", column.name());
        }
        given.put(
            column.name(),
            nulls.isEmpty() ? converted(vector, column) : without(nulls, vector, column));
      }
      SentValues sent = SentValues.of(rows, given.keySet(), usesExpressions ? missing : Map.of());
      if (usesExpressions) {
        new MissingValues(table, surroundings, missing, expected, rows, allocator).fill(given);
      }
      return new SentBatch(List.copyOf(given.values()), sent);
    } catch (RuntimeException | Error e) {
      Vectors.close(List.copyOf(given.values()));
      throw e;
    }
  }

  /** The same for borrowed columns. The memory owns the vectors of the result. */
  public VectorSchemaRoot filledBatch(
      List<Field> fields, List<BatchColumn> columns, int rows, BatchMemory memory) {
    List<FieldVector> copies = new ArrayList<>();
    for (int i = 0; i < fields.size(); i++) {
      copies.add(memory.own(fields.get(i).createVector(memory.allocator())));
      columns.get(i).appendTo(copies.get(i), 0);
      Vectors.finish(copies.get(i), rows);
    }
    VectorSchemaRoot filled = filled(new VectorSchemaRoot(fields, copies, rows));
    filled.getFieldVectors().forEach(memory::own);
    return filled;
  }

  private static BitSet nulls(FieldVector vector) {
    DataType type = ArrowMapping.typeOf(vector.getField());
    BitSet nulls = new BitSet();
    if (type.isVariantOrDynamic() && vector instanceof BaseVariableWidthVector values) {
      IntStream.range(0, vector.getValueCount())
          .filter(row -> values.getValueLength(row) == 0)
          .forEach(nulls::set);
    } else if (type.holdsNull() && vector.getNullCount() > 0) {
      IntStream.range(0, vector.getValueCount()).filter(vector::isNull).forEach(nulls::set);
    }
    return nulls;
  }

  /** The converted values, with the default of the type for each NULL. */
  private FieldVector without(BitSet nulls, FieldVector vector, ColumnDefinition column) {
    int rows = vector.getValueCount();

    int[] present = IntStream.range(0, rows).filter(row -> !nulls.get(row)).toArray();
    int[] places = new int[rows];
    for (int i = 0; i < present.length; i++) {
      places[present[i]] = i + 1;
    }
    try (FieldVector all =
        ArrowMapping.field(column.name(), column.type()).createVector(allocator)) {
      Vectors.reserve(all, present.length + 1);
      Defaults.of(column.type()).appendMissing(all, 0, 1);
      if (present.length > 0) {
        try (FieldVector picked = Gather.take(vector, present, present.length, allocator);
            FieldVector values = converted(picked, column)) {
          Gather.appendRange(values, 0, present.length, all, 1);
        }
      }
      Vectors.finish(all, present.length + 1);
      return Gather.take(all, places, rows, allocator);
    }
  }

  /** The given vector may be emptied. */
  private FieldVector converted(FieldVector vector, ColumnDefinition column) {
    DataType from = ArrowMapping.typeOf(vector.getField());
    if (exact || from.bare().equals(column.type().bare())) {
      try {
        return ExactConversion.convert(
            vector, from, column.name(), column.type(), false, surroundings, allocator);
      } catch (RefusedValue e) {
        throw e.withoutPlace().within("column " + column.name());
      }
    }
    return ColumnExpression.conversion(column.name(), from, column.type(), surroundings)
        .evaluate(
            new VectorSchemaRoot(
                List.of(vector.getField()), List.of(vector), vector.getValueCount()),
            ArrowMapping.field(column.name(), column.type()),
            allocator);
  }
}
