package io.coppice.parts.set;

import io.coppice.base.disk.ReadableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.IoFailures;
import io.coppice.base.hash.FileHash;
import io.coppice.base.object.ObjectDisk;
import io.coppice.parts.format.ChecksumsFile;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Compares the files of a part with its checksums before the parts that it covers are deleted. A
 * call reads a bounded number of bytes, and the next one goes on there. Objects are not read,
 * because their store has verified each upload. Thread-safe.
 */
final class ReplacementChecks {
  private static final int CHUNK_BYTES = 1 << 18;

  private final PartSet set;
  private final ReentrantLock running = new ReentrantLock();
  private final Map<Part, Progress> results = new ConcurrentHashMap<>();

  /** What the running call may still read. */
  private long leftBytes;

  ReplacementChecks(PartSet set) {
    this.set = set;
  }

  /** Whether a part must be read before those that it covers may go. */
  static boolean appliesTo(LoadedPart result) {
    return result.rowCount() > 0
        && result.checksums().isPresent()
        && !(result.disk() instanceof ObjectDisk);
  }

  /**
   * Checks the replacements of the parts that are due, unless another thread is doing so. Returns
   * the failures of reads.
   */
  List<IOException> run(long maxBytes, BooleanSupplier wanted) {
    List<IOException> failedReads = new ArrayList<>();
    if (!running.tryLock()) {
      return failedReads;
    }
    try {
      leftBytes = maxBytes;
      Map<Part, List<Part>> due = set.uncheckedSources();
      Map<String, List<Part>> known =
          results.keySet().stream().collect(Collectors.groupingBy(one -> one.name().partition()));
      Function<Part, Progress> begin =
          result -> new Progress(result, known.getOrDefault(result.name().partition(), List.of()));
      due.keySet().forEach(result -> results.computeIfAbsent(result, begin));
      results
          .entrySet()
          .removeIf(
              one ->
                  !due.containsKey(one.getKey()) && !one.getValue().isDone()
                      || !one.getValue().isOf(one.getKey()));
      // A large result must not hold up the sources of small ones.
      due.keySet().stream()
          .sorted(Comparator.comparingLong(result -> result.loaded().orElseThrow().rowCount()))
          .forEach(
              result ->
                  results
                      .computeIfAbsent(result, begin)
                      .check(due.get(result), wanted, failedReads));
      return failedReads;
    } finally {
      running.unlock();
    }
  }

  /** The active parts that have failed, each with the reason. */
  SortedMap<PartName, String> failures() {
    SortedMap<PartName, String> failures = new TreeMap<>();
    results.forEach(
        (part, progress) ->
            progress
                .failure
                .filter(any -> progress.isOf(part))
                .ifPresent(why -> failures.put(part.name(), why)));
    return failures;
  }

  /** The check of one result. */
  private final class Progress {
    private final LoadedPart part;
    private final SortedMap<String, ChecksumsFile.Entry> unchecked = new TreeMap<>();
    private final Map<String, FileHash> begun = new TreeMap<>();
    private volatile Optional<String> failure = Optional.empty();
    private boolean listed;
    private boolean damaged;

    /** The checks of the parts that this one has replaced, until its files are listed. */
    private final Map<Part, Progress> earlier = new HashMap<>();

    /**
     * @param neighbours the parts of its partition that have a check
     */
    Progress(Part result, List<Part> neighbours) {
      part = result.loaded().orElseThrow();
      for (Part old : neighbours) {
        Progress progress = results.get(old);
        if (progress != null
            && !old.equals(result)
            && result.name().covers(old.name())
            && progress.listed
            && old.loaded().equals(Optional.of(progress.part))) {
          earlier.put(old, progress);
        }
      }
    }

