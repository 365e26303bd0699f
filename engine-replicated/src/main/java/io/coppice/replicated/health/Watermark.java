package io.coppice.replicated.health;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.EditableFile;
import io.coppice.base.duty.Duty;
import io.coppice.base.duty.Scheduler.Lane;
import io.coppice.base.duty.Turn;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.Read;
import io.coppice.coordination.Znode;
import io.coppice.parts.set.Part;
import io.coppice.replicated.replica.Replica;
import io.coppice.replicated.replica.Tenure;
import io.coppice.replicated.replica.Znodes;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * How far a replica has seen its znodes advance. It tells when ZooKeeper has been set back to a
 * copy, which lacks acknowledged rows. The measure is the data version of the replica's {@code
 * parts} znode. {@link Tenure} raises it in each transaction that changes the replica's parts. No
 * other replica sets that znode, and this one only after {@link #check}. So a copy that lacks such
 * a transaction keeps a lower version, whatever the others do.
 *
 * <p>The file {@code zookeeper_watermark.txt} in the table's directory is written with each cleanup
 * and at the close. {@link #noteRows} also updates it before new rows are acknowledged, mostly in
 * place and without a sync. That changes one sector and not the file's size, so a power loss leaves
 * the old mark or the new one. If the file lags, {@link NewerParts} finds later parts unless
 * ZooKeeper has given out their block numbers.
 *
 * <pre>
 * format version: 2
 * replica: PATH        so that a copy of the directory can start another replica
 * created: MILLIS      when the parts znode was created, by ZooKeeper's clock
 * parts version: N     at most its data version; in format 1, its child version
 * changed: MILLIS      when the replica last changed its children, by its own clock
 * </pre>
 *
 * <p>Thread-safe.
 */
public final class Watermark {
  /** The name of its file in the table's directory. */
  public static final String FILE = "zookeeper_watermark.txt";

  private static final int FORMAT = 2;
  private static final int LIMIT_BYTES = 1 << 16;
  private static final int SECTOR_BYTES = 512;
  private static final Duration SYNC_DELAY = Duration.ofSeconds(1);

  /** After so long without new rows, a copy is likely to lack only the next ones. */
  private static final Duration QUIET = Duration.ofSeconds(10);

  private static final Pattern TEXT =
      Pattern.compile(
          "format version: ([12])\nreplica: (.*)\ncreated: (\\d{1,18})\nparts version: (-?\\d{1,18})\nchanged: (\\d{1,18})\n");

  private final Replica replica;
  private final Turn writing;
  private final Duty syncing;

  /** What the file durably has; empty if that is unknown. */
  private volatile Optional<Mark> stored;

  // Guarded by the turn.
  private long quietFromNanos;
  private boolean syncDue;

  /** The file's content, if this object has written it. An older file may be linked to a copy. */
  private byte[] written = new byte[0];

  /** What was seen when the last epoch began, or else what is stored. */
  private volatile Start start;

  private record Mark(int format, long createdMillis, long partsVersion, long changedMillis) {
    Mark plus(long changeCount, long millis) {
      return new Mark(
          format, createdMillis, partsVersion + changeCount, Math.max(changedMillis, millis));
    }

    boolean isAheadOf(Znode parts) {
      int version = format == 1 ? parts.childrenVersion() : parts.version();
      return (int) (partsVersion - version) > 0; // versions wrap around
    }

    String text(String replicaPath) {
      return "format version: "
          + format
          + "\nreplica: "
          + replicaPath
          + "\ncreated: "
          + createdMillis
          + "\nparts version: "
          + partsVersion
          + "\nchanged: "
          + changedMillis
          + "\n";
    }
  }

  /**
   * A mark, and the epoch that goes on from it.
   *
   * @param readCount the epoch's changes as ZooKeeper last counted them, with those not answered
   *     yet
   */
  private record Start(Optional<Mark> mark, Optional<Tenure> epoch, AtomicLong readCount) {
    Start(Optional<Mark> mark, Optional<Tenure> epoch) {
      this(mark, epoch, new AtomicLong());
    }

    long changeCount() {
      return Math.max(epoch.orElseThrow().partChangeCount(), readCount.get());
    }
  }

  /** Reads what an earlier process has seen. */
  public Watermark(Replica replica) {
    this.replica = replica;
    this.writing = new Turn(replica.services().scheduler(), "write " + FILE);
    this.syncing =
        new Duty(replica.services().scheduler(), replica.time(), Lane.COORDINATION, this::sync);
    this.quietFromNanos = replica.time().monotonicNanos();
    this.stored = read();
    this.start = new Start(stored, Optional.empty());
  }

  private Optional<Mark> read() {
    Disk directory = replica.local().directory();
    try {
      if (!directory.exists(FILE)) {
        return Optional.empty();
      }
      Matcher lines = lines(directory);
      if (lines.matches()) {
        return Optional.of(
                new Mark(
                    Integer.parseInt(lines.group(1)),
                    Long.parseLong(lines.group(3)),
                    Long.parseLong(lines.group(4)),
                    Long.parseLong(lines.group(5))))
            .filter(mark -> lines.group(2).equals(replica.own().root()));
      }
      replica.log(Level.WARNING, "%s is damaged or of a later release, and is ignored", FILE);
    } catch (IOException | EngineException e) {
      replica.log(Level.WARNING, "can't read %s, which is ignored: %s", FILE, e);
    }
    return Optional.empty();
  }

  /** The path of the replica that last had a table's directory; empty if no file tells it. */
  public static Optional<String> replicaOf(Disk directory) {
    try {
      return Optional.of(lines(directory)).filter(Matcher::matches).map(lines -> lines.group(2));
    } catch (IOException | EngineException e) {
      return Optional.empty();
    }
  }

  private static Matcher lines(Disk directory) throws IOException {
    return TEXT.matcher(new String(directory.readAll(FILE, LIMIT_BYTES), StandardCharsets.UTF_8));
  }

  private Optional<Mark> seen() {
    Start now = start;
    return now.epoch()
        .flatMap(
            epoch -> now.mark().map(mark -> mark.plus(now.changeCount(), epoch.partChangeMillis())))
        .or(now::mark);
  }

  /** When the znodes that the replica last worked with were created; 0 if that is unknown. */
  public long createdMillis() {
    return seen().map(Mark::createdMillis).orElse(0L);
  }

  /** When the replica last got or lost a part, as far as it knows. */
  public long changedMillis() throws IOException {
    long millis = seen().map(Mark::changedMillis).orElse(0L);
    for (Part part : replica.parts().active()) {
      if (replica.local().directory().exists(part.name().text())) {
        millis =
            Math.max(
                millis, replica.local().directory().modifiedMillis(part.name().text()).orElse(0));
      }
    }
    return millis;
  }

  /** Whether the replica's znodes are there, and older than it has seen them. 1 RTT. */
  public boolean isAhead(Coordinator session) {
    // Before the read, because an active replica goes on meanwhile.
    Optional<Mark> seen = seen();
    long definitionVersion = replica.local().history().version();
    List<Optional<Znode>> nodes =
        session.read(
            Stream.of(replica.own().parts(), replica.own().host(), replica.paths().metadata())
                .map(Read::data)
                .toList());
    if (nodes.get(0).isEmpty() || Znodes.text(nodes.get(1)).isEmpty() || nodes.get(2).isEmpty()) {
      return false; // it has not been active with these znodes
    }
    Znode parts = nodes.get(0).get();
    if (seen.isPresent() && seen.get().createdMillis() != parts.createdMillis()) {
      return seen.get().createdMillis() > parts.createdMillis(); // newer znodes count from 0 again
    }
    return seen.filter(mark -> mark.isAheadOf(parts)).isPresent()
        || definitionVersion > nodes.get(2).get().version();
  }

  /**
   * Returns unless ZooKeeper is older than the replica has seen it.
   *
   * @throws EngineException UNEXPECTED_ZOOKEEPER_ERROR, naming the repair
   */
  public void check(Coordinator session) {
    if (isAhead(session)) {
      session.sync(); // a read may lag
      if (isAhead(session) && !isWaived(session)) {
        store();
        throw older(session);
      }
    }
  }

  /** ClickHouse's flag for accepting ZooKeeper's list of parts, whatever the disk has. */
  boolean isWaived(Coordinator session) {
    return session.get(replica.own().of(Recovery.FORCE_FLAG)).isPresent();
  }

  private EngineException older(Coordinator session) {
    OlderList.note(
        replica,
        session,
        "replica " + replica.name() + " has seen a later state than ZooKeeper now has");
    return replica.error(
        ErrorCode.UNEXPECTED_ZOOKEEPER_ERROR,
        "ZooKeeper has an older state than this replica has already seen, as after"
            + " ZooKeeper was restored from a copy. The replica keeps its rows. Run SYSTEM"
            + " RESTORE REPLICA %s on each replica, first on the one with the most rows",
        replica.local().create().name().text());
  }

  /** Takes the znodes as they are, and follows the changes that an epoch makes to them. */
  public void begin(Tenure epoch) {
    Znode parts = epoch.require(Read.data(replica.own().parts()));
    long version = parts.version();
    if (parts.childrenZxid() > parts.modifiedZxid()) {
      // ClickHouse or an earlier release may have run this replica. Their changes count as one.
      epoch.commit(List.of(Op.set(replica.own().parts(), "")));
      version++;
    }
    long changedMillis = seen().map(Mark::changedMillis).orElse(0L);
    start =
        new Start(
            Optional.of(new Mark(FORMAT, parts.createdMillis(), version, changedMillis)),
            Optional.of(epoch));
    epoch.onNewRows(this::noteRows);
  }

  /**
   * Notes that the disk has a change that the znodes lack, so that this stays known when other
   * replicas advance the counters that have shown it. Returns the error to throw.
   */
  EngineException raise(Coordinator session) {
    start = new Start(seen().map(mark -> mark.plus(1, 0)), Optional.empty());
    store();
    return older(session);
  }

  /** Forgets the changes that the znodes lack. {@link NewerParts} still looks at the parts. */
  public void lower(Coordinator session) {
    session
        .get(replica.own().parts())
        .flatMap(
            parts ->
                seen()
                    .map(
                        mark ->
                            new Mark(
                                FORMAT,
                                mark.createdMillis(),
                                parts.version(),
                                mark.changedMillis())))
        .ifPresent(mark -> start = new Start(Optional.of(mark), Optional.empty()));
    store();
  }

  /** Whether the file is up to date. */
  public boolean isStored() {
    return seen().equals(stored);
  }

  /** Writes the file if it is out of date. A failure is logged: a full disk must stop nothing. */
  public void store() {
    update(
        mark -> {
          syncDue = false;
          syncing.cancelAlarm();
          replace(mark);
        });
  }

  /** An earlier commit may still wait for its answer, so the epoch's own count can lag. 1 RTT. */
  private void readCount() {
    Start now = start;
    try {
      now.epoch()
          .flatMap(epoch -> epoch.session().get(replica.own().parts()))
          .map(parts -> parts.version() - (int) now.mark().orElseThrow().partsVersion())
          .ifPresent(count -> now.readCount().accumulateAndGet(count, Math::max));
    } catch (RuntimeException e) {
      replica.log(Level.DEBUG, "can't read the version for %s: %s", FILE, e);
    }
  }

  private void noteRows() {
    boolean exact = replica.settings().syncsEachInsert();
    if (exact) {
      readCount();
    }
    update(
        mark -> {
          long nanos = replica.time().monotonicNanos();
          boolean quiet = nanos - quietFromNanos >= 0;
          quietFromNanos = nanos + QUIET.toNanos();
          boolean durable = replica.local().durable();
          if ((quiet && durable) || !overwrite(mark, exact)) {
            replace(mark);
          } else if (durable && !exact) {
            syncDue = true;
            syncing.wakeIn(SYNC_DELAY);
          }
        });
  }

  private void sync() {
    update(
        mark -> {
          if (syncDue && !overwrite(mark, true)) {
            replace(mark);
          }
          syncDue = false;
        });
  }

  private interface Write {
    void run(Mark mark) throws IOException;
  }

  private void update(Write write) {
    try {
      writing.take(
          () -> {
            Optional<Mark> now = seen();
            try {
              if (now.isPresent() && !now.equals(stored)) {
                write.run(now.get());
              }
              return now;
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
    } catch (RuntimeException e) {
      replica.log(Level.DEBUG, "can't write %s: %s", FILE, e);
    }
  }

  private byte[] content(Mark mark) {
    return mark.text(replica.own().root()).getBytes(StandardCharsets.UTF_8);
  }

  private void replace(Mark mark) throws IOException {
    byte[] content = content(mark);
    written = new byte[0];
    stored = Optional.empty();
    AtomicFile.write(replica.local().directory(), FILE, content);
    written = content;
    stored = Optional.of(mark);
  }

  /** Changes the file in place. False if that fails, or if a power loss could tear it. */
  private boolean overwrite(Mark mark, boolean sync) {
    byte[] content = content(mark);
    int changedFrom = Arrays.mismatch(content, written);
    int lastSector = (content.length - 1) / SECTOR_BYTES;
    if (content.length != written.length
        || (changedFrom >= 0 && changedFrom / SECTOR_BYTES < lastSector)) {
      return false;
    }
    stored = Optional.empty();
    try (EditableFile file = replica.local().directory().edit(FILE)) {
      file.overwrite(content);
      written = content;
      if (sync) {
        file.sync();
        stored = Optional.of(mark);
      }
      return true;
    } catch (IOException | UnsupportedOperationException e) {
      replica.log(Level.DEBUG, "can't change %s in place: %s", FILE, e);
      return false;
    }
  }
}
