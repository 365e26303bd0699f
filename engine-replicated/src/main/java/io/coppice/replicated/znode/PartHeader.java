package io.coppice.replicated.znode;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.coppice.base.bytes.ByteReader;
import io.coppice.base.bytes.ByteWriter;
import io.coppice.base.disk.Disk;
import io.coppice.base.hash.Hash128;
import io.coppice.base.hash.SipHash;
import io.coppice.language.text.ByteText;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.format.ColumnsFile;
import io.coppice.parts.write.FrozenFile;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/**
 * What a replica says of a part under {@code replicas/R/parts/PART}, so that others can compare
 * theirs. Immutable.
 *
 * <p>The sums are two varints, the numbers of compressed and of other files, and three hashes of 16
 * bytes: of all files, of the files that are not compressed, and of what the compressed ones hold.
 * Server 18.16.1 keeps two children: {@code columns} is columns.txt, and {@code checksums} the line
 * {@code checksums format version: 5} and the sums, or a whole checksums.txt. Later servers keep
 * one value (unproven): the line {@code part header format version: 1}, the SipHash-128 of
 * columns.txt, and the sums.
 *
 * @param columns the text of columns.txt; a single value does not have it
 * @param files checksums.txt, if it was at hand
 */
public record PartHeader(
    Hash128 columnsHash, Sums sums, Optional<String> columns, Optional<ChecksumsFile> files) {
  private static final String HEAD = "part header format version: 1\n";
  private static final String SUMS_HEAD = "checksums format version: 5\n";

  /** All of checksums.txt in fifty bytes. */
  public record Sums(
      long compressedCount,
      long plainCount,
      Hash128 allFiles,
      Hash128 plainFiles,
      Hash128 contents) {
    private static Sums read(ByteReader in) {
      Sums sums = new Sums(in.varUInt(), in.varUInt(), hash(in), hash(in), hash(in));
      in.expectEnd();
      return sums;
    }

    private static Sums withHead(byte[] bytes) {
      ByteReader in = new ByteReader(bytes, "checksums of a part");
      in.expect(SUMS_HEAD);
      return read(in);
    }

    private byte[] after(ByteWriter out) {
      out.varUInt(compressedCount).varUInt(plainCount);
      List.of(allFiles, plainFiles, contents).forEach(hash -> out.u128(hash.low(), hash.high()));
      return out.toByteArray();
    }
  }

  private static Hash128 hash(ByteReader in) {
    return new Hash128(in.u64(), in.u64());
  }

  /** Of the part in this directory; reads columns.txt and checksums.txt. */
  public static PartHeader of(Disk partDirectory) throws IOException {
    byte[] checksums = partDirectory.readAll(ChecksumsFile.NAME, ChecksumsFile.LIMIT_BYTES);
    return of(
        partDirectory.readAll(ColumnsFile.NAME, ColumnsFile.LIMIT_BYTES),
        ChecksumsFile.read(checksums, partDirectory.describe(ChecksumsFile.NAME)));
  }

  /** Of the part in this directory, as it was before a FREEZE added its file. */
  public static PartHeader unfrozen(Disk partDirectory) throws IOException {
    return of(
        partDirectory.readAll(ColumnsFile.NAME, ColumnsFile.LIMIT_BYTES),
        FrozenFile.otherFiles(partDirectory));
  }

  /** Of a part with this columns.txt and these files. */
  public static PartHeader of(byte[] columns, ChecksumsFile files) {
    return new PartHeader(
        SipHash.hash128(columns),
        Sums.withHead(files.minimalistic()),
        Optional.of(ByteText.of(columns)),
        Optional.of(files));
  }

  /** Reads the single value; an EngineException says what is wrong with it. */
  public static PartHeader parse(byte[] value) {
    ByteReader in = new ByteReader(value, "header of a part");
    in.expect(HEAD);
    return new PartHeader(hash(in), Sums.read(in), Optional.empty(), Optional.empty());
  }

  /** Reads the two children; an EngineException says what is wrong with them. */
  public static PartHeader parse(byte[] columns, byte[] checksums) {
    if (!new String(checksums, ISO_8859_1).startsWith(SUMS_HEAD)) {
      return of(columns, ChecksumsFile.read(checksums, "checksums of a part"));
    }
    return new PartHeader(
        SipHash.hash128(columns),
        Sums.withHead(checksums),
        Optional.of(ByteText.of(columns)),
        Optional.empty());
  }

  /** The single value. */
  public byte[] bytes() {
    return sums.after(new ByteWriter().text(HEAD).u128(columnsHash.low(), columnsHash.high()));
  }

  /** The child {@code columns}; not of a header that was read from a single value. */
  public byte[] columnsBytes() {
    return ByteText.bytes(columns.orElseThrow());
  }

  /** The child {@code checksums}. */
  public byte[] checksumsBytes() {
    return sums.after(new ByteWriter().text(SUMS_HEAD));
  }

  /** Whether both have the same columns.txt; only then does {@link #sameData} mean something. */
  public boolean sameColumns(PartHeader other) {
    return columnsHash.equals(other.columnsHash);
  }

  /** Whether the files are the same, the compressed ones by what they hold. */
  public boolean sameData(PartHeader other) {
    return sums.compressedCount == other.sums.compressedCount
        && sums.plainCount == other.sums.plainCount
        && sums.plainFiles.equals(other.sums.plainFiles)
        && sums.contents.equals(other.sums.contents);
  }

  /** The hash of all files as log entries spell it. */
  public String totalChecksumHex() {
    return sums.allFiles.numberHex().toUpperCase(Locale.ROOT);
  }

  /** The name under {@code blocks} by what the .bin files hold; needs {@link #files}. */
  public String blockId(String partition) {
    SipHash hash = new SipHash();
    for (Map.Entry<String, ChecksumsFile.Entry> file : files.orElseThrow().files().entrySet()) {
      if (file.getKey().endsWith(".bin")) {
        byte[] name = ByteText.bytes(file.getKey());
        ChecksumsFile.Content content =
            file.getValue().content().orElse(new ChecksumsFile.Content(0, Hash128.ZERO));
        hash.updateU64(name.length).update(name).updateU64(content.sizeBytes());
        hash.updateU64(content.hash().low()).updateU64(content.hash().high());
      }
    }
    return id(partition, hash.hash128());
  }

  /**
   * The name under {@code blocks} or {@code async_blocks} by a token, as the servers make it that
   * have {@code insert_deduplication_version}. Unproven: it follows their sources.
   *
   * @param blockNumber of the block within its insert, from 0; all its partitions have the same
   */
  public static String tokenBlockId(String partition, String token, long blockNumber) {
    return id(
        partition,
        SipHash.hash128(ByteText.bytes("user-token-" + token + ":source-number-" + blockNumber)));
  }

  private static String id(String partition, Hash128 hash) {
    return partition
        + "_"
        + Long.toUnsignedString(hash.low())
        + "_"
        + Long.toUnsignedString(hash.high());
  }
}
