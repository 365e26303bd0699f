package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.backup.BackupConfig;
import io.coppice.backup.store.Destinations;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.sim.FaultyDisk;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.object.ObjectDisk;
import io.coppice.base.object.sim.SimObjectStore;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.cluster.Clusters;
import io.coppice.engine.DistributionConfig;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.Storage;
import io.coppice.engine.storage.DiskConfig;
import io.coppice.engine.storage.StorageConfig;
import io.coppice.engine.storage.StoragePolicy;
import io.coppice.engine.storage.Volume;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * One statement on copies of one directory, each time with a fault at another operation of the
 * disk. A run without a fault says what the statement does.
 */
final class FaultTrial {
  /** What happens at the chosen operation. */
  enum Fault {
    INTERRUPT,
    /** That operation fails. */
    ERROR,
    /** No byte fits from then on, except where files are deleted. */
    FULL_DISK,
    /** Every operation fails until the statement has ended. */
    DEAD_DISK,
    /** Every rename fails until the statement has ended. What cleans up still works. */
    STUCK_RENAMES,
    POWER_CUT,
    /** An OutOfMemoryError comes instead of that operation. */
    FULL_HEAP,
    /** An OutOfMemoryError comes when that operation has changed the disk. */
    FULL_HEAP_AFTERWARDS;

    boolean fillsHeap() {
      return this == FULL_HEAP || this == FULL_HEAP_AFTERWARDS;
    }

    /** Whether it may keep a statement from undoing its steps. */
    boolean lasts() {
      return this == DEAD_DISK || this == STUCK_RENAMES;
    }
  }

  /** The errors that say that a statement may have taken effect, or will. */
  private static final Set<ErrorCode> OPEN_OUTCOMES =
      Set.of(
          ErrorCode.UNKNOWN_STATUS_OF_INSERT,
          ErrorCode.UNKNOWN_STATUS_OF_TRANSACTION,
          ErrorCode.UNFINISHED);

  private static final Pattern UUID = Pattern.compile("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}");
  private static final long AMPLE_BYTES = 1L << 40;

  /** Seeds the keys of objects, which no start may repeat. */
  private static final AtomicLong STARTS = new AtomicLong();

  private final Site base;
  private final String statement;
  private final boolean resumable;
  private final String before;
  private final String after;
  private final long operations;
  private final List<String> steps;
  private final List<Long> commitSteps = new ArrayList<>();
  private final boolean refused;

  /**
   * The disk of a machine, and its bucket if its tables lie on several disks. Their default policy
   * then gives new parts in turn to the data directory, a second directory and the bucket.
   */
  record Site(SimDisk disk, Optional<SimObjectStore> bucket) {
    static Site plain(long seed) {
      return new Site(new SimDisk(seed), Optional.empty());
    }

    static Site tiered(long seed) {
      return new Site(new SimDisk(seed), Optional.of(new SimObjectStore(seed)));
    }

    /** A copy, as it is after a power cut. */
    Site reboot() throws IOException {
      if (bucket.isEmpty()) {
        return new Site(disk.reboot(), bucket);
      }
      SimObjectStore copy = new SimObjectStore(0);
      for (String key : bucket.get().keys()) {
        copy.write(key, bucket.get().readAll(key, Integer.MAX_VALUE));
      }
      return new Site(disk.reboot(), Optional.of(copy));
    }
  }

  /**
   * @param resumable whether the manual lets a part of the statement stay for its retry
   */
  FaultTrial(Site base, String statement, boolean resumable) throws IOException {
    this.base = base;
    this.statement = statement;
    this.resumable = resumable;
    try (Machine machine = new Machine(base.reboot())) {
      before = machine.state();
    }
    try (Machine machine = new Machine(base.reboot())) {
      long first = machine.disk.operationCount();
      refused = machine.attempt(statement).isPresent();
      operations = machine.disk.operationCount() - first;
      List<String> names = machine.disk.operations();
      for (long at = machine.commitBegun; at >= first && at < first + operations; at++) {
        if (!names.get((int) at).matches("(open|read|look for|size of|list) .*|.*tmp_\\w+/.*")) {
          commitSteps.add(at - first);
        }
      }
      steps = names.subList((int) first, (int) (first + operations));
      after = machine.state();
    }
  }

