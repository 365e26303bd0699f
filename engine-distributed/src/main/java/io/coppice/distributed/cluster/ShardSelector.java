package io.coppice.distributed.cluster;

import io.coppice.base.bytes.Memory;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.column.Vectors;
import org.apache.arrow.vector.BaseFixedWidthVector;
import org.apache.arrow.vector.BitVector;
import org.apache.arrow.vector.FieldVector;

/**
 * Maps values of a sharding key to shards as ClickHouse does. The remainder of the key by the sum
 * of the weights is a slot, and each shard owns as many consecutive slots as its weight. A negative
 * key counts as an unsigned number of 32 bits, or of 64 if its type is Int64.
 *
 * <p>Immutable.
 */
public final class ShardSelector {
  /** For each shard, the first slot after its own. */
  private final long[] slotEnds;

  /**
   * A selector by the weights of a cluster.
   *
   * @throws EngineException BAD_ARGUMENTS if all weights are 0
   */
  public ShardSelector(Cluster cluster) {
    slotEnds = new long[cluster.shards().size()];
    long total = 0;
    for (int i = 0; i < slotEnds.length; i++) {
      total += cluster.shards().get(i).weight();
      slotEnds[i] = total;
    }
    if (total == 0) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "all shards of cluster %s have weight 0, so none can take rows; give at least"
              + " one shard a weight above 0",
          cluster.name());
    }
  }

  /**
   * Refuses a type that a sharding key cannot have.
   *
   * @param type without LowCardinality
   * @throws EngineException TYPE_MISMATCH
   */
  public static void checkKeyType(DataType type) {
    if (!type.text().matches("U?Int(8|16|32|64)|Bool")) {
      throw EngineException.of(
          ErrorCode.TYPE_MISMATCH,
          "the sharding key has type %s, expected an integer of up to 64 bits; use a hash such as"
              + " cityHash64",
          type.text());
    }
  }

  /** The index of the shard for a key, whose 64 bits are taken as unsigned. */
  public int shardIndex(long key) {
    long slot = Long.remainderUnsigned(key, slotEnds[slotEnds.length - 1]);
    int low = 0;
    int high = slotEnds.length - 1;
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (slot < slotEnds[middle]) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  /**
   * The index of the shard for each row.
   *
   * @param keys borrowed
   * @param type of the keys, which {@link #checkKeyType} accepts
   */
  public int[] shardIndexes(FieldVector keys, DataType type, int rows) {
    int[] indexes = new int[rows];
    if (keys instanceof BitVector bits) {
      for (int row = 0; row < rows; row++) {
        indexes[row] = shardIndex(bits.get(row));
      }
      return indexes;
    }
    int widthBytes = ((BaseFixedWidthVector) keys).getTypeWidth();
    boolean signed = type == PlainType.INT8 || type == PlainType.INT16;
    long data = Vectors.data(keys);
    for (int row = 0; row < rows; row++) {
      indexes[row] = shardIndex(key(data + (long) row * widthBytes, widthBytes, signed));
    }
    return indexes;
  }

  private static long key(long address, int widthBytes, boolean signed) {
    return switch (widthBytes) {
      case 1 -> Memory.getByte(address) & (signed ? 0xffffffffL : 0xffL);
      case 2 -> Memory.getShort(address) & (signed ? 0xffffffffL : 0xffffL);
      case 4 -> Memory.getInt(address) & 0xffffffffL;
      default -> Memory.getLong(address);
    };
  }
}
