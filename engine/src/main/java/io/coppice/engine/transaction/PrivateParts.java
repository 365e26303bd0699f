package io.coppice.engine.transaction;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.duty.Cancellation;
import io.coppice.engine.disks.TableDisks;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.store.Mutations;
import io.coppice.engine.table.PartIntake;
import io.coppice.engine.table.RowIds;
import io.coppice.engine.table.TableState;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.merge.mutate.MutationOptions;
import io.coppice.merge.mutate.MutationTask;
import io.coppice.merge.run.MergeOptions;
import io.coppice.merge.run.MergeTask;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.write.PatchParts;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Writes and deletes the parts that one transaction has for one table. They lie in temporary
 * directories of the table, which a start deletes. One thread at a time writes; any may end a read.
 */
final class PrivateParts {
  private final AbstractMergeTreeStorage storage;
  private final TableState table;
  private final TableState.Present schema;
  private final Map<Part, String> directories = new HashMap<>();
  private volatile long sizeBytes;

  /** The last private block number of a replica. A plain table's own counter serves instead. */
  private long lastBlock;

  @GuardedBy("this")
  private final Map<Part, Integer> readers = new HashMap<>();

  /** The directories of discarded parts that still have readers. */
  @GuardedBy("this")
  private final Map<Part, String> lingering = new HashMap<>();

  PrivateParts(AbstractMergeTreeStorage storage, TableState.Present schema) {
    this.storage = storage;
    this.table = storage.state();
    this.schema = schema;
  }

  /** Those of a replica, which are numbered after the parts of its snapshot. */
  static PrivateParts after(
      AbstractMergeTreeStorage storage, TableState.Present schema, List<Part> snapshot) {
    PrivateParts files = new PrivateParts(storage, schema);
    files.lastBlock =
        snapshot.stream()
            .mapToLong(part -> Math.max(part.name().maxBlock(), part.name().dataVersion()))
            .reduce(0, Math::max);
    return files;
  }

  long nextBlock() {
    return schema.history().isPresent() ? ++lastBlock : table.nextBlock();
  }

  /** The number that a replica's next private part gets. */
  long peekBlock() {
    return lastBlock + 1;
  }

  long sizeBytes() {
    return sizeBytes;
  }

  /** The directory of one of these parts, or of a part of the table. */
  String directory(Part part) {
    return directories.getOrDefault(part, part.name().text());
  }

  /** Takes over a directory, also if it fails. */
  Part adopt(String directory, PartName name) throws IOException {
    try {
      if (schema.history().isPresent()) {
        schema.history().get().stamp(table.directory().within(directory));
      }
      Part part =
          Part.outsideSet(
              name,
              table.partSet().open(table.directory().beside(directory).within(directory), name));
      directories.put(part, directory);
      count(part, 1);
      return part;
    } catch (IOException | RuntimeException | Error e) {
      table.deleteTemporary(directory);
      throw e;
    }
  }

  /** Opens one of these parts under another name. */
  LoadedPart open(Part part, PartName name) throws IOException {
    String directory = directory(part);
    return table.partSet().open(table.directory().beside(directory).within(directory), name);
  }

  private synchronized void count(Part part, int sign) {
    sizeBytes += sign * part.loaded().orElseThrow().sizeBytes();
  }

  /**
   * Writes a part anew.
   *
   * @param read the part with its patches, which it must not have beside commands
   * @param matches whether the commands are known to find a row
   */
  Part mutate(
      Part part,
      LoadedPart read,
      List<Alter.Command> commands,
      boolean matches,
      Map<String, Literal> settings,
      Surroundings surroundings)
      throws IOException {
    String written;
    try (TableDisks.Reservation space =
            table.disks().reserveBeside(directory(part), read.sizeBytes());
        MutationTask task =
            MutationTask.of(
                new MutationTask.Source(read, directory(part)),
                table.temporary(),
                commands,
                schema.definition(),
                MutationOptions.of(settings),
                table.smallParts().directory(read.sizeBytes(), space.directory()),
                surroundings,
                table.allocator())) {
      task.copyingFrames();
      if (matches) {
        task.knownToMatch();
      }
      if (table.resources().config().threads() > 1) {
        task.syncingOn(table.resources().syncs());
      }
      while (task.advance()) {
        Cancellation.current().check();
      }
      written = task.take();
    }
    return adopt(written, Mutations.through(part.name(), table.nextBlock()));
  }

