package io.coppice.replicated.health;

import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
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
import java.lang.System.Logger.Level;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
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
 * and at the close, so an insert needs no further sync. After a crash the file may lag, and {@link
 * NewerParts} finds later parts unless ZooKeeper has given out their block numbers.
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
  private static final Pattern TEXT =
      Pattern.compile(
          "format version: ([12])\nreplica: (.*)\ncreated: (\\d{1,18})\nparts version: (-?\\d{1,18})\nchanged: (\\d{1,18})\n");

  private final Replica replica;
  private final Turn writing;
  private volatile Optional<Mark> stored;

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

  private record Start(Optional<Mark> mark, Optional<Tenure> epoch) {}

  /** Reads what an earlier process has seen. */
  public Watermark(Replica replica) {
    this.replica = replica;
    this.writing = new Turn(replica.services().scheduler(), "write " + FILE);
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
            epoch ->
                now.mark()
                    .map(mark -> mark.plus(epoch.partChangeCount(), epoch.partChangeMillis())))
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
    OlderList.note(replica, session, "replica " + replica.name() + " has seen a later state");
    return replica.error(
        ErrorCode.UNEXPECTED_ZOOKEEPER_ERROR,
        "ZooKeeper is older than this replica has seen it, as after a restore from a copy. The replica keeps its rows. Run SYSTEM RESTORE REPLICA %s on each replica, first on the one with the most rows",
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
    writing.take(
        () -> {
          Optional<Mark> now = seen();
          try {
            if (now.isPresent() && !now.equals(stored)) {
              AtomicFile.write(
                  replica.local().directory(),
                  FILE,
                  now.get().text(replica.own().root()).getBytes(StandardCharsets.UTF_8));
              stored = now;
            }
          } catch (IOException | EngineException e) {
            replica.log(Level.DEBUG, "can't write %s: %s", FILE, e);
          }
          return now;
        });
  }
}
