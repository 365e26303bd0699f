package io.coppice.engine.store;

import io.coppice.base.disk.Disk;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.runtime.IoAction;
import io.coppice.parts.name.PartName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The merged or inserted parts of a plain table whose rows have all cancelled each other. Nobody
 * has dropped them, so their blocks stay in the {@link DeduplicationLog}. Each is an empty file
 * with the part's name in {@code cancelled-1}, where 1 is the version. A drop commits a file {@code
 * PART.dropped} there, which has a line for each of those that it takes. Thread-safe.
 */
public final class CancelledParts {
  private static final String DIRECTORY = "cancelled-1";
  private static final String DROPPED = ".dropped";
  private static final int LIMIT_BYTES = 1 << 28;

  private final Disk table;

  /** Each with the last change of the table's parts that has brought rows of it. */
  private final Map<PartName, Long> parts = new HashMap<>();

  /** The drops whose files are not deleted yet. */
  private final List<Drop> committed = new CopyOnWriteArrayList<>();

  /** Whether a failed write may have left some without a file. */
  private boolean unsaved;

  private final AtomicLong drops = new AtomicLong();

  /**
   * The cancelled parts that one drop takes.
   *
   * @param file the path of their list in the table's directory
   */
  public record Drop(String file, List<PartName> parts) {
    public String text() {
      return parts.stream().map(part -> part.text() + "\n").collect(Collectors.joining());
    }
  }

  /** Takes the directory that has the table's log. */
  public CancelledParts(Disk table) {
    this.table = table;
  }

  public synchronized void load() throws IOException {
    if (!table.exists(DIRECTORY)) {
      return;
    }
    for (Disk.Entry file : table.list(DIRECTORY)) {
      parse(file.name()).ifPresent(part -> parts.put(part, 0L));
      if (file.name().endsWith(DROPPED)) {
        String path = DIRECTORY + "/" + file.name();
        String text = new String(table.readAll(path, LIMIT_BYTES), StandardCharsets.UTF_8);
        committed.add(new Drop(path, text.lines().flatMap(line -> parse(line).stream()).toList()));
      }
    }
    committed.forEach(drop -> drop.parts().forEach(parts::remove));
  }

  /** Whether the table has ever remembered a block. */
  public boolean isNeeded() throws IOException {
    return table.exists(DeduplicationLog.DIRECTORY);
  }

  public synchronized List<PartName> all() {
    return List.copyOf(parts.keySet());
  }

  /** The highest block number that the files name. */
  public synchronized long lastBlock() {
    return Stream.concat(
            parts.keySet().stream(), committed.stream().flatMap(drop -> drop.parts().stream()))
        .mapToLong(PartName::maxBlock)
        .max()
        .orElse(0);
  }

  /** Whether one of them has the rows of an inserted part. */
  public synchronized boolean covers(PartName inserted) {
    return !parts.keySet().stream().allMatch(inserted::disjoint);
  }

  /** A change by which the table had an inserted part; 0 unless one of them has its rows. */
  public synchronized long changeOf(PartName inserted) {
    return parts.keySet().stream()
        .filter(part -> !part.disjoint(inserted))
        .mapToLong(parts::get)
        .min()
        .orElse(0);
  }

  /** Grows when a drop has taken some. */
  public long drops() {
    return drops.get();
  }

  /** Durable when this returns. */
  public synchronized void add(PartName part, long change) throws IOException {
    add(Map.of(part, change));
  }

  private void add(Map<PartName, Long> more) throws IOException {
    parts.putAll(more); // a failure may leave the files
    Set<PartName> due = (unsaved ? parts : more).keySet();
    unsaved = true;
    table.createDirectories(DIRECTORY);
    for (PartName part : due) {
      if (!table.exists(path(part))) {
        table.create(path(part)).close();
      }
    }
    table.syncDirectory(DIRECTORY);
    table.syncDirectory("");
    unsaved = false;
  }

  /** Repeats a write that has failed, and returns whether all are durable. */
  public synchronized boolean trySave() {
    if (unsaved) {
      Cleanup.run("keep the ids of cancelled parts", () -> add(Map.of()));
    }
    return !unsaved;
  }

  /**
   * Prepares a drop, while the table is taken exclusively. The caller commits its file with the
   * parts, and then calls {@link #noteDropped}.
   */
  public synchronized Optional<Drop> dropping(Predicate<PartName> which) throws IOException {
    List<PartName> taken = parts.keySet().stream().filter(which).sorted().toList();
    if (taken.isEmpty()) {
      return Optional.empty();
    }
    if (unsaved) {
      table.createDirectories(DIRECTORY);
      table.syncDirectory("");
    }
    return Optional.of(new Drop(path(taken.get(0)) + DROPPED, taken));
  }

  public synchronized void noteDropped(Drop drop) {
    committed.add(drop);
    drop.parts().forEach(parts::remove);
    drops.incrementAndGet();
  }

  /** Whether a drop has taken a part whose ids the log may still have. */
  public synchronized boolean isDropped(PartName part) {
    return committed.stream().anyMatch(drop -> drop.parts().contains(part));
  }

  /** Runs a step that durably forgets dropped ids, and then deletes the files of those drops. */
  public void finishDrops(IoAction forgetting) throws IOException {
    List<Drop> due = List.copyOf(committed);
    forgetting.run();
    for (Drop drop : due) {
      delete(drop.parts().stream().map(CancelledParts::path).toList());
      delete(List.of(drop.file()));
      committed.remove(drop);
    }
  }

  /** Durable when this returns. */
  public synchronized void remove(Predicate<PartName> which) throws IOException {
    List<PartName> gone = parts.keySet().stream().filter(which).toList();
    delete(gone.stream().map(CancelledParts::path).toList());
    gone.forEach(parts::remove);
  }

  private void delete(List<String> files) throws IOException {
    if (!files.isEmpty() && table.exists(DIRECTORY)) {
      for (String file : files) {
        table.deleteRecursively(file);
      }
      table.syncDirectory(DIRECTORY);
    }
  }

  private static Optional<PartName> parse(String name) {
    return PartName.tryParse(name).or(() -> PartName.tryParseWithDays(name));
  }

  private static String path(PartName part) {
    return DIRECTORY + "/" + part.text();
  }
}
