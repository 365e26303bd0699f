package io.coppice.engine.table;

import io.coppice.base.bytes.Heap;
import io.coppice.base.disk.Disk;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Replication;
import io.coppice.engine.alter.Alteration;
import io.coppice.engine.alter.EnumChanges;
import io.coppice.engine.alter.Footprint;
import io.coppice.engine.store.Patches;
import io.coppice.expression.convert.ValueLoss;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.type.DataType;
import io.coppice.language.type.DataType.NullableType;
import io.coppice.language.type.PlainType;
import io.coppice.merge.mutate.MutationChain;
import io.coppice.merge.mutate.MutationOptions;
import io.coppice.merge.mutate.MutationTask;
import io.coppice.merge.mutate.TrialMutation;
import io.coppice.parts.expression.ColumnExpression;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.StoredColumns;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSetSettings;
import io.coppice.parts.set.PartSnapshot;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.parts.write.NestedSizes;
import io.coppice.parts.write.PartChange;
import io.coppice.replicated.log.MutationEntry;
import io.coppice.replicated.replica.SchemaHistory;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Tries an ALTER or a mutation against the parts of a table before anything is stored. A mutation
 * that changes the definition cannot be killed, so it must not be able to fail on a part. Confined
 * to one thread.
 */
public final class AlterPreflight {
  private final TableState table;
  private final TableDefinition before;

  /** The parts that have passed {@link #checkAlter}, and the patches that they had then. */
  private final Map<PartName, List<PartName>> checked = new HashMap<>();

  public AlterPreflight(TableState table) {
    this.table = table;
    this.before = table.definition();
  }

  /** Refuses commands about rows that would have to write what is not supported. */
  public void checkMutation(List<Command> commands) throws IOException {
    MutationPartitions reach = new MutationPartitions(before, commands, table.allocator());
    try (PartSnapshot snapshot = table.partSet().snapshot()) {
      for (Part part : withRows(snapshot)) {
        if (!part.name().patch() && reach.mayTouch(part.name(), part.loaded().orElseThrow())) {
          requireSupported(seen(part, List.of(), before), concerning(commands, part), before);
        }
      }
    }
  }

  /**
   * Refuses a replica's mutation that fails with the checks of {@link CheckedDefaults}.
   *
   * @param earlier the unfinished mutations, in order
   */
  public void checkDefaults(
      Collection<MutationEntry> earlier, List<Command> commands, Map<String, Literal> settings)
      throws IOException {
    TableDefinition checking = CheckedDefaults.of(before, settings);
    try (PartSnapshot snapshot = table.partSet().snapshot()) {
      for (Part part : withRows(snapshot)) {
        if (part.name().patch() || concerning(commands, part).isEmpty()) {
          continue;
        }
        List<Command> all = new ArrayList<>();
        for (MutationEntry one : earlier) {
          if (one.blockNumbers().getOrDefault(part.name().partition(), -1L)
              > part.name().dataVersion()) {
            one.parsedCommands().ifPresent(all::addAll);
          }
        }
        Surroundings now =
            Surroundings.on(table.resources().config().time())
                .atThisMoment()
                .among(table.objects());
        new TrialMutation(seen(part, List.of(), before), before, now, table.allocator())
            .run(concerning(all, part), checking, concerning(commands, part));
      }
    }
  }

  /** Refuses a new part of a replica whose values cannot follow an ALTER that came meanwhile. */
  public void checkInserted(Disk files, PartName name) throws IOException {
    LoadedPart written =
        LoadedPart.open(files, name.text(), PartSetSettings.of(before).hints(), table.allocator());
    LoadedPart seen = table.present().shape().seen(written);
    try {
      List<String> converted =
          seen.columns().keySet().stream()
              .filter(column -> !seen.columns().get(column).equals(written.columns().get(column)))
              .toList();
      requireConvertible(seen, converted);
      for (String column : converted) {
        if (written.holds(column)) {
          new ConversionCheck(written, table.allocator())
              .stored(column, seen.columns().get(column));
        }
      }
      for (PartChange.Column column : pendingOfReplica(written).columns().values()) {
        for (DataType step : column.between()) {
          if (written.holds(column.oldName())) {
            new ConversionCheck(written, table.allocator()).stored(column.oldName(), step);
          }
        }
      }
    } catch (EngineException e) {
      throw e.within("table " + table.name().text() + " was altered during the insert");
    }
  }

