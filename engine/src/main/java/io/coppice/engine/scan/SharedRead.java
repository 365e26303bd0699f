package io.coppice.engine.scan;

import io.coppice.base.check.Internal;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.object.ObjectFiles;
import io.coppice.base.object.ObjectStore;
import io.coppice.base.object.ParallelRequests;
import io.coppice.coordination.Coordinator;
import io.coppice.engine.store.ReplicaSchema;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.TableKeys;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.compress.Decompressor;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.MarkCache;
import io.coppice.parts.scan.SharedContents;
import io.coppice.parts.set.PartSetSettings;
import io.coppice.parts.write.PartChange;
import io.coppice.replicated.replica.SchemaHistory;
import io.coppice.replicated.replica.TablePaths;
import io.coppice.replicated.restore.SharedLocation;
import io.coppice.replicated.table.SharedSnapshot;
import java.io.IOException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;

/**
 * The parts of a shared table at one moment, opened from its bucket alone. A lease keeps their
 * objects until this is closed. Thread-safe.
 */
@Internal
public final class SharedRead implements AutoCloseable {
  private final Runnable release;
  private final ScanSource.Described table;
  private final List<ScanSource.StoredPart> stored;
  private final Map<String, RemotePart> places = new HashMap<>();
  private final MarkCache marks = new MarkCache(Split.MARK_CACHE_BYTES);

  private SharedRead(
      ScanSource.Described table,
      SchemaHistory history,
      Map<PartName, String> manifests,
      ObjectStore store,
      String advice,
      Runnable release)
      throws IOException {
    this.release = release;
    this.table = table;
    ReplicaSchema schema = new ReplicaSchema(table.create(), table.definition(), history);
    LoadedPart.Hints hints = PartSetSettings.of(table.definition()).hints();
    manifests.forEach(
        (part, key) -> places.put(part.text(), new RemotePart.Published(store.address(), key)));
    ObjectFiles files = new ObjectFiles(store, advice);
    SharedContents shared = new SharedContents();
    try (BufferAllocator allocator = new RootAllocator()) {
      stored =
          ParallelRequests.map(
              store,
              List.copyOf(manifests.keySet()),
              part -> {
                String text = part.text();
                Disk directory = files.add(text, places.get(text).manifest(store).files());
                try (Decompressor decompressor = new Decompressor(allocator)) {
                  LoadedPart loaded = LoadedPart.open(directory, text, hints, decompressor, shared);
                  return new ScanSource.StoredPart(part, loaded, schema.changes(loaded));
                }
              });
    } catch (EngineException e) {
      throw files.advised(e);
    }
  }

  /**
   * Takes a snapshot, which the caller closes. The session and the store are borrowed.
   *
   * @param name what the table is called in messages
   * @throws EngineException UNKNOWN_TABLE; KEEPER_EXCEPTION; S3_ERROR
   */
  public static SharedRead open(
      Coordinator session, TablePaths paths, TableName name, ObjectStore store) throws IOException {
    SharedSnapshot snapshot = SharedSnapshot.take(session, paths);
    try {
      return of(snapshot, name, store);
    } catch (IOException | RuntimeException | Error e) {
      snapshot.close();
      throw e;
    }
  }

  /** Opens the parts of a snapshot. Closing the result closes that. */
  static SharedRead of(SharedSnapshot snapshot, TableName name, ObjectStore store)
      throws IOException {
    return new SharedRead(
        described(snapshot.create(), name),
        snapshot.history(),
        snapshot.manifests(),
        store,
        Buckets.ADVICE,
        snapshot::close);
  }

  /** As {@link #open}, without ZooKeeper and so without a lease. See {@link SharedLocation}. */
  public static SharedRead ofLocation(
      String location, SharedLocation.Parts which, TableName name, ObjectStore store)
      throws IOException {
    SharedLocation found = SharedLocation.read(store, location, which);
    return new SharedRead(
        described(found.state().create(), name),
        found.state().history(),
        found.manifests(),
        store,
        "if replicas still run at this location, they may have deleted it, so use sharedTable",
        () -> {});
  }

  /** ZooKeeper lacks the settings that allowed the table's keys. Parts tell all others. */
  static ScanSource.Described described(CreateTable create, TableName name) {
    Map<String, Literal> settings = new LinkedHashMap<>(create.settings());
    settings.put(TableKeys.ALLOW_NULLABLE_KEY.name(), Literal.IntegerLiteral.of(1));
    settings.put(TableKeys.ALLOW_FLOATING_POINT_PARTITION_KEY.name(), Literal.IntegerLiteral.of(1));
    return ScanCatalog.described(create.with(settings).named(false, name, Optional.empty()));
  }

  public ScanSource.Described table() {
    return table;
  }

  /** The parts as the table's definition reads them. Shared tables have no patch parts. */
  public List<LoadedPart> parts() {
    return stored.stream()
        .map(part -> PartChange.seen(part.loaded(), part.changes(), table.definition()))
        .toList();
  }

  public MarkCache marks() {
    return marks;
  }

  /** The parts for scans, whose plans hold nothing themselves. */
  ScanSource source() {
    PartLocation location = new PartLocation(Optional.empty(), "", Map.of(), places);
    return new FixedSource(
        table, stored, marks, any -> new ScanSource.Held(Optional.of(location), true, () -> {}));
  }

  @Override
  public void close() {
    release.run();
  }
}