  /** A directory after some statements. Those that are refused are left out if that is allowed. */
  static Site directory(Site from, List<String> statements, boolean mayBeRefused)
      throws IOException {
    Site site = from.reboot();
    SimDisk disk = site.disk();
    disk.createDirectories("data");
    disk.createDirectories("backups");
    disk.createDirectories("slow");
    disk.createDirectories("far");
    disk.syncDirectory("");
    try (Machine machine = new Machine(site)) {
      for (String sql : statements) {
        Optional<Throwable> failure = machine.attempt(sql);
        if (failure.isPresent() && !mayBeRefused) {
          throw new AssertionError(sql, failure.get());
        }
      }
      // A mutation that stopped merges have held back would run in the middle of a trial.
      if (mayBeRefused
          && !machine.sql("SELECT 1 FROM system.mutations WHERE NOT is_done").isBlank()) {
        machine.sql("SYSTEM START MERGES");
        machine.engine.runBackgroundWork();
      }
    }
    return site;
  }

  long operations() {
    return operations;
  }

  /** What the operations are, by their numbers. */
  List<String> steps() {
    return steps;
  }

  /** The operations of a COMMIT that change or sync something, other than the files of a part. */
  List<Long> commitSteps() {
    return commitSteps;
  }

  /** Whether the statement fails without any fault. */
  boolean refused() {
    return refused;
  }

  void run(Fault fault, long operation, long seed) throws IOException {
    SplittableRandom random = new SplittableRandom(seed);
    try (Machine machine = new Machine(base.reboot())) {
      long at = machine.disk.operationCount() + operation;
      machine.arm(fault, at);
      Optional<Throwable> failure = machine.attempt(statement);
      boolean reached = machine.disk.operationCount() > at;
      machine.disk.heal();
      boolean interrupted = Thread.interrupted();
      machine.sim.withCapacity(AMPLE_BYTES);
      String what =
          "%s%n%s at operation %s (%s), seed %s: %s"
              .formatted(
                  statement,
                  fault,
                  operation,
                  reached ? machine.disk.operations().get((int) at) : "not reached",
                  seed,
                  failure.map(Throwable::toString).orElse("succeeded"));
      try {
        assertThat(interrupted).isEqualTo(fault == Fault.INTERRUPT && reached);
        failure.ifPresent(error -> checkError(fault, error));
        check(machine, fault, failure, random);
      } catch (AssertionError | RuntimeException | IOException e) {
        throw new AssertionError(what + "\n" + e.getMessage(), failure.orElse(null));
      }
    }
  }

  private static void checkError(Fault fault, Throwable error) {
    if (fault.fillsHeap()) {
      assertThat(code(error).map(ErrorCode::kind))
          .isNotEqualTo(Optional.of(ErrorCode.Kind.CORRUPTION));
      return;
    }
    assertThat(error.getMessage()).doesNotContain("java.");
    if (fault == Fault.INTERRUPT) {
      assertThat(code(error)).contains(ErrorCode.QUERY_WAS_CANCELLED);
    } else if (fault != Fault.POWER_CUT) {
      assertThat(code(error).map(ErrorCode::kind))
          .isNotEqualTo(Optional.of(ErrorCode.Kind.CORRUPTION));
      assertThat(IoFailures.cause(error).isPresent() || code(error).isPresent()).isTrue();
    }
  }

  private static Optional<ErrorCode> code(Throwable error) {
    return error instanceof EngineException known ? Optional.of(known.code()) : Optional.empty();
  }

