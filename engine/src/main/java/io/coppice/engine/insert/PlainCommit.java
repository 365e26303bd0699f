package io.coppice.engine.insert;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.table.PartCopier;
import io.coppice.engine.table.TableState;
import io.coppice.engine.version.JointPublications;
import io.coppice.language.statement.Alter;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.UnaryOperator;

/**
 * The steps by which the written parts of one statement enter a plain table: {@link #lock}, {@link
 * #number}, {@link #place} and {@link #activate}. Only the last makes them visible, and it cannot
 * fail on the disk, so several tables can commit together. Closing it before that step takes the
 * parts back.
 *
 * <p>Confined to one thread.
 */
public final class PlainCommit implements AutoCloseable {
  private final TableState table;
  private final String temporary;
  private final List<PartName> written;
  private final UnaryOperator<PartName> numbering;
  private final Optional<JointPublications.Publication> publication;

  /** Where each numbered part lies until it is placed. */
  private final Map<PartName, String> directories = new LinkedHashMap<>();

  /** The publication can read it on another thread. */
  private volatile List<PartName> hidden = List.of();

  private long lastMutation;
  private boolean locked;
  private boolean placed;
  private boolean activated;
  private List<Part> prepared = List.of();

  /**
   * @param written the parts, each in a directory named {@link #prefix} and its name
   * @param lastMutation the table's when the rows' definition was taken
   * @param publication hides the parts until it ends
   */
  PlainCommit(
      TableState table,
      String temporary,
      List<PartName> written,
      long lastMutation,
      UnaryOperator<PartName> numbering,
      Optional<JointPublications.Publication> publication) {
    this.publication = publication;
    this.table = table;
    this.temporary = temporary;
    this.written = List.copyOf(written);
    this.lastMutation = lastMutation;
    this.numbering = numbering;
  }

  /** The prefix of the names of an insert's parts until they are committed. */
  public static String prefix(String temporary) {
    return temporary + "_";
  }

  String prefix() {
    return prefix(temporary);
  }

  UUID table() {
    return table.uuid();
  }

  Disk directory() {
    return table.directory();
  }

  public List<PartName> written() {
    return written;
  }

  /** The last mutation that the parts have followed. */
  long lastMutation() {
    return lastMutation;
  }

  boolean placed() {
    return placed;
  }

  /** Keeps ALTERs out until this is closed, and lets the parts follow those that they missed. */
  void lock() throws IOException {
    if (locked) {
      return;
    }
    if (written.isEmpty()) {
      return; // it may come after the locks of other tables, out of their order
    }
    table.commits().readLock().lock();
    locked = true;
    Disk directory = table.directory();
    for (PartName part : written) {
      List<Alter.Command> missed = table.mutations().changesSince(lastMutation, part);
      if (!missed.isEmpty()) {
        String place = temporary + "_following";
        directory.beside(prefix() + part).createDirectories(place);
        try {
          directory.rename(prefix() + part, place + "/" + part);
          String followed =
              new PartCopier(table)
                  .follow(directory.within(place), part, missed, table.definition());
          directory.rename(place + "/" + followed, prefix() + part);
        } finally {
          Cleanup.run("delete " + place, () -> directory.deleteRecursively(place));
        }
      }
    }
    lastMutation = table.mutations().last();
  }

  /** Gives the parts their names in the table, once, and returns those. */
  List<PartName> number() {
    if (directories.isEmpty()) {
      // The publication is told first, so that OPTIMIZE finds every insert that has a number.
      publication.ifPresent(joint -> joint.add(table(), () -> table.publisher().reveal(hidden)));
      for (PartName part : written) {
        directories.put(table.arriving().add(() -> numbering.apply(part)), prefix() + part);
      }
    }
    return new ArrayList<>(directories.keySet());
  }

  /** Renames the parts, durably if the table syncs. No reader sees them yet. */
  void place() throws IOException {
    number();
    prepared = table.partSet().prepare(directories);
    placed = true;
  }

  /** Makes all parts active at once. */
  void activate() {
    if (!prepared.isEmpty()) {
      if (publication.isPresent()) {
        hidden = List.copyOf(directories.keySet());
        table.publisher().hide(hidden);
      }
      table.partSet().replace(prepared, List.of());
    }
    activated = true;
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
      if (!activated) {
        takeBack();
      }
    } finally {
      // A merge would reveal hidden rows.
      Runnable arrived = () -> table.arriving().remove(directories.keySet());
      publication.ifPresentOrElse(joint -> joint.afterwards(arrived), arrived);
      table.commits().readLock().unlock();
    }
  }

  private void takeBack() {
    table.partSet().withdraw(prepared, directories);
    if (directories.keySet().stream().anyMatch(name -> table.partSet().part(name).isPresent())) {
      throw EngineException.of(
          ErrorCode.UNKNOWN_STATUS_OF_INSERT,
          "table %s: the disk failed a commit and its undoing. The new parts are not visible, and"
              + " are deleted when the disk works again; a restart before that can find them",
          table.name().text());
    }
  }

  /** The error of {@link #close}, with the failure that ended the commit. */
  static EngineException causedBy(EngineException unknown, Throwable failure) {
    return new EngineException(
        unknown.code(), unknown.getMessage() + ": " + IoFailures.describe(failure), failure);
  }

  /** Closes it after a failure, and throws instead of the caller if the outcome is unknown. */
  void closeAfter(Throwable failure) {
    try {
      close();
    } catch (EngineException unknown) {
      throw causedBy(unknown, failure);
    }
  }
}
