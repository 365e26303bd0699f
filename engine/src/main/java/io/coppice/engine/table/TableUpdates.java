package io.coppice.engine.table;

import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.Replication;
import io.coppice.engine.TableProtection;
import io.coppice.engine.alter.Footprint;
import io.coppice.engine.alter.MutationSettings;
import io.coppice.engine.alter.RowRules;
import io.coppice.engine.store.MatchedRows;
import io.coppice.engine.store.Patches;
import io.coppice.expression.compile.Effects;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Alter;
import io.coppice.merge.mutate.MutationChain;
import io.coppice.merge.mutate.MutationOptions;
import io.coppice.merge.mutate.UpdatedRows;
import io.coppice.parts.column.Encodings;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.Removals;
import io.coppice.parts.table.TableDefinition;
import java.io.IOException;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Collectors;

/**
 * Runs the lightweight UPDATEs of a table. Each writes only the new values, as patch parts. Reads
 * apply those at once, and merges write them into the parts.
 *
 * <p>Updates run one after the other, so each sees the values of the earlier ones. A mutation that
 * starts meanwhile gets a higher number, and parts apply both in that order. Reads do not see the
 * results of an unfinished mutation. So an update waits for it if it needs those results, or if its
 * rows are counted.
 *
 * <p>Thread-safe.
 */
public final class TableUpdates {
  private final TableState table;
  private final SnapshotReader reader;
  private final PartitionCommands commands;
  private final TableMutations mutating;
  private final RowIdCheck ids;
  private final Renumbering renumbering;
  private final TimeSource time;
  private final SplittableRandom chance = new SplittableRandom();
  private final StatementLock turn = new StatementLock();

  /** Gives the rows of some partitions new ids. */
  public interface Renumbering {
    void run(Set<String> partitions) throws IOException;
  }

  public TableUpdates(
      TableState table,
      SnapshotReader reader,
      PartitionCommands commands,
      TableMutations mutating,
      Renumbering renumbering) {
    this.mutating = mutating;
    this.renumbering = renumbering;
    this.ids = new RowIdCheck(table);
    this.commands = commands;
    this.table = table;
    this.reader = reader;
    this.time = table.resources().config().time();
  }

  /** Why a table can't have such updates; empty if it can. */
  public Optional<String> obstacle() {
    Optional<String> ofTable = PatchLimits.obstacle(table);
    if (ofTable.isPresent()) {
      return ofTable;
    }
    MutationOptions options = MutationOptions.of(table.create().settings());
    String lacking =
        !options.blockNumber() ? "_block_number" : options.blockOffset() ? "" : "_block_offset";
    if (lacking.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        ("lightweight updates need the column %s; run ALTER TABLE %s MODIFY SETTING"
                + " enable%s_column = 1")
            .formatted(lacking, table.name().text(), lacking));
  }

  /** The same for one update. */
  public Optional<String> obstacle(Alter.Update update) {
    return obstacle()
        .or(() -> PatchLimits.obstacle(table.present(), table.partSet().active(), update));
  }

  /**
   * Carries an update out if it finds few rows, and has to wait for nothing. The table needs no
   * setting for that.
   *
   * @return false if a mutation must do it; nothing is changed then
   */
  public boolean runIfFew(Alter.Update update, Map<String, Literal> settings, ChangedRows changed)
      throws IOException {
    if (QueryKeys.STANDARD_SQL.in(settings) || !mayBeFew(update)) {
      return false;
    }
    boolean[] done = {false};
    try (StatementLock.Held own = turn.take()) {
      table.using(() -> done[0] = attemptIfFew(update, settings, changed));
    }
    return done[0];
  }

  private boolean mayBeFew(Alter.Update update) {
    List<Part> active = table.partSet().active();
    return !table.readOnly()
        && !TableProtection.readOnly(table)
        && PatchLimits.fewRows(active) > 0
        && !mutating.hasUnfinished()
        && !mutating.merges().stopped()
        && mutating.merges().secondAttempts().isEmpty()
        && Patches.among(active).size() < PatchLimits.MAX_PATCHES
        && Effects.isDeterministic(update.where())
        && update.assignments().stream().allMatch(one -> Effects.isDeterministic(one.expression()))
        && PatchLimits.allow(table, table.present(), active, update);
  }

  @SuppressWarnings("LockNotBeforeTry") // the write lock is exchanged for the read lock
  private boolean attemptIfFew(
      Alter.Update update, Map<String, Literal> settings, ChangedRows changed) throws IOException {
    RowPlaces places = new RowPlaces(table, List.of(update), settings);
    if (places.areUsed() || !ids.ambiguous(ChangedRows.parts(table, update)).isEmpty()) {
      return false;
    }
    boolean done = false;
    table.patchUse().begin();
    try {
      table.commits().writeLock().lock(); // a merge without row ids has ended, or will not
      table.commits().readLock().lock();
      table.commits().writeLock().unlock();
      mutating.merges().patching().lock();
      try {
        done =
            mayBeFew(update)
                && patch(
                        pinned(update, settings),
                        places,
                        changed,
                        PatchLimits.fewRows(table.partSet().active()))
                    .filter(Set::isEmpty)
                    .isPresent();
        return done;
      } finally {
        mutating.merges().patching().unlock();
        table.commits().readLock().unlock();
      }
    } finally {
      table.patchUse().end(done);
    }
  }

  private Alter.Update pinned(Alter.Update update, Map<String, Literal> settings) {
    return (Alter.Update) new MutationSettings(table.definition(), settings, time).pinned(update);
  }