  Part merge(
      List<LoadedPart> sources,
      PartName name,
      Map<String, Literal> settings,
      MergeOptions.Ttl ttl,
      Surroundings surroundings)
      throws IOException {
    return merge(
        sources,
        name,
        table.hooks().forWriting(schema.definition()),
        storage.merges().options(settings).withTtl(ttl),
        surroundings);
  }

  /** Merges patches of one partition. The latest values of each row remain. */
  Part mergePatches(List<Part> patches, PartName name) throws IOException {
    List<LoadedPart> sources = patches.stream().map(one -> one.loaded().orElseThrow()).toList();
    return merge(
        sources,
        name,
        PatchParts.merged(schema.definition(), sources.get(0).columns().keySet()),
        storage.merges().options(RowIds.of(table).applyTo(schema.entry().create().settings())),
        surroundings());
  }

  private Part merge(
      List<LoadedPart> sources,
      PartName name,
      TableDefinition definition,
      MergeOptions options,
      Surroundings surroundings)
      throws IOException {
    long bytes = sources.stream().mapToLong(LoadedPart::sizeBytes).sum();
    // Another transaction may merge to the same name.
    String place = table.temporary();
    String written = table.temporary();
    try (TableDisks.Reservation space =
        table.disks().reserveMerge(schema.definition(), sources, bytes, false)) {
      table.smallParts().directory(bytes, space.directory()).createDirectories(place);
      try (MergeTask task =
          MergeTask.of(
              sources,
              name.text(),
              definition,
              options,
              space.directory().within(place),
              surroundings,
              table.allocator())) {
        while (task.advance()) {
          Cancellation.current().check();
        }
        table.directory().rename(place + "/" + task.take(), written);
      }
      table.directory().syncDirectory(place);
    } finally {
      table.deleteTemporary(place);
    }
    return adopt(written, name);
  }

  /** Copies a part that another table has as it reads. */
  Part copy(PrivateParts from, Part part, PartName name, Map<String, Literal> settings)
      throws IOException {

    String copy = table.temporary();
    try {
      table.disks().copy(schema.definition(), from.table.disks(), from.directory(part), copy);
      new PartIntake(table, settings).copied(from.table, copy, name);
    } catch (IOException | RuntimeException | Error e) {
      table.deleteTemporary(copy);
      throw e;
    }
    return adopt(copy, name);
  }

  /**
   * A directory with the files of a part that the commit may rename. An open result keeps its own.
   */
  String forCommit(Part part) throws IOException {
    if (!isRead(part)) {
      return directory(part);
    }
    String copy = table.temporary();
    try {
      SecondNames.ofDirectory(table.directory(), directory(part), copy);
    } catch (IOException | RuntimeException e) {
      table.deleteTemporary(copy);
      throw e;
    }
    return directory(adopt(copy, part.name()));
  }

  Surroundings surroundings() {
    return Surroundings.on(table.resources().config().time()).among(table.objects());
  }

  private synchronized boolean isRead(Part part) {
    return readers.containsKey(part);
  }

  /** Keeps the files of all present parts, until the result is run, once. */
  synchronized Runnable read() {
    List<Part> parts = List.copyOf(directories.keySet());
    parts.forEach(part -> readers.merge(part, 1, Integer::sum));
    return () -> parts.forEach(this::endRead);
  }

  private synchronized void endRead(Part part) {
    if (readers.compute(part, (any, count) -> count == 1 ? null : count - 1) == null
        && lingering.containsKey(part)) {
      delete(part, lingering.remove(part));
    }
  }

  /** Deletes a part when nobody reads it, if it is one of these. */
  synchronized void discard(Part part) {
    String directory = directories.remove(part);
    if (directory == null) {
      return;
    }
    count(part, -1);
    if (isRead(part)) {
      lingering.put(part, directory);
    } else {
      delete(part, directory);
    }
  }

  private void delete(Part part, String directory) {
    part.leaveCache();
    table.deleteTemporary(directory);
  }

  void discardAll() {
    List.copyOf(directories.keySet()).forEach(this::discard);
  }
}
