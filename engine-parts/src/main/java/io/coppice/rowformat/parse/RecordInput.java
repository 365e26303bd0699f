package io.coppice.rowformat.parse;

import io.coppice.base.bytes.Heap;
import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.text.DecodedText;
import io.coppice.parts.value.EightBytes;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;

/**
 * Bytes of an input with the record that is being read whole in memory. Places are counted from the
 * start of the record. Keeps count of lines. Confined to one thread; borrows the stream.
 */
public final class RecordInput {
  /** The longest record that is read. */
  public static final int MAX_RECORD_BYTES = 1 << 30;

  private static final int ROOM_BYTES = 64;

  /** Square brackets and braces differ in this bit alone. */
  private static final long CASE_BITS = 0x2020202020202020L;

  static final int MAX_DEPTH = 1000;

  private final InputStream in;
  private byte[] buffer;
  private int start;
  private int end;
  private boolean ended;
  private long line = 1;
  private char newline = '\n';
  private long consumed;

  public RecordInput(InputStream in, int bufferBytes) {
    this.in = in;
    // The few rows of a statement's own text need no megabyte.
    int known =
        in instanceof DecodedText text
            ? text.sizeHint()
            : in instanceof ByteArrayInputStream bytes ? bytes.available() : bufferBytes;
    this.buffer = new byte[Math.min(bufferBytes - ROOM_BYTES, known) + ROOM_BYTES];
  }

  /** Makes one record that begins in a line all of the input. */
  public void hold(byte[] bytes, int from, int to, long firstLine) {
    buffer = bytes;
    start = from;
    end = to;
    line = firstLine;
    ended = true;
  }

  /** The line in which the record begins, from 1. */
  public long line() {
    return line;
  }

  /** Bytes with the record in them; valid until the next call of {@link #available}. */
  public byte[] bytes() {
    return buffer;
  }

  /** Where the record starts in {@link #bytes}. */
  public int start() {
    return start;
  }

  /** How many bytes of the record, and of what follows it, are in memory. */
  public int size() {
    return end - start;
  }

  /** Sets the byte by which lines are counted. */
  public void linesEndWith(char end) {
    newline = end;
  }

  /** The next bytes, which stay to be read; fewer only at the end of the input. */
  public byte[] peek(int count) throws IOException {
    available(count - 1);
    return Arrays.copyOfRange(buffer, start, start + Math.min(count, size()));
  }

  /** Ends the record after the first line end at or after {@code place}. */
  public void consumeLine(int place) throws IOException {
    int i = place;
    while (available(i) && at(i) != newline) {
      i++;
    }
    consume(Math.min(i + 1, size()));
  }

  /** Bytes of all records before this one. */
  public long consumed() {
    return consumed;
  }

  /** Whether there is a byte at {@code place}; reads on when it is not in memory. */
  public boolean available(int place) throws IOException {
    while (place >= end - start) {
      if (ended) {
        return false;
      }
      if (start > 0 && (end == buffer.length || start == end)) {
        System.arraycopy(buffer, start, buffer, 0, end - start);
        end -= start;
        start = 0;
      }
      if (end == buffer.length) {
        if (buffer.length >= MAX_RECORD_BYTES) {
          throw EngineException.of(
              ErrorCode.TOO_LARGE_STRING_SIZE,
              "line %d: a row of more than %d bytes; check that the format is the right one",
              line,
              MAX_RECORD_BYTES);
        }
        buffer = Heap.copyOf(buffer, Math.min(MAX_RECORD_BYTES, buffer.length * 2));
      }
      int n = in.read(buffer, end, buffer.length - end);
      if (n < 0) {
        ended = true;
      } else {
        end += n;
      }
    }
    return true;
  }

  /** The byte at {@code place}, or -1 after the end of the input. */
  public int at(int place) throws IOException {
    if (place < end - start || available(place)) {
      return buffer[start + place] & 0xFF;
    }
    return -1;
  }

