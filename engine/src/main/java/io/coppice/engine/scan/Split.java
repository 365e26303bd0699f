package io.coppice.engine.scan;

import io.coppice.backup.store.S3Endpoint;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.Closing;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.GranuleRange;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.MarkCache;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.set.PartSetSettings;
import java.io.Closeable;
import java.io.IOException;
import java.io.InvalidObjectException;
import java.io.ObjectInputStream;
import java.io.Serializable;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.vector.types.pojo.Schema;

/**
 * A share of a {@link ScanPlan} that is read by itself. It carries the table's definition, the
 * filters, and the patches and ALTERs that its parts need. So another process can read it without
 * an engine, if it sees the files under the same path or {@linkplain #withBuckets has the keys of
 * their bucket}, and the plan is still open.
 *
 * <p>Immutable; it may be opened any number of times, on any thread.
 */
public final class Split implements Serializable {
  private static final long serialVersionUID = 1;
  static final long MARK_CACHE_BYTES = 16L << 20;

  /** A merge holds a batch of every part. */
  private static final int MERGE_BATCH_ROWS = 8192;

  final transient ScanSpec spec;
  final transient Optional<PartLocation> location;
  final transient Slice slice;

  /** Present in the process that planned it. */
  private final transient Optional<PlanLease> lease;

  private final transient List<S3Endpoint> buckets;

  Split(ScanSpec spec, Optional<PartLocation> location, Slice slice, Optional<PlanLease> lease) {
    this(spec, location, slice, lease, List.of());
  }

  private Split(
      ScanSpec spec,
      Optional<PartLocation> location,
      Slice slice,
      Optional<PlanLease> lease,
      List<S3Endpoint> buckets) {
    this.buckets = buckets;
    this.spec = spec;
    this.location = location;
    this.slice = slice;
    this.lease = lease;
  }

  /**
   * The same split with the keys by which it reads parts in S3. They are never serialized, so a
   * process gives them to each split that it receives. Each URL names a bucket as the planner did.
   */
  public Split withBuckets(S3Endpoint... endpoints) {
    return new Split(spec, location, slice, lease, List.of(endpoints));
  }

  /** The schema of every batch. */
  public Schema schema() {
    return spec.schema();
  }

  /** The rows of its granules, before filters. */
  public long estimatedRows() {
    return slice.rowCount();
  }

  /** The uncompressed bytes that it reads, about. */
  public long estimatedBytes() {
    return slice.sizeBytes();
  }

  /** The names of the parts that it reads. */
  public List<String> parts() {
    return slice.pieces().stream().map(piece -> piece.part().name()).toList();
  }

