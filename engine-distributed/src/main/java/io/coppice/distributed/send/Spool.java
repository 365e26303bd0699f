package io.coppice.distributed.send;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.duty.Signal;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.distributed.cluster.Cluster;
import io.coppice.distributed.spool.Destination;
import io.coppice.distributed.spool.ShardServers;
import io.coppice.distributed.spool.SpoolDirectory;
import io.coppice.distributed.spool.SpoolReader;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;

/**
 * The spool of one Distributed table: a directory and a sender for each destination. Thread-safe.
 */
public final class Spool {
  /** Bounds the memory of the lists of waiting files, about 90 bytes a file. */
  public static final long MOST_FILES = 1_000_000;

  private static final Duration FOR_EVER = Duration.ofDays(36_500);
  private static final System.Logger LOG = System.getLogger(Spool.class.getName());

  private final Disk disk;
  private final Supplier<Cluster> cluster;
  private final Supplier<SpoolSettings> settings;
  private final SpoolServices services;
  private final SentClaims claims;
  private final Signal changed;
  private final ShardDirectories directories;
  private final AtomicBoolean ownsRecords = new AtomicBoolean();

  @GuardedBy("this")
  private final Map<String, Sender> senders = new TreeMap<>();

  /** The directories that are known to be on the disk durably. */
  @GuardedBy("this")
  private final Set<Destination> prepared = new HashSet<>();

  /** How to abort each send that a statement has started. */
  @GuardedBy("this")
  private final List<Runnable> directSends = new ArrayList<>();

  @GuardedBy("this")
  private long lastNumber;

  @GuardedBy("this")
  private boolean stopped;

  @GuardedBy("this")
  private boolean refusing;

  @GuardedBy("this")
  private boolean closed;

  /**
   * A complete file in a {@code tmp/} directory.
   *
   * @param path below the table's directory
   * @param destinations that each get a hard link
   */
  public record Staged(String path, long sizeBytes, List<Destination> destinations) {}

  private record Link(Sender sender, long number, long sizeBytes) {}

  private Spool(
      Disk disk,
      Supplier<Cluster> cluster,
      Supplier<SpoolSettings> settings,
      SpoolServices services) {
    this.disk = disk;
    this.directories = new ShardDirectories(disk);
    this.cluster = cluster;
    this.settings = settings;
    this.services = services;
    this.claims = new SentClaims(services.time());
    this.changed = services.scheduler().signal();
  }

  /**
   * Reads the directory of a table. Nothing is sent before {@link #start}.
   *
   * @param cluster asked at each send, so that a table opens without its cluster
   * @param settings asked at each use, so that an ALTER takes effect at once
   * @param writing whether to delete the temporary files of inserts that a crash has ended
   */
  public static Spool open(
      Disk disk,
      Supplier<Cluster> cluster,
      Supplier<SpoolSettings> settings,
      SpoolServices services,
      boolean writing)
      throws IOException {
    Spool spool = new Spool(disk, cluster, settings, services);
    if (writing) {
      spool.claims.load(disk);
      spool.deleteUnusedRecords();
      spool.ownsRecords.set(true);
    }
    for (Sender sender : spool.discover()) {
      if (writing) {
        sender.directory().disk().deleteRecursively(SpoolDirectory.TEMPORARY);
      }
      spool.used(sender.directory().scan());
    }
    return spool;
  }

  /** Whether the directory of a table that is not open has waiting or broken files. */
  public static boolean hasFiles(Disk table) throws IOException {
    for (Disk.Entry entry : table.exists("") ? table.list("") : List.<Disk.Entry>of()) {
      if (entry.directory()) {
        SpoolDirectory directory = new SpoolDirectory(table.within(entry.name()), () -> false);
        if (!directory.pendingFiles().isEmpty() || !directory.brokenFiles().isEmpty()) {
          return true;
        }
      }
    }
    return false;
  }

  /** The senders of all directories that the disk has. */
  private List<Sender> discover() throws IOException {
    for (Disk.Entry entry : disk.exists("") ? disk.list("") : List.<Disk.Entry>of()) {
      Optional<Destination> destination = Destination.parse(entry.name());
      if (entry.directory() && destination.isPresent()) {
        directories.load(destination.get());
        sender(destination.get());
      } else if (entry.directory()) {
        LOG.log(
            System.Logger.Level.WARNING,
            "{0} is ignored: its name is not that of a shard or replica",
            Destination.masked(disk.describe(entry.name())));
      }
    }
    return senders();
  }

