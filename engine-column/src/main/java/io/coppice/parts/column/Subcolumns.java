package io.coppice.parts.column;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.language.text.ByteText;
import io.coppice.language.type.DataType;
import io.coppice.parts.dynamic.DocumentCursor;
import io.coppice.parts.dynamic.Subcolumn;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.table.ArrowMapping;
import java.util.function.ObjIntConsumer;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BaseVariableWidthVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.complex.ListVector;

/** Takes a {@link Subcolumn} out of a vector in memory. Stateless. */
public final class Subcolumns {
  private Subcolumns() {}

  /** The subcolumn of the first rows of a vector of a type. The caller closes it. */
  public static FieldVector of(
      FieldVector vector, DataType type, int rows, Subcolumn subcolumn, BufferAllocator allocator) {
    return Vectors.filled(
        subcolumn.type(), rows, allocator, to -> append(vector, type, rows, subcolumn, to, 0));
  }

  /**
   * Puts the subcolumn of the first rows at the rows from {@code at} on of a vector being filled.
   */
  public static void append(
      FieldVector from, DataType given, int rows, Subcolumn subcolumn, FieldVector to, int at) {
    if (rows == 0) {
      return;
    }
    DataType type = given.storage();
    Vectors.reserve(to, at + rows);
    if (subcolumn instanceof Subcolumn.Whole) {
      Gather.appendRange(from, 0, rows, to, at);
    } else if (subcolumn instanceof Subcolumn.NullFlags) {
      for (int row = 0; row < rows; row++) {
        Memory.putByte(Vectors.data(to) + at + row, (byte) (from.isNull(row) ? 1 : 0));
      }
    } else if (subcolumn instanceof Subcolumn.Sizes) {
      for (int row = 0; row < rows; row++) {
        Memory.putLong(Vectors.data(to) + (at + row) * 8L, ValueComparator.size(from, row));
      }
    } else if (subcolumn instanceof Subcolumn.OfElement element) {
      int index = element.index();
      FieldVector child = from.getChildrenFromFields().get(index);
      append(child, type.children().get(index), rows, element.rest(), to, at);
    } else if (subcolumn instanceof Subcolumn.OfEach each) {
      ofEach((ListVector) from, type, rows, each.rest(), (ListVector) to, at);
    } else if (subcolumn instanceof Subcolumn.OfPresent present) {
      ofPresent(from, type, rows, present, to, at);
    } else {
      ofBytes(new HeapStrings().copy(from, 0, rows), type, subcolumn, to, at);
    }
  }

  private static void ofEach(
      ListVector from, DataType type, int rows, Subcolumn rest, ListVector to, int at) {
    int first = Memory.getInt(Vectors.offsets(from));
    int count = Memory.getInt(Vectors.offsets(from) + rows * 4L) - first;
    int begin = Vectors.endBefore(to, at);
    for (int row = 1; row <= rows; row++) {
      int end = Memory.getInt(Vectors.offsets(from) + row * 4L) - first;
      Memory.putInt(Vectors.offsets(to) + (at + row) * 4L, Math.addExact(begin, end));
    }
    DataType element = ArrowMapping.listElement(type);
    if (first == 0) {
      append(from.getDataVector(), element, count, rest, to.getDataVector(), begin);
      return;
    }
    try (FieldVector all =
        of(from.getDataVector(), element, first + count, rest, to.getAllocator())) {
      Gather.appendRange(all, first, count, to.getDataVector(), begin);
    }
  }

  private static void ofPresent(
      FieldVector from, DataType type, int rows, Subcolumn.OfPresent step, FieldVector to, int at) {
    int[] present = IntStream.range(0, rows).filter(row -> !from.isNull(row)).toArray();
    BufferAllocator allocator = to.getAllocator();
    try (FieldVector values = Gather.take(from, present, present.length, allocator);
        FieldVector found =
            of(values, type.withoutNullable(), present.length, step.rest(), allocator)) {
      spread(found, present, present.length, step.type(), rows, to, at);
    }
  }

  /**
   * Puts {@code rows} rows at {@code at} of a vector being filled: the values at the ascending
   * {@code places}, and NULL or the default of the type between them.
   */
  static void spread(
      FieldVector values,
      int[] places,
      int count,
      DataType type,
      int rows,
      FieldVector to,
      int at) {
    Defaults defaults = Defaults.of(type);
    Vectors.reserve(to, at + rows);
    boolean setValid = to.getField().isNullable() && !values.getField().isNullable();
    if (setValid && type.nullable() && count > 0 && scatter(values, places, count, rows, to, at)) {
      long bits = to.getValidityBuffer().memoryAddress();
      Vectors.fillBits(bits, at, at + rows, false);
      for (int i = 0; i < count; i++) {
        Vectors.setBit(bits, at + places[i]);
      }
      return;
    }
    int row = 0;
    for (int i = 0, end = 0; i < count; i = end) {
      do {
        end++;
      } while (end < count && places[end] == places[end - 1] + 1);
      defaults.appendMissing(to, at + row, places[i] - row);
      Gather.appendRange(values, i, end - i, to, at + places[i]);
      row = places[end - 1] + 1;
      if (setValid) {
        Vectors.setValid(to, at + places[i], at + row);
      }
    }
    defaults.appendMissing(to, at + row, rows - row);
  }