  /** Refuses an ALTER that would change a value in a copy of another replica's part. */
  public void checkCopy(Disk files, PartName name, Alteration alteration) throws IOException {
    LoadedPart copy =
        LoadedPart.open(files, name.text(), PartSetSettings.of(before).hints(), table.allocator());
    if (copy.rowCount() == 0) {
      return;
    }
    TableDefinition after = table.definition(alteration.create());
    PartChange pending = pendingOfReplica(copy);
    List<Command> conversions =
        alteration.mutation().stream().filter(SchemaHistory::keeps).toList();
    requireConvertible(pending.thenAll(conversions).seen(copy, after), alteration.converted());
    requireStoredKept(copy, pending, alteration, after);
    requireComputedKept(pending.seen(copy, before), alteration, after);
  }

  private PartChange pendingOfReplica(LoadedPart part) {
    return PartChange.none(part.columns()).thenAll(table.present().shape().changes(part));
  }

  /** As {@link #checkMutation(List)}, for commands that come after an ALTER. */
  public void checkMutation(Alteration alteration, TableDefinition after, List<Command> commands)
      throws IOException {
    try (PartSnapshot snapshot = table.partSet().snapshot()) {
      for (Part part : withRows(snapshot)) {
        if (!part.name().patch()) {
          LoadedPart seen = seen(part, concerning(alteration.mutation(), part), after);
          requireSupported(seen, concerning(commands, part), after);
        }
      }
    }
  }

  /**
   * Refuses an ALTER that a part could not follow, or whose conversions would change a value. It
   * reads the columns that change. A further call for the same ALTER checks only the parts that
   * have come since, and what is computed from the rows that were updated since.
   */
  public void checkAlter(Alteration alteration, Map<String, Literal> settings) throws IOException {
    if (!before.equals(table.definition())) {
      new AlterPreflight(table).checkAlter(alteration, settings);
      return;
    }
    TableDefinition after = table.definition(alteration.create());
    boolean triesDefaults =
        QueryKeys.STANDARD_SQL.in(settings) || Replication.of(alteration.create());
    if (alteration.mutation().isEmpty()
        && after.columns().stream().allMatch(column -> fitsEveryPart(column, triesDefaults))) {
      return;
    }
    try (PartSnapshot snapshot = table.partSet().snapshot()) {
      List<Part> patches = Patches.among(snapshot.parts());
      List<Part> parts =
          withRows(snapshot).stream()
              .filter(part -> !isSpent(part, snapshot))
              .filter(part -> !patchNames(part, patches).equals(checked.get(part.name())))
              .toList();
      for (Part part : parts) {
        if (!checked.containsKey(part.name())) {
          requireFollows(part, alteration, after);
        }
        if (part.name().patch()) {
          continue;
        }
        List<Command> commands = concerning(alteration.mutation(), part);
        LoadedPart read = patched(part, patches, commands, after);
        requireComputable(read, commands, after);
        if (QueryKeys.STANDARD_SQL.in(settings)) {
          requireDefaults(read, after, after);
        }
        if (Replication.of(alteration.create())) {
          requireUnwrappedDefaults(read, commands, after, settings);
        }
      }
      for (Part part : parts) {
        if (!ChangeKeys.COPPICE_ALLOW_VALUE_LOSS.in(settings)) {
          if (!checked.containsKey(part.name())) {
            requireStoredKept(
                part.loaded().orElseThrow(), change(part, List.of()), alteration, after);
          }
          if (!part.name().patch()) {
            requireComputedKept(patched(part, patches, List.of(), before), alteration, after);
          }
        }
        checked.put(part.name(), patchNames(part, patches));
      }
    }
  }