  private synchronized void used(long number) {
    lastNumber = Math.max(lastNumber, number);
  }

  private synchronized List<Sender> senders() {
    return List.copyOf(senders.values());
  }

  private synchronized Sender sender(Destination destination) {
    Sender sender = senders.get(destination.name());
    if (sender == null) {
      sender =
          new Sender(
              new SpoolDirectory(
                  disk.within(destination.name()), () -> settings.get().syncDirectories()),
              new Route(() -> replicas(destination), services.time(), claims),
              settings,
              services,
              changed);
      if (stopped) {
        sender.setStopped(true);
      }
      if (closed) {
        sender.close();
      }
      senders.put(destination.name(), sender);
    }
    return sender;
  }

  /** An address that the cluster has stands for that replica as it is configured now. */
  private List<Cluster.Replica> replicas(Destination destination) {
    return directories.replicas(destination, cluster, settings.get().sendingToRenumbered()).stream()
        .map(this::configured)
        .toList();
  }

  private Cluster.Replica configured(Cluster.Replica named) {
    List<Cluster.Replica> all;
    try {
      all = cluster.get().shards().stream().flatMap(shard -> shard.replicas().stream()).toList();
    } catch (EngineException e) {
      return named;
    }
    return all.contains(named)
        ? named
        : all.stream()
            .filter(
                replica ->
                    replica.address().equals(named.address())
                        && replica.user().equals(named.user())
                        && replica.defaultDatabase().equals(named.defaultDatabase()))
            .findFirst()
            .orElse(named);
  }

  /** Starts sending the files that were found. */
  public void start() {
    senders().forEach(Sender::wake);
  }

  /** The directory of the table. */
  public Disk disk() {
    return disk;
  }

  public SpoolSettings settings() {
    return settings.get();
  }

  public SpoolServices services() {
    return services;
  }

  /** The replicas of a destination, with their recent failures. */
  public Route route(Destination destination) {
    return sender(destination).route();
  }

  /** As {@link #route(Destination)}, for a send that bypasses the queues and keeps its cluster. */
  public Route route(Destination destination, Cluster of) {
    return route(destination).to(destination.replicas(() -> of));
  }

  /** Makes the directories of a destination, and returns the path of its {@code tmp/}. */
  public synchronized String prepare(Destination destination) throws IOException {
    requireOpen();
    String temporary = destination.name() + "/" + SpoolDirectory.TEMPORARY;
    if (!prepared.contains(destination) || !disk.exists(temporary)) {
      disk.createDirectories(temporary);
      if (settings.get().syncDirectories()) {
        disk.syncDirectory("");
      }
      prepared.add(destination);
    }
    return temporary;
  }

  /**
   * Links files into the directories of their destinations and wakes the senders. They are durable
   * when this returns, if the table syncs. The caller deletes the temporary names.
   *
   * @throws IOException if no file was queued
   * @throws EngineException UNKNOWN_STATUS_OF_INSERT if they were queued and may not be durable
   */
  public void publish(List<Staged> files) throws IOException {
    publish(files, cluster.get());
  }

  /** As {@link #publish(List)}, with the cluster by which the rows were divided. */
  public void publish(List<Staged> files, Cluster of) throws IOException {
    Set<Sender> touched = new LinkedHashSet<>();
    for (Link link : link(files, of)) {
      touched.add(link.sender());
    }
    touched.forEach(Sender::wake);
    try {
      for (Sender sender : touched) {
        sender.directory().sync();
      }
    } catch (IOException e) {
      throw new EngineException(
          ErrorCode.UNKNOWN_STATUS_OF_INSERT,
          Destination.masked(
              "the rows are queued for the shards, but may not survive a power cut: "
                  + IoFailures.describe(e)
                  + "; check the disk. The queued rows are still sent, so repeating the insert may double them"),
          e);
    }
  }

  /** One insert at a time, so that senders see files in the order of their numbers. */
  private synchronized List<Link> link(List<Staged> files, Cluster of) throws IOException {
    List<Link> links = new ArrayList<>();
    try {
      for (Staged file : files) {
        for (Destination meant : file.destinations()) {
          requireOpen();
          Destination destination = directories.choose(meant, of, this::filled);
          prepare(destination);
          links.add(new Link(sender(destination), link(file, destination), file.sizeBytes()));
        }
      }
    } catch (IOException e) {
      for (Link link : links) {
        try {
          link.sender().directory().remove(List.of(link.number()));
        } catch (IOException again) {
          e.addSuppressed(again);
        }
      }
      throw e;
    }
    links.forEach(link -> link.sender().directory().added(link.number(), link.sizeBytes()));
    return links;
  }

