package io.coppice.protocol;

import io.coppice.base.bytes.ByteWriter;
import java.io.IOException;
import java.util.OptionalLong;

/**
 * The size of a result, sent behind its rows.
 *
 * <pre>
 *   varint rows, blocks, bytes, u8 limit applied, varint rows before the limit, u8 counted,
 *   [54469] u8 aggregated, varint rows before aggregation
 * </pre>
 */
public record ProfileInfo(long rows, long blocks, long bytes, OptionalLong rowsBeforeLimit) {
  /** That of a result without a LIMIT. */
  public ProfileInfo(long rows, long blocks, long bytes) {
    this(rows, blocks, bytes, OptionalLong.empty());
  }

  static ProfileInfo read(WireReader in, int revision) throws IOException {
    long rows = in.varUInt();
    long blocks = in.varUInt();
    long bytes = in.varUInt();
    boolean limited = in.flag();
    long before = in.varUInt();
    ProfileInfo info =
        new ProfileInfo(
            rows, blocks, bytes, limited ? OptionalLong.of(before) : OptionalLong.empty());
    in.flag();
    if (revision >= Revision.ROWS_BEFORE_AGGREGATION) {
      in.flag();
      in.varUInt();
    }
    return info;
  }

  /** The whole packet. */
  public ByteWriter packet(int revision) {
    return ServerPacket.PROFILE_INFO
        .begin()
        .varUInt(rows)
        .varUInt(blocks)
        .varUInt(bytes)
        .u8(rowsBeforeLimit.isPresent() ? 1 : 0)
        .varUInt(rowsBeforeLimit.orElse(0))
        .u8(1) // with 0, clickhouse-client 18.16 tries to count the rows itself and crashes
        .zeros(revision >= Revision.ROWS_BEFORE_AGGREGATION ? 2 : 0);
  }
}
