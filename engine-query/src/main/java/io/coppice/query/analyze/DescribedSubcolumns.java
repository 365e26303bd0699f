package io.coppice.query.analyze;

import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.query.exec.Batches;
import io.coppice.query.exec.FixedRows;
import io.coppice.query.exec.OutputColumn;
import io.coppice.query.exec.Rows;
import io.coppice.query.system.TypeSubcolumns;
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

  private DescribedSubcolumns() {}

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
      for (var inner : types.get(i).map(TypeSubcolumns::of).orElse(List.of())) {
        List<String> row =
            new ArrayList<>(
                List.of(
                    column.get(0) + "." + inner.getKey(),
                    typeText.apply(inner.getValue()),
                    "",
                    ""));
        row.addAll(column.subList(COMMENT, column.size()));
        rows.add(row);
      }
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
}
