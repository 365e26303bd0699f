package io.coppice.base.object;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.coppice.base.check.Check;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.ArrayList;
import java.util.List;

/**
 * The local text that stands for one file of an object disk, as ClickHouse writes it.
 *
 * <pre>
 * version            1 to 5
 * count TAB bytes    of all objects
 * bytes TAB key      for each object; from version 2 to 4 without the disk's prefix
 * reference count    how many other hard links this text has
 * 0 or 1             read-only, from version 3
 * inline data        from version 4
 * </pre>
 *
 * <p>Each line ends with a newline. Keys and inline data are escaped as in TabSeparated.
 *
 * @param objects whose bytes, in this order, are the file
 * @param inline the bytes of a file without objects, one in each character
 */
public record ObjectFile(List<Piece> objects, int referenceCount, boolean readOnly, String inline) {
  /** Longer texts are refused. */
  public static final int LIMIT_BYTES = 16 << 20;

  /** A file of no bytes. */
  public static final ObjectFile EMPTY = new ObjectFile(List.of(), 0, false, "");

  private static final int VERSION = 5;
  private static final String ESCAPED = "\b\f\n\r\t\0\\'";
  private static final String ESCAPES = "bfnrt0\\'";

  /** One object of a file. */
  public record Piece(String key, long sizeBytes) {
    public Piece {
      Check.argument(!key.isEmpty() && sizeBytes >= 0, "object \"%s\" of %d bytes", key, sizeBytes);
    }
  }

  public ObjectFile {
    objects = List.copyOf(objects);
    Check.argument(referenceCount >= 0, "reference count %d", referenceCount);
    Check.argument(objects.isEmpty() || inline.isEmpty(), "a file has objects and inline data");
    Check.argument(isBytes(inline), "inline data is not bytes");
  }

  private static boolean isBytes(String text) {
    int bits = 0;
    for (int i = 0; i < text.length(); i++) {
      bits |= text.charAt(i);
    }
    return bits <= 0xff;
  }

  /** A file of these objects. */
  public static ObjectFile of(List<Piece> objects) {
    return new ObjectFile(objects, 0, false, "");
  }

  /** A file of one object. */
  public static ObjectFile of(String key, long sizeBytes) {
    return of(List.of(new Piece(key, sizeBytes)));
  }

  /** A file whose bytes are in its text. */
  public static ObjectFile ofInline(byte[] bytes) {
    return new ObjectFile(List.of(), 0, false, new String(bytes, ISO_8859_1));
  }

  public byte[] inlineBytes() {
    return inline.getBytes(ISO_8859_1);
  }

  /** The size of the file that this stands for. */
  public long sizeBytes() {
    long sizeBytes = inline.length();
    for (Piece object : objects) {
      sizeBytes += object.sizeBytes();
    }
    return sizeBytes;
  }

  public List<String> keys() {
    return objects.stream().map(Piece::key).toList();
  }

  public ObjectFile withReferenceCount(int count) {
    return new ObjectFile(objects, count, readOnly, inline);
  }

  /** The text, in version 5. */
  public byte[] print() {
    return print(0);
  }

  /** As {@link #print()}, with zeros before the reference count if the text would be shorter. */
  byte[] print(int leastBytes) {
    StringBuilder text = new StringBuilder().append(VERSION).append('\n');
    text.append(objects.size()).append('\t').append(sizeBytes() - inline.length()).append('\n');
    for (Piece object : objects) {
      text.append(object.sizeBytes()).append('\t');
      appendLine(text, new String(object.key().getBytes(UTF_8), ISO_8859_1));
    }
    int countAt = text.length();
    text.append(referenceCount).append('\n').append(readOnly ? 1 : 0).append('\n');
    appendLine(text, inline);
    text.insert(countAt, "0".repeat(Math.max(0, leastBytes - text.length())));
    return text.toString().getBytes(ISO_8859_1);
  }

