package io.coppice.parts.dynamic;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType.VariantType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.state.StateBytes;
import java.io.IOException;

/**
 * Copies RowBinary values that others wrote, checks them, and makes their bytes canonical: the
 * paths of a JSON are sorted and complete, and every size has its shortest form. Confined to one
 * thread.
 */
public final class ValueCopier {
  /** How deep arrays, tuples and objects inside arrays may be nested in one value. */
  public static final int MAX_DEPTH = 256;

  /** Elements without bytes cost input nothing, so their count has a limit of its own. */
  private static final int MAX_EMPTY_ELEMENTS = 1 << 20;

  private final ValueTypes types = new ValueTypes();

  /**
   * Appends one value of a type.
   *
   * @throws EngineException INCORRECT_DATA, TOO_DEEP_RECURSION, or an error of the input
   */
  public void copy(ValueType type, ValueInput in, ByteWriter out) throws IOException {
    copy(type, in, out, 0);
  }

  /** Appends a type's code and its value. */
  public void copyDynamic(ValueInput in, ByteWriter out) throws IOException {
    dynamic(in, out, 0);
  }

  /** Appends the Dynamic value that is all of {@code bytes[from, to)}; nothing for NULL. */
  public void copyWhole(byte[] bytes, int from, int to, ByteWriter out) throws IOException {
    if (isSimple(bytes, from, to)) {
      out.bytes(bytes, from, to - from);
    } else if (to > from && (to - from > 1 || bytes[from] != 0)) {
      ValueInput.OfArray in = ValueInput.of(bytes, from, to);
      copyDynamic(in, out);
      if (in.position() < to) {
        throw EngineException.of(
            ErrorCode.INCORRECT_DATA,
            "a Dynamic value has %s bytes too many; the data is damaged, so get it again from its source or a backup",
            to - in.position());
      }
    }
  }

  /** Whether {@code bytes[from, to)} is a short String or a number, and needs no other check. */
  public static boolean isSimple(byte[] bytes, int from, int to) {
    ValueType type = to - from < 2 ? null : ValueType.ofByte(bytes[from] & 0xFF);
    return type != null
        && (type.layout() == ValueType.Layout.STRING
            ? bytes[from + 1] == to - from - 2
            : type.widthBytes() == to - from - 1 && type.type() != PlainType.BOOL);
  }

  private void copy(ValueType type, ValueInput in, ByteWriter out, int depth) throws IOException {
    if (depth > MAX_DEPTH) {
      throw EngineException.of(
          ErrorCode.TOO_DEEP_RECURSION,
          "a value is nested deeper than %d levels; flatten its arrays, tuples or JSON"
              + " objects, or store it as a String",
          MAX_DEPTH);
    }
    switch (type.layout()) {
      case FIXED -> {
        if (type.widthBytes() == 1 && type.type().bare() == PlainType.BOOL) {
          out.u8(in.readByte() == 0 ? 0 : 1);
        } else {
          in.copy(type.widthBytes(), out);
        }
      }
      case STRING -> {
        int size = in.readCount();
        in.copy(size, out.varUInt(size));
      }
      case STATE -> type.states().pass(new Copied(in, out));
      case NULLABLE -> {
        boolean isNull = in.readByte() != 0;
        out.u8(isNull ? 1 : 0);
        if (!isNull) {
          copy(type.child(0), in, out, depth);
        }
      }
      case LIST -> list(type.child(0), in, out, depth + 1);
      case TUPLE -> {
        for (int i = 0; i < type.childCount(); i++) {
          copy(type.child(i), in, out, depth + 1);
        }
      }
      case VARIANT -> variant(type, in, out, depth);
      case DYNAMIC -> dynamic(in, out, depth);
      case JSON -> document(type, in, out, depth + 1);
    }
  }

  private void list(ValueType element, ValueInput in, ByteWriter out, int depth)
      throws IOException {
    int count = in.readCount();
    if (count > MAX_EMPTY_ELEMENTS && element.defaultValue().length == 0) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_ARRAY_SIZE,
          "an array has %s elements of %s, but at most 2^20 are allowed of a type whose values take no bytes; use a shorter array",
          count,
          element);
    }
    out.varUInt(count);
    for (int i = 0; i < count; i++) {
      copy(element, in, out, depth);
    }
  }

  private void variant(ValueType type, ValueInput in, ByteWriter out, int depth)
      throws IOException {
    int member = in.readByte();
    out.u8(member);
    if (member < type.childCount()) {
      copy(type.child(member), in, out, depth);
    } else if (member != 255) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "a value of %s refers to type number %s, which the Variant does not have; the data is damaged, so get it again from its source or a backup",
          type,
          member);
    }
  }

  private void dynamic(ValueInput in, ByteWriter out, int depth) throws IOException {
    ValueType type = in.readType(types);
    if (type.layout() != ValueType.Layout.FIXED && !VariantType.canHold(type.type())) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "a Dynamic value claims the type %s, which cannot be inside Dynamic; write the value with another type",
          type);
    }
    copy(type, in, out.bytes(type.code()), depth);
  }

  private void document(ValueType type, ValueInput in, ByteWriter out, int depth)
      throws IOException {
    DocumentBuilder builder = new DocumentBuilder(type);
    ByteWriter entry = new ByteWriter();
    for (int left = in.readCount(); left > 0; left--) {
      entry.clear();
      in.copy(in.readCount(), entry);
      int path = entry.size();
      int typed = type.indexOfPath(entry.array(), 0, path);
      if (typed >= 0) {
        copy(type.child(typed), in, entry, depth);
      } else {
        dynamic(in, entry, depth);
      }
      builder.add(entry.array(), 0, path, entry.array(), path, entry.size());
    }
    entry.clear();
    builder.finish(entry);
    new DocumentCursor(type).writeRowBinary(entry.array(), 0, entry.size(), out);
  }

  private record Copied(ValueInput in, ByteWriter out) implements StateBytes {
    @Override
    public void pass(long count) throws IOException {
      if (count < 0 || count > Integer.MAX_VALUE) {
        throw EngineException.of(
            ErrorCode.INCORRECT_DATA,
            "the state of an aggregate function claims more than 2 GiB; the data is damaged, so get it again from its source or a backup");
      }
      in.copy((int) count, out);
    }

    @Override
    public int passByte() throws IOException {
      int value = in.readByte();
      out.u8(value);
      return value;
    }
  }
}
