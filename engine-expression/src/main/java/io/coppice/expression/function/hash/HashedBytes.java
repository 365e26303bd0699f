package io.coppice.expression.function.hash;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.expression.vector.TextLoops;
import io.coppice.language.type.DataType;
import io.coppice.language.type.TypeKind;
import io.coppice.parts.dynamic.Bytes;
import io.coppice.parts.dynamic.DocumentCursor;
import io.coppice.parts.dynamic.ValueType;
import io.coppice.parts.dynamic.ValueTypes;
import io.coppice.parts.expression.Values;
import io.coppice.parts.value.TextBytes;

/**
 * The bytes of a Variant, Dynamic or JSON that ClickHouse hashes. They are those of RowBinary, but
 * do not depend on a type's parameters: a JSON has no count of paths, and a typed path has its type
 * before its value. Confined to one thread.
 */
final class HashedBytes {
  private static final byte[] DYNAMIC_NULL = new ByteWriter().string("Nothing").toByteArray();

  private final ValueTypes types = new ValueTypes();
  private final ByteWriter binary = new ByteWriter();

  private HashedBytes() {}

  static Values.Strings of(Values values, DataType type) {
    Values.Strings strings = (Values.Strings) values;
    ValueType own = ValueType.of(type);
    HashedBytes hashed = new HashedBytes();
    DocumentCursor cursor = type.isJson() ? new DocumentCursor(own) : null;
    return TextLoops.strings(
        strings,
        (bytes, from, to, out) -> {
          if (cursor != null) {
            hashed.binary.clear();
            cursor.writeRowBinary(bytes, from, to, hashed.binary);
            hashed.value(own, hashed.binary.array(), 0, out);
          } else if (from == to) {
            hashed.value(own, own.defaultValue(), 0, out);
          } else if (type.kind() == TypeKind.DYNAMIC) {
            hashed.value(own, bytes, from, out);
          } else {
            int member = own.indexOfMember(bytes, from, to);
            out.put(member);
            hashed.value(own.child(member), bytes, from + own.child(member).code().length, out);
          }
        });
  }

  /** Appends the RowBinary value at {@code at}, and gives its end. */
  private int value(ValueType type, byte[] bytes, int at, TextBytes out) {
    return switch (type.layout()) {
      case FIXED, STRING, STATE -> copy(bytes, at, types.end(type, bytes, at), out);
      case NULLABLE -> {
        out.put(bytes[at]);
        yield bytes[at] != 0 ? at + 1 : value(type.child(0), bytes, at + 1, out);
      }
      case VARIANT -> {
        out.put(bytes[at]);
        yield bytes[at] == -1 ? at + 1 : value(type.child(bytes[at] & 0xFF), bytes, at + 1, out);
      }
      case LIST, TUPLE -> {
        boolean list = type.layout() == ValueType.Layout.LIST;
        int count = list ? Bytes.size(bytes, at) : type.childCount();
        int end = list ? copy(bytes, at, at + Bytes.sizeBytes(count), out) : at;
        for (int i = 0; i < count; i++) {
          end = value(type.child(list ? 0 : i), bytes, end, out);
        }
        yield end;
      }
      case DYNAMIC -> {
        if (bytes[at] == 0) {
          out.put(DYNAMIC_NULL, 0, DYNAMIC_NULL.length);
          yield at + 1;
        }
        ValueType member = types.at(bytes, at, bytes.length);
        yield typed(member, bytes, at + member.code().length, out);
      }
      case JSON -> document(type, bytes, at, out);
    };
  }

  private int document(ValueType type, byte[] bytes, int at, TextBytes out) {
    int count = Bytes.size(bytes, at);
    int end = at + Bytes.sizeBytes(count);
    for (int i = 0; i < count; i++) {
      int size = Bytes.size(bytes, end);
      int value = copy(bytes, end, end + Bytes.sizeBytes(size) + size, out);
      int typed = type.indexOfPath(bytes, value - size, value);
      ValueType member = typed >= 0 ? type.child(typed) : types.at(bytes, value, bytes.length);
      end = typed(member, bytes, typed >= 0 ? value : value + member.code().length, out);
    }
    return end;
  }

  private int typed(ValueType type, byte[] bytes, int at, TextBytes out) {
    code(type, out);
    return value(type, bytes, at, out);
  }

  /** A type's code, without the parameters of Dynamic and JSON. */
  private static void code(ValueType type, TextBytes out) {
    byte[] code = type.code();
    if (code.length == 1 || !type.type().hasDynamicStructure()) {
      out.put(code, 0, code.length);
    } else if (type.type().isArray() || type.type().kind() == TypeKind.NULLABLE) {
      out.put(code[0]);
      code(type.child(0), out);
    } else if (type.type().isJson() || type.type().kind() == TypeKind.DYNAMIC) {
      out.put(code[0]);
    } else {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "the hash of %s is not supported: it might differ from ClickHouse's hash; convert"
              + " the argument to String first",
          type.name());
    }
  }

  private static int copy(byte[] bytes, int from, int to, TextBytes out) {
    out.put(bytes, from, to - from);
    return to;
  }
}
