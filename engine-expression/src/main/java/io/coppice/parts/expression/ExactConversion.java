package io.coppice.parts.expression;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.convert.ExactNumbers;
import io.coppice.expression.convert.ExactTexts;
import io.coppice.expression.convert.ZonelessTimes;
import io.coppice.expression.vector.ArrowValues;
import io.coppice.expression.vector.DefaultValues;
import io.coppice.expression.vector.ResultVectors;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.expression.Expression;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.EnumType;
import io.coppice.language.type.DataType.TupleType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Vectors;
import io.coppice.parts.dynamic.ValueCheck;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.InputNames;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.types.pojo.Field;

/**
 * Converts a column of an input to the type of its table. Unlike CAST it refuses a value that would
 * change. Confined to one thread.
 */
@Internal
public final class ExactConversion {
  private final String name;
  private final BufferAllocator allocator;

  private final boolean jsonText;
  private final boolean nullAsDefault;
  private final Surroundings surroundings;

  private ExactConversion(
      String name,
      boolean jsonText,
      boolean nullAsDefault,
      Surroundings surroundings,
      BufferAllocator allocator) {
    this.nullAsDefault = nullAsDefault;
    this.surroundings = surroundings;
    this.jsonText = jsonText;
    this.name = name;
    this.allocator = allocator;
  }

  /** Whether Arrow has no type for these values, so that programs pass their bytes. */
  public static boolean passedAsBytes(PlainType type) {
    return (type.integer() && type.widthBytes() > 8)
        || type == PlainType.BFLOAT16
        || type == PlainType.UUID
        || type == PlainType.IPV6;
  }

  /**
   * The values as another type. The caller closes both vectors; the given one may be emptied.
   *
   * @param vector in the field that {@link ArrowMapping} has for {@code from}
   * @throws RefusedValue for a value that {@code to} does not hold
   */
  public static FieldVector convert(
      FieldVector vector, DataType from, String name, DataType to, BufferAllocator allocator) {
    return convert(vector, from, name, to, false, allocator);
  }

  /**
   * The same for strings that may be marked as JSON.
   *
   * @param jsonText whether a Variant or Dynamic takes the value that a string describes
   */
  public static FieldVector convert(
      FieldVector vector,
      DataType from,
      String name,
      DataType to,
      boolean jsonText,
      BufferAllocator allocator) {
    return convert(vector, from, name, to, jsonText, Surroundings.system(), allocator);
  }

  /** Converts values, and reads texts in the zone and under the settings of an insert. */
  public static FieldVector convert(
      FieldVector vector,
      DataType from,
      String name,
      DataType to,
      boolean jsonText,
      Surroundings surroundings,
      BufferAllocator allocator) {
    return convert(vector, from, name, to, jsonText, false, surroundings, allocator);
  }

  /**
   * The same for an input whose NULLs may stand for defaults.
   *
   * @param nullAsDefault whether a NULL, at any depth, becomes the default of a type without NULL
   */
  public static FieldVector convert(
      FieldVector vector,
      DataType from,
      String name,
      DataType to,
      boolean jsonText,
      boolean nullAsDefault,
      Surroundings surroundings,
      BufferAllocator allocator) {
    int rows = vector.getValueCount();
    FieldVector made = ArrowMapping.field(name, to).createVector(allocator);
    try {
      boolean leaf = made.getField().getChildren().isEmpty();
      boolean same = leaf ? sameBytes(from.bare(), to.bare()) : from.equals(to);
      boolean strayNulls = same && !made.getField().isNullable() && vector.getNullCount() > 0;
      if (same && !(strayNulls && nullAsDefault)) {
        if (strayNulls) {
          throw RefusedValue.ofNull(
              IntStream.range(0, rows).filter(vector::isNull).findFirst().orElseThrow());
        }
        vector.makeTransferPair(made).transfer();
      } else {
        requireStorable(vector, from);
        Values values =
            new ExactConversion(name, jsonText, nullAsDefault, surroundings, allocator)
                .convert(ArrowValues.read(vector, from), from, to);
        ResultVectors.write(values, to, made, rows);
      }
      requireStorable(made, to);
      return made;
    } catch (Throwable e) {
      made.close();
      throw e;
    }
  }

