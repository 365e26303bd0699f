package io.coppice.engine;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.alter.Alteration;
import io.coppice.engine.alter.RowRules;
import io.coppice.engine.background.BackgroundTask;
import io.coppice.engine.store.Mutations.Mutation;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.write.PartBuilder;
import io.coppice.parts.write.WrittenPart;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/** A MergeTree table that commits every change to its own directory. Thread-safe. */
final class MergeTreeStorage extends AbstractMergeTreeStorage {
  private static final int PARTS_PER_UNSEEN_INSERT = 32;

  private final LocalInserts localInserts;
  private final InsertGroups groups = new InsertGroups(this::beginGroup);
  private final AtomicInteger unseenInserts = new AtomicInteger();

  MergeTreeStorage(TableState table, StorageContext context) throws IOException {
    super(table, context);
    this.localInserts = new LocalInserts(table, this::lookAfterInsert);
    table.onRetire(localInserts::close);
    if (!table.readOnly()) {
      // The power failed between the record and its part, or the part was dropped.
      localInserts.forgetDropped();
    }
  }

  // Inserts

  /**
   * Choosing a merge takes time in proportion to the parts, so among many of them not every insert
   * asks for it. The pool also looks by itself, and whenever a merge ends.
   */
  private void lookAfterInsert() {
    if (unseenInserts.incrementAndGet()
        > table.partSet().active().size() / PARTS_PER_UNSEEN_INSERT) {
      unseenInserts.set(0);
      lookForWork();
    }
  }

  @Override
  public long deduplicationWindow() {
    return localInserts.deduplicationWindow();
  }

  @Override
  public String explainMerges() {
    return merges.explained();
  }

  @Override
  public PartBuilder builder(Function<String, PartBuilder> in, String temporary) {
    PartBuilder builder = in.apply("").staging(LocalInserts.prefix(temporary));
    if (inserts().underWay() > 1) {
      localInserts.syncedFiles().ifPresent(builder::reusing);
    }
    return builder;
  }

  @Override
  public TableInsert.Commit commit(
      String temporary, TableState.Present begun, InsertSettings settings) {
    return new TableInsert.Commit() {
      @Override
      public TableInsert.Committed run(List<WrittenPart> written, TableInsert.Blocks blocks)
          throws IOException {
        return offered(
            localInserts.commit(temporary, written, blocks.ids(), begun.lastMutation()),
            blocks,
            begun);
      }

      @Override
      public InsertResult finish(PartBuilder builder, TableInsert.Finish alone) throws IOException {
        boolean merging = context.resources().config().backgroundThreads() > 0 && !merges.stopped();
        return merging && inserts().underWay() > InsertGroups.WRITERS
            ? groups.finish(begun, builder, alone)
            : alone.run();
      }

      @Override
      public Optional<JointCommits.Staged> staged(List<WrittenPart> written) {
        return Optional.of(
            new JointCommits.Staged(
                table.uuid(),
                begun.lastMutation(),
                LocalInserts.prefix(temporary),
                written.stream().map(WrittenPart::name).toList()));
      }
    };
  }

  private TableInsert beginGroup(TableState.Present begun, int count) {
    return inserts()
        .beginGroup(
            begun,
            temporary ->
                (written, blocks) ->
                    offered(
                        localInserts.commitGroup(temporary, written, count, begun.lastMutation()),
                        blocks,
                        begun));
  }

  /** Lets concurrent inserts share the synced files of a committed one. */
  private TableInsert.Committed offered(
      TableInsert.Committed committed, TableInsert.Blocks blocks, TableState.Present begun) {
    if (inserts().underWay() > 1
        && blocks.ownFiles()
        && begun.definition().settings().fsyncAfterInsert()) {
      localInserts.offer(committed.parts(), begun.lastMutation());
    }
    return committed;
  }

  // Merges and mutations

  @Override
  public Optional<BackgroundTask> nextWork() throws IOException {
    if (table.readOnly() || !table.tryBegin()) {
      return Optional.empty();
    }
    try {
      Optional<BackgroundTask> merge = merges.next();
      return merge.isPresent() ? merge : mutating.next();
    } catch (EngineException e) {
      if (e.code().equals(ErrorCode.UNKNOWN_TABLE)) {
        return Optional.empty(); // it went away meanwhile
      }
      throw e;
    } finally {
      table.end();
    }
  }

  @Override
  Optional<String> merge(OptimizeOptions options, Map<String, Literal> settings)
      throws IOException {
    mutating.finishChanges();
    return merges.optimize(options);
  }

  @Override
  List<MergeInfo> runningMerges() {
    List<MergeInfo> all = new ArrayList<>(merges.now());
    all.addAll(mutating.inProgress());
    return List.copyOf(all);
  }

  @Override
  List<MutationInfo> mutations() {
    return mutating.now();
  }

  @Override
  boolean killMutation(MutationInfo mutation) throws IOException {
    return mutating.kill(mutation);
  }

