package io.coppice.engine.insert;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.runtime.IoAction;
import io.coppice.engine.table.PartitionCommands;
import io.coppice.engine.table.TableState;
import io.coppice.engine.version.JointPublications;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.ChangedCells;
import io.coppice.parts.set.Part;
import io.coppice.replicated.producer.PositionChange;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.Lock;

/**
 * What one plain table gets from an insert or a transaction: parts, with their deduplication ids or
 * a producer's position. {@link JointCommits} runs the steps: {@link #lock}, {@link #number}, the
 * renames, and {@link #activate}. Only the last makes the parts visible, and it cannot fail on the
 * disk, so several tables can commit together. Closing it before that step takes all back.
 *
 * <p>Confined to one thread.
 */
public final class PlainCommit implements AutoCloseable {
  private final TableState table;
  private final List<NewPart> parts;
  private final Lock lock;
  private final KeyReservations keys;
  private final IoAction fitting;
  private final Optional<JointPublications.Publication> publication;
  private Optional<CommitIds> ids = Optional.empty();
  private Optional<PositionChange> position = Optional.empty();
  private Optional<KeyReservations.Reservation> reservation = Optional.empty();
  private Set<NewPart> changing = Set.of();
  private Optional<ChangedCells> cells = Optional.empty();

  /** Where each numbered part lies until it is placed. */
  private final Map<PartName, String> directories = new LinkedHashMap<>();

  /** The publication can read it on another thread. */
  private volatile List<PartName> hidden = List.of();

  private boolean ofUpsert;
  private boolean locked;
  private boolean placed;
  private boolean decided;
  private boolean active;
  private final List<Part> staged = new ArrayList<>();
  private List<Part> prepared = List.of();

  /**
   * @param lock the shared or the exclusive one of the table's commits
   * @param fitting runs under that lock, and fits the parts to what has happened since they were
   *     begun, or throws
   * @param publication hides the parts until it ends
   */
  PlainCommit(
      TableState table,
      List<NewPart> parts,
      Lock lock,
      KeyReservations keys,
      IoAction fitting,
      Optional<JointPublications.Publication> publication) {
    this.table = table;
    this.parts = List.copyOf(parts);
    this.lock = lock;
    this.keys = keys;
    this.fitting = fitting;
    this.publication = publication;
  }

  /** The prefix of the names of an insert's parts until they are committed. */
  public static String prefix(String temporary) {
    return temporary + "_";
  }

  PlainCommit with(CommitIds given) {
    ids = Optional.of(given);
    return this;
  }

  PlainCommit with(PositionChange change) {
    position = Optional.of(change);
    return this;
  }

  /** Says that some of its parts change no other cells than these. */
  public PlainCommit changing(Set<NewPart> some, ChangedCells changed) {
    changing = some;
    cells = Optional.of(changed);
    return this;
  }

  /**
   * Makes a key that the table has a conflict. The transaction has checked its keys against its
   * snapshot, so an equal one has come later, and an upsert would find it the next time.
   */
  public PlainCommit ofUpsert() {
    ofUpsert = true;
    return this;
  }

  TableState table() {
    return table;
  }

  List<NewPart> parts() {
    return parts;
  }

  /** The temporary directories of its parts. */
  List<String> sources() {
    return parts.stream().map(NewPart::directory).toList();
  }

  public List<PartName> written() {
    return parts.stream().map(NewPart::written).toList();
  }

  Optional<CommitIds> ids() {
    return ids;
  }

  Optional<PositionChange> position() {
    return position;
  }

  boolean placed() {
    return placed;
  }

  /** Keeps ALTERs out until this is closed, and other inserts that have ids. */
  @SuppressWarnings("LockNotBeforeTry") // close releases it
  void lock() throws IOException {
    ids.ifPresent(CommitIds::lock);
    lock.lock();
    locked = true;
    table.partSet().requireNotStale(); // before any id is written
    fitting.run();
  }

  /** Checks a unique key, and keeps other commits from the new keys until this is closed. */
  void reserveKeys(
      Map<PartName, String> added, Map<PartName, String> others, Set<PartName> replaced)
      throws IOException {
    try {
      reservation = Optional.of(keys.reserve(added, others, replaced, false));
    } catch (EngineException e) {
      throw ofUpsert && e.code() == ErrorCode.VIOLATED_CONSTRAINT
          ? new EngineException(
              ErrorCode.SERIALIZATION_ERROR,
              "another writer has stored a primary key that this transaction also inserts; run"
                  + " the transaction again")
          : e;
    }
  }