  /** Whether the bytes of a value of one type mean the value of the other. */
  private static boolean sameBytes(DataType from, DataType to) {
    if (from.isFixedString() && to instanceof PlainType plain) {
      return passedAsBytes(plain) && plain.widthBytes() == from.widthBytes();
    }
    if (from.isInteger() && !(to instanceof PlainType)) {
      return ArrowMapping.field("", from).getType().equals(ArrowMapping.field("", to).getType())
          && from.widthBytes() <= 8;
    }
    return from.equals(to);
  }

  /**
   * Refuses what a vector can hold and its type cannot: Arrow's dates and small decimals are wider
   * than what is stored of them, and an Enum is any integer.
   *
   * @param vector laid out as {@link ArrowMapping} has it for the type
   * @throws RefusedValue for the first such value
   */
  public static void requireStorable(FieldVector vector, DataType declared) {
    DataType type = declared.bare();
    int rows = vector.getValueCount();
    if (rows == 0) {
      return;
    }
    if (vector instanceof ListVector list) {
      DataType element = LeafTypes.element(type);
      try {
        requireStorable(list.getDataVector(), element);
      } catch (RefusedValue e) {
        throw e.inList(row -> row >= rows ? Integer.MAX_VALUE : list.getElementStartIndex(row));
      }
    } else if (type.isContainer()) {
      List<DataType> children = type.children();
      for (int i = 0; i < children.size(); i++) {
        requireStorable(vector.getChildrenFromFields().get(i), children.get(i));
      }
    } else if (type.isSemiStructured()) {
      requireStoredForm(vector, type);
    } else if (type == PlainType.DATE) {
      long data = Vectors.data(vector);
      for (int row = 0; row < rows; row++) {
        int day = Memory.getInt(data + 4L * row);
        if (day >>> 16 != 0 && !vector.isNull(row)) {
          throw new ExactNumbers(type, type).outside(row, BigInteger.valueOf(day));
        }
      }
    } else if (type.isDecimal() && type.widthBytes() <= 8) {
      long data = Vectors.data(vector);
      boolean narrow = type.widthBytes() == 4;
      for (int row = 0; row < rows; row++) {
        long low = Memory.getLong(data + 16L * row);
        boolean fits =
            Memory.getLong(data + 16L * row + 8) == low >> 63 && (!narrow || low == (int) low);
        if (!fits && !vector.isNull(row)) {
          throw new ExactNumbers(type, type)
              .outside(row, ((BigDecimal) vector.getObject(row)).unscaledValue());
        }
      }
    } else if (type instanceof EnumType names) {
      int[] known = names.entries().stream().mapToInt(EnumType.Entry::value).sorted().toArray();
      long data = Vectors.data(vector);
      for (int row = 0; row < rows; row++) {
        int value =
            names.widthBytes() == 1 ? Memory.getByte(data + row) : Memory.getShort(data + 2L * row);
        if (Arrays.binarySearch(known, value) < 0 && !vector.isNull(row)) {
          throw new RefusedValue(
              ErrorCode.UNKNOWN_ELEMENT_OF_ENUM,
              row,
              value + " is not an element of " + type.text());
        }
      }
    }
  }