  /** Existing parts are read by the new definition at once, and rewritten in the background. */
  @Override
  void alterDefinition(List<Alter.Command> commands, Map<String, Literal> settings)
      throws IOException {
    Alteration planned = Alteration.of(create(), commands, table.profile(), settings);
    mutating.finishAffected(commands);
    requireConvertible(planned);
    Optional<Mutation> mutation;
    table.commits().writeLock().lock();
    try {
      mutation = alterExclusively(commands, settings);
    } finally {
      table.commits().writeLock().unlock();
    }
    if (mutation.isPresent()) {
      follow(mutation.get(), unlessOff(settings, "alter_sync"));
    }
  }

  private Optional<Mutation> alterExclusively(
      List<Alter.Command> commands, Map<String, Literal> settings) throws IOException {
    Alteration alteration = Alteration.of(create(), commands, table.profile(), settings);
    mutating.refuseAffected(commands);
    if (alteration.mutation().isEmpty()) {
      table.store(alteration.create(), Map.of(), table::become);
      return Optional.empty();
    }
    mutating.requireServed();
    requireColumnsLeft(alteration);
    Map<String, String> missed =
        DetachedHistory.after(table, alteration.create(), alteration.mutation());
    return Optional.of(store(alteration.create(), alteration.mutation(), missed));
  }

  @Override
  void commitMutation(List<Alter.Command> commands, Map<String, Literal> settings, String sync)
      throws IOException {
    table.using(
        () -> {
          checkRows(commands);
          mutating.requireServed();
          Mutation mutation;
          table.commits().writeLock().lock();
          try {
            RowRules.check(table.definition(), commands); // an ALTER may have come between
            mutation = store(create(), commands, Map.of());
          } finally {
            table.commits().writeLock().unlock();
          }
          follow(mutation, unlessOff(settings, sync));
        });
  }

  private void follow(Mutation mutation, boolean wait) throws IOException {
    lookForWork();
    if (wait) {
      mutating.finish(mutation);
    }
  }

  /** Makes a mutation durable together with the definition. */
  private Mutation store(
      CreateTable after, List<Alter.Command> commands, Map<String, String> others) {
    Instant now = Instant.ofEpochSecond(context.resources().config().time().wallMillis() / 1000);
    Mutation mutation = Mutation.of(table.nextBlock(), now, commands);
    Map<String, String> files = new LinkedHashMap<>(others);
    files.put(mutation.file(), mutation.content());
    boolean committed = false;
    try {
      table.store(after, files, altered -> table.become(altered, mutation));
      committed = true;
      return mutation;
    } catch (EngineException e) {
      committed = e.code().equals(ErrorCode.UNKNOWN_TABLE); // it is not there: nothing was written
      throw e;
    } finally {
      if (!committed) {
        // What is on the disk is not known: opening the table finds out.
        retire("could not be altered and must be reopened", () -> {});
      }
    }
  }

  // Parts

  @Override
  void changeParts(Alter.Command command, Map<String, Literal> settings) throws IOException {
    if (command instanceof Alter.DropPartition drop) {
      partitionCommands.drop(table, drop.partition(), false);
    } else if (command instanceof Alter.DetachPartition detach) {
      partitionCommands.drop(table, detach.partition(), true);
    } else if (command instanceof Alter.AttachPartition attach) {
      partitionCommands.attach(table, attach.partition());
    } else if (command instanceof Alter.ReplacePartition replace) {
      AbstractMergeTreeStorage from = context.tables().mergeTree(replace.from());
      from.awaitMutated(replace.partition(), settings);
      partitionCommands.replace(table, from.table, replace);
    } else if (command instanceof Alter.MovePartitionToTable move) {
      partitionCommands.move(table, moveTarget(move, MergeTreeStorage.class).table, move);
    } else {
      throw EngineException.of(
          ErrorCode.NOT_IMPLEMENTED,
          "%s is for replicated tables, and %s is not replicated",
          command.text(),
          name().text());
    }
  }

  @Override
  void dropAllParts(Map<String, Literal> settings) throws IOException {
    partitionCommands.truncate(table);
  }

  @Override
  RestoredParts restored(String key) {
    return new RestoreReceipts(table, partitionCommands, key);
  }

  @Override
  void writePatches() throws IOException {
    if (!table.readOnly()) {
      mutating.writePatches();
    }
  }

  @Override
  void deleteDropped() throws IOException {
    merges.cancelDropped();
    localInserts.forgetDropped();
    cleaner.cleanNow();
    cleaner.removeEmpty();
    cleaner.cleanNow();
  }

  @Override
  public void start() {
    if (!table.readOnly()) {
      lookForWork();
    }
  }

  @Override
  public void clean() {
    if (!table.readOnly()) {
      cleaner.removeEmpty();
      cleaner.removePatches();
      cleaner.cleanOutdated();
    }
  }
}
