package io.coppice.engine.storage;

import io.coppice.base.check.Check;
import java.util.List;

/**
 * Disks of equal rank in a {@link StoragePolicy}. Immutable.
 *
 * @param disks their names
 * @param maxPartBytes larger parts go to a later volume; 0 for no limit
 * @param preferNotToMerge whether its parts are merged only by OPTIMIZE and for a TTL
 * @param moveOnInsert whether a new part whose TTL has expired is written here at once
 */
public record Volume(
    String name,
    List<String> disks,
    long maxPartBytes,
    boolean preferNotToMerge,
    boolean moveOnInsert,
    Balancing balancing) {

  /** Which disk of a volume gets the next part. */
  public enum Balancing {
    /** The disks take turns. */
    ROUND_ROBIN,
    /** The disk with the most free space. */
    LEAST_USED
  }

  public Volume {
    Names.requirePlain("volume", name);
    Names.requireSome("volume " + name, "disk", disks);
    Check.argument(
        maxPartBytes >= 0,
        "the largest part size of volume %s is %s bytes, expected 0 or more",
        name,
        maxPartBytes);
    disks = List.copyOf(disks);
  }

  /** A volume with ClickHouse's defaults. */
  public static Volume of(String name, String... disks) {
    return new Volume(name, List.of(disks), 0, false, true, Balancing.ROUND_ROBIN);
  }

  public Volume withMaxPartBytes(long bytes) {
    return new Volume(name, disks, bytes, preferNotToMerge, moveOnInsert, balancing);
  }

  public Volume withPreferNotToMerge(boolean prefer) {
    return new Volume(name, disks, maxPartBytes, prefer, moveOnInsert, balancing);
  }

  public Volume withMoveOnInsert(boolean move) {
    return new Volume(name, disks, maxPartBytes, preferNotToMerge, move, balancing);
  }

  public Volume withBalancing(Balancing other) {
    return new Volume(name, disks, maxPartBytes, preferNotToMerge, moveOnInsert, other);
  }
}
