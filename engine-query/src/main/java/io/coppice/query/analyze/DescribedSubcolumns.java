package io.coppice.query.analyze;

import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.UInt1Vector;
import org.apache.arrow.vector.VarCharVector;

/** The rows that {@code describe_include_subcolumns} adds to DESCRIBE, in 26.7's order. */
final class DescribedSubcolumns {
  /** The place of a column's comment, which its subcolumns share with its codec and TTL. */
  private static final int COMMENT = 4;

  private final List<List<String>> rows;
  private final List<String> column;

  private final Function<DataType, String> typeText;

  private DescribedSubcolumns(
      List<List<String>> rows, List<String> column, Function<DataType, String> typeText) {
    this.typeText = typeText;
    this.rows = rows;
    this.column = column;
  }

  /** The rows of the columns, then those of their subcolumns, with the field is_subcolumn. */
  static Rows appended(
      List<String> names,
      List<List<String>> columns,
      List<Optional<DataType>> types,
      Function<DataType, String> typeText,
      BufferAllocator allocator) {
    List<List<String>> rows = new ArrayList<>(columns);
    for (int i = 0; i < columns.size(); i++) {
      List<String> column = columns.get(i);
      types
          .get(i)
          .ifPresent(
              type -> new DescribedSubcolumns(rows, column, typeText).walk(column.get(0), type, 0));
    }
    List<OutputColumn> fields = new ArrayList<>();
    names.forEach(name -> fields.add(new OutputColumn(name, PlainType.STRING)));
    fields.add(new OutputColumn("is_subcolumn", PlainType.UINT8));
    List<FieldVector> vectors = Batches.vectors(fields, allocator);
    for (int row = 0; row < rows.size(); row++) {
      for (int i = 0; i < names.size(); i++) {
        ((VarCharVector) vectors.get(i)).setSafe(row, ByteText.bytes(rows.get(row).get(i)));
      }
      ((UInt1Vector) vectors.get(names.size())).setSafe(row, row < columns.size() ? 0 : 1);
    }
    vectors.forEach(vector -> vector.setValueCount(rows.size()));
    return new FixedRows(fields, vectors, rows.size());
  }

  /** Adds what is inside a type that stands in so many arrays. */
  private void walk(String name, DataType declared, int arrays) {
    DataType type = declared.storage();
    if (type instanceof DataType.NullableType nullable) {
      add(name + ".null", PlainType.UINT8, arrays);
      inNullable(name, nullable.inner(), arrays);
    } else if (type == PlainType.STRING) {
      add(name + ".size", PlainType.UINT64, arrays);
    } else if (type instanceof DataType.ArrayType array) {
      add(name + ".size" + arrays, PlainType.UINT64, arrays);
      walk(name, array.element(), arrays + 1);
    } else if (type instanceof DataType.MapType map) {
      add(name + ".size" + arrays, PlainType.UINT64, arrays);
      member(name + ".keys", map.key(), arrays + 1);
      member(name + ".values", map.value(), arrays + 1);
    } else if (type instanceof DataType.TupleType tuple) {
      for (int i = 0; i < tuple.elements().size(); i++) {
        member(name + "." + tuple.elementName(i), tuple.elements().get(i).type(), arrays);
      }
    } else if (type instanceof DataType.JsonType json) {
      json.typedPaths().forEach(path -> member(name + "." + path.path(), path.type(), arrays));
    } else if (type instanceof DataType.VariantType variant) {
      variant(name, variant.members(), arrays);
    }
  }

  private void variant(String name, List<DataType> members, int arrays) {
    for (DataType member : members) {
      String path = name + "." + member.text();
      add(path, member.canBecomeNullable() ? new DataType.NullableType(member) : member, arrays);
      inNullable(path, member, arrays);
    }
    members.stream()
        .filter(DataType::canBecomeNullable)
        .forEach(member -> add(name + "." + member.text() + ".null", PlainType.UINT8, arrays));
  }

  private void inNullable(String name, DataType type, int arrays) {
    if (type == PlainType.STRING) {
      add(name + ".size", new DataType.NullableType(PlainType.UINT64), arrays);
    } else {
      walk(name, type, arrays);
    }
  }

  private void member(String name, DataType type, int arrays) {
    add(name, type, arrays);
    walk(name, type, arrays);
  }

  private void add(String name, DataType inner, int arrays) {
    DataType type = inner;
    for (int i = 0; i < arrays; i++) {
      type = new DataType.ArrayType(type);
    }
    List<String> row = new ArrayList<>(List.of(name, typeText.apply(type), "", ""));
    row.addAll(column.subList(COMMENT, column.size()));
    rows.add(row);
  }
}
