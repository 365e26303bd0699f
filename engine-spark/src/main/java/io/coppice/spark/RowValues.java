package io.coppice.spark;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.RequiredValues;
import io.coppice.engine.scan.ValueTexts;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.parts.row.JsonText;
import io.coppice.parts.row.RowBuffer;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.arrow.vector.types.pojo.Field;
import org.apache.arrow.vector.types.pojo.Schema;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.SpecializedGetters;
import org.apache.spark.sql.catalyst.util.ArrayData;
import org.apache.spark.sql.catalyst.util.MapData;
import org.apache.spark.sql.types.ArrayType;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.DayTimeIntervalType;
import org.apache.spark.sql.types.DecimalType;
import org.apache.spark.sql.types.MapType;
import org.apache.spark.sql.types.StringType;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.types.TimeType;

/**
 * Turns Spark's rows into the Java values of a {@link RowBuffer}, which converts them exactly or
 * refuses them. Columns are matched by name. Immutable.
 */
final class RowValues {
  private static final Map<DataType, Getter> PLAIN =
      Map.ofEntries(
          plain(DataTypes.NullType, (row, i) -> null),
          plain(DataTypes.BooleanType, SpecializedGetters::getBoolean),
          plain(DataTypes.ByteType, SpecializedGetters::getByte),
          plain(DataTypes.ShortType, SpecializedGetters::getShort),
          plain(DataTypes.IntegerType, SpecializedGetters::getInt),
          plain(DataTypes.LongType, SpecializedGetters::getLong),
          plain(DataTypes.FloatType, SpecializedGetters::getFloat),
          plain(DataTypes.DoubleType, SpecializedGetters::getDouble),
          plain(DataTypes.BinaryType, SpecializedGetters::getBinary),
          plain(DataTypes.DateType, (row, i) -> LocalDate.ofEpochDay(row.getInt(i))),
          plain(DataTypes.TimestampType, (row, i) -> instant(row.getLong(i))),
          plain(
              DataTypes.TimestampNTZType,
              (row, i) -> LocalDateTime.ofInstant(instant(row.getLong(i)), ZoneOffset.UTC)));

  private final List<Field> fields = new ArrayList<>();
  private final Getter[] getters;
  private final ZoneId zone;

  /** The value at a position of a row, struct or array. */
  private interface Getter {
    Object notNull(SpecializedGetters from, int index);

    default Object get(SpecializedGetters from, int index) {
      return from.isNullAt(index) ? null : notNull(from, index);
    }
  }

  /**
   * @param zone of the session, in which an instant becomes a time without a zone
   * @throws EngineException if the table has no place for a column
   */
  RowValues(StructType rows, TableDefinition table, ZoneId zone) {
    this.zone = zone;
    getters = new Getter[rows.size()];
    for (StructField field : rows.fields()) {
      ColumnDefinition column = column(field.name(), table);
      if (fields.stream().anyMatch(other -> other.getName().equals(column.name()))) {
        throw EngineException.of(
            ErrorCode.DUPLICATE_COLUMN,
            "column %s is written twice: two columns of the DataFrame match it; drop or"
                + " rename one of them",
            column.name());
      }
      try {
        getters[fields.size()] = getter(field.dataType(), column.type());
      } catch (EngineException e) {
        throw e.within("column " + column.name());
      }
      fields.add(ArrowMapping.field(column.name(), column.type()));
    }
    if (fields.isEmpty()) {
      throw EngineException.of(
          ErrorCode.EMPTY_LIST_OF_COLUMNS_PASSED, "the rows to write have no columns");
    }
  }

  /** Throws on the driver what every task would. */
  static void check(StructType rows, TableDefinition table, boolean requireValues) {
    RowValues values = new RowValues(rows, table, ZoneOffset.UTC);
    values.newBuffer();
    if (requireValues) {
      RequiredValues.check(table, values.fields.stream().map(Field::getName).toList());
    }
  }

  private static ColumnDefinition column(String name, TableDefinition table) {
    List<String> names = table.columns().stream().map(ColumnDefinition::name).toList();
    int index = position(name, names);
    if (index < 0) {
      throw EngineException.of(
          ErrorCode.NO_SUCH_COLUMN_IN_TABLE, "the table has no column %s; it has %s", name, names);
    }
    ColumnDefinition column = table.columns().get(index);
    if (column.defaultKind() == DefaultKind.MATERIALIZED
        || column.defaultKind() == DefaultKind.ALIAS) {
      throw EngineException.of(
          ErrorCode.ILLEGAL_COLUMN,
          "column %s is %s, so it is computed and cannot be written; leave it out",
          name,
          column.defaultKind());
    }
    return column;
  }

