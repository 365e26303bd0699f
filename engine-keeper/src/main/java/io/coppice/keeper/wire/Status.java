package io.coppice.keeper.wire;

/** The result codes of ZooKeeper's protocol that the keeper answers with. */
public enum Status {
  OK(0),
  RUNTIME_INCONSISTENCY(-2),
  MARSHALLING_ERROR(-5),
  UNIMPLEMENTED(-6),
  BAD_ARGUMENTS(-8),
  NO_NODE(-101),
  NO_AUTH(-102),
  BAD_VERSION(-103),
  NO_CHILDREN_FOR_EPHEMERALS(-108),
  NODE_EXISTS(-110),
  NOT_EMPTY(-111),
  SESSION_EXPIRED(-112),
  INVALID_ACL(-114),
  AUTH_FAILED(-115),
  SESSION_MOVED(-118),
  NO_WATCHER(-121),
  QUOTA_EXCEEDED(-125);

  private final int code;

  Status(int code) {
    this.code = code;
  }

  public int code() {
    return code;
  }

  /** The exception that ends a request with this status. */
  public RefusedException refusal() {
    return new RefusedException(this);
  }

  /** Writes the results of a multi whose operation at an index has failed with this status. */
  public void writeFailedMulti(PacketWriter out, int operationCount, int failed) {
    for (int i = 0; i < operationCount; i++) {
      Status status = i < failed ? OK : i == failed ? this : RUNTIME_INCONSISTENCY;
      out.int32(OpCode.ERROR).bool(false).int32(status.code).int32(status.code);
    }
  }
}
