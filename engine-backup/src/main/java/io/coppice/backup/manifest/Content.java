package io.coppice.backup.manifest;

import io.coppice.base.hash.FileHash;
import io.coppice.base.hash.Hash128;
import java.util.Comparator;

/** The size and {@link FileHash} of some bytes. Files with equal contents are stored once. */
public record Content(long sizeBytes, long low, long high) implements Comparable<Content> {
  /** No bytes. */
  public static final Content EMPTY = new Content(0, 0, 0);

  private static final Comparator<Content> ORDER =
      Comparator.comparingLong(Content::low)
          .thenComparingLong(Content::high)
          .thenComparingLong(Content::sizeBytes);

  /** A content with a known checksum. */
  public static Content of(long sizeBytes, Hash128 checksum) {
    return sizeBytes == 0 ? EMPTY : new Content(sizeBytes, checksum.low(), checksum.high());
  }

  /** The content that a hash has seen. */
  public static Content of(FileHash hash) {
    return of(hash.sizeBytes(), hash.value());
  }

  /** The content of an array. */
  public static Content of(byte[] bytes) {
    return of(bytes.length, FileHash.of(bytes));
  }

  /** The checksum. */
  public Hash128 checksum() {
    return new Hash128(low, high);
  }

  /** An order keeps hash maps fast when a manifest's checksums are made to collide. */
  @Override
  public int compareTo(Content other) {
    return ORDER.compare(this, other);
  }

  @Override
  public String toString() {
    return sizeBytes + " bytes with checksum " + checksum().numberHex();
  }
}
