package io.coppice.replicated.exchange;

import io.coppice.base.disk.Disk;
import io.coppice.parts.name.PartName;
import java.util.Optional;

/** The parts that a replica gives to others. Called from any thread. */
public interface PartSource {
  /** The files of a part, which stay until {@code release} is run, once. */
  record Lent(Disk directory, Runnable release) {}

  /** The part of exactly this name, if it is here. Throws ABORTED while sends are stopped. */
  Optional<Lent> lend(PartName part);

  /** Hears that the files of a part that was lent are not what its checksums say. */
  default void damaged(PartName part) {}
}