  /** Whether a part is a patch that only waits to be deleted. A replica may yet fetch its parts. */
  private boolean isSpent(Part patch, PartSnapshot snapshot) {
    return patch.name().patch()
        && !Replication.of(table.create())
        && snapshot.parts().stream().noneMatch(part -> Patches.isNeeded(patch, part));
  }

  /** Whether a column reads as before, or is new and has no default that must be tried. */
  private boolean fitsEveryPart(ColumnDefinition column, boolean triesDefaults) {
    return before
        .column(column.name())
        .map(
            old ->
                old.type().equals(column.type())
                    && old.defaultKind() == column.defaultKind()
                    && old.expression().equals(column.expression()))
        .orElseGet(
            () -> column.expression().isEmpty() || !triesDefaults && !column.type().isArray());
  }

  /**
   * Whether an ALTER converts a column to a type that may not hold all of its values, also on the
   * way to another type.
   */
  public boolean narrows(Alteration alteration) {
    TableDefinition after = table.definition(alteration.create());
    for (Alter.ModifyColumn modify : conversions(alteration, after)) {
      String name = modify.column().name();
      DataType from = before.column(name).orElseThrow().type();
      ColumnDefinition now = after.column(name).orElseThrow();
      if (ValueLoss.isPossible(from, now.type())
          || PartChange.refusesNulls(from, now.type(), now)
          || (Collections.frequency(alteration.converted(), name) > 1
              && ValueLoss.isPossible(from, modify.column().type().orElseThrow()))) {
        return true;
      }
    }
    return false;
  }

  private void requireFollows(Part part, Alteration alteration, TableDefinition after)
      throws IOException {
    List<Command> commands = concerning(alteration.mutation(), part);
    LoadedPart old = seen(part, List.of(), before);
    LoadedPart seen = seen(part, commands, after);
    if (!part.name().patch()) {
      requireSupported(
          old, commands.stream().filter(AlterPreflight::changesColumn).toList(), before);
      requireSupported(seen, commands.stream().filter(c -> !changesColumn(c)).toList(), after);
      requireSameKeys(old, after);
    }
    requireConvertible(seen, alteration.converted());
  }

  /** A replica's merges would store a new default without the checks of {@link CheckedDefaults}. */
  private void requireUnwrappedDefaults(
      LoadedPart seen, List<Command> commands, TableDefinition after, Map<String, Literal> settings)
      throws IOException {
    TableDefinition checking = CheckedDefaults.of(after, settings);
    if (checking.equals(after)) {
      return;
    }
    requireComputable(seen, commands, checking);
    requireDefaults(seen, after, checking);
  }

  /** Computes the new defaults for a part that lacks their columns. */
  private void requireDefaults(LoadedPart seen, TableDefinition after, TableDefinition checking)
      throws IOException {
    for (ColumnDefinition column : after.storedColumns()) {
      if (column.expression().isPresent()
          && !seen.holds(column.name())
          && !before.columns().contains(column)) {
        new ConversionCheck(seen, table.allocator()).computed(checking, column, column.type());
      }
    }
  }

  /** The commands of an ALTER that convert a column which keeps its name. */
  private List<Alter.ModifyColumn> conversions(Alteration alteration, TableDefinition after) {
    return alteration.mutation().stream()
        .filter(Alter.ModifyColumn.class::isInstance)
        .map(Alter.ModifyColumn.class::cast)
        .filter(one -> before.column(one.column().name()).isPresent())
        .filter(one -> after.column(one.column().name()).isPresent())
        .toList();
  }

