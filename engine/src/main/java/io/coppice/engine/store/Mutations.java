package io.coppice.engine.store;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.bytes.Heap;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.language.parse.Parser;
import io.coppice.language.parse.StoredSets;
import io.coppice.language.statement.Alter.Command;
import io.coppice.merge.mutate.MutationTask;
import io.coppice.parts.format.MutationFile;
import io.coppice.parts.name.MutationName;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.PartChange;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiPredicate;

/**
 * The mutations of a table as their files say what they are, and what became of them. A part goes
 * through those whose numbers are above its data's. Thread-safe.
 */
public final class Mutations {
  /** So many stay when they are done, as with ClickHouse's finished_mutations_to_keep. */
  private static final int KEPT = 100;

  private static final int MAX_SYNC_ATTEMPTS = 3;

  /**
   * A mutation.
   *
   * @param number parts whose data is older go through it
   * @param created in whole seconds
   * @param text of its commands, as its file has it
   * @param commands none where they are not understood
   * @param partitions the only ones that it is applied to; empty for all
   */
  public record Mutation(
      long number,
      Instant created,
      String text,
      Optional<List<Command>> commands,
      Optional<Set<String>> partitions) {
    public Mutation(long number, Instant created, String text, Optional<List<Command>> commands) {
      this(number, created, text, commands, Optional.empty());
    }

    public Mutation within(Set<String> only) {
      return new Mutation(number, created, text, commands, Optional.of(Set.copyOf(only)));
    }

    /** Whether it is for the partition of a part. */
    public boolean reaches(PartName part) {
      return partitions.isEmpty() || part.patch() || partitions.get().contains(part.partition());
    }

    /** Whether a part has yet to go through it. */
    public boolean awaits(PartName part) {
      return part.dataVersion() < number && reaches(part);
    }

    /** The contents of its files by their names. */
    public Map<String, String> files() {
      Map<String, String> files = new LinkedHashMap<>();
      partitions.ifPresent(
          only ->
              files.put(
                  MutationPartitionsFile.name(this), MutationPartitionsFile.text(this, only)));
      files.put(file(), content());
      return files;
    }

    public static Mutation of(long number, Instant created, List<Command> commands) {
      return new Mutation(
          number, created, StoredSets.text(commands), Optional.of(List.copyOf(commands)));
    }

    /** Whether its text has the members of {@link StoredSets}. */
    public boolean hasSets() {
      return StoredSets.hasMembers(text);
    }

    public boolean served() {
      return commands.isPresent() && commands.get().stream().allMatch(MutationTask::serves);
    }

    /** Commands by which the table's definition has changed too: reading honours them at once. */
    public List<Command> ofDefinition() {
      return commands.orElse(List.of()).stream().filter(PartChange::serves).toList();
    }

    public String file() {
      return new MutationName(number).text();
    }

    /** The content of its file. */
    public String content() {
      return new String(new MutationFile(created, text).write(), StandardCharsets.UTF_8);
    }
  }

  /**
   * Why a part could not be mutated.
   *
   * @param atMillis wall clock
   */
  public record Failure(PartName part, long atMillis, EngineException reason) {}

  private final Disk directory;

  /** Whether a command is for the partition of a part. Not asked under the lock. */
  private final BiPredicate<Command, PartName> concerns;

  private final ReentrantLock lock = new ReentrantLock();

  @GuardedBy("lock")
  private final NavigableMap<Long, Mutation> known = new TreeMap<>();

  /**
   * Those that the definition has changed by since the table was opened, long done or not: an
   * insert that began before has yet to follow them.
   */
  @GuardedBy("lock")
  private final NavigableMap<Long, Mutation> ofDefinition = new TreeMap<>();

  /** The last failure of each mutation that has yet to succeed. */
  @GuardedBy("lock")
  private final Map<Long, Failure> failures = new TreeMap<>();

  /** The numbers of those that reach all partitions, though their files name some. */
  @GuardedBy("lock")
  private final Set<Long> widened = new HashSet<>();

  private final AtomicLong kills = new AtomicLong();

  public Mutations(Disk directory, BiPredicate<Command, PartName> concerns) {
    this.concerns = concerns;
    this.directory = directory;
  }

