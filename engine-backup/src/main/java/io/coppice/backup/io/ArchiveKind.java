package io.coppice.backup.io;

import io.coppice.base.codec.Zlib;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.parts.compress.FileCodecs;
import io.coppice.parts.compress.ZlibStreams;
import io.coppice.parts.compress.ZstdStreams;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.util.Optional;
import java.util.stream.Stream;

/** The archive formats, which a location's ending selects. */
enum ArchiveKind {
  TAR(".tar"),
  GZIP(".tar.gz", ".tgz"),
  ZSTD(".tar.zst", ".tzst"),
  XZ(".tar.xz"),
  BZIP2(".tar.bz2"),
  ZIP(".zip", ".zipx");

  private final String endings;

  ArchiveKind(String... endings) {
    this.endings = String.join(" ", endings);
  }

  /**
   * The kind of a path; empty for a directory.
   *
   * @throws EngineException NOT_IMPLEMENTED for other archive formats
   */
  static Optional<ArchiveKind> of(String path) {
    if (path.endsWith(".tar.lzma") || path.endsWith(".7z")) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s is not a supported backup location: expected a directory, .tar, .tar.gz,"
              + " .tzst, .tar.xz, .tar.bz2 or .zip",
          path);
    }
    return Stream.of(values())
        .filter(kind -> Stream.of(kind.endings.split(" ")).anyMatch(path::endsWith))
        .findFirst();
  }

  /** Whether its files can be read in place. */
  boolean seekable() {
    return this == TAR || this == ZIP;
  }

  InputStream decompressing(InputStream in) throws IOException {
    return switch (this) {
      case TAR, ZIP -> in;
      case GZIP -> ZlibStreams.gzip(in);
      case ZSTD -> ZstdStreams.input(in);
      case XZ -> FileCodecs.xz(in);
      case BZIP2 -> FileCodecs.bzip2(in);
    };
  }

  /**
   * @param level negative for a fast one, because parts are compressed already
   */
  OutputStream compressing(OutputStream out, int level) throws IOException {
    int chosen = level < 0 ? 1 : level;
    if (chosen > (this == ZSTD ? 22 : 9) || (chosen == 0 && this == BZIP2)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "compression_level %d is not valid for %s; choose another level, or leave the setting out",
          level,
          endings);
    }
    return switch (this) {
      case TAR, ZIP -> out;
      case GZIP -> Zlib.gzip(out, chosen, false);
      case ZSTD -> ZstdStreams.output(out, chosen);
      case XZ -> FileCodecs.xz(out, chosen);
      case BZIP2 -> FileCodecs.bzip2(out, chosen);
    };
  }
}