  private static void appendLine(StringBuilder text, String bytes) {
    for (int i = 0; i < bytes.length(); i++) {
      int special = ESCAPED.indexOf(bytes.charAt(i));
      if (special < 0) {
        text.append(bytes.charAt(i));
      } else {
        text.append('\\').append(ESCAPES.charAt(special));
      }
    }
    text.append('\n');
  }

  /**
   * Reads a text.
   *
   * @param keyPrefix of the disk, which versions 2 to 4 leave out
   * @param name of the file, for messages
   * @throws EngineException ATTEMPT_TO_READ_AFTER_EOF for a text that is cut short or ends in zero
   *     bytes, as after a power cut; UNKNOWN_FORMAT for another version; else CORRUPTED_DATA
   */
  public static ObjectFile parse(byte[] text, String keyPrefix, String name) {
    Cursor in = new Cursor(text, name);
    long version = in.number('\n');
    if (version < 1 || version > VERSION) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_FORMAT,
          "%s: the metadata of an object disk has version %s, expected 1 to %s; if a newer release wrote it, use that release. Otherwise the file is damaged, so restore the table's data from a replica or a backup",
          name,
          version,
          VERSION);
    }
    long count = in.number('\t');
    long leftBytes = in.number('\n');
    List<Piece> objects = new ArrayList<>();
    for (long i = 0; i < count; i++) {
      long sizeBytes = in.number('\t');
      String key = new String(in.line().getBytes(ISO_8859_1), UTF_8);
      leftBytes -= sizeBytes;
      in.expect(!key.isEmpty() && leftBytes >= 0, "a key, and a size within the total");
      objects.add(new Piece(version == 1 || version == VERSION ? key : keyPrefix + key, sizeBytes));
    }
    in.expect(leftBytes == 0 || count == 0, "sizes that add up to the total");
    long references = in.number('\n');
    long readOnly = version >= 3 ? in.number('\n') : 0;
    in.expect(references < Integer.MAX_VALUE && readOnly <= 1, "a reference count and a flag");
    // A count that gains a digit in place may push the last newline out of the file.
    String inline = version < 4 || (count > 0 && in.atEnd()) ? "" : in.line();
    in.expect(in.atEnd() && (count == 0 || inline.isEmpty()), "the end");
    return new ObjectFile(objects, (int) references, readOnly == 1, inline);
  }

  private static final class Cursor {
    private final byte[] text;
    private final String name;
    private int end;
    private int at;

    Cursor(byte[] text, String name) {
      this.text = text;
      this.name = name;
      end = text.length;
      while (end > 0 && text[end - 1] == 0) {
        end--;
      }
    }

    boolean atEnd() {
      return at == end;
    }

    private char next() {
      if (atEnd()) {
        throw EngineException.of(
            ErrorCode.ATTEMPT_TO_READ_AFTER_EOF,
            "%s: the metadata file of an object disk is cut short at byte %s; the file is damaged, so restore the table's data from a replica or a backup",
            name,
            at);
      }
      return (char) (text[at++] & 0xff);
    }

    long number(char terminator) {
      long value = 0;
      char c = next();
      do {
        expect(c >= '0' && c <= '9' && value < Long.MAX_VALUE / 10, "a number");
        value = value * 10 + (c - '0');
        c = next();
      } while (c != terminator);
      return value;
    }

    String line() {
      // A newline in the data is escaped, so the first one ends the line.
      int stop = at;
      while (stop < end && text[stop] != '\n') {
        stop++;
      }
      byte[] bytes = new byte[stop - at];
      int size = 0;
      while (at < stop) {
        byte next = text[at++];
        if (next == '\\') {
          int special = ESCAPES.indexOf(next());
          expect(special >= 0, "an escape sequence");
          next = (byte) ESCAPED.charAt(special);
        }
        bytes[size++] = next;
      }
      next();
      return new String(bytes, 0, size, ISO_8859_1);
    }

    void expect(boolean found, String what) {
      if (!found) {
        throw EngineException.of(
            ErrorCode.CORRUPTED_DATA,
            "%s is not the metadata of an object disk: expected %s at byte %s; the file is damaged, so restore the table's data from a replica or a backup",
            name,
            what,
            at);
      }
    }
  }
}
