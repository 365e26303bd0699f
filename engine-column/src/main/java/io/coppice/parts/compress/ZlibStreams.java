package io.coppice.parts.compress;

import io.coppice.base.codec.Zlib;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.Objects;
import java.util.zip.CRC32;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;
import java.util.zip.ZipException;

/**
 * Reads gzip members (RFC 1952) or zlib streams (RFC 1950), one after the other, to the end of the
 * input. Input that is truncated, damaged or followed by anything but zeros is an error.
 *
 * <p>The JDK's streams do not do that. {@code GZIPInputStream} stops after a member when no byte is
 * available at once, and takes a damaged header for the end. {@code InflaterInputStream} stops
 * after the first stream. For one thread.
 */
public final class ZlibStreams extends InputStream {
  private static final int BUFFER_BYTES = 1 << 16;
  private static final int GZIP_MAGIC = 0x8B1F;
  private static final int DEFLATED = 8;
  private static final int HAS_HEADER_CRC = 2;
  private static final int HAS_EXTRA = 4;
  private static final int HAS_NAME = 8;
  private static final int HAS_COMMENT = 16;
  private static final int RESERVED_FLAGS = 0xE0;

  private final InputStream in;
  private final boolean gzip;
  private final Inflater inflater;
  private final CRC32 crc = new CRC32();
  private final byte[] buffer = new byte[BUFFER_BYTES];
  private int position;
  private int limit;
  private long members;
  private boolean inMember;
  private boolean closed;

  private ZlibStreams(InputStream in, boolean gzip) {
    this.in = in;
    this.gzip = gzip;
    this.inflater = Zlib.inflater(gzip);
  }

  /** The contents of all gzip members of a stream; closing closes both. */
  public static InputStream gzip(InputStream in) {
    return new ZlibStreams(in, true);
  }

  /** The contents of all zlib streams of a stream; closing closes both. */
  public static InputStream deflate(InputStream in) {
    return new ZlibStreams(in, false);
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
  }

  @Override
  public int read(byte[] into, int from, int count) throws IOException {
    Objects.checkFromIndexSize(from, count, into.length);
    if (closed) {
      throw new IOException("the stream is closed");
    }
    int read = 0;
    while (read == 0 && count > 0) {
      if (!inMember && !beginMember()) {
        return -1;
      }
      read = inflate(into, from, count);
      if (inflater.finished()) {
        endMember();
      }
    }
    return read;
  }

  private int inflate(byte[] into, int from, int count) throws IOException {
    inflater.setInput(buffer, position, limit - position);
    int read;
    try {
      read = inflater.inflate(into, from, count);
    } catch (DataFormatException e) {
      throw damaged(e.getMessage());
    }
    position = limit - inflater.getRemaining();
    if (inflater.needsDictionary()) {
      throw damaged("it needs a preset dictionary");
    }
    if (read == 0 && !inflater.finished() && !fill()) {
      throw truncated();
    }
    if (gzip) {
      crc.update(into, from, read);
    }
    return read;
  }

  /** Reads the header of the next member; false at the end of the input. */
  private boolean beginMember() throws IOException {
    boolean padded = false;
    while (members > 0 && fill() && buffer[position] == 0) {
      position++; // tapes and some archivers pad the last block
      padded = true;
    }
    if (members > 0 && !fill()) {
      return false;
    }
    members++;
    if (padded) {
      throw damaged("it begins with zeros");
    }
    if (gzip) {
      readGzipHeader();
    }
    crc.reset();
    inflater.reset();
    inMember = true;
    return true;
  }

  private void readGzipHeader() throws IOException {
    crc.reset();
    if (number(2) != GZIP_MAGIC || number(1) != DEFLATED) {
      throw damaged("it does not begin with a gzip header");
    }
    long flags = number(1);
    if ((flags & RESERVED_FLAGS) != 0) {
      throw damaged("its header has unknown flags");
    }
    skipBytes(6); // time, level and operating system
    if ((flags & HAS_EXTRA) != 0) {
      skipBytes(number(2));
    }
    for (int text = Long.bitCount(flags & (HAS_NAME | HAS_COMMENT)); text > 0; ) {
      text -= number(1) == 0 ? 1 : 0;
    }
    long expected = crc.getValue() & 0xFFFF;
    if ((flags & HAS_HEADER_CRC) != 0 && number(2) != expected) {
      throw damaged("its header has a wrong checksum");
    }
  }

  private void endMember() throws IOException {
    long expected = crc.getValue();
    if (gzip
        && (number(4) != expected || number(4) != (inflater.getBytesWritten() & 0xFFFF_FFFFL))) {
      throw damaged("its checksum or size is wrong");
    }
    inMember = false;
  }

  private void skipBytes(long count) throws IOException {
    for (long i = 0; i < count; i++) {
      number(1);
    }
  }

  /** Reads a little-endian number, and adds its bytes to the checksum. */
  private long number(int bytes) throws IOException {
    long value = 0;
    for (int i = 0; i < bytes; i++) {
      if (!fill()) {
        throw truncated();
      }
      crc.update(buffer[position]);
      value |= (buffer[position++] & 0xFFL) << (8 * i);
    }
    return value;
  }

  /** Waits until the buffer has a byte; false at the end of the input. */
  private boolean fill() throws IOException {
    while (position == limit) {
      int read = in.read(buffer, 0, buffer.length);
      if (read < 0) {
        return false;
      }
      position = 0;
      limit = read;
    }
    return true;
  }

  private String member() {
    return (gzip ? "gzip member " : "zlib stream ") + members;
  }

  private IOException truncated() {
    return new EOFException(member() + " is truncated");
  }

  private IOException damaged(String why) {
    return new ZipException(member() + " is damaged: " + why);
  }

  @Override
  public void close() throws IOException {
    closed = true;
    inflater.end();
    in.close();
  }
}