  /** Reads what the table's directory says. */
  public static Mutations read(Disk directory, BiPredicate<Command, PartName> concerns)
      throws IOException {
    Mutations mutations = new Mutations(directory, concerns);
    TreeSet<Long> numbers = new TreeSet<>();
    Set<String> names = new HashSet<>();
    // Of a hundred thousand parts only the names are looked at.
    for (Disk.Entry entry :
        directory.list(
            "",
            name ->
                name.startsWith("mutation_") || name.startsWith(MutationPartitionsFile.PREFIX))) {
      if (!entry.directory()) {
        names.add(entry.name());
        MutationName.tryParse(entry.name()).ifPresent(name -> numbers.add(name.number()));
      }
    }
    for (long number : numbers) {
      String file = new MutationName(number).text();
      MutationFile read =
          MutationFile.read(
              directory.readAll(file, MutationFile.LIMIT_BYTES), directory.describe(file));
      Mutation mutation =
          new Mutation(number, read.createTime(), read.commands(), commands(read.commands()));
      mutations.add(
          names.contains(MutationPartitionsFile.name(mutation))
              ? MutationPartitionsFile.read(directory, mutation)
              : mutation);
    }
    return mutations;
  }

  private static Optional<List<Command>> commands(String text) {
    try {
      return Optional.of(Parser.alterCommands(text));
    } catch (EngineException e) {
      Heap.rethrowIfFull(e);
      System.getLogger(Mutations.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "a mutation that is not understood: " + StoredSets.commands(text),
              e);
      return Optional.empty();
    }
  }

  /** The highest number that a mutation has; 0 when there is none. */
  public long last() {
    lock.lock();
    try {
      // Also of those that TRUNCATE has forgotten: an insert that begins now has not missed them.
      return Math.max(
          known.isEmpty() ? 0 : known.lastKey(),
          ofDefinition.isEmpty() ? 0 : ofDefinition.lastKey());
    } finally {
      lock.unlock();
    }
  }

  /** A copy of the mutations that reads apply. It does not follow this object. */
  public Mutations frozenForReads() {
    Mutations copy = new Mutations(directory, concerns);
    all().stream().filter(one -> !one.ofDefinition().isEmpty()).forEach(copy::add);
    return copy;
  }

  /** The numbers of all. */
  public List<Long> numbers() {
    lock.lock();
    try {
      return List.copyOf(known.keySet());
    } finally {
      lock.unlock();
    }
  }

  public List<Mutation> all() {
    lock.lock();
    try {
      return List.copyOf(known.values());
    } finally {
      lock.unlock();
    }
  }

  /** Those with higher numbers, in their order. */
  public List<Mutation> since(long number) {
    lock.lock();
    try {
      return known.isEmpty() || known.lastKey() <= number
          ? List.of()
          : List.copyOf(known.tailMap(number, false).values());
    } finally {
      lock.unlock();
    }
  }

  /** What commands of mutations with higher numbers have made of the definition. */
  public List<Command> changesSince(long number, PartName part) {
    return changesSince(number).stream().filter(command -> concerns.test(command, part)).toList();
  }

  private List<Command> changesSince(long number) {
    lock.lock();
    try {
      return ofDefinition.tailMap(number, false).values().stream()
          .flatMap(mutation -> mutation.ofDefinition().stream())
          .toList();
    } finally {
      lock.unlock();
    }
  }