  private void requireStoredKept(
      LoadedPart part, PartChange pending, Alteration alteration, TableDefinition after)
      throws IOException {
    LoadedPart old = pending.seen(part, before);
    for (Alter.ModifyColumn modify : conversions(alteration, after)) {
      String name = modify.column().name();
      if (!old.holds(name)) {
        continue;
      }
      DataType to = after.column(name).orElseThrow().type();
      ConversionCheck check = new ConversionCheck(old, table.allocator());
      check.stored(name, to);
      if (Collections.frequency(alteration.converted(), name) > 1) {
        DataType from = old.columns().get(name);
        DataType step = modify.column().type().orElseThrow();
        check.skipping(new PartChange.Column(name, from, from), step, to);
        check.stored(name, step);
      }
      new ConversionCheck(part, table.allocator())
          .skipping(pending.columns().get(name), before.column(name).orElseThrow().type(), to);
    }
  }

  /** What the ALTER clears or renews is computed too. */
  private void requireComputedKept(LoadedPart part, Alteration alteration, TableDefinition after)
      throws IOException {
    List<Command> clears =
        alteration.mutation().stream()
            .filter(Alter.ClearElement.class::isInstance)
            .filter(clear -> table.concerns(clear, PartName.parseAny(part.name()), before))
            .toList();
    LoadedPart old = clears.isEmpty() ? part : part.without(Footprint.of(clears, before).writes());
    for (Alter.ModifyColumn modify : conversions(alteration, after)) {
      ColumnDefinition from = before.column(modify.column().name()).orElseThrow();
      ColumnDefinition to = after.column(from.name()).orElseThrow();
      if (!old.holds(from.name())
          && from.expression().isPresent()
          && from.expression().equals(to.expression())) {
        new ConversionCheck(old, table.allocator()).computed(before, from, to.type());
      }
    }
  }

  private static boolean changesColumn(Command command) {
    return PartChange.serves(command) && !(command instanceof Alter.MaterializeTtl);
  }

  private static List<Part> withRows(PartSnapshot snapshot) {
    return snapshot.parts().stream().filter(p -> p.loaded().orElseThrow().rowCount() > 0).toList();
  }

  private List<Command> concerning(List<Command> commands, Part part) {
    return commands.stream().filter(c -> table.concerns(c, part.name(), before)).toList();
  }

  private LoadedPart seen(Part part, List<Command> commands, TableDefinition definition) {
    return change(part, commands).seen(part.loaded().orElseThrow(), definition);
  }

  /** A part with its patches. Defaults are computed from these values, not from the stored ones. */
  private LoadedPart patched(
      Part part, List<Part> patches, List<Command> commands, TableDefinition definition) {
    return Patches.patched(
        seen(part, commands, definition),
        Patches.of(part.name(), patches, Long.MAX_VALUE).stream()
            .map(patch -> seen(patch, commands, definition))
            .toList(),
        definition);
  }

  private static List<PartName> patchNames(Part part, List<Part> patches) {
    return Patches.of(part.name(), patches, Long.MAX_VALUE).stream().map(Part::name).toList();
  }

  private PartChange change(Part part, List<Command> commands) {
    return PartChange.none(part.loaded().orElseThrow().columns())
        .thenAll(table.changes(part))
        .thenAll(commands);
  }

  private void requireSupported(LoadedPart part, List<Command> commands, TableDefinition definition)
      throws IOException {
    MutationTask.checkSupported(
        part, commands, definition, MutationOptions.of(table.create().settings()));
  }

  /** A part that lacks a column of the sorting key is sorted by that column's present default. */
  private void requireSameKeys(LoadedPart part, TableDefinition after) {
    for (String name : TableDependencies.of(before).keyColumns()) {
      Optional<Expression> old = before.column(name).flatMap(ColumnDefinition::expression);
      if (!part.holds(name)
          && !old.equals(after.column(name).flatMap(ColumnDefinition::expression))) {
        throw EngineException.of(
            ErrorCode.ALTER_OF_COLUMN_IS_FORBIDDEN,
            "column %s is used in the sorting key and part %s does not store it yet: another default would leave its rows out of order; run OPTIMIZE TABLE … FINAL first",
            name,
            part.name());
      }
    }
  }