  private synchronized List<Destination> filled() {
    return senders.entrySet().stream()
        .filter(one -> one.getValue().directory().hasFiles())
        .map(one -> new Destination(one.getKey()))
        .toList();
  }

  @GuardedBy("this")
  private long link(Staged file, Destination destination) throws IOException {
    while (true) {
      long number = ++lastNumber;
      try {
        disk.link(file.path(), destination.name() + "/" + SpoolDirectory.fileName(number));
        return number;
      } catch (FileAlreadyExistsException e) {
        // Somebody has put a file there since the start; a flush will find it.
      }
    }
  }

  /**
   * Fails after {@link #refuseInserts}.
   *
   * @throws EngineException UNKNOWN_TABLE
   */
  public synchronized void requireOpen() {
    if (refusing) {
      throw new EngineException(
          ErrorCode.UNKNOWN_TABLE,
          "the Distributed table was dropped, detached or closed meanwhile; run the"
              + " statement again when the table is available");
    }
  }

  /**
   * Runs a send that bypasses the queues. Closing waits for it, and may call {@code abort}.
   *
   * @throws EngineException as {@link #requireOpen}
   */
  public void sendDirectly(Runnable send, Runnable abort) {
    synchronized (this) {
      requireOpen();
      directSends.add(abort);
    }
    try {
      send.run();
    } finally {
      synchronized (this) {
        directSends.remove(abort);
      }
      changed.raise();
    }
  }

  private synchronized List<Runnable> directSends() {
    return List.copyOf(directSends);
  }

  /**
   * Lets an insert begin, after a delay if too much waits.
   *
   * @throws EngineException DISTRIBUTED_TOO_MANY_PENDING_BYTES
   */
  public void admit() {
    SpoolDirectory.Totals pending = pending();
    if (settings.get().bytesToThrow() > 0 && pending.sizeBytes() > settings.get().bytesToThrow()) {
      throw refusal("bytes_to_throw_insert is " + settings.get().bytesToThrow());
    }
    if (pending.files() >= MOST_FILES) {
      throw refusal("the limit is " + MOST_FILES + " files");
    }
    if (settings.get().bytesToDelay() == 0
        || pending.sizeBytes() <= settings.get().bytesToDelay()) {
      return;
    }
    services.events().accept(SpoolServices.Event.DELAYED_INSERT, 1);
    long startNanos = services.time().monotonicNanos();
    boolean room =
        Cancellation.current()
            .await(
                changed,
                settings.get().mostDelay(),
                () -> {
                  requireOpen();
                  return pending().sizeBytes() <= settings.get().bytesToDelay();
                });
    services
        .events()
        .accept(
            SpoolServices.Event.DELAYED_MILLISECONDS,
            (services.time().monotonicNanos() - startNanos) / 1_000_000);
    if (!room) {
      Cancellation.current().check();
      throw refusal(
          "bytes_to_delay_insert is %s, and the insert has waited %s s"
              .formatted(settings.get().bytesToDelay(), settings.get().mostDelay().toSeconds()));
    }
  }

  private EngineException refusal(String limit) {
    services.events().accept(SpoolServices.Event.REJECTED_INSERT, 1);
    SpoolDirectory.Totals pending = pending();
    QueueStatus longest =
        status().stream()
            .max(Comparator.comparingLong(queue -> queue.pending().sizeBytes()))
            .orElseThrow();
    return EngineException.of(
        ErrorCode.DISTRIBUTED_TOO_MANY_PENDING_BYTES,
        "the spool of the Distributed table is full: %s bytes in %s files wait to be sent;"
            + " %s. The longest queue is %s%s. See system.distribution_queue, and insert again"
            + " when the shards have taken the waiting rows",
        pending.sizeBytes(),
        pending.files(),
        limit,
        longest.path(),
        longest.stopped()
            ? ", whose sends are stopped"
            : longest.lastError().map(e -> ", whose last error is: " + e.getMessage()).orElse(""));
  }

  /** The files that wait in all directories; a file with several hard links counts for each. */
  public SpoolDirectory.Totals pending() {
    long files = 0;
    long bytes = 0;
    for (Sender sender : senders()) {
      SpoolDirectory.Totals totals = sender.directory().pending();
      files += totals.files();
      bytes += totals.sizeBytes();
    }
    return new SpoolDirectory.Totals(files, bytes);
  }

