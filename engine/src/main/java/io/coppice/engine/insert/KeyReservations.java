package io.coppice.engine.insert;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.table.HeldTable;
import io.coppice.engine.table.TableState;
import io.coppice.engine.table.UniqueKey;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Checks the unique keys of a table's commits, one at a time. The new parts of a commit that has
 * passed count for later checks, so that such commits can sync side by side. Thread-safe.
 */
final class KeyReservations {
  private final TableState table;

  /** It comes after the lock of the table's commits. Several are taken by their tables' UUIDs. */
  private final ReentrantLock lock = new ReentrantLock();

  private final List<Reservation> pending = new CopyOnWriteArrayList<>();

  KeyReservations(TableState table) {
    this.table = table;
  }

  /** The keys of some new parts. The thread that has reserved them closes this. */
  final class Reservation implements AutoCloseable {
    private final Set<String> directories;
    private final List<Part> parts = new ArrayList<>();
    private final boolean ahead;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final Thread thread = Thread.currentThread();
    private boolean locked;

    private Reservation(Set<String> directories, boolean ahead) {
      this.directories = directories;
      this.ahead = ahead;
    }

    @Override
    public void close() {
      try {
        pending.remove(this);
        ended.complete(null);
        parts.forEach(Part::leaveCache);
      } finally {
        if (locked) {
          locked = false;
          lock.unlock();
        }
      }
    }
  }

  /**
   * Throws if a key of some new parts would be in the table twice. The caller has the lock of the
   * table's commits.
   *
   * @param added their directories, by names that the table's parts lack
   * @param others likewise for the further parts of their commit
   * @param replaced the parts that those take the place of
   * @param ahead whether other tables commit first, for which the caller gives that lock up
   */
  Reservation reserve(
      Map<PartName, String> added,
      Map<PartName, String> others,
      Set<PartName> replaced,
      boolean ahead)
      throws IOException {
    Reservation own = new Reservation(Set.copyOf(added.values()), ahead);
    List<Part> beside = new ArrayList<>();
    try {
      open(added, own.parts);
      open(others, beside);
      lock.lock();
      own.locked = true;
      // Its own reservation from before other tables have committed.
      pending.removeIf(other -> !Collections.disjoint(other.directories, own.directories));
      check(own, beside, replaced);
      pending.add(own);
      // Others cannot read a part on the disk while it is renamed.
      if (ahead || table.smallParts().areBuffered(added.values())) {
        own.locked = false;
        lock.unlock();
      }
      return own;
    } catch (IOException | RuntimeException | Error e) {
      own.close();
      throw e;
    } finally {
      beside.forEach(Part::leaveCache);
    }
  }

  private void open(Map<PartName, String> directories, List<Part> opened) throws IOException {
    for (Map.Entry<PartName, String> part : directories.entrySet()) {
      Disk files = table.smallParts().files(part.getValue());
      opened.add(Part.outsideSet(part.getKey(), table.partSet().open(files, part.getKey())));
    }
  }

  private void check(Reservation own, List<Part> beside, Set<PartName> replaced)
      throws IOException {
    // These first, because a commit that ends meanwhile has active parts by then.
    List<Reservation> earlier = new ArrayList<>(pending);
    earlier.removeIf(other -> other.thread.equals(Thread.currentThread()));
    while (true) {
      try (HeldTable rows = table.publisher().hold(true)) {
        Optional<Reservation> rival = rival(own, earlier, rows);
        if (rival.isEmpty()) {
          List<Part> others = new ArrayList<>(rows.storedParts());
          others.removeIf(part -> replaced.contains(part.name()));
          others.addAll(beside);
          UniqueKey.check(table, rows, own.parts, others);
          return;
        }
        if (rival.get().ahead) { // it needs the locks that this thread has
          throw EngineException.of(
              ErrorCode.SERIALIZATION_ERROR,
              "table %s: another insert of the same primary key is under way; try again",
              table.name().text());
        }
        rival.get().ended.join(); // it waits only for the disk
        earlier.remove(rival.get());
      }
    }
  }

  private Optional<Reservation> rival(Reservation own, List<Reservation> earlier, HeldTable rows)
      throws IOException {
    for (Reservation other : earlier) {
      if (UniqueKey.firstDuplicate(table, rows, own.parts, other.parts).isPresent()) {
        return Optional.of(other);
      }
    }
    return Optional.empty();
  }
}