  private void requireConvertible(LoadedPart seen, List<String> columns) throws IOException {
    try (StoredColumns stored = new StoredColumns(seen, table.allocator())) {
      for (String column : columns) {
        for (int i = 0; seen.holds(column) && i < seen.granuleCount(); i++) {
          Cancellation.current().check();
          try (FieldVector values = stored.read(column, i, i + 1)) {
            requireNames(column, seen.columns().get(column), values);
          }
        }
        stored.forget(column);
      }
    }
  }

  /** Enums are converted by number: each number must have a name in the new type. */
  private void requireNames(String column, DataType type, FieldVector values) {
    if (EnumChanges.holdsEnum(type)) {
      VectorSchemaRoot batch =
          new VectorSchemaRoot(List.of(values.getField()), List.of(values), values.getValueCount());
      DataType text = type.nullable() ? new NullableType(PlainType.STRING) : PlainType.STRING;
      try {
        ColumnExpression.conversion(column, type, text)
            .evaluate(batch, ArrowMapping.field(column, text), table.allocator())
            .close();
      } catch (EngineException e) {
        Heap.rethrowIfFull(e);
        throw new EngineException(
            ErrorCode.UNKNOWN_ELEMENT_OF_ENUM,
            "a stored Enum value has no name in the new type; keep all values that are in use: "
                + e.getMessage(),
            e);
      }
    }
  }

  /**
   * Computes what the mutation will compute, and compares the arrays of each Nested that changes.
   */
  private void requireComputable(LoadedPart seen, List<Command> commands, TableDefinition after)
      throws IOException {
    TableDependencies dependencies = TableDependencies.of(after);
    Set<String> changed = new HashSet<>();
    Set<String> recomputed = new LinkedHashSet<>();
    for (Command command : commands) {
      if (command instanceof Alter.ClearElement clear && clear.element() == Alter.Element.COLUMN) {
        changed.addAll(dependencies.columnsNamed(clear.name()));
      }
    }
    for (Command command : MutationChain.ofRows(commands, after)) {
      if (command instanceof Alter.MaterializeElement element
          && element.element() == Alter.Element.COLUMN) {
        recomputed.add(element.name());
      }
    }
    changed.addAll(recomputed);
    Map<String, ColumnDefinition> old = new HashMap<>();
    before.columns().forEach(column -> old.put(column.name(), column));
    after.columns().stream()
        .filter(column -> !column.equals(old.get(column.name())))
        .forEach(column -> changed.add(column.name()));
    List<List<ColumnDefinition>> groups =
        dependencies.nestedGroups().stream()
            .filter(
                group ->
                    group.stream()
                        .anyMatch(
                            column ->
                                mayChangeLengths(
                                    column, old.get(column.name()), seen, changed, dependencies)))
            .toList();
    Set<String> read = new LinkedHashSet<>(recomputed);
    groups.forEach(group -> group.forEach(column -> read.add(column.name())));
    if (read.isEmpty()) {
      return;
    }
    try (BatchStream rows =
        Scan.of(seen.without(recomputed))
            .table(after)
            .columns(List.copyOf(read))
            .open(table.allocator())) {
      while (rows.next()) {
        Cancellation.current().check();
        VectorSchemaRoot batch = rows.batch();
        for (List<ColumnDefinition> group : groups) {
          NestedSizes.check(
              group,
              group.stream().map(column -> batch.getVector(column.name())).toList(),
              batch.getRowCount());
        }
      }
    } catch (EngineException e) {
      throw e.within("part " + seen.name());
    }
  }

  private static boolean mayChangeLengths(
      ColumnDefinition column,
      ColumnDefinition old,
      LoadedPart part,
      Set<String> changed,
      TableDependencies dependencies) {
    boolean becomesArray = old != null && !old.type().isArray();
    return becomesArray
        || column.expression().isPresent()
            && (!part.holds(column.name()) || changed.contains(column.name()))
            && !Collections.disjoint(
                changed, dependencies.closure(Set.of(column.name()), any -> true));
  }
}
