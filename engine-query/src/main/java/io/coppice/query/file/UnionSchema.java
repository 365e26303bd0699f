package io.coppice.query.file;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.scalar.Types;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.text.StructureReader;
import io.coppice.query.source.ReaderRows;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The columns of several files, for {@code schema_inference_mode = 'union'}. One thread. */
final class UnionSchema {
  private final Map<String, DataType> types = new LinkedHashMap<>();

  /**
   * Adds the columns of a file.
   *
   * @throws EngineException TYPE_MISMATCH if no type holds the values of a column in all files
   */
  void add(String structure, OpenFile file) {
    for (ColumnDefinition column : ReaderRows.table(structure).columns()) {
      DataType known = types.getOrDefault(column.name(), column.type());
      try {
        types.put(column.name(), common(known, column.type(), file.format.readable()));
      } catch (EngineException e) {
        throw new EngineException(
            ErrorCode.TYPE_MISMATCH,
            "column %s is %s in %s, and %s in the files before it; give a structure"
                .formatted(column.name(), column.type().text(), file.entry.name(), known.text()),
            e);
      }
    }
  }

  /**
   * @param text whether the files are text, where a String can take any value
   */
  private static DataType common(DataType a, DataType b, boolean text) {
    if (a.equals(b)) {
      return a;
    }
    if (a.nullable() || b.nullable()) {
      DataType inner = common(a.withoutNullable(), b.withoutNullable(), text);
      return inner.isContainer() || inner.holdsNull() ? inner : new DataType.NullableType(inner);
    }
    if (a instanceof DataType.ArrayType x && b instanceof DataType.ArrayType y) {
      return new DataType.ArrayType(common(x.element(), y.element(), text));
    }
    if (a instanceof DataType.TupleType x
        && b instanceof DataType.TupleType y
        && isNamed(x)
        && isNamed(y)) {
      Map<Optional<String>, DataType> elements = new LinkedHashMap<>();
      Stream.concat(x.elements().stream(), y.elements().stream())
          .forEach(one -> elements.merge(one.name(), one.type(), (p, q) -> common(p, q, text)));
      return new DataType.TupleType(
          elements.entrySet().stream()
              .map(one -> new DataType.Element(one.getKey(), one.getValue()))
              .toList());
    }
    if (text && (a == PlainType.STRING || b == PlainType.STRING)) {
      return PlainType.STRING;
    }
    return (a.isFloat() && b.isInteger()) || (a.isInteger() && b.isFloat())
        ? PlainType.FLOAT64
        : Types.common(List.of(a, b), "the files");
  }

  private static boolean isNamed(DataType.TupleType tuple) {
    return tuple.elements().stream().allMatch(element -> element.name().isPresent());
  }

  boolean isEmpty() {
    return types.isEmpty();
  }

  /** The columns as a CREATE TABLE has them. */
  String structure() {
    return StructureReader.columns(
        List.copyOf(types.keySet()), types.values().stream().map(DataType::text).toList());
  }
}
