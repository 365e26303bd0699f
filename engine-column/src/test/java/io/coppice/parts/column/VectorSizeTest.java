package io.coppice.parts.column;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.language.parse.Parser;
import io.coppice.parts.table.ArrowMapping;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.complex.StructVector;
import org.apache.arrow.vector.types.pojo.Field;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class VectorSizeTest {
  private static final int ROWS = 5000;

  /** Each array has three elements, and each string has seven bytes. */
  private static void fill(FieldVector vector, int rows) {
    if (vector instanceof StructVector) {
      Vectors.reserveOwn(vector, rows);
      vector.getChildrenFromFields().forEach(child -> fill(child, rows));
      return;
    }
    Vectors.reserve(vector, rows);
    if (vector instanceof ListVector list) {
      for (int row = 0; row <= rows; row++) {
        list.getOffsetBuffer().setInt(4L * row, 3 * row);
      }
      fill(list.getDataVector(), 3 * rows);
    } else if (vector instanceof BaseVariableWidthVector) {
      for (int row = 0; row < rows; row++) {
        Vectors.putBytes(new byte[7], 0, 7, vector, row);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "Int32",
        "Nullable(String)",
        "Array(String)",
        "Array(Array(Nullable(UInt8)))",
        "Tuple(Bool, Array(UUID), String)",
        "Map(String, Array(Int64))",
        "Array(Nothing)"
      })
  void aVectorWithTheRoomOfAnotherNeverGrows(String type) {
    Field field = ArrowMapping.field("value", Parser.type(type));
    try (BufferAllocator first = new RootAllocator();
        BufferAllocator second = new RootAllocator();
        FieldVector earlier = Vectors.filled(field, ROWS, first, empty -> fill(empty, ROWS));
        FieldVector later = field.createVector(second)) {
      VectorSize.of(earlier).reserve(later);
      long reserved = second.getAllocatedMemory();
      fill(later, ROWS);
      Vectors.finish(later, ROWS);
      assertThat(second.getAllocatedMemory()).isEqualTo(reserved);
      assertThat(later.getBufferSize()).isEqualTo(earlier.getBufferSize());
    }
  }
}
