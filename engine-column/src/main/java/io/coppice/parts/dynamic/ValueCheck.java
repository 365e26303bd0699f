package io.coppice.parts.dynamic;

import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType.VariantType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.dynamic.ValueType.Layout;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * Checks that bytes from outside are a Variant, Dynamic or JSON in its one form in memory. Unlike
 * {@link ValueCopier} it mends nothing, and so copies nothing. Confined to one thread.
 */
public final class ValueCheck {
  private static final ValueType BOOL = ValueType.of(PlainType.BOOL);
  private static final byte STRING_CODE = ValueType.of(PlainType.STRING).code()[0];

  private final ValueType type;
  private final ValueTypes types = new ValueTypes();
  private byte[] bytes;
  private int at;
  private int end;

  /** A check for the values of one of the three types. */
  public ValueCheck(ValueType type) {
    this.type = type;
  }

  /**
   * Checks the value {@code all[from, to)}.
   *
   * @throws EngineException INCORRECT_DATA, or the error of a type inside the value
   */
  public void check(byte[] all, int from, int to) {
    bytes = all;
    at = from;
    end = to;
    if (type.layout() == Layout.JSON) {
      entries();
    } else if (from < to) {
      require(
          type.layout() == Layout.DYNAMIC || type.indexOfMember(all, from, to) >= 0, "a member");
      present(0);
    }
    require(at == end, "the end of the value");
  }

  private void entries() {
    int last = -1;
    int lastEnd = -1;
    for (int all = end; at < all; end = all) {
      int path = pass(size());
      requireOrder(last, lastEnd, path);
      last = path;
      lastEnd = at;
      int size = size();
      require(size <= end - at, "more bytes");
      end = at + size;
      int typed = type.childCount() == 0 ? -1 : type.indexOfPath(bytes, last, lastEnd);
      if (typed < 0) {
        present(1);
      } else {
        require(!type.child(typed).isDefault(bytes, at, end), "no default value");
        value(type.child(typed), 1);
      }
      require(at == end, "the end of the value of a path");
    }
  }

  private void requireOrder(int last, int lastEnd, int path) {
    require(last < 0 || Bytes.compare(bytes, last, lastEnd, bytes, path, at) < 0, "paths in order");
  }

  /** A type and its value, which is not NULL. */
  private void present(int depth) {
    require(at < end && bytes[at] != 0, "a value");
    if (bytes[at] == STRING_CODE) {
      at++;
      pass(size());
      return;
    }
    ValueType own = types.at(bytes, at, end);
    if (own.code().length > 1) {
      require(own.heads(bytes, at, end) && VariantType.canHold(own.type()), "a type of a value");
    }
    at += own.code().length;
    value(own, depth);
  }

  private void value(ValueType of, int depth) {
    require(depth <= ValueCopier.MAX_DEPTH, "fewer levels");
    switch (of.layout()) {
      case FIXED -> {
        int from = pass(of.widthBytes());
        require(of.widthBytes() != 1 || (bytes[from] & ~1) == 0 || !of.equals(BOOL), "0 or 1");
      }
      case STRING -> pass(size());
      case STATE -> state(of);
      case NULLABLE -> {
        int flag = bytes[pass(1)];
        require((flag & ~1) == 0, "0 or 1");
        if (flag == 0) {
          value(of.child(0), depth);
        }
      }
      case LIST -> {
        int count = size();
        require(count <= Math.max(end - at, 1 << 20), "fewer elements");
        for (int i = of.child(0).defaultValue().length == 0 ? count : 0; i < count; i++) {
          value(of.child(0), depth + 1);
        }
      }
      case TUPLE -> {
        for (int i = 0; i < of.childCount(); i++) {
          value(of.child(i), depth + 1);
        }
      }
      case VARIANT -> {
        int member = bytes[pass(1)] & 0xFF;
        if (member != 0xFF) {
          require(member < of.childCount(), "a member");
          value(of.child(member), depth);
        }
      }
      case DYNAMIC -> {
        if (at < end && bytes[at] == 0) {
          at++;
        } else {
          present(depth);
        }
      }
      case JSON -> document(of, depth + 1);
    }
  }

  private void state(ValueType of) {
    ValueInput.OfArray in = ValueInput.of(bytes, at, end);
    try {
      new ValueCopier().copy(of, in, new ByteWriter());
    } catch (IOException e) {
      throw new UncheckedIOException("bytes in memory", e);
    }
    at = in.position();
  }

  private void document(ValueType of, int depth) {
    int last = -1;
    int lastEnd = -1;
    int typedCount = 0;
    for (int left = size(); left > 0; left--) {
      int path = pass(size());
      requireOrder(last, lastEnd, path);
      last = path;
      lastEnd = at;
      int typed = of.indexOfPath(bytes, last, lastEnd);
      if (typed < 0) {
        present(depth);
      } else {
        typedCount++;
        value(of.child(typed), depth);
      }
    }
    require(typedCount == of.childCount(), "all typed paths");
  }

  /** Reads a varint in its shortest form. */
  private int size() {
    if (at < end && bytes[at] >= 0) {
      return bytes[at++];
    }
    long value = 0;
    int b = -1;
    for (int shift = 0; b < 0; shift += 7) {
      require(shift < Integer.SIZE, "a size");
      b = bytes[pass(1)];
      value |= (b & 0x7FL) << shift;
    }
    require(b > 0 && value <= Integer.MAX_VALUE, "a size");
    return (int) value;
  }

  /** Moves behind so many bytes, and gives their place. */
  private int pass(int count) {
    require(count <= end - at, "more bytes");
    at += count;
    return at - count;
  }

  private void require(boolean holds, String expected) {
    if (!holds) {
      throw EngineException.of(
          ErrorCode.INCORRECT_DATA,
          "the bytes are not a valid stored value of %s: expected %s; the data is damaged, so get it again from its source or a backup",
          type,
          expected);
    }
  }
}
