package io.coppice.parts.write;

import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.hash.FileHash;
import io.coppice.parts.compress.CodecChain;
import io.coppice.parts.compress.Compressor;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.format.ColumnsFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.SortedMap;
import org.apache.arrow.memory.BufferAllocator;

/**
 * The file {@code minmax_frozen_table.txt}, which FREEZE adds to its copy of a part.
 *
 * <pre>
 *   format version: 1
 *   the hash of the part's other files, a space, and the hash of its columns.txt
 *   the text of the table
 * </pre>
 *
 * <p>The file is listed in checksums.txt, because ClickHouse and earlier releases take a part with
 * an unlisted file for damaged. Earlier releases also need the prefix of a known kind of file. They
 * keep the file when they attach the part, and may link it into a mutated part. The hashes tell
 * that it is stale then. Stateless.
 */
@Internal
public final class FrozenFile {
  public static final String NAME = "minmax_frozen_table.txt";

  private static final String HEAD = "format version: 1";
  private static final int LIMIT_BYTES = 64 << 20;

  private FrozenFile() {}

  /** Adds the file to a directory of hard links, durably. */
  public static void add(Disk part, String text, BufferAllocator allocator) throws IOException {
    if (!part.exists(ChecksumsFile.NAME)) {
      return;
    }
    ChecksumsFile others = otherFiles(part);
    byte[] content =
        String.join("\n", HEAD, hashes(part, others), text).getBytes(StandardCharsets.UTF_8);
    replace(part, others, Optional.of(content), allocator);
  }

  /** Takes the file out of a directory of hard links, durably. */
  public static void remove(Disk part, BufferAllocator allocator) throws IOException {
    if (part.exists(NAME)) {
      replace(part, otherFiles(part), Optional.empty(), allocator);
    }
  }

  /**
   * The text of the table; empty if the part has no such file, or a stale one.
   *
   * @throws EngineException CHECKSUM_DOESNT_MATCH; UNKNOWN_FORMAT_VERSION
   */
  public static Optional<String> read(Disk part) throws IOException {
    if (!part.exists(NAME) || !part.exists(ChecksumsFile.NAME)) {
      return Optional.empty();
    }
    byte[] content = part.readAll(NAME, LIMIT_BYTES);
    if (!entry(content).equals(checksums(part).files().get(NAME))) {
      throw EngineException.of(
          ErrorCode.CHECKSUM_DOESNT_MATCH,
          "%s is damaged; copy the frozen part again from the directory that ALTER TABLE … FREEZE wrote",
          part.describe(NAME));
    }
    String[] lines = new String(content, StandardCharsets.UTF_8).split("\n", 3);
    if (lines.length < 3 || !lines[0].equals(HEAD)) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_FORMAT_VERSION,
          "%s is of a later release; attach the part with that release",
          part.describe(NAME));
    }
    return lines[1].equals(hashes(part, otherFiles(part)))
        ? Optional.of(lines[2])
        : Optional.empty();
  }

  /** The checksums that a part had before it was frozen. */
  public static ChecksumsFile otherFiles(Disk part) throws IOException {
    SortedMap<String, ChecksumsFile.Entry> files = ChecksumsFile.newFiles();
    files.putAll(checksums(part).files());
    files.remove(NAME);
    return new ChecksumsFile(files);
  }

  private static ChecksumsFile checksums(Disk part) throws IOException {
    return ChecksumsFile.read(
        part.readAll(ChecksumsFile.NAME, ChecksumsFile.LIMIT_BYTES),
        part.describe(ChecksumsFile.NAME));
  }

  private static String hashes(Disk part, ChecksumsFile others) throws IOException {
    return others.hashOfAllFiles().numberHex()
        + " "
        + FileHash.of(part.readAll(ColumnsFile.NAME, ColumnsFile.LIMIT_BYTES)).numberHex();
  }

  private static ChecksumsFile.Entry entry(byte[] content) {
    return ChecksumsFile.Entry.of(content.length, FileHash.of(content));
  }

  private static void replace(
      Disk part, ChecksumsFile others, Optional<byte[]> content, BufferAllocator allocator)
      throws IOException {
    SortedMap<String, ChecksumsFile.Entry> files = ChecksumsFile.newFiles();
    files.putAll(others.files());
    if (part.exists(NAME)) {
      part.delete(NAME);
    }
    part.delete(ChecksumsFile.NAME); // it is a hard link
    try (Compressor compressor = new Compressor(allocator)) {
      NewPartFiles out = new NewPartFiles(part, compressor, true);
      if (content.isPresent()) {
        files.put(NAME, entry(content.get()));
        out.writeUnlisted(NAME, content.get());
      }
      out.writeUnlisted(
          ChecksumsFile.NAME,
          new ChecksumsFile(files).write(compressor, CodecChain.LZ4, ChecksumsFile.BLOCK_BYTES));
    }
    part.syncDirectory("");
  }
}