  /** Spreads strings or numbers of eight bytes, which most paths have; false for other values. */
  private static boolean scatter(
      FieldVector values, int[] places, int count, int rows, FieldVector to, int at) {
    if (values instanceof BaseFixedWidthVector fixed && fixed.getTypeWidth() == Long.BYTES) {
      long from = Vectors.data(values);
      long data = Vectors.data(to) + at * 8L;
      Memory.fill(data, rows * 8L, (byte) 0);
      for (int i = 0; i < count; i++) {
        Memory.putLong(data + places[i] * 8L, Memory.getLong(from + i * 8L));
      }
      return true;
    }
    if (!(values instanceof BaseVariableWidthVector)) {
      return false;
    }
    Gather.appendRange(values, 0, count, to, at);
    spreadEnds(Vectors.offsets(to) + at * 4L, places, count, rows);
    return true;
  }

  /** Moves the offsets of the first {@code count} rows to their places, with empty rows between. */
  static void spreadEnds(long offsets, int[] places, int count, int rows) {
    for (int row = rows, left = count; row > left; row--) {
      Memory.putInt(offsets + row * 4L, Memory.getInt(offsets + left * 4L));
      left -= left > 0 && places[left - 1] == row - 1 ? 1 : 0;
    }
  }

  /** A subcolumn of Variant, Dynamic or JSON values. */
  private static void ofBytes(
      HeapStrings from, DataType type, Subcolumn subcolumn, FieldVector to, int at) {
    if (subcolumn instanceof Subcolumn.OfMember member) {
      then(
          member.memberType(),
          from.rows,
          member.rest(),
          to,
          at,
          (v, i) -> ofMember(from, member, v, i));
    } else if (subcolumn instanceof Subcolumn.OfPath path) {
      then(
          path.pathType(),
          from.rows,
          path.rest(),
          to,
          at,
          (v, i) -> ofPath(from, type, path, v, i));
    } else if (subcolumn instanceof Subcolumn.OfObject object) {
      ByteWriter out = new ByteWriter();
      byte[] prefix = ByteText.bytes(object.path() + ".");
      for (int row = 0; row < from.rows; row++) {
        below(from, row, prefix, out);
        Vectors.putBytes(out.array(), 0, out.size(), to, at + row);
      }
    } else {
      ofValueOrObject(from, ((Subcolumn.OfValueOrObject) subcolumn).object(), to, at);
    }
  }

  /** Takes one step, which gives a vector of a type, and then the other steps. */
  private static void then(
      DataType type,
      int rows,
      Subcolumn rest,
      FieldVector to,
      int at,
      ObjIntConsumer<FieldVector> step) {
    if (rest instanceof Subcolumn.Whole) {
      step.accept(to, at);
      return;
    }
    try (FieldVector between =
        Vectors.filled(type, rows, to.getAllocator(), v -> step.accept(v, 0))) {
      append(between, type, rows, rest, to, at);
    }
  }

  private static void ofMember(HeapStrings from, Subcolumn.OfMember step, FieldVector to, int at) {
    ValueType member = ValueType.of(step.member());
    int[] places = Heap.ints(from.rows);
    int[] starts = Heap.ints(from.rows);
    int found = 0;
    for (int row = 0; row < from.rows; row++) {
      if (member.heads(from.bytes, from.offsets[row], from.offsets[row + 1])) {
        places[found] = row;
        starts[found++] = from.offsets[row] + member.code().length;
      }
    }
    int count = found;
    try (FieldVector values =
        Vectors.filled(
            step.member(),
            count,
            to.getAllocator(),
            v -> new BinaryValues(member).readAll(from.bytes, starts, count, v, 0))) {
      spread(values, places, count, step.memberType(), from.rows, to, at);
    }
  }

  private static void ofPath(
      HeapStrings from, DataType type, Subcolumn.OfPath step, FieldVector to, int at) {
    DocumentCursor cursor = new DocumentCursor(ValueType.of(type));
    BinaryValues values = new BinaryValues(ValueType.of(step.pathType()));
    byte[] path = ByteText.bytes(step.path());
    for (int row = 0; row < from.rows; row++) {
      if (!cursor.find(from.bytes, from.offsets[row], from.offsets[row + 1], path)) {
        values.readDefault(to, at + row);
      } else if (step.typed()) {
        values.read(from.bytes, cursor.valueFrom(), to, at + row);
      } else {
        Vectors.putBytes(from.bytes, cursor.valueFrom(), cursor.valueTo(), to, at + row);
      }
    }
  }

  /** Makes {@code out} the entries of a document whose paths have a prefix, without the prefix. */
  private static void below(HeapStrings from, int row, byte[] prefix, ByteWriter out) {
    out.clear();
    DocumentRows.below(from.bytes, from.offsets[row], from.offsets[row + 1], prefix, out);
  }

  private static void ofValueOrObject(
      HeapStrings from, Subcolumn.OfObject object, FieldVector to, int at) {
    ValueType type = ValueType.of(object.type());
    DocumentCursor cursor = new DocumentCursor(type);
    byte[] path = ByteText.bytes(object.path());
    byte[] prefix = ByteText.bytes(object.path() + ".");
    ByteWriter entries = new ByteWriter();
    ByteWriter value = new ByteWriter();
    for (int row = 0; row < from.rows; row++) {
      if (cursor.find(from.bytes, from.offsets[row], from.offsets[row + 1], path)) {
        Vectors.putBytes(from.bytes, cursor.valueFrom(), cursor.valueTo(), to, at + row);
        continue;
      }
      below(from, row, prefix, entries);
      value.clear();
      if (entries.size() > 0 || type.childCount() > 0) {
        cursor.writeRowBinary(entries.array(), 0, entries.size(), value.bytes(type.code()));
      }
      Vectors.putBytes(value.array(), 0, value.size(), to, at + row);
    }
  }
}
