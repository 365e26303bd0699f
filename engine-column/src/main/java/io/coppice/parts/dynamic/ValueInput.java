package io.coppice.parts.dynamic;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.parts.stream.Source;
import java.io.IOException;
import java.util.Objects;

/** Bytes that are not trusted, from an array or a stream. Confined to one thread. */
public abstract class ValueInput {
  private ValueInput() {}

  /** The bytes [from, to) of an array. */
  public static OfArray of(byte[] bytes, int from, int to) {
    return new OfArray().reset(bytes, from, to);
  }

  public static ValueInput of(Source source) {
    return new OfSource(source);
  }

  /** The bytes of a metadata file of a part. Its flags must be 0 or 1. */
  public static ValueInput of(ByteReader reader) {
    return new OfReader(reader);
  }

  /** A Bool, or the flag before a value that may be NULL. */
  public boolean readFlag() throws IOException {
    return readByte() != 0;
  }

  /** The size of a string in a column. */
  public int readStringSize() throws IOException {
    return readCount();
  }

  /** The number of elements of an array in a column. */
  public int readElementCount() throws IOException {
    return readCount();
  }

  /** The next byte, 0 to 255. */
  public abstract int readByte() throws IOException;

  /** Appends the next {@code count} bytes to {@code out}. */
  public abstract void copy(int count, ByteWriter out) throws IOException;

  /** Appends the next bytes of a source. A wrong count meets its end before that of memory. */
  public static void copy(Source source, int count, ByteWriter out) throws IOException {
    for (int left = count; left > 0; ) {
      int n = (int) Math.min(left, source.available());
      if (n == 0) {
        source.skip(left); // throws, and names the place
      }
      out.bytes(source.take(n), n);
      left -= n;
    }
  }

  /** The type at this place, with the help of a cache. */
  ValueType readType(ValueTypes known) throws IOException {
    return BinaryTypes.read(this);
  }

  final long readVarUInt() throws IOException {
    long value = 0;
    for (int shift = 0; shift < 64; shift += 7) {
      int b = readByte();
      value |= (long) (b & 0x7F) << shift;
      if (b < 0x80) {
        return value;
      }
    }
    throw EngineException.of(
        ErrorCode.INCORRECT_DATA,
        "a variable-length number in a binary value has more than 64 bits; the data is damaged, so get it again from its source or a backup");
  }

  /** A count or a size. */
  final int readCount() throws IOException {
    long count = readVarUInt();
    if (count < 0 || count > 1 << 30) {
      throw EngineException.of(
          ErrorCode.TOO_LARGE_ARRAY_SIZE,
          "a binary value claims %s elements or bytes, but the limit is 2^30; the data is"
              + " damaged or in another format, so check the format's name, or get the data again"
              + " from its source",
          Long.toUnsignedString(count));
    }
    return (int) count;
  }

  final String readText() throws IOException {
    ByteWriter text = new ByteWriter(16);
    copy(readCount(), text);
    return ByteText.of(text.toByteArray());
  }

  /** Input from an array. */
  public static final class OfArray extends ValueInput {
    private byte[] bytes;
    private int at;
    private int end;

    private OfArray() {}

    /** Goes on with other bytes. */
    public OfArray reset(byte[] other, int from, int to) {
      Objects.checkFromToIndex(from, to, other.length);
      this.bytes = other;
      this.at = from;
      this.end = to;
      return this;
    }

    /** The index of the next byte. */
    public int position() {
      return at;
    }

    @Override
    public int readByte() {
      require(1);
      return bytes[at++] & 0xFF;
    }

    @Override
    public void copy(int count, ByteWriter out) {
      require(count);
      out.bytes(bytes, at, count);
      at += count;
    }

    @Override
    ValueType readType(ValueTypes known) {
      require(1);
      ValueType type = known.at(bytes, at, end);
      at += known.codeBytes();
      return type;
    }

    private void require(int count) {
      if (count > end - at) {
        throw EngineException.of(
            ErrorCode.CANNOT_READ_ALL_DATA,
            "a binary value is cut short: it ends %s bytes early; the data is damaged, so get it again from its source or a backup",
            count - (end - at));
      }
    }
  }

  private static final class OfSource extends ValueInput {
    private final Source source;

    OfSource(Source source) {
      this.source = source;
    }

    @Override
    public int readStringSize() throws IOException {
      return source.readCount(Integer.MAX_VALUE - 8, "bytes of a string");
    }

    @Override
    public int readElementCount() throws IOException {
      return source.readCount(1 << 28, "elements of an array");
    }

    @Override
    public int readByte() throws IOException {
      return source.readByte();
    }

    @Override
    public void copy(int count, ByteWriter out) throws IOException {
      copy(source, count, out);
    }
  }

  private static final class OfReader extends ValueInput {
    private final ByteReader reader;

    OfReader(ByteReader reader) {
      this.reader = reader;
    }

    @Override
    public int readByte() {
      return reader.u8();
    }

    @Override
    public boolean readFlag() {
      int flag = reader.u8();
      if (flag > 1) {
        throw EngineException.of(
            ErrorCode.INCORRECT_DATA,
            "%s: found the byte %s at offset %s, expected 0 or 1; the data is damaged or in"
                + " another format, so check the format's name, or get the data again from its"
                + " source",
            reader.name(),
            flag,
            reader.offset() - 1);
      }
      return flag == 1;
    }

    @Override
    public int readStringSize() {
      return reader.stringSize(reader.remaining());
    }

    @Override
    public int readElementCount() {
      return reader.count("elements", reader.remaining());
    }

    @Override
    public void copy(int count, ByteWriter out) {
      reader.copy(count, out);
    }
  }
}
