package io.coppice.parts.row;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.bytes.Heap;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.expression.VariantOrder;
import java.lang.reflect.Type;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;

/**
 * Variant and Dynamic, each value in the class of its own type. A Dynamic gives a Java value the
 * type of {@link NaturalTypes}. A Variant takes the first member that is read as the value's class
 * and holds it, or else the first that holds it.
 */
final class DynamicValues extends SemiStructuredValues {
  private final List<ValueType> members;
  private DataType lastNatural;
  private ValueType lastType;

  DynamicValues(DataType type, ZoneId zone) {
    super(type, zone);
    this.members = VariantOrder.of(type.declaredTypes()).stream().map(ValueType::of).toList();
  }

  @Override
  public Class<?> javaClass() {
    return Object.class;
  }

  @Override
  public DataType typeAt(int row) {
    return types.at(data, ends[row], ends[row + 1]).type();
  }

  @Override
  Object value(int row) {
    return dynamic(data, ends[row], ends[row + 1]).get(0);
  }

  @Override
  Object converted(int row, Class<?> boxed, Type wanted) {
    ColumnValues single = dynamic(data, ends[row], ends[row + 1]);
    return boxed == String.class && single.javaClass() != String.class
        ? printed(row)
        : single.getAs(0, wanted);
  }

  @Override
  void put(int row, Object value) {
    if (value instanceof JsonText json) {
      putJson(row, encoded(json.text()));
    } else if (members.isEmpty()) {
      DataType natural = NaturalTypes.of(value);
      lastType = natural.equals(lastNatural) ? lastType : ValueType.of(natural);
      lastNatural = natural;
      putAs(row, lastType, value);
    } else {
      putMember(row, value);
    }
  }

  @Override
  boolean isNullValue(int row) {
    return ends[row + 1] == ends[row];
  }

  private void putMember(int row, Object value) {
    List<ValueType> trials = new ArrayList<>();
    int alike = 0;
    for (ValueType member : members) {
      boolean same = single(member).javaClass().isInstance(value);
      trials.add(same ? alike++ : trials.size(), member);
    }
    for (ValueType member : trials) {
      try {
        if (single(member).javaClass() != Boolean.class || value instanceof Boolean) {
          putAs(row, member, value);
          return;
        }
      } catch (EngineException e) {
        Heap.rethrowIfFull(e);
      }
    }
    throw EngineException.of(
        ErrorCode.TYPE_MISMATCH,
        "none of the member types of %s can hold the Java %s %s; convert the value to one of these types, or add a type that fits it to the Variant",
        own,
        value.getClass().getSimpleName(),
        shown(value));
  }

  private void putAs(int row, ValueType type, Object value) {
    ColumnValues single = single(type);
    single.set(0, value);
    scratch.clear();
    single.storeBinary(0, scratch.bytes(type.code()));
    putBytes(row, scratch.array(), 0, scratch.size());
  }

  @Override
  int loadValue(int row, byte[] bytes, int at) {
    int end = types.end(own, bytes, at);
    scratch.clear();
    if (!own.isDefault(bytes, at, end)) {
      int tag = members.isEmpty() ? 0 : 1;
      if (tag > 0) {
        scratch.bytes(own.child(bytes[at] & 0xFF).code());
      }
      scratch.bytes(bytes, at + tag, end - at - tag);
    }
    putBytes(row, scratch.array(), 0, scratch.size());
    return end;
  }

  @Override
  void storeValue(int row, ByteWriter out) {
    int from = ends[row];
    if (from == ends[row + 1]) {
      out.bytes(own.defaultValue());
    } else if (!members.isEmpty()) {
      int member = own.indexOfMember(data, from, ends[row + 1]);
      out.u8(member);
      from += own.child(member).code().length;
    }
    out.bytes(data, from, ends[row + 1] - from);
  }
}