  public void add(Mutation mutation) {
    lock.lock();
    try {
      known.put(mutation.number(), mutation);
      if (!mutation.ofDefinition().isEmpty()) {
        ofDefinition.put(mutation.number(), mutation);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Whether all of these are there still: none was killed. */
  public boolean has(Collection<Long> numbers) {
    lock.lock();
    try {
      return known.keySet().containsAll(numbers);
    } finally {
      lock.unlock();
    }
  }

  /** Those that a part has yet to go through. */
  public List<Mutation> pending(PartName part) {
    List<Mutation> later = since(part.dataVersion());
    return later.isEmpty() ? later : later.stream().filter(one -> one.reaches(part)).toList();
  }

  /** The number of the first mutation that a part has yet to go through; the highest if none. */
  public long next(PartName part) {
    List<Mutation> pending = pending(part);
    return pending.isEmpty() ? Long.MAX_VALUE : pending.get(0).number();
  }

  /** Those that a part can go through now: up to the first that is not supported. */
  public List<Mutation> due(PartName part) {
    return pending(part).stream().takeWhile(Mutation::served).toList();
  }

  /** Whether a part is other than the table's definition says. */
  public boolean changes(PartName part) {
    return pending(part).stream().anyMatch(mutation -> !mutation.ofDefinition().isEmpty());
  }

  /** A part as it reads now: the table's definition may have changed since it was written. */
  public LoadedPart seen(LoadedPart part, PartName name, TableDefinition table) {
    return PartChange.seen(part, toRead(name), table);
  }

  /** The commands that a read of a part applies, because the part has not gone through them. */
  public List<Command> toRead(PartName part) {
    return pending(part).stream()
        .flatMap(mutation -> mutation.ofDefinition().stream())
        .filter(command -> concerns.test(command, part))
        .toList();
  }

  /** The name of a part that has gone through a mutation. */
  public static PartName through(PartName part, long number) {
    return new PartName(
        part.partition(), part.minBlock(), part.maxBlock(), part.level(), number, part.days());
  }

  // Failing, and being killed

  public void failed(Collection<Long> numbers, Failure failure) {
    lock.lock();
    try {
      // Otherwise the cause may be one that has been killed meanwhile.
      if (known.keySet().containsAll(numbers)) {
        for (long number : numbers) {
          failures.put(number, failure);
        }
      }
    } finally {
      lock.unlock();
    }
  }

  /** What was wrong with a part is not any more. */
  public void succeeded(PartName part) {
    lock.lock();
    try {
      failures.values().removeIf(failure -> failure.part().equals(part));
    } finally {
      lock.unlock();
    }
  }

  public Optional<Failure> failure(long number) {
    lock.lock();
    try {
      return Optional.ofNullable(failures.get(number));
    } finally {
      lock.unlock();
    }
  }

  /** Forgets a mutation for good: after a crash too it is not there. */
  public void kill(long number) throws IOException {
    lock.lock();
    try {
      Mutation mutation = known.get(number);
      if (mutation != null) {
        try {
          directory.delete(mutation.file());
        } catch (OutOfMemoryError e) {
          directory.deleteRecursively(mutation.file()); // it may be gone already
        }
        known.remove(number);
        failures.clear(); // a part goes through several at once, so any may be of this one
        kills.incrementAndGet();
        syncKill(mutation);
        deletePartitions(mutation);
      }
    } finally {
      lock.unlock();
    }
  }

  /** Lets a mutation reach the partitions that it has left out, until the table is opened again. */
  public Mutation widen(Mutation narrow) {
    Mutation wide =
        new Mutation(narrow.number(), narrow.created(), narrow.text(), narrow.commands());
    lock.lock();
    try {
      if (known.replace(narrow.number(), narrow, wide)) {
        widened.add(narrow.number());
        kills.incrementAndGet();
      }
      return wide;
    } finally {
      lock.unlock();
    }
  }

  /** How many have been killed or widened since the table was opened. */
  public long kills() {
    return kills.get();
  }

  @GuardedBy("lock")
  private void deletePartitions(Mutation gone) {
    if (widened.remove(gone.number()) || gone.partitions().isPresent()) {
      Cleanup.run(
          "delete the partitions of " + gone.file(),
          () -> directory.delete(MutationPartitionsFile.name(gone)));
    }
  }

  /** The deletion cannot be undone, so a failed sync is repeated. */
  private void syncKill(Mutation mutation) {
    for (int attempt = 1; ; attempt++) {
      try {
        directory.syncDirectory("");
        return;
      } catch (IOException | OutOfMemoryError e) {
        if (attempt == MAX_SYNC_ATTEMPTS) {
          throw new EngineException(
              ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION,
              ("mutation %s is killed, but a power cut may bring it back, because the disk"
                      + " keeps failing. Repair the disk, and check system.mutations after the next"
                      + " restart: %s")
                  .formatted(mutation.file(), IoFailures.describe(e)),
              e);
        }
      }
    }
  }

  /** Deletes the files of all mutations of a table that has no part left for them. */
  public void forgetAll() throws IOException {
    forget(Long.MAX_VALUE, 0);
  }

  /**
   * Deletes the files of mutations that have long been done.
   *
   * @param done all parts have gone through those up to here
   */
  public void forgetOld(long done) throws IOException {
    forget(done, KEPT);
  }

  /** Takes the members of its sets out of a finished mutation, in its file and in memory. */
  public void dropSets(Mutation finished) throws IOException {
    String text = StoredSets.commands(finished.text());
    Mutation small = new Mutation(finished.number(), finished.created(), text, commands(text));
    lock.lock();
    try {
      if (known.containsKey(small.number())) {
        AtomicFile.write(directory, small.file(), new MutationFile(small.created(), text).write());
        add(small);
      }
    } finally {
      lock.unlock();
    }
  }

  private void forget(long upTo, int kept) throws IOException {
    lock.lock();
    try {
      while (known.size() > kept && known.firstKey() <= upTo) {
        directory.delete(known.firstEntry().getValue().file());
        failures.remove(known.firstKey());
        deletePartitions(known.pollFirstEntry().getValue());
      }
    } finally {
      lock.unlock();
    }
  }

  /** Throws NOT_IMPLEMENTED if one of the parts waits for a mutation that cannot run here. */
  public void requireSupported(List<PartName> todo) {
    for (PartName part : todo) {
      Optional<Mutation> first = pending(part).stream().filter(m -> !m.served()).findFirst();
      if (first.isPresent()) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "part %s still waits for the mutation %s, whose commands Coppice does not"
                + " support; open the data directory with ClickHouse, and let it finish the"
                + " mutation",
            part,
            first.get().file());
      }
    }
  }
}