  /** The index of the next byte that is one of two, from {@code place} on; else the input's end. */
  public int find(int place, char one, char other) throws IOException {
    int i = place;
    do {
      for (int last = end - start - Long.BYTES; i <= last; i += Long.BYTES) {
        long word = Memory.getLong(buffer, start + i);
        long found = EightBytes.equal(word, one) | EightBytes.equal(word, other);
        if (found != 0) {
          return i + (Long.numberOfTrailingZeros(found) >>> 3);
        }
      }
      for (; i < end - start; i++) {
        int b = buffer[start + i] & 0xFF;
        if (b == one || b == other) {
          return i;
        }
      }
    } while (available(i));
    return i;
  }

  public static boolean space(int b) {
    return b == ' ' || b == '\t' || b == '\n' || b == '\r';
  }

  /** The index of what is no space, at or after another. */
  public int afterSpace(int place) throws IOException {
    int i = place;
    while (space(at(i))) {
      i++;
    }
    return i;
  }

  /**
   * The index after what opens with a bracket, brackets and quotes inside minded; -1 if it does not
   * end.
   *
   * @param place of the bracket
   * @param name of the input, for messages
   * @param sql whether round brackets, and quotes of other kinds, are what they are in SQL
   */
  public int afterBrackets(int place, boolean sql, String name) throws IOException {
    return afterBrackets(place, sql, name, Integer.MAX_VALUE);
  }

  /** Finds the end of the brackets, looking only before {@code limit}. */
  public int afterBrackets(int place, boolean sql, String name, int limit) throws IOException {
    int depth = 0;
    int quote = 0;
    int i = place;
    while (i < limit && available(i)) {
      int size = Math.min(limit, end - start);
      for (; i < size; i++) {
        // JSON goes by words, as long as they have no backslash and cannot end the record.
        for (; !sql && i < size - Long.BYTES && depth > 0; i += Long.BYTES) {
          long word = Memory.getLong(buffer, start + i);
          long quoted = EightBytes.equal(word, '"');
          quoted ^= quoted << 8;
          quoted ^= quoted << 16;
          quoted ^= quoted << 32;
          quoted ^= -(quote >> 1 & 1);
          int opened = Long.bitCount(EightBytes.equal(word | CASE_BITS, '{') & ~quoted);
          int closed = Long.bitCount(EightBytes.equal(word | CASE_BITS, '}') & ~quoted);
          if (closed >= depth || depth + opened > MAX_DEPTH || EightBytes.equal(word, '\\') != 0) {
            break;
          }
          depth += opened - closed;
          quote = (int) (quoted >> 63) & '"';
        }
        byte b = buffer[start + i];
        if (quote != 0) {
          if (b == '\\') {
            i++;
          } else if (b == quote) {
            quote = 0;
          }
        } else if (b == '"' || sql && (b == '\'' || b == '`')) {
          quote = b;
        } else if (b == '{' || b == '[' || sql && b == '(') {
          if (++depth > MAX_DEPTH) {
            throw EngineException.of(
                ErrorCode.INCORRECT_DATA,
                "%s, %s: nested deeper than %d levels",
                name,
                where(i),
                MAX_DEPTH);
          }
        } else if ((b == '}' || b == ']' || sql && b == ')') && --depth == 0) {
          return i + 1;
        }
      }
    }
    return -1;
  }

  /** Ends the record after {@code size} bytes. */
  public void consume(int size) {
    int i = start;
    for (; i <= start + size - Long.BYTES; i += Long.BYTES) {
      line += Long.bitCount(EightBytes.equal(Memory.getLong(buffer, i), newline));
    }
    for (; i < start + size; i++) {
      if (buffer[i] == newline) {
        line++;
      }
    }
    start += size;
    consumed += size;
  }

  /** Ends the record after {@code size} bytes, whose lines the caller has counted. */
  public void consume(int size, int lines) {
    line += lines;
    start += size;
    consumed += size;
  }

  /** {@code line 3, column 7}: of a place in the record, both from 1, the column in bytes. */
  public String where(int place) {
    long atLine = line;
    int column = 1;
    int stop = Math.min(start + Math.max(place, 0), end);
    for (int i = start; i < stop; i++) {
      if (buffer[i] == newline) {
        atLine++;
        column = 1;
      } else {
        column++;
      }
    }
    return "line " + atLine + ", column " + column;
  }
}
