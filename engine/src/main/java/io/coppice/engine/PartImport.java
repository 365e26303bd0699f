package io.coppice.engine;

import io.coppice.base.check.Check;
import io.coppice.base.disk.Disk;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.error.IoFailures;
import io.coppice.base.hash.Hash128;
import io.coppice.engine.mergetree.AbstractMergeTreeStorage;
import io.coppice.engine.mergetree.MergeTreeStorage;
import io.coppice.engine.producer.ProducerState;
import io.coppice.engine.producer.ProducerTree;
import io.coppice.engine.replicated.ReplicatedStorage;
import io.coppice.engine.runtime.Cleanup;
import io.coppice.engine.runtime.IoAction;
import io.coppice.engine.table.PartIntake;
import io.coppice.engine.table.PartitionCommands;
import io.coppice.engine.table.TableState;
import io.coppice.engine.view.RunningInserts;
import io.coppice.engine.view.ViewStorage;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.PartKeys;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.PartSetSettings;
import io.coppice.parts.table.TableSettings;
import io.coppice.parts.write.PartBuilder;
import io.coppice.parts.write.WrittenPart;
import io.coppice.replicated.producer.PositionChange;
import io.coppice.replicated.znode.PartHeader;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * An insert whose parts other processes sort and compress.
 *
 * <pre>{@code
 * try (PartImport parts = table.importParts(InsertSettings.DEFAULT)) {
 *   PartRecipe recipe = parts.recipe();   // elsewhere: PartBuilder.open(recipe.definition(), …)
 *   parts.add(directoryOfAPart);
 *   parts.commit();
 * }
 * }</pre>
 *
 * <p>Confined to one thread; whoever began it closes it. Closing without a commit leaves nothing
 * behind.
 */
public final class PartImport implements AutoCloseable {

  private final AbstractMergeTreeStorage storage;
  private final TableState table;
  private final TableState.Present begun;
  private final InsertSettings settings;
  private final PartIntake intake;
  private final String temporary;
  private final List<WrittenPart> parts = new ArrayList<>();
  private final List<String> contents = new ArrayList<>();
  private boolean ended;

  PartImport(AbstractMergeTreeStorage storage, InsertSettings settings) {
    awaitCatchUp(storage);
    admit(storage, settings);
    storage.inserts().waitForParts(settings);
    this.storage = storage;
    this.table = storage.state();
    this.begun = table.present();
    this.settings = settings;
    this.intake = new PartIntake(table);
    this.temporary = table.temporary();
  }

  private static void awaitCatchUp(AbstractMergeTreeStorage storage) {
    storage.context().ddl().gate().awaitRoutes(storage.name());
  }

