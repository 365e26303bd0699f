package io.coppice.backup.run;

import io.coppice.backup.cluster.Participant;
import io.coppice.backup.io.Scratch;
import io.coppice.base.duty.Scheduler;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.coordination.Ensemble;
import io.coppice.language.statement.Backup;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/** What operations need of their engine, beside its tables. */
public interface BackupHost {
  /** Runs operations in the lane MERGE, copies in FETCH, and watchers in COORDINATION. */
  Scheduler scheduler();

  TimeSource time();

  UUID newUuid();

  /** What this engine is called also after a restart; empty text if it has no such name. */
  default String serverId() {
    return "";
  }

  /** A new directory for temporary files, from which parts can be renamed into tables. */
  Scratch newScratch();

  BackupSource source();

  /** Throws READONLY if the engine is read-only. */
  RestoreTarget target();

  /** Throws NO_ZOOKEEPER if the engine has none. */
  Ensemble ensemble();

  /** This host's id in the DDL queue. Throws if it has no worker. */
  String hostId();

  /** The hosts of a cluster. */
  List<Participant> hosts(String cluster);

  /**
   * Sends a statement to some hosts through the DDL queue, and waits until they have started it.
   *
   * @return the hosts that are not running, each with its state in words
   * @throws io.coppice.base.error.EngineException the error of a host that could not start it
   */
  Map<String, String> launch(Request request, Backup statement, List<Participant> hosts);

  /**
   * Has hosts run a statement, and returns the errors by host id. A host that is offline has
   * NO_ACTIVE_REPLICAS.
   */
  default Map<String, EngineException> run(
      Request request, Backup statement, List<Participant> hosts) {
    throw new EngineException(
        ErrorCode.NOT_IMPLEMENTED,
        "this BackupHost cannot run a statement on other hosts and wait for their"
            + " results; override its method run");
  }
}
