package io.coppice.distributed.ddl;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.disk.AtomicFile;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.EditableFile;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.coordination.Coordinator;
import io.coppice.coordination.Op;
import io.coppice.coordination.SessionLostException;
import io.coppice.coordination.Znode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Tells a host that ZooKeeper was restored from a copy, and which entries may have run since.
 *
 * <p>The host sets a znode of its own in each session, and before and after each entry. It then
 * notes the version on disk, so a lower one reveals a copy. The znode's data counts the copies that
 * were noticed, because a second copy may have a higher version.
 *
 * <p>The file has the line {@code format version: 1}, one with the numbers of {@link State} in 18
 * digits each, and one with the znode's path. It is overwritten in place, which works on a full
 * disk. Thread-safe, but only one thread at a time may call {@link #accept}.
 */
final class QueueProgress {
  static final String FILE = "ddl_progress.txt";

  /** The child of an entry whose steps on replicated tables no host may run any more. */
  static final String IN_DOUBT = "coppice_v1_in_doubt";

  private static final Pattern TEXT =
      Pattern.compile("format version: 1\n((?:[0-9]{18} ){4}[0-9]{18})\n(.*)\n");

  private final Disk disk;
  private final String path;

  @GuardedBy("this")
  private State state = State.NONE;

  @GuardedBy("this")
  private boolean stored;

  private volatile Optional<Coordinator> accepted = Optional.empty();

  /**
   * All times are ZooKeeper's.
   *
   * @param createdMillis of the znode; one that was moved to another ensemble counts anew
   * @param begunMillis the creation of the newest entry that this host has begun
   * @param sessionMillis the start of its last session
   */
  record State(
      long copies, long createdMillis, long version, long begunMillis, long sessionMillis) {
    static final State NONE = new State(0, 0, 0, 0, 0);

    /** Whether this host may have run an entry. */
    boolean mayHaveRun(Znode entry) {
      return entry.createdMillis() <= begunMillis;
    }

    /** Whether an entry is known to be older than the restore, so that any host may have run it. */
    boolean doubts(Znode entry) {
      return entry.createdMillis() <= Math.max(begunMillis, sessionMillis);
    }

    private boolean isAheadOf(Optional<Znode> node) {
      long there = DatabaseNodes.number(node);
      return version > 0
          && (node.isEmpty()
              || there < copies
              || (there == copies
                  && node.get().createdMillis() == createdMillis
                  && node.get().version() < version));
    }
  }

  QueueProgress(Disk disk, String path) throws IOException {
    this.disk = disk;
    this.path = path;
    if (disk.exists(FILE)) {
      Matcher text = TEXT.matcher(new String(disk.readAll(FILE, 1 << 20), StandardCharsets.UTF_8));
      if (!text.matches()) {
        DdlContext.LOG.log(
            System.Logger.Level.WARNING,
            "{0} is damaged or not of version 1, so this start notices no copy of ZooKeeper",
            disk.describe(FILE));
      } else if (text.group(2).equals(path)) {
        long[] numbers = Stream.of(text.group(1).split(" ")).mapToLong(Long::parseLong).toArray();
        state = new State(numbers[0], numbers[1], numbers[2], numbers[3], numbers[4]);
        stored = true;
      }
    }
  }

  /** The error of an entry that is not run for that reason. */
  static EngineException inDoubt() {
    return new EngineException(
        ErrorCode.UNFINISHED,
        "ZooKeeper was restored from a copy, and the statement may have run since the copy was made;"
            + " it is not run again. Check the statement's tables, and repeat the statement on the hosts where it has not taken effect");
  }

  /** Whether {@link #accept} has ended in a session. A copy may give out a session's id again. */
  boolean hasAccepted(Coordinator session) {
    return accepted
        .filter(known -> !known.ended() && known.sessionId() == session.sessionId())
        .isPresent();
  }

  /** What this host had reached, if ZooKeeper has lost some of it. */
  Optional<State> lost(Coordinator session) {
    if (hasAccepted(session)) {
      return Optional.empty();
    }
    session.sync();
    Optional<Znode> node = session.get(path);
    return Optional.of(state()).filter(own -> own.isAheadOf(node));
  }

  /** Goes on with ZooKeeper as it is. The caller has dealt with what is {@link #lost}. */
  void accept(Coordinator session) {
    if (hasAccepted(session)) {
      return;
    }
    Optional<Znode> before = session.get(path);
    State own = state();
    long copies =
        Math.max(own.copies(), DatabaseNodes.number(before)) + (own.isAheadOf(before) ? 1 : 0);
    Op set = Op.set(path, Long.toString(copies));
    DdlContext.refusal(
            session, before.isPresent() ? List.of(set) : List.of(Op.create(path, ""), set))
        .ifPresent(
            refused -> {
              throw DdlContext.unexpected("set " + path, refused);
            });
    Znode node = session.get(path).orElseThrow(this::deleted);
    synchronized (this) {
      store(
          new State(
              copies,
              node.createdMillis(),
              node.version(),
              state.begunMillis(),
              node.modifiedMillis()));
      accepted = Optional.of(session);
    }
  }

  private EngineException deleted() {
    return EngineException.of(
        ErrorCode.KEEPER_EXCEPTION,
        "the znode %s, which records how far this server has run the queued DDL"
            + " statements, was deleted from ZooKeeper; if this repeats, check that no other"
            + " program deletes it",
        path);
  }

  /** Precedes and follows the run of an entry with a time of creation. */
  void advance(Coordinator session, long entryMillis) {
    boolean set =
        DdlContext.refusal(session, List.of(Op.set(path, Long.toString(state().copies()))))
            .isEmpty();
    synchronized (this) {
      if (!hasAccepted(session)) {
        throw new SessionLostException("the ZooKeeper session ended while " + path + " was set");
      }
      // A znode that goes within a session was deleted by hand. The version 0 expects none.
      store(
          new State(
              state.copies(),
              state.createdMillis(),
              set ? state.version() + 1 : 0,
              Math.max(state.begunMillis(), entryMillis),
              state.sessionMillis()));
      if (!set) {
        accepted = Optional.empty();
        throw deleted();
      }
    }
  }

  /** Whether the file is up to date. Until it is, the receipts of finished entries must stay. */
  synchronized boolean isStored() {
    return stored;
  }

  private synchronized State state() {
    return state;
  }

  /** A failure is only logged, since a full disk must not stop a DROP. */
  @GuardedBy("this")
  private void store(State next) {
    state = next;
    byte[] text =
        String.format(
                Locale.ROOT,
                "format version: 1\n%018d %018d %018d %018d %018d\n%s\n",
                next.copies(),
                next.createdMillis(),
                next.version(),
                next.begunMillis(),
                next.sessionMillis(),
                path)
            .getBytes(StandardCharsets.UTF_8);
    try {
      if (!stored || !overwrite(text)) {
        AtomicFile.write(disk, FILE, text);
      }
      stored = true;
    } catch (IOException | EngineException e) {
      stored = false;
      DdlContext.LOG.log(
          System.Logger.Level.WARNING, "can''t write {0}: {1}", disk.describe(FILE), e);
    }
  }

  private boolean overwrite(byte[] text) {
    try (EditableFile file = disk.edit(FILE)) {
      file.overwrite(text);
      file.sync();
      return true;
    } catch (IOException | UnsupportedOperationException e) {
      DdlContext.LOG.log(System.Logger.Level.DEBUG, FILE + " is replaced instead", e);
      return false;
    }
  }
}