  /** Gives the parts their names in the table, once, and returns those. */
  List<PartName> number() {
    if (directories.isEmpty() && !parts.isEmpty()) {
      // The publication is told first, so that OPTIMIZE finds every insert that has a number.
      publication.ifPresent(
          joint -> joint.add(table.uuid(), () -> table.publisher().reveal(hidden)));
      Map<PartName, PartName> names = new HashMap<>();
      for (NewPart part : parts) {
        // No merge may choose a part before it is published.
        PartName name = table.arriving().add(() -> part.naming().apply(part.written()));
        directories.put(name, part.directory());
        names.put(part.written(), name);
      }
      ids.ifPresent(own -> own.number(names));
    }
    return new ArrayList<>(directories.keySet());
  }

  /** Renames the parts, durably if the table syncs. No reader sees them yet. */
  void place() throws IOException {
    number();
    prepared = table.partSet().prepare(directories);
    placed = true;
  }

  /**
   * Instead of {@link #place}: opens the parts, and returns the renames that the caller is to make.
   * {@link #noteRenamed} follows.
   */
  Map<String, String> stage() throws IOException {
    List<PartName> names = number();
    Map<String, String> renames = new LinkedHashMap<>();
    for (int i = 0; i < parts.size(); i++) {
      Part part = table.partSet().stage(parts.get(i).directory(), names.get(i));
      staged.add(part);
      if (parts.get(i).effect() == NewPart.Effect.DROPS) {
        part.noteDrop();
      }
      if (changing.contains(parts.get(i))) {
        part.noteChanges(cells.orElseThrow());
      }
      renames.put(parts.get(i).directory(), names.get(i).text());
    }
    return renames;
  }

  /** Says that the staged parts have their names for good. */
  void noteRenamed() {
    decided = true;
    prepared = List.copyOf(staged);
    prepared.forEach(table.partSet()::placed);
    placed = true;
  }

  /** Makes all parts active at once. */
  void activate() {
    if (publication.isPresent()) {
      publication.get().ifLeftHidden(table.partSet()::markStale);
      hidden = List.copyOf(directories.keySet());
      table.publisher().hide(hidden);
    }
    try {
      table.partSet().replace(prepared, List.of());
    } catch (OutOfMemoryError e) {
      decide(); // readers may have seen them
      throw e;
    }
    decide();
    ids.ifPresent(CommitIds::remember);
    active = true;
  }

  /** Says that the placed parts stay. If they do not become active, their table closes. */
  void decide() {
    decided = true;
  }

  boolean isDecided() {
    return decided;
  }

  /**
   * @throws EngineException UNKNOWN_STATUS_OF_INSERT if the disk did not let the parts be taken
   *     back
   */
  @Override
  public void close() {
    if (!locked) {
      return;
    }
    locked = false;
    try {
      finish();
    } catch (OutOfMemoryError e) {
      table.partSet().markStale(); // no commit may follow one that is half undone
      throw e;
    } finally {
      try {
        if (reservation.isPresent()) {
          reservation.get().close();
        }
      } finally {
        lock.unlock();
        if (ids.isPresent()) {
          ids.get().unlock();
        }
      }
    }
  }

  private void finish() {
    try {
      if (!decided) {
        takeBack();
      } else if (!active) {
        // Only the disk knows all of the parts and their ids.
        table.partSet().markStale(); // first, because it needs no memory
        PartitionCommands.retire(List.of(table), "memory ran out");
      } else if (ids.isPresent()) {
        keepIdsOfEmptyParts();
      }
    } finally {
      // A merge would reveal hidden rows.
      Runnable arrived = () -> table.arriving().remove(directories.keySet());
      if (table.isOpen()) { // otherwise its parts may still come, so the next start decides
        ids.ifPresent(CommitIds::abandon);
      }
      publication.ifPresentOrElse(joint -> joint.afterwards(arrived), arrived);
    }
  }

  /** After a crash before this, the next start does the same. */
  private void keepIdsOfEmptyParts() {
    for (Part part : prepared) {
      if (part.loaded().filter(one -> one.rowCount() == 0).isPresent()
          && ids.orElseThrow().names(part.name())) {
        Cleanup.run(
            "keep the ids of an empty part",
            () -> table.cancelled().add(part.name(), part.change()));
      }
    }
  }

  private void takeBack() {
    staged.forEach(table.partSet()::unstage);
    table.partSet().withdraw(prepared, directories);
    if (directories.keySet().stream().anyMatch(name -> table.partSet().part(name).isPresent())) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_STATUS_OF_INSERT,
          "table %s: the disk failed during a commit, and again while the commit was being"
              + " undone. The new parts are not visible, and are deleted when the disk works"
              + " again. A restart before that can make them visible, so check the table before you retry",
          table.name().text());
    }
  }
}
