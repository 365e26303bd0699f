package io.coppice.keeper.net;

import io.coppice.keeper.session.Connection;
import io.coppice.keeper.wire.OpCode;
import io.netty.buffer.ByteBuf;

/**
 * Skips a request that is too large to be buffered, and counts the operations of a multi on the
 * way. Confined to the event loop.
 */
final class OversizedRequest {
  private static final int OPERATION_HEADER_BYTES = 9;

  /** The fields of one entry of an ACL; see {@link #fieldsOf}. */
  private static final String ACL_ENTRY = "ibb";

  private final int xid;
  private final int opCode;
  private final int refusedBytes;
  private int leftBytes;
  private long skipBytes;
  private String fields = "";
  private int nextField;
  private long aclFieldsLeft;
  private int operationCount;
  private int failed;
  private boolean counted;

  /**
   * @param bodyBytes the size of the request without its header
   * @param refusedBytes how many of the last bytes are beyond the limit
   */
  OversizedRequest(int xid, int opCode, int bodyBytes, int refusedBytes) {
    this.xid = xid;
    this.opCode = opCode;
    this.refusedBytes = refusedBytes;
    leftBytes = bodyBytes;
    skipBytes = opCode == OpCode.MULTI ? 0 : bodyBytes;
  }

  boolean isSkipped() {
    return leftBytes == 0;
  }

  /** Consumes one field or a piece of it; false if more bytes must arrive first. */
  boolean skip(ByteBuf bytes) {
    int before = bytes.readableBytes();
    boolean header = aclFieldsLeft == 0 && nextField == fields.length();
    int neededBytes = header ? OPERATION_HEADER_BYTES : Integer.BYTES;
    if (skipBytes > 0 || leftBytes < neededBytes) {
      int count =
          (int) Math.min(skipBytes > 0 ? skipBytes : leftBytes, Math.min(leftBytes, before));
      bytes.skipBytes(count);
      skipBytes = Math.max(0, skipBytes - count);
    } else if (before < neededBytes) {
      return false;
    } else if (header) {
      beginOperation(bytes);
    } else {
      field(bytes.readInt());
    }
    leftBytes -= before - bytes.readableBytes();
    return true;
  }

  private void beginOperation(ByteBuf bytes) {
    fields = fieldsOf(bytes.readInt());
    nextField = 0;
    counted = bytes.readBoolean();
    bytes.skipBytes(Integer.BYTES);
    if (counted || fields.isEmpty()) {
      skipBytes = leftBytes;
    } else {
      failed = leftBytes > refusedBytes ? operationCount : failed;
      operationCount++;
    }
  }

  /** A letter for each field: four bytes (i), bytes after their length (b), or an ACL (a). */
  private static String fieldsOf(int opCode) {
    return switch (opCode) {
      case OpCode.CREATE,
          OpCode.CREATE_WITH_STAT,
          OpCode.CREATE_CONTAINER,
          OpCode.CREATE_IF_NOT_EXISTS ->
          "bbai";
      case OpCode.CREATE_TTL -> "bbaiii";
      case OpCode.DELETE, OpCode.CHECK, OpCode.CHECK_NOT_EXISTS -> "bi";
      case OpCode.SET_DATA -> "bbi";
      case OpCode.SET_ACL -> "bai";
      default -> "";
    };
  }

  private void field(int value) {
    char kind =
        aclFieldsLeft > 0
            ? ACL_ENTRY.charAt(Math.floorMod(-aclFieldsLeft--, ACL_ENTRY.length()))
            : fields.charAt(nextField++);
    if (kind == 'b') {
      skipBytes = Math.max(0, value);
    } else if (kind == 'a') {
      aclFieldsLeft = (long) Math.max(0, value) * ACL_ENTRY.length();
    }
  }

  /** Answers the request, once it {@link #isSkipped}. */
  void refuse(Connection connection) {
    if (counted && operationCount > 0) {
      connection.refuseOversizedMulti(xid, operationCount, failed);
    } else {
      connection.refuseOversized(xid, opCode);
    }
  }
}