  /** The state of each directory, in the order of their names. */
  public List<QueueStatus> status() {
    return senders().stream().map(Sender::status).toList();
  }

  /**
   * Reads the directories again and sends all their files, in the calling thread. A destination
   * that fails does not keep the others from being tried.
   *
   * @param overrides settings that replace those stored in the files
   * @throws EngineException the first failure, naming its directory
   */
  public void flush(Map<String, String> overrides) throws IOException {
    flush(overrides, false);
  }

  /**
   * As {@link #flush(Map)}.
   *
   * @param emptying whether files that wait for a change on their shard move to {@code broken/}
   */
  public void flush(Map<String, String> overrides, boolean emptying) throws IOException {
    List<EngineException> failures = new ArrayList<>();
    for (Sender sender : discover()) {
      Cancellation.current().check();
      try {
        sender.flush(overrides, emptying);
      } catch (EngineException | IOException e) {
        failures.add(SendErrors.typed(e).within(sender.path()));
      }
    }
    if (!failures.isEmpty()) {
      failures.subList(1, failures.size()).forEach(failures.get(0)::addSuppressed);
      throw failures.get(0);
    }
  }

  /** The broken files whose rows can be read, by their directories and numbers. */
  public List<BrokenFile> brokenFiles() throws IOException {
    List<BrokenFile> files = new ArrayList<>();
    try (SpoolReader reader = new SpoolReader(services.allocator())) {
      for (Sender sender : senders()) {
        for (SpoolDirectory.Entry entry : sender.directory().brokenFiles()) {
          Cancellation.current().check();
          BrokenFile.open(reader, sender.directory(), entry.number()).ifPresent(files::add);
        }
      }
    }
    return files;
  }

  /**
   * Deletes the {@link #brokenFiles}.
   *
   * @throws EngineException BAD_ARGUMENTS unless sends are stopped, because files could break that
   *     nobody has read
   */
  public void dropBrokenRows() throws IOException {
    synchronized (this) {
      if (!stopped) {
        throw new EngineException(
            ErrorCode.BAD_ARGUMENTS,
            "the Distributed table's sends are not stopped, so files that nobody has read"
                + " could break and be dropped too; run SYSTEM STOP DISTRIBUTED SENDS before you"
                + " read and drop broken rows");
      }
    }
    for (Sender sender : senders()) {
      sender.dropBrokenRows();
    }
  }

  /** Deletes all waiting and broken files. */
  public void truncate() throws IOException {
    for (Sender sender : discover()) {
      sender.truncate();
    }
  }

  /** Stops or resumes the background sends. A batch that is on its way is completed. */
  public synchronized void setStopped(boolean stop) {
    stopped = stop;
    senders.values().forEach(sender -> sender.setStopped(stop));
  }

  /** Accepts no further file. */
  public void refuseInserts() {
    synchronized (this) {
      refusing = true;
    }
    changed.raise();
  }

  /** Makes all senders try at once, also if they were stopped; see {@link #awaitDrained}. */
  public void beginDraining() {
    senders().forEach(Sender::hurry);
  }

  /** Waits until each sender has finished or failed, at most for {@code limit}. */
  public void awaitDrained(Duration limit) {
    Cancellation.current()
        .await(changed, limit, () -> senders().stream().allMatch(Sender::drainedOrFailing));
  }

  /** Accepts no further file and starts no further send. Never waits; see {@link #awaitClosed}. */
  public void close() {
    synchronized (this) {
      closed = true;
      senders.values().forEach(Sender::close);
    }
    refuseInserts();
  }

  /** Waits for the sends that are running; after {@code grace} their connections are broken. */
  public void awaitClosed(Duration grace) {
    if (!changed.await(grace, this::idle)) {
      senders().forEach(Sender::abort);
      directSends().forEach(Runnable::run);
      changed.await(FOR_EVER, this::idle);
    }
    if (ownsRecords.getAndSet(false)) {
      deleteUnusedRecords();
      try {
        claims.save(disk);
      } catch (IOException | EngineException e) {
        LOG.log(System.Logger.Level.WARNING, "can't save the claims of sent tokens: {0}", e);
      }
    }
  }

  private void deleteUnusedRecords() {
    try {
      ShardServers.deleteUnused(disk);
    } catch (IOException | EngineException e) {
      LOG.log(
          System.Logger.Level.WARNING,
          "can't delete the record of an empty spool directory: {0}",
          e);
    }
  }

  private boolean idle() {
    return senders().stream().allMatch(Sender::idle) && directSends().isEmpty();
  }
}
