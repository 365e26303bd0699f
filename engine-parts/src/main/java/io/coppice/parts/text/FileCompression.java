package io.coppice.parts.text;

import io.coppice.base.check.Internal;
import io.coppice.base.codec.Zlib;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.compress.FileCodecs;
import io.coppice.parts.compress.ZlibStreams;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Arrays;
import java.util.Locale;

/** How a whole file of rows is compressed, by ClickHouse's names and endings of file names. */
public enum FileCompression {
  NONE("none", ""),
  GZIP("gzip", ".gz"),
  DEFLATE("deflate", ".deflate"),
  ZSTD("zstd", ".zst"),
  XZ("xz", ".xz"),
  BZIP2("bz2", ".bz2"),
  LZ4("lz4", ".lz4");

  private final String text;
  private final String ending;

  FileCompression(String text, String ending) {
    this.text = text;
    this.ending = ending;
  }

  /** ClickHouse's name. */
  public String text() {
    return text;
  }

  /** The ending of the names of its files, with the dot. */
  @Internal
  public String ending() {
    return ending;
  }

  /**
   * The compression of that name; {@code auto} and an empty name mean that the file's name tells.
   *
   * @throws EngineException NOT_IMPLEMENTED for one that ClickHouse has and this has not
   */
  public static FileCompression of(String name, String fileName) {
    String wanted = name.toLowerCase(Locale.ROOT);
    return switch (wanted) {
      case "", "auto" -> {
        FileCompression found = NONE;
        for (FileCompression compression : values()) {
          if (compression != NONE
              && fileName.toLowerCase(Locale.ROOT).endsWith(compression.ending)) {
            found = compression;
          }
        }
        yield found;
      }
      case "none" -> NONE;
      case "gz", "gzip" -> GZIP;
      case "deflate" -> DEFLATE;
      case "zst", "zstd" -> ZSTD;
      case "xz", "lzma" -> XZ;
      case "bz2", "bzip2" -> BZIP2;
      case "lz4" -> LZ4;
      default ->
          throw EngineException.of(
              ErrorCode.NOT_IMPLEMENTED,
              "compression %s is not supported; there are none, gzip, deflate, zstd, xz, bz2 and"
                  + " lz4",
              name);
    };
  }

  /** The compression that the first bytes of a file show. */
  static FileCompression ofMagic(byte[] head) {
    if (DecodedText.starts(head, 0x1F, 0x8B, 8) && head.length > 3 && (head[3] & 0xE0) == 0) {
      return GZIP;
    }
    if (DecodedText.starts(head, 0x28, 0xB5, 0x2F, 0xFD)
        || DecodedText.starts(head, 0x50, 0x2A, 0x4D, 0x18)) {
      return ZSTD; // pzstd begins with a skippable frame
    }
    if (DecodedText.starts(head, 0xFD, '7', 'z', 'X', 'Z', 0)) {
      return XZ;
    }
    if (DecodedText.starts(head, 'B', 'Z', 'h') && head.length > 9) {
      byte[] block = Arrays.copyOfRange(head, 4, 10);
      boolean known =
          DecodedText.starts(block, 0x31, 0x41, 0x59, 0x26, 0x53, 0x59)
              || DecodedText.starts(block, 0x17, 0x72, 0x45, 0x38, 0x50, 0x90);
      return known ? BZIP2 : NONE;
    }
    return DecodedText.starts(head, 0x04, 0x22, 0x4D, 0x18) ? LZ4 : NONE;
  }

  /** A file's name without the ending that tells a compression. */
  static String withoutEnding(String fileName) {
    FileCompression compression = of("", fileName);
    return fileName.substring(0, fileName.length() - compression.ending.length());
  }

  /**
   * The contents of all members or frames of a compressed stream; closing closes both. Reading
   * fails when the stream is truncated or damaged.
   */
  public InputStream open(InputStream in) throws IOException {
    return switch (this) {
      case NONE -> in;
      case GZIP -> ZlibStreams.gzip(in);
      case DEFLATE -> ZlibStreams.deflate(in);
      case ZSTD -> io.coppice.parts.compress.ZstdStreams.input(in);
      case XZ -> FileCodecs.xz(in);
      case BZIP2 -> FileCodecs.bzip2(in);
      case LZ4 -> FileCodecs.lz4(in);
    };
  }

  /**
   * A stream whose bytes go compressed to another; closing closes both.
   *
   * @param level of the compression; 0 for the usual one
   */
  public OutputStream open(OutputStream out, int level) throws IOException {
    return switch (this) {
      case NONE -> out;
      case GZIP -> Zlib.gzip(out, level == 0 ? Zlib.USUAL_LEVEL : level, false);
      case DEFLATE -> Zlib.deflate(out, level == 0 ? Zlib.USUAL_LEVEL : level, false);
      case ZSTD -> io.coppice.parts.compress.ZstdStreams.output(out, level);
      case XZ -> FileCodecs.xz(out, level);
      case BZIP2 -> FileCodecs.bzip2(out, level);
      case LZ4 -> FileCodecs.lz4(out);
    };
  }
}
