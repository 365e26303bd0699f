package io.coppice.engine.table;

import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.base.time.TimeSource;
import io.coppice.engine.Replication;
import io.coppice.engine.alter.Footprint;
import io.coppice.engine.alter.MutationSettings;
import io.coppice.engine.alter.RowRules;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.merge.mutate.MutationChain;
import io.coppice.merge.mutate.MutationOptions;
import io.coppice.merge.mutate.UpdatedRows;
import io.coppice.parts.column.Encodings;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDefinition.TtlKind;
import io.coppice.parts.table.TableDependencies;
import io.coppice.parts.write.PartBuilder;
import io.coppice.parts.write.PatchParts;
import io.coppice.parts.write.WrittenPart;
import java.io.IOException;
import java.time.ZoneOffset;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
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
    this.ids = new RowIdCheck(table, reader);
    this.commands = commands;
    this.table = table;
    this.reader = reader;
    this.time = table.resources().config().time();
  }

  /** Why a table can't have such updates; empty if it can. */
  public Optional<String> obstacle() {
    if (Replication.of(table.create())) {
      return Optional.of(
          "table "
              + table.name().text()
              + " is replicated, and patch parts are not written for such; use ALTER TABLE …"
              + " UPDATE");
    }
    for (ColumnDefinition column : table.definition().columns()) {
      if (PatchParts.reserves(column.name())) {
        return Optional.of(
            "lightweight updates need the virtual column %s, which a column of table %s hides"
                .formatted(column.name(), table.name().text()));
      }
    }
    MutationOptions options = MutationOptions.of(table.create().settings());
    String lacking =
        !options.blockNumber() ? "_block_number" : options.blockOffset() ? "" : "_block_offset";
    if (lacking.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "lightweight updates need the column %s; ALTER TABLE %s MODIFY SETTING enable%s_column = 1"
            .formatted(lacking, table.name().text(), lacking));
  }

  /**
   * The same for one update. Merges go by the expiry times that parts have stored, and only a
   * mutation renews those.
   */
  public Optional<String> obstacle(Alter.Update update) {
    return obstacle()
        .or(
            () ->
                changesExpiry(table.definition(), update)
                    ? Optional.of(
                        "a patch cannot change when rows expire; use ALTER TABLE … UPDATE")
                    : Optional.empty())
        .or(() -> unstoredInput(update));
  }

  /** A patch has the same columns for all parts, so it cannot follow a default that some lack. */
  private Optional<String> unstoredInput(Alter.Update update) {
    TableState.Present present = table.present();
    return TableDependencies.of(present.definition())
        .renewedAfter(
            assigned(update),
            column ->
                table.partSet().active().stream()
                    .filter(part -> !part.name().patch())
                    .anyMatch(part -> !present.seen(part, List.of()).holds(column.name())))
        .stream()
        .filter(column -> column.defaultKind() == DefaultKind.DEFAULT)
        .findFirst()
        .map(
            column ->
                "a patch cannot renew what is computed from column %s, which some parts lack; use ALTER TABLE … UPDATE"
                    .formatted(column.name()));
  }

  private static boolean changesExpiry(TableDefinition table, Alter.Update update) {
    if (table.ttl().isEmpty()) {
      return false;
    }
    TableDependencies dependencies = TableDependencies.of(table);
    Set<String> changed = Footprint.of(List.of(update), table).writes();
    return table.ttl().stream()
        .filter(rule -> rule.kind() != TtlKind.MOVE && rule.kind() != TtlKind.RECOMPRESSION)
        .anyMatch(rule -> !Collections.disjoint(dependencies.ttlInputs(rule), changed));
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
      ambiguous =
          patch(
              (Alter.Update)
                  new MutationSettings(table.definition(), settings, time).pinned(update),
              places,
              changed);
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
    Set<String> assigned = assigned(update);
    // The mutation would store an array that the Nested gets later with the old lengths.
    if (now.storedColumns().stream()
        .filter(column -> assigned.contains(column.name()) && column.type().isArray())
        .anyMatch(column -> Encodings.nestedTable(column.name()).isPresent())) {
      return true;
    }
    return Footprint.of(commands, now).affects(Footprint.of(List.of(update), now));
  }

  private static Set<String> assigned(Alter.Update update) {
    Set<String> names = new HashSet<>();
    update.assignments().forEach(assignment -> names.add(assignment.column()));
    return names;
  }

  private void requireEnabled(Alter.Update update) {
    obstacle(update)
        .ifPresent(
            why -> {
              throw EngineException.of(ErrorCode.NOT_IMPLEMENTED, "%s", why);
            });
  }

  /** Lets updates wait until the result is closed. */
  public StatementLock.Held pause() {
    return obstacle().isPresent() ? () -> {} : turn.take();
  }

  /** Returns the partitions whose rows need new ids first; the update is done if there are none. */
  private Set<String> patch(Alter.Update update, RowPlaces places, ChangedRows changed)
      throws IOException {
    TableDefinition now = table.definition();
    RowRules.checkUpdate(now, update);
    UniqueKey.checkUpdate(table, update);
    Surroundings here = new Surroundings(time, chance, ZoneOffset.UTC).atThisMoment();
    UpdatedRows rows = UpdatedRows.of(now, update, here);

    Set<String> read = new LinkedHashSet<>(rows.inputs());
    read.addAll(PatchParts.PLACE);
    try (BatchStream found =
        reader
            .scanCommitted(ChangedRows.parts(table, update))
            .usingColumnCache(false)
            .in(here)
            .columns(List.copyOf(read))
            .where(update.where())
            .open(table.allocator())) {
      return patch(found, rows, here, places, changed);
    }
  }

  /** The version is taken after the snapshot, because a newer part would not get the patch. */
  private Set<String> patch(
      BatchStream found, UpdatedRows rows, Surroundings here, RowPlaces places, ChangedRows changed)
      throws IOException {
    long version = table.nextBlock();
    PatchParts parts = PatchParts.of(table.definition(), rows.columns(), version);
    String temporary = "tmp_patch_" + version;
    Disk directory = table.directory();
    try {
      List<WrittenPart> written = write(parts, rows, found, here, directory.within(temporary));
      places.requireSameParts(); // only now is it known which parts were read
      Set<String> ambiguous =
          ids.ambiguous(
              written.stream()
                  .flatMap(part -> part.name().patchedPartition().stream())
                  .collect(Collectors.toSet()));
      if (ambiguous.isEmpty()) {
        commit(temporary, version, written);
        changed.patched(written.stream().mapToLong(WrittenPart::rowCount).sum());
      }
      return ambiguous;
    } finally {
      table.deleteTemporary(temporary);
    }
  }

  private List<WrittenPart> write(
      PatchParts parts, UpdatedRows rows, BatchStream found, Surroundings here, Disk directory)
      throws IOException {
    try (PartBuilder builder =
        PartBuilder.open(parts.table(), directory, here, table.allocator()).patching(parts)) {
      while (found.next()) {
        rows.compute(found.batch(), PatchParts.PLACE, table.allocator(), builder::add);
      }
      return builder.finish();
    }
  }

  /** Puts the parts among those of the table, all at once. */
  private void commit(String temporary, long version, List<WrittenPart> written)
      throws IOException {
    Map<PartName, String> parts = new LinkedHashMap<>();
    for (WrittenPart part : written) {
      long block = table.nextBlock();
      parts.put(
          new PartName(part.name().partition(), block, block, 0, version),
          temporary + "/" + part.name().text());
    }
    if (parts.size() > 1) {
      commands.add(table, parts);
    } else {
      table.partSet().replace(table.partSet().prepare(parts), List.of());
    }
  }
}
