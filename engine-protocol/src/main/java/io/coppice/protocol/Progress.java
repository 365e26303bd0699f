package io.coppice.protocol;

import io.coppice.base.bytes.ByteWriter;
import java.io.IOException;

/**
 * What a statement has done since its last Progress packet.
 *
 * <pre>
 *   varint rows read, bytes read, total rows, [54463] total bytes,
 *   [54420] rows written, bytes written, [54460] elapsed nanoseconds
 * </pre>
 */
public record Progress(
    long readRows,
    long readBytes,
    long writtenRows,
    long writtenBytes,
    long elapsedNanos,
    long totalRows) {
  /** Nothing. */
  public static final Progress NONE = new Progress(0, 0, 0, 0, 0);

  /** Progress that announces no rows to read. */
  public Progress(
      long readRows, long readBytes, long writtenRows, long writtenBytes, long elapsedNanos) {
    this(readRows, readBytes, writtenRows, writtenBytes, elapsedNanos, 0);
  }

  /** The sum of both. */
  public Progress plus(Progress more) {
    return combined(more, 1);
  }

  /** What this has more than an earlier sum. */
  public Progress since(Progress earlier) {
    return combined(earlier, -1);
  }

  private Progress combined(Progress other, int sign) {
    return new Progress(
        readRows + sign * other.readRows,
        readBytes + sign * other.readBytes,
        writtenRows + sign * other.writtenRows,
        writtenBytes + sign * other.writtenBytes,
        elapsedNanos + sign * other.elapsedNanos,
        totalRows + sign * other.totalRows);
  }

  static Progress read(WireReader in, int revision) throws IOException {
    long rows = in.varUInt();
    long bytes = in.varUInt();
    long total = in.varUInt();
    if (revision >= Revision.TOTAL_BYTES_IN_PROGRESS) {
      in.varUInt();
    }
    boolean writes = revision >= Revision.WRITE_PROGRESS;
    return new Progress(
        rows,
        bytes,
        writes ? in.varUInt() : 0,
        writes ? in.varUInt() : 0,
        revision >= Revision.ELAPSED_IN_PROGRESS ? in.varUInt() : 0,
        total);
  }

  /** The whole packet. */
  public ByteWriter packet(int revision) {
    ByteWriter out = ServerPacket.PROGRESS.begin().varUInt(readRows).varUInt(readBytes);
    out.varUInt(totalRows).zeros(revision >= Revision.TOTAL_BYTES_IN_PROGRESS ? 1 : 0);
    if (revision >= Revision.WRITE_PROGRESS) {
      out.varUInt(writtenRows).varUInt(writtenBytes);
    }
    return revision >= Revision.ELAPSED_IN_PROGRESS ? out.varUInt(elapsedNanos) : out;
  }
}
