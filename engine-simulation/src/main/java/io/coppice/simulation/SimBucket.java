package io.coppice.simulation;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.object.ObjectDisk;
import io.coppice.base.object.sim.SimObjectStore;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.function.UnaryOperator;

/** A bucket that machines of a {@link SimWorld} have as their disk {@code s3}. */
public final class SimBucket {
  private final SimWorld world;
  private final SimObjectStore objects;
  private final Map<String, SimObjectStore> clients = new HashMap<>();
  private final Map<String, SimObjectStore.Hook> hooks = new HashMap<>();

  private UnaryOperator<Disk> localFiles = UnaryOperator.identity();

  /** An empty bucket. */
  public SimBucket(SimWorld world) {
    this.world = world;
    this.objects = new SimObjectStore(world.random().nextLong());
  }

  /** A client without faults or delays, for checks. */
  public SimObjectStore objects() {
    return objects;
  }

  /** A machine's client, until its next start. */
  public SimObjectStore client(SimReplica machine) {
    return clients.get(machine.name());
  }

  /** Sets what runs before each request of a machine, in place of the usual short delay. */
  public void hook(String machine, SimObjectStore.Hook hook) {
    hooks.put(machine, hook);
  }

  /** Puts a decorator around the local files of the disk, from each machine's next start on. */
  public void decorateLocalFiles(UnaryOperator<Disk> decorator) {
    localFiles = decorator;
  }

  /** Adds the disk to the configuration of a machine that starts. Each has its own prefix. */
  public EngineConfig configure(String machine, EngineConfig config, SimDisk disk) {
    SimObjectStore client =
        objects
            .client(world.random().nextLong())
            .hook(
                (request, key) -> {
                  if (disk.crashed()) {
                    throw new EngineException(ErrorCode.S3_ERROR, machine + " has no power");
                  }
                  world.trace(() -> machine + " " + request + " " + key);
                  hooks
                      .getOrDefault(machine, (any, other) -> world.faults().travel())
                      .before(request, key);
                });
    clients.put(machine, client);
    Random keys = new Random(world.random().nextLong());
    return config.withStorage(
        StorageConfig.NONE.withDisk(
            DiskConfig.of(
                "s3",
                new ObjectDisk(
                    localFiles.apply(disk.within("disks/s3")), client, machine + "/", keys))));
  }
}
