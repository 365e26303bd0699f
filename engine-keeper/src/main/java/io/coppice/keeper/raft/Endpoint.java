package io.coppice.keeper.raft;

import io.microraft.RaftEndpoint;

/** A member as MicroRaft knows it. The address travels with it but does not identify it. */
record Endpoint(int id, String address) implements RaftEndpoint {
  static Endpoint of(int id) {
    return new Endpoint(id, "");
  }

  /** 0 for null. */
  static int idOf(RaftEndpoint endpoint) {
    return endpoint == null ? 0 : ((Endpoint) endpoint).id;
  }

  @Override
  public Object getId() {
    return id;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Endpoint endpoint && endpoint.id == id;
  }

  @Override
  public int hashCode() {
    return id;
  }
}