  private static void requireStoredForm(FieldVector vector, DataType type) {
    ValueCheck check = new ValueCheck(ValueType.of(type));
    long offsets = Vectors.offsets(vector);
    long data = Vectors.data(vector);
    long capacity = vector.getDataBuffer().capacity();
    byte[] bytes = new byte[0];
    for (int row = 0; row < vector.getValueCount(); row++) {
      int start = Memory.getInt(offsets + 4L * row);
      int size = Memory.getInt(offsets + 4L * row + 4) - start;
      if (start < 0 || size < 0 || size > capacity - start) {
        throw new RefusedValue(
            ErrorCode.INCORRECT_DATA,
            row,
            "the value's offsets point outside the data of its Arrow vector; check the code that"
                + " fills the vector");
      }
      bytes = bytes.length < size ? Heap.bytes(size + Math.min(size, 1 << 20)) : bytes;
      Memory.copy(data + start, bytes, 0, size);
      try {
        check.check(bytes, 0, size);
      } catch (EngineException e) {
        Heap.rethrowIfFull(e);
        throw new RefusedValue(
            ErrorCode.INCORRECT_DATA, row, e.getMessage() + "; give JSON text as Utf8");
      }
    }
  }

  /** A Variant or Dynamic, whose NULL is a value. */
  private Values withOwnNulls(Values values, DataType from, DataType to) {
    if (from.equals(to)) {
      return values.withNulls(null);
    }
    if (!jsonText || from != PlainType.STRING) {
      Values cast = from == PlainType.NOTHING ? null : cast(values, from, to).withNulls(null);
      return TextLoops.rows(
          values.size(),
          false,
          null,
          (row, out) -> {
            if (cast != null && !values.isNull(row)) {
              out.append((Values.Strings) cast, row);
            }
          });
    }
    Values.Strings texts = (Values.Strings) values;
    DocumentParser parser =
        new DocumentParser(to, JsonOptions.of(surroundings.settings()), surroundings.zone());
    return TextLoops.rows(
        texts.size(),
        false,
        null,
        (row, out) -> {
          try {
            if (!texts.isNull(row)) {
              parser.beginBlock();
              parser.parse(texts.bytes, texts.from(row), texts.to(row), out);
            }
          } catch (EngineException e) {
            Heap.rethrowIfFull(e);
            throw new RefusedValue(e.code(), row, e.getMessage());
          }
        });
  }

  private Values convert(Values values, DataType source, DataType target) {
    DataType from = source.bare();
    DataType to = target.bare();
    int size = values.size();
    if (to.isVariantOrDynamic()) {
      return withOwnNulls(values, from, to);
    }
    if (!target.withoutLowCardinality().nullable() && to != PlainType.NOTHING) {
      for (int i = 0; i < size; i++) {
        if (values.isNull(i)) {
          if (!nullAsDefault) {
            throw RefusedValue.ofNull(i);
          }
          return DefaultValues.inPlaceOfNulls(keepingNulls(values, from, to), to).full(size);
        }
      }
    }
    return keepingNulls(values, from, to);
  }

  /** Converts between types that are not Nullable. A row that is NULL stays so. */
  private Values keepingNulls(Values values, DataType from, DataType to) {
    int size = values.size();
    if (values instanceof Values.Nothings && to != PlainType.NOTHING) {
      return DefaultValues.of(to).pick(new int[size], size).withNulls(values.nulls());
    }
    if (from.equals(to) || (from.isFixedString() && to == PlainType.STRING)) {
      return values;
    }
    if (values instanceof Values.Lists lists && (to.isArray() || to.isMap())) {
      try {
        return new Values.Lists(
            lists.offsets,
            convert(lists.elements, LeafTypes.element(from), LeafTypes.element(to)),
            false,
            values.nulls());
      } catch (RefusedValue e) {
        throw e.inList(row -> lists.offsets[row]);
      }
    }
    if (from instanceof TupleType a && to instanceof TupleType b) {
      return tuples((Values.Tuples) values, a, b);
    }
    if (sameBytes(from, to)) {
      try (FieldVector vector = vector(values, from)) {
        return ArrowValues.read(vector, to).withNulls(values.nulls());
      }
    }
    if (from.isEnum() && to.isEnum()) {
      return cast(cast(values, from, PlainType.STRING), PlainType.STRING, to);
    }
    if (ZonelessTimes.differ(from, to)) {
      DataType other = new DataType.DateTime64Type(from.scale(), to.zone());
      return keepingNulls(cast(values, from, other), other, to);
    }
    if (ExactNumbers.converts(from, to)) {
      return new ExactNumbers(from, to).convert(values);
    }
    if (!from.isStringOrFixedString()) {
      return cast(values, from, to);
    }
    ExactTexts.requireWholeTimes((Values.Strings) values, to);
    DataType wide = ExactTexts.widened(to);
    Values parsed = cast(values, from, wide);
    return convert(parsed.withNulls(null), wide, to).withNulls(values.nulls());
  }

