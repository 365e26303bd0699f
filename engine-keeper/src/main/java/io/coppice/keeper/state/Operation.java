package io.coppice.keeper.state;

import io.coppice.keeper.wire.OpCode;
import io.coppice.keeper.wire.PacketReader;
import io.coppice.keeper.wire.Status;
import java.util.ArrayList;
import java.util.List;

/** One write or check, alone or in a multi. Components that its type lacks are null, 0 or -1. */
record Operation(
    int opCode, String path, byte[] data, AccessList acl, int flags, int version, long ttlMillis) {

  static Operation read(int opCode, PacketReader in) {
    return switch (opCode) {
      case OpCode.CREATE,
          OpCode.CREATE_WITH_STAT,
          OpCode.CREATE_CONTAINER,
          OpCode.CREATE_TTL,
          OpCode.CREATE_IF_NOT_EXISTS ->
          new Operation(
              opCode,
              in.string(),
              in.nullableBuffer(),
              AccessList.read(in),
              in.int32(),
              -1,
              opCode == OpCode.CREATE_TTL ? in.int64() : -1);
      case OpCode.DELETE, OpCode.CHECK, OpCode.CHECK_NOT_EXISTS ->
          new Operation(opCode, in.string(), null, null, 0, in.int32(), -1);
      case OpCode.SET_DATA ->
          new Operation(opCode, in.string(), in.nullableBuffer(), null, 0, in.int32(), -1);
      case OpCode.SET_ACL ->
          new Operation(opCode, in.string(), null, AccessList.read(in), 0, in.int32(), -1);
      default -> throw Status.UNIMPLEMENTED.refusal();
    };
  }

  static List<Operation> readMulti(PacketReader in) {
    List<Operation> operations = new ArrayList<>();
    while (true) {
      int opCode = in.int32();
      boolean done = in.bool();
      in.int32();
      if (done) {
        return operations;
      }
      operations.add(read(opCode, in));
    }
  }

  /** The type of its result in a multi. */
  int resultCode() {
    return opCode == OpCode.CREATE_CONTAINER || opCode == OpCode.CREATE_TTL
        ? OpCode.CREATE_WITH_STAT
        : opCode;
  }
}
