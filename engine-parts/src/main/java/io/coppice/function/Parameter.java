package io.coppice.function;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.NumberColumns;
import io.coppice.expression.vector.ResultVectors;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.expression.Values;
import io.coppice.parts.row.ClassTypes;
import io.coppice.parts.row.ColumnValues;
import io.coppice.parts.table.ArrowMapping;
import java.lang.invoke.MethodHandle;
import java.lang.reflect.Type;
import java.time.LocalDate;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.FieldVector;

/**
 * A parameter of a Java function, which turns a column into the array of its {@link Form}.
 * Immutable.
 */
record Parameter(String function, int index, Type type, Form form) {
  /** For the vectors through which values other than numbers pass. None outlives its call. */
  static final BufferAllocator VECTORS = new RootAllocator();

  static List<Parameter> of(String function, List<Type> types, boolean takesNulls) {
    List<Parameter> all = new ArrayList<>();
    for (Type type : types) {
      Class<?> raw = ClassTypes.raw(type);
      all.add(
          new Parameter(
              function,
              all.size(),
              type,
              takesNulls && !raw.isPrimitive() ? Form.OBJECTS : Form.of(raw)));
    }
    return all;
  }

  /** Refuses a wrong number of arguments, and those whose default value cannot be read. */
  static void check(
      String function, List<Parameter> parameters, List<DataType> types, ZoneId zone) {
    if (parameters.size() != types.size()) {
      throw EngineException.of(
          ErrorCode.NUMBER_OF_ARGUMENTS_DOESNT_MATCH,
          "function %s takes %d argument(s), got %d",
          function,
          parameters.size(),
          types.size());
    }
    parameters.forEach(one -> one.check(types.get(one.index), zone));
  }

  private void check(DataType given, ZoneId zone) {
    DataType bare = given.bare();
    Class<?> raw = ClassTypes.raw(type);
    // Whether these fit depends on the value.
    if (bare == PlainType.NOTHING || bare.isSemiStructured() || raw.isEnum() || raw.isRecord()) {
      return;
    }
    try {
      converted(DefaultValues.of(bare), bare, 1, null, zone);
    } catch (EngineException e) {
      throw new EngineException(
          ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT,
          "function %s: argument %s has type %s, expected one that can be read as %s"
              .formatted(function, index + 1, given.text(), raw.getSimpleName()),
          e);
    }
  }

  MethodHandle getter(Class<?> as) {
    return form.getter(index, as);
  }

  /**
   * The array of a column.
   *
   * @param skipped the rows that are not read; null if there are none
   */
  Object read(Values values, DataType given, int rows, boolean[] skipped, ZoneId zone) {
    DataType bare = given.bare();
    boolean plain = values.nulls() == null || skipped != null;
    boolean integers = bare.isNativeInteger() || bare == PlainType.BOOL;
    try {
      if (plain && form == Form.LONGS && integers && fit((Values.Longs) values, bare)) {
        return ((Values.Longs) values.full(rows)).values();
      } else if (plain
          && form == Form.DOUBLES
          && (bare.isFloat() || integers)
          && Form.primitive(ClassTypes.raw(type)) == double.class) {
        return NumberColumns.doubles(values.full(rows), bare).values();
      } else if (plain && form == Form.DAYS && bare.isDateOrDate32()) {
        return ((Values.Longs) values.full(rows)).values();
      } else if (plain && form == Form.TEXTS && bare == PlainType.STRING) {
        return new Texts((Values.Strings) values);
      }
      return converted(values, given, rows, skipped, zone);
    } catch (EngineException e) {
      throw e.within("argument " + (index + 1) + " of function " + function);
    }
  }

  /** Whether the class holds all numbers, also those under NULL. */
  private boolean fit(Values.Longs numbers, DataType given) {
    Class<?> primitive = Form.primitive(ClassTypes.raw(type));
    if (primitive == long.class && given != PlainType.UINT64) {
      return true;
    }
    long max =
        primitive == long.class
            ? Long.MAX_VALUE
            : primitive == int.class
                ? Integer.MAX_VALUE
                : primitive == short.class
                    ? Short.MAX_VALUE
                    : primitive == byte.class ? Byte.MAX_VALUE : 1;
    // Moved by this, the numbers that fit have no bit outside the mask.
    long shift = given.isSignedInteger() && primitive != boolean.class ? max + 1 : 0;
    long[] all = numbers.values();
    long bits = 0;
    for (int row = 0; row < numbers.size(); row++) {
      bits |= all[row] + shift;
    }
    return (bits & ~(max + shift)) == 0;
  }

  private Object converted(
      Values values, DataType given, int rows, boolean[] skipped, ZoneId zone) {
    DataType plain = given.withoutLowCardinality();
    int count = values.constant() ? 1 : rows;
    ColumnValues column = ColumnValues.of(plain, zone);
    try (FieldVector vector = ArrowMapping.field("argument", plain).createVector(VECTORS)) {
      ResultVectors.write(values, plain, vector, count);
      column.load(vector, 0, count);
    }
    Object[] objects = new Object[rows];
    // What a constant is read as can be shared only if the function cannot change it.
    boolean shared =
        values.constant()
            && !ClassTypes.raw(type).isArray()
            && !plain.bare().isContainer()
            && !plain.isSemiStructured();
    Object last = null;
    for (int row = 0; row < rows; row++) {
      if (skipped == null || !skipped[row]) {
        last = shared && last != null ? last : column.getAs(values.at(row), type);
        objects[row] = last;
      }
    }
    return switch (form) {
      case LONGS ->
          Stream.of(objects)
              .mapToLong(
                  one ->
                      one instanceof Number number
                          ? number.longValue()
                          : Boolean.TRUE.equals(one) ? 1 : 0)
              .toArray();
      case DOUBLES ->
          Stream.of(objects)
              .mapToDouble(one -> one instanceof Number number ? number.doubleValue() : 0)
              .toArray();
      case DAYS ->
          Stream.of(objects)
              .mapToLong(one -> one instanceof LocalDate day ? day.toEpochDay() : 0)
              .toArray();
      case TEXTS -> {
        Texts.Builder texts = new Texts.Builder(rows);
        for (int row = 0; row < rows; row++) {
          texts.set(row, objects[row] instanceof String text ? text : "");
        }
        yield new Texts((Values.Strings) texts.build(rows));
      }
      case OBJECTS -> objects;
    };
  }
}