  /** Tuples that share a name are matched by name, others by position. */
  private Values tuples(Values.Tuples values, TupleType from, TupleType to) {
    List<String> wanted = names(to);
    List<String> given = InputNames.matched(names(from), wanted);
    boolean byName = !Collections.disjoint(given, wanted);
    if (!byName && from.elements().size() != to.elements().size()) {
      throw EngineException.of(
          ErrorCode.TYPE_MISMATCH,
          "column %s: cannot convert %s to %s",
          name,
          from.text(),
          to.text());
    }
    int size = values.size();
    List<Values> elements = new ArrayList<>();
    for (int i = 0; i < to.elements().size(); i++) {
      DataType type = to.elements().get(i).type();
      int at = byName ? given.indexOf(wanted.get(i)) : i;
      elements.add(
          at < 0
              ? DefaultValues.of(type).pick(new int[size], size)
              : convert(values.elements.get(at), from.elements().get(at).type(), type));
    }
    return new Values.Tuples(size, elements, false, values.nulls());
  }

  private static List<String> names(TupleType type) {
    return type.elements().stream().flatMap(element -> element.name().stream()).toList();
  }

  private FieldVector vector(Values values, DataType type) {
    FieldVector vector = ArrowMapping.field(name, type).createVector(allocator);
    try {
      ResultVectors.write(values, type, vector, values.size());
      return vector;
    } catch (Throwable e) {
      vector.close();
      throw e;
    }
  }

  /** By CAST, without the NULLs: CAST would make NULL of a nullable text that it cannot parse. */
  private Values cast(Values values, DataType from, DataType to) {
    TypedExpression cast;
    try {
      cast =
          ExpressionCompiler.of(Map.of(name, from))
              .in(surroundings)
              .compile(ExpressionCompiler.stored(Expression.Identifier.of(name), to));
    } catch (EngineException e) {
      throw e.within(
          "column " + name + ", given as " + from.text() + ", converted to " + to.text());
    }
    int size = values.size();
    int[] rows = IntStream.range(0, size).filter(row -> !values.isNull(row)).toArray();
    if (rows.length == 0) {
      return DefaultValues.of(to).pick(new int[size], size).withNulls(values.nulls());
    }
    Values converted = cast(cast, values, rows, from, to);
    if (rows.length == size) {
      return converted;
    }
    int[] places = new int[size];
    for (int i = 0; i < rows.length; i++) {
      places[rows[i]] = i;
    }
    return converted.pick(places, size).withNulls(values.nulls());
  }

  private Values cast(TypedExpression cast, Values values, int[] rows, DataType from, DataType to) {
    Field field = ArrowMapping.field(name, to);
    try (FieldVector given = vector(values.pick(rows, rows.length).withNulls(null), from);
        FieldVector made =
            cast.evaluate(
                new VectorSchemaRoot(List.of(given.getField()), List.of(given), rows.length),
                field,
                allocator)) {
      return ArrowValues.read(made, to);
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      if (rows.length == 1) {
        throw new RefusedValue(
            e.code(),
            rows[0],
            "given as " + from.text() + ", converted to " + to.text() + ": " + e.getMessage());
      }
      // Halves are tried until one row is left, which is the first that fails.
      cast(cast, values, Arrays.copyOf(rows, rows.length / 2), from, to);
      cast(cast, values, Arrays.copyOfRange(rows, rows.length / 2, rows.length), from, to);
      throw e;
    }
  }
}