  /**
   * The split in a versioned form, which Java serialization uses too.
   *
   * @throws EngineException NOT_IMPLEMENTED if a part is neither on a file system nor in S3, and
   *     for FINAL of a GraphiteMergeTree
   */
  public byte[] toBytes() {
    // The files of an engine's parts in S3 are listed now, so they must still be held.
    Optional<PlanLease> held =
        lease.filter(
            any ->
                location.stream()
                    .flatMap(at -> at.remote().values().stream())
                    .anyMatch(RemotePart.Open.class::isInstance));
    held.ifPresent(PlanLease::retain);
    try (Closeable release = held.isPresent() ? held.get()::release : () -> {}) {
      return SplitFormat.write(this);
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.CANNOT_READ_FROM_FILE_DESCRIPTOR,
          "can't serialize the "
              + this
              + "; check the table's disks, and plan the scan again: "
              + IoFailures.describe(e),
          e);
    }
  }

  /**
   * Reads what {@link #toBytes} gave. A split names the files to read, so take none from a
   * stranger.
   *
   * @throws EngineException UNKNOWN_FORMAT_VERSION; CORRUPTED_DATA
   */
  public static Split fromBytes(byte[] bytes) {
    return SplitFormat.read(bytes);
  }

  /**
   * Reads the split on the caller's thread. The caller closes the stream.
   *
   * @throws EngineException ABORTED if its plan was closed in this process; NO_SUCH_DATA_PART if a
   *     part is gone, or S3_ERROR if it was in S3; BAD_ARGUMENTS if the keys of a bucket are
   *     missing
   */
  public BatchStream open(BufferAllocator allocator) throws IOException {
    return open(spec.limit(), allocator);
  }

  BatchStream open(long limit, BufferAllocator allocator) throws IOException {
    List<AutoCloseable> owned = new ArrayList<>();
    if (lease.isPresent()) {
      lease.get().retain();
      owned.add(lease.get()::release);
    }
    Runnable release = once(owned);
    boolean opened = false;
    try {
      Map<String, List<GranuleRange>> granules = new HashMap<>();
      slice.pieces().forEach(piece -> granules.put(piece.part().name(), piece.ranges()));
      MarkCache marks =
          lease.map(PlanLease::marks).orElseGet(() -> new MarkCache(MARK_CACHE_BYTES));
      Scan scan =
          spec.scan(load(owned, allocator), marks).granules(granules).releasing(release::run);
      BatchStream stream =
          spec.merging()
              ? MergedBatches.open(scan.batchRows(MERGE_BATCH_ROWS), spec, slice, limit, allocator)
              : scan.batchRows(spec.batchRows()).limit(limit).open(allocator);
      opened = true;
      return new SplitStream(
          spec.canonicalUuids() ? Scan.withCanonicalUuids(stream, allocator) : stream, this::gone);
    } catch (NoSuchFileException e) {
      throw gone(e.getFile());
    } finally {
      if (!opened) {
        release.run();
      }
    }
  }

  /** Closes what is in the list when it first runs. */
  private static Runnable once(List<AutoCloseable> owned) {
    return () -> {
      List<AutoCloseable> all = List.copyOf(owned);
      owned.clear();
      try {
        Closing.all(all);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    };
  }

  private List<LoadedPart> load(List<AutoCloseable> owned, BufferAllocator allocator)
      throws IOException {
    Map<String, LoadedPart> loaded = lease.map(PlanLease::loaded).orElse(Map.of());
    if (!loaded.isEmpty()) {
      return parts().stream().map(loaded::get).toList();
    }
    Disk directory = location.orElseThrow().open(owned);
    Map<String, Disk> remote = Buckets.directories(location.get().remote(), buckets, owned);
    List<LoadedPart> parts = new ArrayList<>();
    for (Slice.Piece piece : slice.pieces()) {
      parts.add(
          piece
              .part()
              .open(
                  ref ->
                      load(
                          remote.getOrDefault(
                              ref.name(), location.get().holding(ref.name(), directory)),
                          ref,
                          allocator),
                  spec.definition()));
    }
    return parts;
  }

  private LoadedPart load(Disk directory, PartRef ref, BufferAllocator allocator)
      throws IOException {
    if (directory.exists(ref.name())) {
      LoadedPart.Hints hints = PartSetSettings.of(spec.definition()).hints();
      LoadedPart part = LoadedPart.open(directory.within(ref.name()), ref.name(), hints, allocator);
      if (part.rowCount() == ref.rowCount() && part.sizeBytes() == ref.sizeBytes()) {
        return part;
      }
    }
    throw gone(directory.describe(ref.name()));
  }

  private EngineException gone(String path) {
    return EngineException.of(
        ErrorCode.NO_SUCH_DATA_PART,
        "can't read a split of %s: %s is gone or was replaced; keep the plan open until"
            + " its splits are read, and make the files available to every reader under that path",
        spec.table().create().name().text(),
        path);
  }

  @Override
  public String toString() {
    return "split of " + spec.table().create().name().text() + " " + parts();
  }

  private Object writeReplace() {
    return new Serialized(toBytes());
  }

  private void readObject(ObjectInputStream in) throws InvalidObjectException {
    throw new InvalidObjectException(
        "a Split cannot be deserialized field by field; use Split.toBytes and Split.fromBytes");
  }

  private static final class Serialized implements Serializable {
    private static final long serialVersionUID = 1;
    private final byte[] bytes;

    Serialized(byte[] bytes) {
      this.bytes = bytes;
    }

    private Object readResolve() {
      return fromBytes(bytes);
    }
  }
}
