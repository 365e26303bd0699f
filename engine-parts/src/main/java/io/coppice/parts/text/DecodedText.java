package io.coppice.parts.text;

import io.coppice.base.check.Internal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.text.ByteText;
import io.coppice.rowformat.parse.RecordInput;
import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.commons.io.input.ReaderInputStream;

/**
 * The bytes of a text input without compression and byte order mark. UTF-16 and UTF-32 become
 * UTF-8; all other bytes stay as they are. Nothing is read before the first byte is asked for.
 *
 * <p>Confined to one thread; borrows the stream.
 */
@Internal
public final class DecodedText extends InputStream {
  private static final int HEAD_BYTES = 4096;
  private static final List<Charset> WIDE =
      Stream.of("UTF-32LE", "UTF-32BE", "UTF-16LE", "UTF-16BE").map(Charset::forName).toList();

  private final InputStream source;
  private final String name;
  private final List<InputStream> decompressors = new ArrayList<>();
  private InputStream decoded;
  private Charset charset = StandardCharsets.UTF_8;

  /**
   * @param name of the input, for messages
   */
  public DecodedText(InputStream source, String name) {
    this.source = source;
    this.name = name;
  }

  /** The text of a file of statements or configuration. Bytes that are not UTF-8 are kept. */
  public static String read(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return read(in, file.toString());
    }
  }

  /** The same of a stream, which stays open. */
  public static String read(InputStream in, String name) throws IOException {
    try (DecodedText text = new DecodedText(in, name)) {
      String all = ByteText.of(text.readAllBytes());
      return all.indexOf('\n') < 0 ? all.replace('\r', '\n') : all;
    }
  }

  private InputStream open() throws IOException {
    InputStream in = new Borrowed(source);
    byte[] head = in.readNBytes(HEAD_BYTES);
    boolean stated = source instanceof FileStream file && file.uncompressed();
    FileCompression compression = stated ? FileCompression.NONE : FileCompression.ofMagic(head);
    if (compression != FileCompression.NONE) {
      in = compression.open(behind(head, 0, in));
      decompressors.add(in);
      head = in.readNBytes(HEAD_BYTES);
    }
    refuseOtherFiles(head);
    if (starts(head, 0xEF, 0xBB, 0xBF)) {
      return behind(head, 3, in);
    }
    for (Charset candidate : mayBeWide(head) ? WIDE : List.<Charset>of()) {
      byte[] mark = "\uFEFF".getBytes(candidate);
      boolean marked =
          head.length >= mark.length && Arrays.equals(head, 0, mark.length, mark, 0, mark.length);
      if (isIn(candidate, head, marked)) {
        charset = candidate;
        return ReaderInputStream.builder()
            .setReader(
                new InputStreamReader(
                    behind(head, marked ? mark.length : 0, in), candidate.newDecoder()))
            .setCharset(StandardCharsets.UTF_8)
            .get();
      }
    }
    return behind(head, 0, in);
  }

  /** A wide text has zero bytes, unless it is only the mark of UTF-16. */
  private static boolean mayBeWide(byte[] head) {
    return head.length == 2 || hasZero(head);
  }

  private static boolean hasZero(byte[] head) {
    for (byte b : head) {
      if (b == 0) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether a text is in a wide encoding. A string in TSV may begin with the bytes of a mark, so
   * the zero bytes of ASCII characters must be there too.
   */
  private static boolean isIn(Charset wide, byte[] head, boolean marked) {
    int unit = "a".getBytes(wide).length;
    if (!hasZero(head) || head.length % unit != 0) {
      return marked && head.length == unit;
    }
    String text = new String(head, wide);
    long ascii = text.chars().filter(c -> c < 0x7F && (c >= ' ' || RecordInput.space(c))).count();
    boolean lines = text.indexOf('\n') >= 0 || text.indexOf('\r') >= 0;
    return marked ? ascii > 0 : lines && ascii * 2 > text.length() && text.indexOf(0) < 0;
  }

  private void refuseOtherFiles(byte[] head) {
    String kind =
        starts(head, 'P', 'K', 3, 4)
            ? "a ZIP archive or an Excel workbook; unpack it, or save it as CSV"
            : starts(head, 0xD0, 0xCF, 0x11, 0xE0, 0xA1, 0xB1)
                ? "an Excel workbook; save it as CSV"
                : starts(head, 'P', 'A', 'R', '1', 0x15)
                    ? "Parquet; state that format instead of a text format"
                    : starts(head, 'A', 'R', 'R', 'O', 'W', '1', 0, 0)
                        ? "Arrow; state that format instead of a text format"
                        : "";
    if (!kind.isEmpty()) {
      throw EngineException.of(ErrorCode.INCORRECT_DATA, "%s is not text but %s", name, kind);
    }
  }

  /** Whether the bytes begin with these. */
  static boolean starts(byte[] bytes, int... magic) {
    for (int i = 0; i < magic.length; i++) {
      if (i >= bytes.length || (bytes[i] & 0xFF) != magic[i]) {
        return false;
      }
    }
    return true;
  }

  private static InputStream behind(byte[] head, int from, InputStream rest) throws IOException {
    if (head.length < HEAD_BYTES) {
      return new ByteArrayInputStream(head, from, head.length - from); // a terminal ends only once
    }
    PushbackInputStream in = new PushbackInputStream(rest, head.length);
    in.unread(head, from, head.length - from);
    return in;
  }

  /** What had to be decoded of the bytes that were read; empty for plain UTF-8. */
  public Optional<String> encoding() {
    return !decompressors.isEmpty()
        ? Optional.of("a compression")
        : Optional.of(charset).filter(WIDE::contains).map(Charset::name);
  }

  /** The size of a short text that is in memory already, or the largest int. */
  public int sizeHint() {
    return source instanceof ByteArrayInputStream known ? known.available() : Integer.MAX_VALUE;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return readNBytes(one, 0, 1) < 1 ? -1 : one[0] & 0xFF;
  }

  @Override
  public int read(byte[] into, int from, int count) throws IOException {
    if (decoded == null) {
      decoded = open();
    }
    try {
      return decoded.read(into, from, count);
    } catch (CharacterCodingException e) {
      throw new EngineException(
          ErrorCode.INCORRECT_DATA,
          name
              + " begins as "
              + charset
              + ", but is cut or damaged; get it again from its source, or convert it to UTF-8",
          e);
    }
  }

  /** Frees what decompresses; the source stays open. */
  @Override
  public void close() throws IOException {
    for (InputStream decompressor : decompressors) {
      decompressor.close();
    }
  }

  private static final class Borrowed extends FilterInputStream {
    Borrowed(InputStream in) {
      super(in);
    }

    @Override
    public void close() {}
  }
}