  private static void admit(AbstractMergeTreeStorage storage, InsertSettings settings) {
    storage.inserts().admit(settings);
    List<ViewStorage> views = storage.context().tables().materializedViewsOf(storage.name());
    if (!views.isEmpty() && !settings.withoutViews()) {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "can't import parts into %s: the materialized view %s would not get their rows; insert"
              + " the rows instead",
          storage.name().text(),
          views.get(0).name().text());
    }
  }

  /** How the parts are to be built, so that the table and all its replicas read them. */
  public PartRecipe recipe() {
    TableSettings own = begun.definition().settings();
    Map<String, Literal> all = new LinkedHashMap<>();
    if (own.adaptive() || own.profile() != TableSettings.Profile.CLASSIC) {
      ReplicatedStorage.from(storage)
          .ifPresent(r -> all.putAll(r.protocol().partForms().settings()));
    }
    if (own.fsyncAfterInsert()) {
      all.put(PartKeys.FSYNC_AFTER_INSERT.name(), Literal.IntegerLiteral.of(1));
    }
    if (own.fsyncPartDirectory()) {
      all.put(PartKeys.FSYNC_PART_DIRECTORY.name(), Literal.IntegerLiteral.of(1));
    }
    if (!all.isEmpty()) {
      all.putAll(TableSettings.usable(begun.entry().create().settings(), own.profile()));
    }
    Map<String, String> texts = new LinkedHashMap<>();
    all.forEach((name, value) -> texts.put(name, value.text()));
    return new PartRecipe(PartRecipe.VERSION, table.create().text(), own.profile(), texts);
  }

  /**
   * Takes a part that was built by the {@link #recipe}, by hard links or else by a copy. Its
   * metadata, the sizes of its files, its columns and its projections are checked; its rows are
   * trusted.
   *
   * @param directory named as the builder named it. The caller may delete it afterwards, but must
   *     not change its files
   * @return its number of rows
   */
  public long add(Path directory) throws IOException {
    Check.argument(!ended, "the import has ended; begin a new one");
    PartName built = PartitionCommands.partName(table, directory.getFileName().toString());
    long number = parts.size() + 1L;
    PartName name = new PartName(built.partition(), number, number, 0, 0, built.days());
    Disk source = new LocalDisk(directory);
    LoadedPart part =
        LoadedPart.open(
            source,
            built.text(),
            PartSetSettings.of(begun.definition()).hints(),
            table.allocator());
    String content = PartHeader.of(source).blockId(name.partition());
    boolean taken = false;
    try {
      intake.imported(directory, part, path(name), name);
      taken = true;
    } finally {
      if (!taken) {
        Cleanup.run("delete " + path(name), () -> table.directory().deleteRecursively(path(name)));
      }
    }
    contents.add(content);
    parts.add(
        new WrittenPart(
            name, part.rowCount(), part.compact(), part.granuleCount(), part.sizeBytes()));
    return part.rowCount();
  }

  private String path(PartName part) {
    return temporary + "_" + part.text();
  }

  /** For each part so far, a text that is equal for parts with equal bytes. */
  public List<String> contents() {
    return List.copyOf(contents);
  }

  /**
   * Adds the parts to the table, without deduplication. A table that is not replicated gets all or
   * none, also after a crash. A replicated one gets them one by one.
   *
   * @throws EngineException ABORTED if the table was altered since the import began
   */
  public InsertResult commit() throws IOException {
    return storage instanceof MergeTreeStorage local
        ? adopt(local, partition -> false)
        : insert(Optional.empty(), Optional.empty());
  }

  /**
   * Commits the parts as the one item that has a producer's sequence number: all or none, in any
   * table. If the table has that item already, their rows count as duplicates.
   *
   * @throws EngineException as {@link Storage#insert(InsertSettings, ProducerSequence)} does
   */
  public InsertResult commit(ProducerSequence sequence) throws IOException {
    Check.argument(
        sequence.column().isEmpty(),
        "imported parts share one sequence number, so their ProducerSequence must not"
            + " name a column");
    ProducerTree alone = ProducerTree.alone(storage);
    ProducerState state = sequence(sequence);
    if (state.from() > sequence.first()) {
      end();
      state.awaitRepeated(settings);
      InsertResult repeated =
          result(new TableInsert.Committed(Collections.nCopies(parts.size(), null), List.of(), 0));
      storage
          .context()
          .resources()
          .statistics()
          .count(Event.REPEATED_PRODUCER_ROWS, repeated.duplicateRows());
      return repeated;
    }
    long next = Math.addExact(sequence.first(), 1);
    return insert(Optional.empty(), Optional.of(state.change(alone, sequence.epoch(), next)));
  }

  /**
   * Whether the table has the item with a producer's sequence number.
   *
   * @throws EngineException as {@link #commit(ProducerSequence)} does
   */
  public boolean has(ProducerSequence sequence) {
    return sequence(sequence).from() > sequence.first();
  }

  private ProducerState sequence(ProducerSequence sequence) {
    ProducerState state;
    try {
      state = new ProducerState(storage.route(), ProducerTree.alone(storage), sequence);
    } catch (IOException e) {
      throw IoFailures.ofWrite("read the position of producer " + sequence.producer(), e);
    }
    state.requireInOrder();
    state.requireNotBeforeFirst(sequence.first());
    return state;
  }

  /**
   * Commits to a replicated table, which skips the parts that it got at the same position under
   * this token before.
   */
  public InsertResult commit(String token) throws IOException {
    Check.argument(
        ReplicatedStorage.from(storage).isPresent(),
        "an import takes a deduplication token only for a replicated table; commit without one");
    return insert(Optional.of(token), Optional.empty());
  }

  /**
   * Replaces all rows of the table by the parts, in one step.
   *
   * @throws EngineException NOT_IMPLEMENTED for a replicated table
   */
  public InsertResult replaceAll() throws IOException {
    return replace(partition -> true);
  }

  /**
   * Replaces the partitions for which there are parts, in one step. A table without a partition key
   * has all its rows replaced.
   *
   * @throws EngineException NOT_IMPLEMENTED for a replicated table
   */
  public InsertResult replacePartitions() throws IOException {
    Set<String> written =
        parts.stream().map(part -> part.name().partition()).collect(Collectors.toSet());
    return begun.definition().partitionKey().isEmpty() ? replaceAll() : replace(written::contains);
  }

  private InsertResult replace(Predicate<String> partitions) throws IOException {
    if (storage instanceof MergeTreeStorage local) {
      InsertResult result = adopt(local, partitions);
      local.deleteDropped();
      return result;
    }
    throw EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "imported parts can't replace the rows of the replicated table %s; truncate it first",
        table.name().text());
  }

  private void end() {
    Check.argument(!ended, "the import has ended; begin a new one");
    ended = true;
    admit(storage, settings);
    if (!table.entry().create().equals(begun.entry().create())) {
      throw EngineException.of(
          ErrorCode.ABORTED,
          "table %s was altered while parts were built for it; nothing was inserted, insert again",
          table.name().text());
    }
  }

  private InsertResult adopt(MergeTreeStorage local, Predicate<String> replaced)
      throws IOException {
    awaitCatchUp(storage);
    Map<PartName, String> directories = new LinkedHashMap<>();
    parts.forEach(part -> directories.put(part.name(), path(part.name())));
    List<PartName> names = new ArrayList<>();
    IoAction adopting =
        () -> {
          end();
          names.addAll(local.partitionCommands().adoptInPlaceOf(table, directories, replaced));
        };
    storage.context().running().changing(storage, () -> table.exclusively(adopting));
    local.start();
    return result(new TableInsert.Committed(names, List.of(), 0));
  }

  @SuppressWarnings("try") // the entry only has to be there
  private InsertResult insert(Optional<String> token, Optional<PositionChange> position)
      throws IOException {
    List<PartBuilder.Block> blocks = new ArrayList<>();
    List<String> ids = new ArrayList<>();
    for (WrittenPart part : token.isPresent() ? parts : List.<WrittenPart>of()) {
      PartBuilder.Block block = new PartBuilder.Block(blocks.size(), new Hash128(0, 0));
      blocks.add(block);
      ids.add(TableInsert.blockId(part.name().partition(), block, token));
    }
    awaitCatchUp(storage);
    table.begin();
    try (RunningInserts.Entry counted = storage.context().running().enter(storage)) {
      end();
      return result(
          storage
              .commit(temporary, begun, settings)
              .run(parts, new TableInsert.Blocks(ids, blocks, token, false, position)));
    } finally {
      table.end();
    }
  }

  private InsertResult result(TableInsert.Committed committed) {
    return committed.counted(parts, table.resources().statistics());
  }

  @Override
  public void close() throws IOException {
    ended = true;
    parts.forEach(part -> table.deleteTemporary(path(part.name())));
    parts.clear();
  }
}
