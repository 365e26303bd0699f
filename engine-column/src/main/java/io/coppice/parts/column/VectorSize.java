package io.coppice.parts.column;

import java.util.List;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.complex.StructVector;

/**
 * The size of a finished vector at each depth. The next batch of a query is mostly as large, and a
 * vector that has its room from the start is never copied to grow. Immutable.
 */
public final class VectorSize {
  /** More is reserved only when it is needed, because a large batch may be the only one. */
  private static final int MAX_BYTES = 8 << 20;

  private static final int MAX_ELEMENTS = 1 << 20;

  private final int rows;

  /** Of strings. */
  private final int bytes;

  private final List<VectorSize> children;

  private VectorSize(int rows, int bytes, List<VectorSize> children) {
    this.rows = rows;
    this.bytes = bytes;
    this.children = children;
  }

  public static VectorSize of(FieldVector vector) {
    int rows = vector.getValueCount();
    return new VectorSize(
        rows,
        vector instanceof BaseVariableWidthVector && rows > 0 ? Vectors.endBefore(vector, rows) : 0,
        vector.getChildrenFromFields().stream().map(VectorSize::of).toList());
  }

  /** Makes room in a new vector of the same field. */
  public void reserve(FieldVector vector) {
    reserve(vector, Math.min(rows, MAX_ELEMENTS));
  }

  private void reserve(FieldVector vector, int count) {
    if (count == 0) {
      return;
    }
    if (vector instanceof BaseVariableWidthVector strings) {
      // Arrow fills the offsets slowly, so they get their room afterwards.
      strings.allocateNew(
          withSpare(bytes, MAX_BYTES) + 1L, vector.getField().isNullable() ? count : 1);
      Vectors.reserve(vector, count);
    } else if (vector instanceof StructVector) {
      Vectors.reserveOwn(vector, count);
    } else {
      Vectors.reserve(vector, count);
    }
    List<FieldVector> inner = vector.getChildrenFromFields();
    for (int i = 0; i < inner.size(); i++) {
      VectorSize child = children.get(i);
      child.reserve(
          inner.get(i), vector instanceof ListVector ? withSpare(child.rows, MAX_ELEMENTS) : count);
    }
  }

  private static int withSpare(int size, int most) {
    return (int) Math.min(most, size + size / 16L);
  }
}