    /**
     * Takes over what has been read of linked files, so that mutations cannot restart it forever.
     */
    private void takeOver(Part old, Progress progress) throws IOException {
      for (String file : List.copyOf(unchecked.keySet())) {
        if (!isLinked(file, old)) {
          continue;
        }
        if (!progress.unchecked.containsKey(file)) {
          unchecked.remove(file);
        } else if (progress.begun.containsKey(file)) {
          begun.put(file, progress.begun.get(file));
        }
      }
    }

    boolean isOf(Part result) {
      return result.state() == PartState.ACTIVE && result.loaded().orElseThrow().equals(part);
    }

    boolean isDone() {
      return listed && unchecked.isEmpty();
    }

    /** A failed read is tried again by the next call, and a wrong checksum is final. */
    void check(List<Part> sources, BooleanSupplier wanted, List<IOException> failedReads) {
      if (damaged) {
        return;
      }
      try {
        if (!listed) {
          list("", part.checksums().orElseThrow());
          for (Map.Entry<Part, Progress> one : earlier.entrySet()) {
            takeOver(one.getKey(), one.getValue());
          }
          earlier.clear();
          listed = true;
        }
        for (Part source : sources) {
          if (!checkFor(source, wanted)) {
            return;
          }
          source.replacementChecked = true;
        }
        failure = Optional.empty();
      } catch (IOException e) {
        failedReads.add(e);
        failure = Optional.of(IoFailures.describe(e));
      } catch (EngineException e) {
        failure = Optional.of(e.getMessage());
      }
    }

    private void list(String prefix, ChecksumsFile checksums) throws IOException {
      for (Map.Entry<String, ChecksumsFile.Entry> file : checksums.files().entrySet()) {
        String path = prefix + file.getKey();
        if (!LoadedPart.isProjectionDirectory(file.getKey())) {
          unchecked.put(path, file.getValue());
        } else if (part.disk().exists(path)) { // a dropped projection may still be listed
          String inner = path + "/" + ChecksumsFile.NAME;
          list(
              path + "/",
              ChecksumsFile.read(part.disk().readAll(inner, ChecksumsFile.LIMIT_BYTES), inner));
        }
      }
    }

    private boolean checkFor(Part source, BooleanSupplier wanted) throws IOException {
      for (String file : List.copyOf(unchecked.keySet())) {
        if (!isLinked(file, source) && !checkFile(file, wanted)) {
          return false;
        }
      }
      return true;
    }

    /** A mutation links the files that it leaves alone, so its source has no better copy. */
    private boolean isLinked(String file, Part source) throws IOException {
      Optional<LoadedPart> same =
          source
              .loaded()
              .filter(
                  one ->
                      one.checksums()
                          .map(sums -> sums.files().get(file))
                          .equals(Optional.of(unchecked.get(file))));
      return same.isPresent()
          && part.disk().linkCount(file).orElse(1) > 1
          && same.get().disk().exists(file)
          && same.get().disk().linkCount(file).orElse(1) > 1;
    }

    /** Whether the file has been read to its end, and is right. */
    private boolean checkFile(String file, BooleanSupplier wanted) throws IOException {
      FileHash hash = begun.computeIfAbsent(file, any -> new FileHash());
      try (ReadableFile in = part.disk().open(file)) {
        long size = in.sizeBytes();
        ByteBuffer chunk = ByteBuffer.allocate((int) Math.min(size, CHUNK_BYTES));
        for (int read = 1; read > 0 && hash.sizeBytes() < size; leftBytes -= read) {
          if (leftBytes <= 0 || !wanted.getAsBoolean()) {
            return false;
          }
          read = in.read(hash.sizeBytes(), chunk.clear());
          hash.update(chunk.array(), 0, chunk.position());
        }
      }
      begun.remove(file);
      ChecksumsFile.Entry expected = unchecked.get(file);
      damaged = hash.sizeBytes() != expected.sizeBytes() || !hash.value().equals(expected.hash());
      if (damaged) {
        failure = Optional.of(part.disk().describe(file) + " does not match its checksum");
      } else {
        unchecked.remove(file);
      }
      return !damaged;
    }
  }
}
