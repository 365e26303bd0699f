package io.coppice.keeper;

import io.coppice.keeper.state.AccessList;
import io.coppice.keeper.wire.PacketWriter;

/** Packets of ZooKeeper's protocol, for clients that are not ZooKeeper's. */
final class Requests {
  private Requests() {}

  static byte[] handshake(long seenZxid, int timeoutMillis, long session, byte[] password) {
    return new PacketWriter()
        .int32(0)
        .int64(seenZxid)
        .int32(timeoutMillis)
        .int64(session)
        .buffer(password)
        .toByteArray();
  }

  static byte[] packet(int xid, int opCode, PacketWriter body) {
    return new PacketWriter().int32(xid).int32(opCode).raw(body.toByteArray()).toByteArray();
  }

  static PacketWriter create(String path, byte[] data, int mode) {
    PacketWriter out = new PacketWriter().string(path).buffer(data);
    AccessList.OPEN.write(out);
    return out.int32(mode);
  }

  static PacketWriter read(String path, boolean watch) {
    return new PacketWriter().string(path).bool(watch);
  }

  static PacketWriter versioned(String path, int version) {
    return new PacketWriter().string(path).int32(version);
  }

  static PacketWriter set(String path, byte[] data, int version) {
    return new PacketWriter().string(path).buffer(data).int32(version);
  }

  /** Adds an operation to a multi. */
  static PacketWriter add(PacketWriter multi, int opCode, PacketWriter body) {
    return multi.int32(opCode).bool(false).int32(-1).raw(body.toByteArray());
  }

  static PacketWriter end(PacketWriter multi) {
    return multi.int32(-1).bool(true).int32(-1);
  }
}
