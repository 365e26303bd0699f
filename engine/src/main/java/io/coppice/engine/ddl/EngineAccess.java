package io.coppice.engine.ddl;

import io.coppice.base.duty.Scheduler;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Replication;
import io.coppice.engine.access.AccessControl;
import io.coppice.engine.resources.EngineResources;

/** Connects {@link AccessControl} to an engine's directory and to its ZooKeeper. Stateless. */
public final class EngineAccess {
  private EngineAccess() {}

  public static AccessControl of(EngineResources resources, TableRegistry tables) {
    return new AccessControl(
        resources.config().time(),
        resources.config().uuids(),
        resources.disk(),
        (what, change) -> {
          if (resources.config().readOnly()) {
            throw EngineException.of(
                ErrorCode.READONLY,
                "can't %s: the engine was opened read-only; open it for writing",
                what);
          }
          tables.lock().change(what, () -> change.run(tables.lock().get()::changeFiles));
        },
        inner -> tables.findAnywhere(inner).flatMap(any -> tables.dependents().viewOf(inner)));
  }

  public static void replicate(AccessControl access, Replication replication, String path) {
    Replication.Place place = replication.place(path);
    access.replicate(
        place.ensemble(),
        place.paths().root(),
        work -> replication.duty(Scheduler.Lane.COORDINATION, work));
  }
}
