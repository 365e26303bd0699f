package io.coppice.parts.row;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.parts.dynamic.Bytes;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.List;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.complex.ListVector;

/** Arrays as List. Java arrays and other collections are converted. */
class ArrayValues extends OffsetValues {
  private static final int ANNOUNCED_ELEMENTS = 256;

  /** About the size of an element as a Java object. */
  private static final long ELEMENT_BYTES = 64;

  final ColumnValues elements;

  ArrayValues(ColumnValues elements) {
    this.elements = elements;
  }

  @Override
  public Class<?> javaClass() {
    return List.class;
  }

  @Override
  final void loadValues(FieldVector vector, int from, int count) {
    int first = loadOffsets(vector, from, count);
    elements.load(((ListVector) vector).getDataVector(), first, ends[count]);
  }

  @Override
  final void storeValues(FieldVector vector, int rows) {
    storeOffsets(vector, rows);
    elements.store(((ListVector) vector).getDataVector(), ends[rows]);
  }

  @Override
  final int loadValue(int row, byte[] bytes, int at) {
    int count = Bytes.size(bytes, at);
    int end = at + Bytes.sizeBytes(count);
    ends[row + 1] = ends[row] + count;
    for (int i = ends[row]; i < ends[row + 1]; i++) {
      end = elements.loadBinary(i, bytes, end);
    }
    return end;
  }

  @Override
  final void storeValue(int row, ByteWriter out) {
    out.varUInt(ends[row + 1] - ends[row]);
    for (int i = ends[row]; i < ends[row + 1]; i++) {
      elements.storeBinary(i, out);
    }
  }

  @Override
  public final long sizeBytes(int rows) {
    return 4L * rows + elements.sizeBytes(ends[rows]);
  }

  @Override
  Object value(int row) {
    return list(row, Object.class);
  }

  /** Announces the objects of some elements at a time, which spares most calls the cost. */
  final void announce(int element) {
    if (element % ANNOUNCED_ELEMENTS == 0 && element > 0) {
      Heap.taking(
          ANNOUNCED_ELEMENTS * ELEMENT_BYTES
              + elements.sizeBytes(element)
              - elements.sizeBytes(element - ANNOUNCED_ELEMENTS));
    }
  }

  private List<Object> list(int row, Type element) {
    Heap.takingIfLarge(4L * (ends[row + 1] - ends[row]));
    List<Object> list = new ArrayList<>(ends[row + 1] - ends[row]);
    for (int i = ends[row]; i < ends[row + 1]; i++) {
      announce(i);
      list.add(elements.getAs(i, element));
    }
    return list;
  }

  @Override
  Object converted(int row, Class<?> boxed, Type wanted) {
    if (boxed.isArray()) {
      List<Object> list =
          list(
              row,
              wanted instanceof GenericArrayType generic
                  ? generic.getGenericComponentType()
                  : boxed.getComponentType());
      Heap.takingIfLarge(8L * list.size());
      Object array = java.lang.reflect.Array.newInstance(boxed.getComponentType(), list.size());
      for (int i = 0; i < list.size(); i++) {
        java.lang.reflect.Array.set(array, i, list.get(i));
      }
      return array;
    } else if (boxed.isAssignableFrom(ArrayList.class)) {
      return list(row, JavaTypes.argument(wanted, 0));
    }
    throw unreadableAs(boxed);
  }

  @Override
  void put(int row, Object value) {
    int end = ends[row];
    for (Object element : JavaTypes.elements(value).orElseThrow(() -> mismatch(value))) {
      elements.set(end++, element);
    }
    ends[row + 1] = end;
  }
}