  /**
   * Carries an update out.
   *
   * @throws EngineException with ClickHouse's code for what it would refuse; nothing is changed
   *     then
   */
  public void run(Alter.Update update, Map<String, Literal> settings, ChangedRows changed)
      throws IOException {
    requireEnabled(update);
    try (StatementLock.Held own = turn.take()) {
      table.using(
          () -> {
            while (!attempt(update, settings, changed)) {
              Cancellation.current().check();
              if (mutating.hasUnfinished()) { // frequent mutations would overtake every attempt
                try (StatementLock.Held alone = mutating.holdBackOthers()) {
                  if (attempt(update, settings, changed)) {
                    return;
                  }
                }
              }
            }
          });
    }
  }

  /** Returns false after it has done what must come first: merges, mutations, or new row ids. */
  private boolean attempt(Alter.Update update, Map<String, Literal> settings, ChangedRows changed)
      throws IOException {
    RowPlaces places = new RowPlaces(table, List.of(update), settings);
    if (changed.wanted()) {
      places.checkBeforeWaiting();
    }
    mutating.merges().awaitSecondAttempts();
    boolean groups = CombinedRows.areMadeByTtl(table.definition());
    if (groups) {
      mutating.finishAll(); // one that applies the TTL would combine rows that the patch names
    }
    if (needsUnfinished(update)) {
      mutating.finishAll();
    }
    boolean ordered = groups || (changed.wanted() && mutating.tryToFinish());
    Set<String> ambiguous;
    table.commits().readLock().lock();
    mutating.merges().patching().lock();
    try {
      requireEnabled(update); // an ALTER may have come between
      TranslationBasis.requireForRows(table, settings);
      if ((ordered && mutating.hasUnfinished())
          || needsUnfinished(update)
          || !mutating.merges().secondAttempts().isEmpty()) {
        return false;
      }
      ambiguous = patch(pinned(update, settings), places, changed, Long.MAX_VALUE).orElseThrow();
    } finally {
      mutating.merges().patching().unlock();
      table.commits().readLock().unlock();
    }
    if (!ambiguous.isEmpty()) {
      renumbering.run(ambiguous);
    }
    return ambiguous.isEmpty();
  }

  /**
   * Whether an unfinished mutation changes what an update reads. The patch would overwrite its
   * results with values that were computed from the old ones.
   */
  private boolean needsUnfinished(Alter.Update update) {
    TableDefinition now = table.definition();
    List<Alter.Command> commands = MutationChain.ofRows(mutating.unfinishedCommands(), now);
    if (commands.isEmpty()) {
      return false;
    }
    Set<String> assigned = PatchLimits.assigned(update);
    // The mutation would store an array that the Nested gets later with the old lengths.
    if (now.storedColumns().stream()
        .filter(column -> assigned.contains(column.name()) && column.type().isArray())
        .anyMatch(column -> Encodings.nestedTable(column.name()).isPresent())) {
      return true;
    }
    return Footprint.of(commands, now).affects(Footprint.of(List.of(update), now));
  }

  private void requireEnabled(Alter.Update update) {
    obstacle(update)
        .ifPresent(
            why -> {
              throw EngineException.of(ErrorCode.NOT_IMPLEMENTED, "%s", why);
            });
  }

  /** Lets all changes of rows by patches and transactions wait until the result is closed. */
  public StatementLock.Held pause() {
    return Replication.of(table.create()) ? () -> {} : turn.take();
  }

  /** Whether this thread is within a {@link #pause}. */
  public boolean isPausedByThisThread() {
    return turn.isHeldByThisThread();
  }

  /**
   * Returns the partitions whose rows need new ids first; the update is done if there are none.
   * Empty if it finds more rows than a limit.
   */
  private Optional<Set<String>> patch(
      Alter.Update update, RowPlaces places, ChangedRows changed, long maxRows) throws IOException {
    TableDefinition now = table.definition();
    RowRules.checkUpdate(now, update);
    UniqueKey.checkUpdate(table, update);
    Surroundings here = new Surroundings(time, chance, ZoneOffset.UTC).atThisMoment();
    UpdatedRows rows = UpdatedRows.of(now, update, here);
    Scan matching =
        reader.scanCommitted(ChangedRows.parts(table, update)).in(here).where(update.where());
    // The version is taken after the snapshot, because a newer part would not get the patch.
    try (BatchStream found = PatchWriter.open(table, matching, rows);
        PatchWriter writer = new PatchWriter(table, now, rows.columns(), table.nextBlock(), here)) {
      Optional<MatchedRows> matched = writer.add(found, rows, maxRows);
      if (matched.isEmpty()) {
        return Optional.empty();
      }
      Map<PartName, String> parts = writer.finish();
      places.requireSameParts(); // only now is it known which parts were read
      Set<String> partitions =
          parts.keySet().stream()
              .flatMap(part -> part.patchedPartition().stream())
              .collect(Collectors.toSet());
      Set<String> ambiguous = ids.ambiguous(part -> partitions.contains(part.partition()));
      if (ambiguous.isEmpty() && !parts.isEmpty()) {
        commit(parts, matched.get());
      }
      changed.patched(matched.get().count());
      return Optional.of(ambiguous);
    }
  }

  /** Puts the parts among those of the table, all at once. */
  private void commit(Map<PartName, String> parts, MatchedRows matched) throws IOException {
    List<Removals.Removal> lost = List.of(Removals.Removal.of(matched.cells()));
    try {
      if (parts.size() > 1 && !table.smallParts().areBuffered(parts.values())) {
        table.smallParts().write(parts.values());
        commands.add(table, parts);
      } else {
        table.partSet().replace(table.partSet().prepare(parts), List.of());
      }
    } finally {
      table.partSet().note(lost); // afterwards, because an earlier snapshot must find it
    }
    table.patchUse().noteChange();
    mutating.lookForWork();
  }
}
