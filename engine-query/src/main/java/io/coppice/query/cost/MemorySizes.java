package io.coppice.query.cost;

import io.coppice.expression.vector.BatchColumn;
import io.coppice.language.type.DataType;
import io.coppice.language.type.TypeStructure;
import io.coppice.parts.column.InMemorySize;
import io.coppice.parts.expression.Values;
import io.coppice.parts.table.ArrowMapping;

/** The sizes that {@link InMemorySize} tells of vectors, for the columns of a batch. Stateless. */
public final class MemorySizes {
  private MemorySizes() {}

  public static long of(BatchColumn column, DataType type) {
    if (type.structure() == TypeStructure.SCALAR && type.widthBytes() > 0) {
      return (long) column.rows() * type.widthBytes();
    }
    return column.isVector() || hasDictionary(type)
        ? InMemorySize.of(column.vector(), type, column.rows())
        : of(column.values(type), type, 0, column.rows());
  }

  /** The size of a dictionary is found by making one, which takes a vector. */
  private static boolean hasDictionary(DataType given) {
    DataType type = given.storage();
    return type.isLowCardinality()
        || (type.isContainer() && type.children().stream().anyMatch(MemorySizes::hasDictionary));
  }

  private static long of(Values given, DataType declared, int from, int to) {
    DataType type = declared.storage();
    long rows = (long) to - from;
    if (type.nullable()) {
      return rows + of(given, type.withoutNullable(), from, to);
    }
    if (type.widthBytes() > 0 || type.structure() == TypeStructure.AGGREGATE) {
      return rows * type.widthBytes() + (type instanceof DataType.FixedStringType ? Long.BYTES : 0);
    }
    Values values = given.full(to);
    if (values instanceof Values.Strings strings) {
      return rows * Long.BYTES + strings.offsets[to] - strings.offsets[from];
    }
    if (values instanceof Values.Lists lists) {
      return rows == 0
          ? 0
          : rows * Long.BYTES
              + of(
                  lists.elements,
                  ArrowMapping.listElement(type),
                  lists.offsets[from],
                  lists.offsets[to]);
    }
    long bytes = 0;
    for (int i = 0; values instanceof Values.Tuples tuples && i < tuples.elements.size(); i++) {
      bytes += of(tuples.elements.get(i), type.children().get(i), from, to);
    }
    return bytes;
  }
}