  private void check(
      Machine machine, Fault fault, Optional<Throwable> failure, SplittableRandom random)
      throws IOException {
    Optional<ErrorCode> open = failure.flatMap(FaultTrial::code).filter(OPEN_OUTCOMES::contains);
    if (open.isPresent() && fault != Fault.POWER_CUT && !fault.fillsHeap() && !resumable) {
      // Only a mutation that has changed some parts cannot be undone on a disk that is just full.
      assertThat(fault.lasts() || fault == Fault.FULL_DISK && open.get() == ErrorCode.UNFINISHED)
          .as("the outcome may be open")
          .isTrue();
    }
    boolean done = failure.isEmpty();
    if (fault.fillsHeap() && !done) {
      // The error can come at any time, so it does not say whether the statement has taken effect.
      machine.engine.runBackgroundWork();
      done = machine.state().equals(after);
    }
    // A backup that could not delete its files says so, and keeps its location until a person does.
    boolean abandoned =
        statement.startsWith("BACKUP") && (fault == Fault.POWER_CUT || fault == Fault.DEAD_DISK);
    // The sends of an interrupted insert go on in other threads, until the engine is closed.
    boolean sending =
        fault == Fault.INTERRUPT && statement.contains("distributed_foreground_insert");
    if (fault == Fault.POWER_CUT || open.isPresent() || abandoned || sending) {
      machine.restart(fault == Fault.POWER_CUT);
      machine.engine.runBackgroundWork();
      done |= machine.state().equals(after);
    }
    if (abandoned && !done) {
      machine.disk.deleteRecursively("backups/a");
      machine.disk.syncDirectory("backups");
    }
    boolean partial = resumable && !done;
    String expected = done ? after : partial ? machine.state() : before;
    assertThat(machine.state()).as("at once").isEqualTo(expected);
    if (random.nextBoolean()) {
      machine.restart(fault != Fault.DEAD_DISK && random.nextBoolean());
      assertThat(machine.state()).as("after a restart").isEqualTo(expected);
    }
    if (!done) {
      assertThat(machine.attempt(statement)).as("the retry").isEmpty();
      assertThat(machine.state()).as("after the retry").isEqualTo(after);
    }
    machine.engine.runBackgroundWork();
    // What a failed statement has left on a dead disk is not synced, so a power cut can undo it.
    machine.restart(
        random.nextBoolean() && !(done && failure.isPresent() && fault == Fault.DEAD_DISK));
    assertThat(machine.state()).as("in the end").isEqualTo(after);
  }

  /** An engine whose data and backups are on one disk. */
  private static final class Machine implements AutoCloseable {
    SimDisk sim;
    FaultyDisk disk;
    Engine engine;
    long commitBegun = -1;

    private final Optional<SimObjectStore> bucket;

    Machine(Site site) {
      bucket = site.bucket();
      open(site.disk());
    }

    private StorageConfig storage(SimObjectStore store) {
      return StorageConfig.NONE
          .withDisk(DiskConfig.of("slow", disk.within("slow")))
          .withDisk(
              DiskConfig.of(
                  "far",
                  new ObjectDisk(
                      disk.within("far"),
                      store,
                      "",
                      new SplittableRandom(STARTS.incrementAndGet()))))
          .withPolicy(StoragePolicy.of("default", Volume.of("default", "slow", "far", "default")));
    }

    private void open(SimDisk found) {
      sim = found;
      disk = new FaultyDisk(found);
      Cluster two =
          Cluster.of(
              "two",
              Cluster.Shard.of(Cluster.Replica.at("a", 9000)),
              Cluster.Shard.of(Cluster.Replica.at("b", 9000)));
      engine =
          Engine.open(
              EngineConfig.on(disk.within("data"))
                  .withStorage(bucket.map(this::storage).orElse(StorageConfig.NONE))
                  .withThreads(1)
                  .withBackgroundThreads(0)
                  .withDistribution(
                      DistributionConfig.of(Clusters.of(two))
                          .withConnector(replica -> engine.distribution().connect(replica))));
      engine
          .backups()
          .configure(
              BackupConfig.DEFAULT.withDestinations(
                  Destinations.NONE.withDisk("backups", disk.within("backups"))));
      attempt("SYSTEM STOP DISTRIBUTED SENDS")
          .ifPresent(
              e -> {
                throw new AssertionError(e);
              });
    }

