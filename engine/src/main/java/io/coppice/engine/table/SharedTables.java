package io.coppice.engine.table;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.object.ObjectDisk;
import io.coppice.coordination.Coordinator;
import io.coppice.engine.Replication;
import io.coppice.engine.catalog.TableEntry;
import io.coppice.engine.disks.Disks;
import io.coppice.engine.disks.StorageDisk;
import io.coppice.engine.disks.TableDisks;
import io.coppice.engine.resources.EngineResources;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.language.setting.ReplicaKeys;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.table.TableSettings.Profile;
import io.coppice.replicated.replica.ReplicaSettings;
import io.coppice.replicated.shared.BucketMarker;
import io.coppice.replicated.shared.SharedUploads;
import java.io.IOException;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks and opens the disk of a table whose replicas share their parts. Stateless. */
public final class SharedTables {
  private SharedTables() {}

  public static boolean is(CreateTable create) {
    return ReplicaKeys.SHARED_STORAGE.in(create.settings());
  }

  /** Refuses a definition with {@code shared_storage} that could not share its parts. */
  public static void check(CreateTable create, EngineResources resources) {
    if (!is(create)) {
      return;
    }
    if (!Replication.of(create)) {
      throw refusal(create, "a Replicated engine");
    }
    disk(create, resources.disks());
    Profile profile = Replication.profile(create, resources.config().profile());
    if (new ReplicaSettings(create.settings(), profile).classic()) {
      throw refusal(create, "a format newer than that of ClickHouse 18.16");
    }
  }

  /** Refuses a new replica of a shared table whose disk fails, or is in another bucket. */
  public static void checkBucket(TableEntry table, Replication replication, Disks disks) {
    if (!is(table.create())) {
      return;
    }
    ObjectDisk objects = disk(table.create(), disks).objects().orElseThrow();
    Replication.Place place = replication.place(table);
    Coordinator session = place.ensemble().session();
    session.sync();
    try {
      BucketMarker.requireIn(objects.store(), objects.keyPrefix(), session, place.paths().shared());
      if (BucketMarker.key(session, place.paths().shared()).isEmpty()) {
        objects.requireWritable(); // the table would stay read-only without its marker
      }
    } catch (IOException e) {
      throw IoFailures.ofWrite("create table " + table.name().text(), e);
    }
  }

  /** Refuses a configuration that gives the policy of a shared table a second disk. */
  public static void checkPolicy(CreateTable create, Disks disks, StorageConfig next) {
    if (!is(create)) {
      return;
    }
    for (StoragePolicy policy : next.policies()) {
      if (policy.name().equals(Disks.policyName(create.settings()))
          && policy.disks().size() > 1
          && disks
              .findPolicy(create.settings())
              .filter(now -> now.disks().size() == 1)
              .isPresent()) {
        throw EngineException.of(
            ErrorCode.INVALID_CONFIG_PARAMETER,
            "storage policy %s would have the disks %s, but table %s has %s and needs exactly one; put the new disk into another policy",
            policy.name(),
            String.join(", ", policy.disks()),
            create.table(),
            ReplicaKeys.SHARED_STORAGE);
      }
    }
  }

  /** Whether a policy suits a shared table. */
  public static boolean fits(StoragePolicy policy, Disks disks) {
    return policy.disks().size() == 1 && disks.disk(policy.disks().get(0)).remote();
  }

  /** The one disk of a shared table. */
  public static StorageDisk disk(CreateTable create, Disks disks) {
    StoragePolicy policy = disks.policy(create.settings());
    if (!fits(policy, disks)) {
      throw refusal(create, "exactly one disk, of type s3 or cache, but has " + policy.disks());
    }
    return disks.disk(policy.disks().get(0));
  }

  private static EngineException refusal(CreateTable create, String needed) {
    return EngineException.of(
        ErrorCode.BAD_ARGUMENTS,
        "table %s: %s needs %s",
        create.table(),
        ReplicaKeys.SHARED_STORAGE,
        needed);
  }

  /** A view of the disk whose objects the coordinator keeps, and not the local files. */
  public static Disk own(StorageDisk disk) {
    ObjectDisk objects = disk.objects().orElseThrow();
    return objects.ownedBy(new SharedUploads(objects.store(), objects.keyPrefix()));
  }

  /** The owner of a table's objects, if {@link #own} has given it its disk. */
  public static Optional<SharedUploads> uploads(TableDisks disks) {
    return disks.members().stream()
        .flatMap(
            one ->
                one.root() instanceof ObjectDisk objects
                    ? objects.owner().stream()
                    : Stream.empty())
        .map(SharedUploads.class::cast)
        .findFirst();
  }
}
