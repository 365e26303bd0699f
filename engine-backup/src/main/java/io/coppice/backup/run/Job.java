package io.coppice.backup.run;

import io.coppice.backup.cluster.StageSync;
import java.io.IOException;

/** The steps of a BACKUP or RESTORE, in each of the roles that an engine can have. */
interface Job {
  /** The initiator's stage before it starts a RESTORE. It votes what the user may not create. */
  String CHECKING_RIGHTS = "checking access rights";

  /** Without ON CLUSTER. */
  void runAlone() throws IOException;

  /**
   * As the engine that got an ON CLUSTER statement.
   *
   * @param launch enters the operation in ZooKeeper, and starts it on the hosts
   */
  void runAsInitiator(StageSync sync, Runnable launch) throws IOException;

  /** As a host that has entered the operation. */
  void runAsHost(StageSync sync) throws IOException;
}