    void arm(Fault fault, long at) {
      Thread caller = Thread.currentThread();
      switch (fault) {
        case INTERRUPT -> disk.runAt(at, caller::interrupt);
        case ERROR -> disk.failAt(at);
        case FULL_DISK -> disk.runAt(at, sim::fill);
        case DEAD_DISK -> disk.failFrom(at);
        case STUCK_RENAMES -> disk.failRenamesFrom(at);
        case POWER_CUT -> disk.runAt(at, sim::crash);
        case FULL_HEAP -> disk.runAt(at, Machine::runOutOfMemory);
        case FULL_HEAP_AFTERWARDS -> disk.runAfter(at, Machine::runOutOfMemory);
      }
    }

    private static void runOutOfMemory() {
      throw new OutOfMemoryError("Java heap space");
    }

    Optional<Throwable> attempt(String sql) {
      try {
        sql(sql);
        return Optional.empty();
      } catch (EngineException | IOException | OutOfMemoryError e) {
        return Optional.of(e);
      }
    }

    /**
     * Each statement has a connection of its own. So has a transaction, with a line for each
     * statement.
     */
    private String sql(String sql) throws IOException {
      Session session = new Session(engine);
      try {
        String rows = "";
        for (String one : sql.split(";\n", -1)) {
          commitBegun = one.equals("COMMIT") ? disk.operationCount() : commitBegun;
          rows = Texts.tsv(session, engine.allocator(), one);
        }
        return rows;
      } finally {
        session.end();
      }
    }

    void restart(boolean powerCut) {
      SimDisk found = powerCut ? sim.reboot() : sim;
      engine.close();
      open(found);
    }

    /** What users can see of the directory. */
    String state() throws IOException {
      assertThat(engine.unserved()).isEmpty();
      for (Storage table : engine.storages()) {
        if (table.create().engineName().equals("Distributed")) {
          attempt("SYSTEM FLUSH DISTRIBUTED " + table.name().text());
        }
      }
      List<String> lines = new ArrayList<>(engine.databases());
      for (Storage table : engine.storages()) {
        String name = table.name().text();
        String line = table.create().text().replace('\n', ' ');
        if (table.table().isPresent()) {
          line = sql("SELECT arraySort(groupArray(toString(tuple(*)))) FROM " + name) + line;
        }
        lines.add(line);
      }
      lines.add(
          sql(
              "SELECT arraySort(groupUniqArray((table, partition_id))) FROM system.detached_parts"
                  + " WHERE NOT startsWith(name, 'tmp_') AND NOT startsWith(name, 'deleting_')"));
      lines.add(sql("SELECT groupArray((producer, next_sequence)) FROM system.coppice_producers"));
      lines.add(sql("SHOW ACCESS"));
      lines.add(sql("SELECT create_query FROM system.workloads"));
      lines.add(sql("SELECT count() FROM system.mutations WHERE command LIKE '%throwIf%'"));
      int frozen = 0;
      for (String root : List.of("data", "slow", "far")) {
        frozen += count(disk.within(root), "shadow", "checksums.txt");
      }
      lines.add("frozen: " + frozen);
      if (bucket.isPresent()) {
        lines.add(
            sql("SELECT groupArray(disk_name) FROM system.parts WHERE active AND table = 'moved'"));
      }
      lines.add("backups: " + count(disk, "backups", ".backup"));
      return lines.stream()
          .map(line -> UUID.matcher(line).replaceAll("UUID"))
          .sorted()
          .collect(Collectors.joining("\n"));
    }

    /** The directories below one that hold such a file, without temporary ones. */
    private static int count(Disk disk, String directory, String file) throws IOException {
      if (!disk.exists(directory)) {
        return 0;
      }
      int count = 0;
      for (Disk.Entry entry : disk.list(directory)) {
        if (entry.directory() && !entry.name().startsWith("tmp_")) {
          count += count(disk, directory + "/" + entry.name(), file);
        } else if (entry.name().equals(file)) {
          count++;
        }
      }
      return count;
    }

    @Override
    public void close() {
      engine.close();
    }
  }
}