  /** Case counts only where it tells names apart, as it does not count in Spark. Else -1. */
  private static int position(String name, List<String> names) {
    List<String> alike = names.stream().filter(name::equalsIgnoreCase).toList();
    return names.indexOf(alike.size() == 1 ? alike.get(0) : name);
  }

  /** An empty buffer for the rows. */
  RowBuffer newBuffer() {
    return new RowBuffer(new Schema(fields), ZoneOffset.UTC);
  }

  void append(InternalRow row, RowBuffer to) {
    for (int i = 0; i < getters.length; i++) {
      to.add(getters[i].get(row, i));
    }
    to.endRow();
  }

  private Getter getter(DataType from, io.coppice.language.type.DataType declared) {
    io.coppice.language.type.DataType to = declared.bare();
    if (from instanceof ArrayType array && to.isArray()) {
      Getter element = getter(array.elementType(), to.children().get(0));
      return (row, i) -> list(row.getArray(i), element);
    } else if (from instanceof MapType map && to.isMap()) {
      Getter key = getter(map.keyType(), to.children().get(0));
      Getter value = getter(map.valueType(), to.children().get(1));
      return (row, i) -> pairs(row.getMap(i), key, value);
    } else if (from instanceof StructType struct && to instanceof TupleType tuple) {
      return tuple(struct, tuple);
    } else if (from instanceof StringType && to.isSemiStructured()) {
      return (row, i) -> new JsonText(ValueTexts.decode(row.getUTF8String(i).getBytes()));
    } else if (from instanceof StringType) {
      boolean bytes = to.isStringOrFixedString() || to.isAggregate();
      return bytes
          ? (row, i) -> row.getUTF8String(i).getBytes()
          : (row, i) -> ValueTexts.decode(row.getUTF8String(i).getBytes());
    } else if (from instanceof DecimalType type) {
      return (row, i) -> row.getDecimal(i, type.precision(), type.scale()).toJavaBigDecimal();
    } else if (from.equals(DataTypes.TimestampType) && to.isWithoutZone()) {
      return (row, i) -> LocalDateTime.ofInstant(instant(row.getLong(i)), zone);
    } else if (from instanceof DayTimeIntervalType) {
      return (row, i) -> Duration.of(row.getLong(i), ChronoUnit.MICROS);
    } else if (from instanceof TimeType) {
      return (row, i) -> LocalTime.ofNanoOfDay(row.getLong(i));
    }
    Getter plain = PLAIN.get(from);
    if (plain == null) {
      throw mismatch(from, to);
    }
    return plain;
  }

  private static Map.Entry<DataType, Getter> plain(DataType type, Getter getter) {
    return Map.entry(type, getter);
  }

  private static Instant instant(long micros) {
    return Instant.EPOCH.plus(micros, ChronoUnit.MICROS);
  }

  private static List<Object> list(ArrayData array, Getter element) {
    Object[] values = new Object[array.numElements()];
    Arrays.setAll(values, i -> element.get(array, i));
    return Arrays.asList(values);
  }

  private static List<Object> pairs(MapData map, Getter key, Getter value) {
    Object[] pairs = new Object[map.numElements()];
    Arrays.setAll(
        pairs, i -> Arrays.asList(key.get(map.keyArray(), i), value.get(map.valueArray(), i)));
    return Arrays.asList(pairs);
  }

  /** Elements with names are matched by these, and others by position. */
  private Getter tuple(StructType struct, TupleType tuple) {
    int size = tuple.elements().size();
    List<String> given = List.of(struct.fieldNames());
    int[] positions = new int[size];
    Arrays.setAll(
        positions,
        i -> tuple.elements().get(i).name().map(name -> position(name, given)).orElse(i));
    if (given.size() != size
        || IntStream.of(positions).filter(i -> i >= 0).distinct().count() < size) {
      throw mismatch(struct, tuple);
    }
    Getter[] elements = new Getter[size];
    Arrays.setAll(
        elements,
        i -> getter(struct.fields()[positions[i]].dataType(), tuple.elements().get(i).type()));
    return (row, index) -> {
      InternalRow value = row.getStruct(index, size);
      Object[] values = new Object[size];
      Arrays.setAll(values, i -> elements[i].get(value, positions[i]));
      return Arrays.asList(values);
    };
  }

  private static EngineException mismatch(DataType from, io.coppice.language.type.DataType to) {
    return EngineException.of(
        ErrorCode.TYPE_MISMATCH,
        "%s can't be stored as %s; cast it to %s",
        from.sql(),
        to.text(),
        SparkTypes.of(to).sql());
  }
}
