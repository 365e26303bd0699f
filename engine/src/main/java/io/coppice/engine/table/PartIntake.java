package io.coppice.engine.table;

import io.coppice.base.disk.Disk;
import io.coppice.base.disk.DiskPath;
import io.coppice.base.disk.LocalDisk;
import io.coppice.base.disk.SecondNames;
import io.coppice.base.duty.Cancellation;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Replication;
import io.coppice.engine.alter.EnumChanges;
import io.coppice.engine.alter.Recomputation;
import io.coppice.engine.disks.TableDisks;
import io.coppice.engine.store.ReplicaSchema;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.setting.QueryKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.language.type.DataType;
import io.coppice.merge.mutate.MutationOptions;
import io.coppice.merge.mutate.MutationTask;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.format.ColumnsFile;
import io.coppice.parts.format.PackedFile;
import io.coppice.parts.inspect.Fault;
import io.coppice.parts.inspect.PartInspector;
import io.coppice.parts.name.FileNames;
import io.coppice.parts.name.PartName;
import io.coppice.parts.projection.Projection;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartSetSettings;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.DeclaredProjections;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.parts.write.FrozenFile;
import io.coppice.parts.write.PartChange;
import io.coppice.replicated.znode.TableSchema;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Takes a part from outside a table: from {@code detached/}, another table, a backup or an import.
 * Each route brings the files durably into the table's directory, and ends in {@link #admit}. The
 * part then fits the table's present definition. The original is never changed. Confined to one
 * thread.
 */
public final class PartIntake {
  private static final System.Logger LOG = System.getLogger(PartIntake.class.getName());

  /** Rows that have expired stay until a merge, as they do after an insert. */
  private static final MutationOptions OF_INSERT = new MutationOptions(false, false, false, true);

  /**
   * The commands name each column to compute. Another one that reads it may hold inserted values,
   * from before it became MATERIALIZED.
   */
  private static final MutationOptions OF_OLDER_PART = OF_INSERT.leavingDependents();

  private final TableState table;
  private final TableDefinition definition;
  private Optional<DetachedHistory> history = Optional.empty();
  private final Map<String, Optional<FrozenPart>> frozen = new HashMap<>();

  private final boolean allowsLoss;
  private final boolean forced;
  private final boolean standard;
  private boolean readsDefaults;

  public PartIntake(TableState table) {
    this(table, Map.of());
  }

  /** For a statement, whose settings may let a conversion change values. */
  public PartIntake(TableState table, Map<String, Literal> settings) {
    this.allowsLoss = ChangeKeys.COPPICE_ALLOW_VALUE_LOSS.in(settings);
    this.standard = TranslationBasis.isIn(settings) || QueryKeys.STANDARD_SQL.in(settings);
    this.forced = ChangeKeys.COPPICE_ALLOW_ROW_LOSS.in(settings);
    this.table = table;
    this.definition = table.definition();
  }

  private DetachedHistory history() throws IOException {
    if (history.isEmpty()) {
      history = Optional.of(DetachedHistory.read(table.directory()));
    }
    return history.get();
  }

  /**
   * Writes what a directory of {@code detached/} is under the present definition.
   *
   * @param to a directory of the table's that does not exist
   * @return false, and nothing is written, if the part fits as it is and is now as durable as the
   *     table's own
   * @throws EngineException if it cannot be made to fit
   */
  public boolean detached(String detached, PartName name, String to) throws IOException {
    return detached(detached, name, to, missedBy(detached));
  }

  /** As {@link #detached(String, PartName, String)}, with the ALTERs that the part has missed. */
  public boolean detached(String detached, PartName name, String to, List<Command> alters)
      throws IOException {
    String from = "detached/" + detached;
    try {
      boolean copied = table.disks().syncOrCopy(definition, from, to);
      List<Command> missed = alters;
      if (table.directory().exists(from + "/" + FrozenFile.NAME)) {
        if (!copied) {
          SecondNames.ofDirectory(table.directory(), from, to);
          table.directory().syncDirectory("");
          copied = true;
        }
        FrozenFile.remove(table.directory().within(to), table.allocator());
        Optional<FrozenPart> foreign = foreign(detached);
        if (foreign.isPresent()) {
          TableDefinition source = table.definition(foreign.get().create());
          if (!forced) {
            requireSameKeys(source);
            requireSameGranules(foreign.get().create().name(), source, to, name);
          }
          Optional<List<Command>> since =
              sinceFrozenOnOtherReplica(foreign.get(), source, detached);
          if (!foreign.get().pending().isEmpty()) {
            replace(to, name, foreign.get().pending(), forRewriting(source), OF_OLDER_PART);
          }
          if (since.isEmpty()) {
            storeDefaults(source, to, name);
          }
          missed = definedOtherwise(foreign.get().create(), source);
          missed.addAll(since.isPresent() ? since.get() : history().missedBy(detached));
        }
      }
      LoadedPart part = open(copied ? to : from, name, definition);
      List<Command> commands = commands(part, missed);

      if (!allowsLoss) {
        requireValuesKept(part, commands);
      }
      return admit(copied ? to : from, to, name, commands);
    } catch (EngineException e) {
      throw e.within("can't attach " + from);
    }
  }

  /**
   * Adds a copy of another table's part, with the changes that it has yet to get there.
   *
   * @param to a directory of the table's that does not exist
   */
  public void copy(TableState source, Part part, String to, PartName name) throws IOException {
    new PartCopier(source).requireNoPatches(part);
    new PartCopier(source).copy(part, table, to);
    copied(source, to, name);
  }

  /** Takes a part of another table that lies durably in a temporary directory of this one. */
  public void copied(TableState source, String directory, PartName name) throws IOException {
    requireMarksFit(directory, name);
    requireSameGranules(source.name(), source.definition(), directory, name);
    staged(source.create(), source.definition(), directory, name);
  }

  /**
   * Takes a part that lies durably in a temporary directory, and has the table's columns and keys.
   *
   * @param original the definition of the source, in which the same ALIAS may have other values
   */
  public void staged(CreateTable source, TableDefinition original, String directory, PartName name)
      throws IOException {
    storeDefaults(original, directory, name);
    admit(directory, directory, name, definedOtherwise(source, original));
  }

  /**
   * Prepares the parts of a FETCH for {@code detached/}. They do not say which defaults gave the
   * values of the columns that they lack, so a later ATTACH could not store those.
   */
  public void fetched(TableSchema source, Map<PartName, String> directories) throws IOException {
    List<String> shared =
        definition.storedColumns().stream()
            .map(ColumnDefinition::name)
            .filter(name -> source.type(name).isPresent())
            .toList();
    for (Map.Entry<PartName, String> part : directories.entrySet()) {
      // The source's whole definition is read only if it matters: it may be unsupported here.
      if (!columnNames(table.directory(), part.getValue()).containsAll(shared)) {
        storeDefaults(
            table.definition(source.appliedTo(table.create())), part.getValue(), part.getKey());
      }
    }
  }

  /**
   * Takes a part that another process has built for this table, by hard links or else by a copy.
   *
   * @param from the directory of {@code part}
   */
  public void imported(Path from, LoadedPart part, String to, PartName name) throws IOException {
    requireColumns(part);
    List<String> files = new ArrayList<>(part.files().keySet());
    for (String projection : checkedProjections(part)) {
      part.disk().list(projection).forEach(file -> files.add(projection + "/" + file.name()));
    }
    try (TableDisks.Reservation space =
        table.disks().reserveNew(definition, part.sizeBytes(), part.ttl())) {
      space.directory().createDirectories(to);
      link(from, files, part.disk(), table.directory().within(to));
    }
    table.directory().syncDirectory("");
    admit(to, to, name, List.of());
  }

  private void link(Path from, List<String> files, Disk source, Disk to) throws IOException {
    Set<String> directories = new LinkedHashSet<>(Set.of(""));
    for (String file : files) {
      if (directories.add(DiskPath.parent(file))) {
        to.createDirectories(DiskPath.parent(file));
      }
      if (!(to.underlying() instanceof LocalDisk local
          && linked(from.resolve(file), local, file))) {
        SecondNames.copy(source, file, to, file);
      }
    }
    for (String directory : directories) {
      to.syncDirectory(directory);
    }
  }

  /** False for another file system or owner. The copy then reports what else may be wrong. */
  private boolean linked(Path from, LocalDisk to, String file) throws IOException {
    try {
      Files.createLink(to.root().resolve(file), from);
    } catch (FileSystemException | UnsupportedOperationException e) {
      return false;
    }
    try {
      if (definition.settings().fsyncAfterInsert()) {
        to.syncFile(file); // the builder has synced it, but it may have been copied since
      }
      return true;
    } catch (AccessDeniedException e) {
      to.delete(file);
      return false;
    }
  }

  /**
   * Rewrites a part by some commands, and checks the result. Every route ends here.
   *
   * @param to gets the result, if there are commands. It may be {@code from}
   * @return whether the part is in {@code to}
   */
  private boolean admit(String from, String to, PartName name, List<Command> changes)
      throws IOException {
    List<Command> commands = new ArrayList<>(changes);
    commands.addAll(dropRowIds(columnNames(table.directory(), from)));
    if (!commands.isEmpty() && from.equals(to)) {
      replace(to, name, commands, definition, OF_OLDER_PART);
    } else if (!commands.isEmpty()) {
      rewrite(open(from, name, definition), from, to, commands, definition, OF_OLDER_PART);
    }
    String result = commands.isEmpty() ? from : to;
    if (Replication.of(table.create())) {
      requireMarksFit(result, name); // old replicas could not read it
    }
    requireChecks(result, name);
    return result.equals(to);
  }

  private void requireMarksFit(String directory, PartName name) throws IOException {
    if (!definition.settings().adaptive()
        && open(directory, name, definition).markFormat().rows()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "a part of partition %s has adaptive granularity (granules of varying size), and"
              + " table %s has index_granularity_bytes = 0, so it takes only granules of a fixed"
              + " size; copy the rows with INSERT SELECT instead",
          name.partition(),
          table.name().text());
    }
  }

  private void requireColumns(LoadedPart part) {
    if (!part.columns()
        .equals(
            definition.storedColumns().stream()
                .collect(Collectors.toMap(ColumnDefinition::name, ColumnDefinition::type)))) {
      throw EngineException.of(
          ErrorCode.INCOMPATIBLE_COLUMNS,
          "part %s has other columns or types than table %s; build it with the PartRecipe"
              + " of this import",
          part.name(),
          table.name().text());
    }
  }

  /** The directories of the projections that an imported part lists. */
  private List<String> checkedProjections(LoadedPart part) {
    List<String> directories =
        part.checksums().stream()
            .flatMap(sums -> sums.files().keySet().stream())
            .filter(LoadedPart::isProjectionDirectory)
            .toList();
    for (String directory : directories) {
      if (Projection.supported(definition).stream()
          .noneMatch(own -> own.directory().equals(directory) && fits(part, own))) {
        throw EngineException.of(
            ErrorCode.ILLEGAL_PROJECTION,
            "%s of part %s is damaged, or is not a projection of table %s; build the part"
                + " with the PartRecipe of this import",
            directory,
            part.name(),
            table.name().text());
      }
    }
    return directories;
  }

  /** A part does not say by which definition its projection was built, so the rows must tell. */
  private boolean fits(LoadedPart part, Projection projection) {
    return projection.in(part, definition, table.allocator()).filter(projection::whole).isPresent()
        && projectionFaults(table, definition, part, projection).isEmpty();
  }

  /** A projection that queries may read is checked as a part is, and must have no rows too many. */
  public static List<String> projectionFaults(
      TableState table, TableDefinition definition, LoadedPart part, Projection projection) {
    Optional<LoadedPart> own = projection.in(part, definition, table.allocator());
    if (own.isEmpty()
        || definition.declaredProjections().afterFolding() == DeclaredProjections.Mode.IGNORE) {
      return List.of();
    }
    long rows = own.get().rowCount();
    if (rows > part.rowCount()
        || rows < part.rowCount() && !projection.aggregating() && !part.masked()) {
      return List.of("it has " + rows + " rows, and its part has " + part.rowCount());
    }
    return PartInspector.of(own.get().disk(), "all_1_1_0")
        .table(projection.table())
        .inspect(table.allocator(), Cancellation.current()::check)
        .faults()
        .stream()
        .map(Fault::text)
        .toList();
  }

  /** The name that the part in a directory of {@code detached/} is numbered from. */
  public PartName detachedName(String detached) throws IOException {
    PartName name = PartitionCommands.detachedPart(table, detached);
    return foreign(detached)
        .map(
            part -> PartitionCommands.copiedName(table.definition(part.create()), name, definition))
        .orElse(name);
  }

  /** The ALTERs that a directory of {@code detached/} has missed, as far as they are recorded. */
  private List<Command> missedBy(String detached) throws IOException {
    Optional<FrozenPart> frozen = frozen(detached);
    List<Command> missed = new ArrayList<>(frozen.map(FrozenPart::pending).orElse(List.of()));
    Optional<List<Command>> later =
        frozen.isPresent() ? since(frozen.get(), detached) : Optional.empty();
    missed.addAll(later.isPresent() ? later.get() : history().missedBy(detached));
    return missed;
  }

  private Optional<FrozenPart> frozen(String detached) throws IOException {
    if (!frozen.containsKey(detached)) {
      frozen.put(detached, FrozenPart.read(table.directory().within("detached/" + detached)));
    }
    return frozen.get(detached);
  }

  /** A part with another name may have been attached by a program that kept its file. */
  private Optional<List<Command>> since(FrozenPart part, String detached) throws IOException {
    return history()
        .since(part, table.create())
        .filter(any -> part.name().equals(PartitionCommands.detachedPart(table, detached).text()));
  }

  /** The ALTERs that a part of another replica has missed; empty for one of another table. */
  private Optional<List<Command>> sinceFrozenOnOtherReplica(
      FrozenPart part, TableDefinition source, String detached) throws IOException {
    Optional<ReplicaHooks.MissedChanges> changes =
        part.name().equals(PartitionCommands.detachedPart(table, detached).text())
            ? table.hooks().changesSince(part.schemaMark(), source)
            : Optional.empty();
    if (changes.isPresent() && changes.get().complete()) {
      return Optional.of(changes.get().commands());
    }
    Set<String> keys = TableDependencies.of(source).keyColumns();
    for (ColumnDefinition column : source.storedColumns()) {
      if (changes.isPresent() && !allowsLoss && !keys.contains(column.name())) {
        throw EngineException.of(
            ErrorCode.INCOMPATIBLE_COLUMNS,
            "this replica may not know every ALTER since the FREEZE, and one of them may"
                + " have dropped or renamed column %s; attach the part on the replica that froze"
                + " it, or set %s = 1 to match columns by name, which can lose or mix up values",
            column.name(),
            ChangeKeys.COPPICE_ALLOW_VALUE_LOSS);
      }
    }
    return Optional.empty();
  }

  /** A frozen part whose way to the present definition is not recorded. */
  private Optional<FrozenPart> foreign(String detached) throws IOException {
    Optional<FrozenPart> part = frozen(detached);
    return part.isPresent() && since(part.get(), detached).isEmpty() ? part : Optional.empty();
  }

  /** The commands for the TTL rules, skip indexes and projections that differ from a source's. */
  private List<Command> definedOtherwise(CreateTable create, TableDefinition source) {
    List<Command> commands = new ArrayList<>(unfit(create, source, table.create(), definition));
    if (!definition.ttl().isEmpty()
        && !DetachedHistory.ttlRules(create).equals(DetachedHistory.ttlRules(table.create()))) {
      commands.add(new Alter.MaterializeTtl(Optional.empty()));
    }
    return commands;
  }

  /** Stores the values that a part has in its own table, where this table would give it others. */
  private void storeDefaults(TableDefinition source, String directory, PartName name)
      throws IOException {
    Set<String> shared =
        definition.storedColumns().stream().map(ColumnDefinition::name).collect(Collectors.toSet());
    List<Command> defaults =
        keepingDefaults(source, definition, table.directory(), directory).stream()
            .filter(one -> shared.contains(((Alter.MaterializeElement) one).name()))
            .toList();
    if (!defaults.isEmpty()) {
      replace(directory, name, defaults, forRewriting(source), OF_OLDER_PART);
    }
  }

  /** This table's settings say whether files are synced. */
  private TableDefinition forRewriting(TableDefinition source) {
    return withoutOtherTtl(source.with(definition.settings()), definition);
  }

  /** Either sorting key may be the longer one, if the part lacks the further columns of ours. */
  private void requireSameKeys(TableDefinition source) {
    List<String> own = sorting(definition);
    List<String> theirs = sorting(source);
    int common = Math.min(own.size(), theirs.size());
    Set<String> further = new HashSet<>();
    definition.sortingKey().stream().skip(common).forEach(element -> element.collectNames(further));
    String different =
        !own.subList(0, common).equals(theirs.subList(0, common))
                || further.stream().anyMatch(column -> source.column(column).isPresent())
            ? "sorting key"
            : definition.primaryKeySize() > 0
                    && definition.primaryKeySize() != source.primaryKeySize()
                ? "primary key"
                : PartitionCommands.texts(definition.partitionKey())
                        .equals(PartitionCommands.texts(source.partitionKey()))
                    ? otherKeyValues(table, name -> source.column(name).map(ColumnDefinition::type))
                        .orElse("")
                    : "partition key";
    if (!different.isEmpty()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "the part was frozen in a table with another %s, so queries would miss rows;"
              + " attach it to a table that is defined like that one and use INSERT SELECT, or"
              + " set %s = 1 to attach it anyway",
          different,
          ChangeKeys.COPPICE_ALLOW_ROW_LOSS);
    }
  }

  /**
   * Tells why keys with an equal text would have other values here than in a part's source.
   *
   * @param source gives the type of a column there
   */
  public static Optional<String> otherKeyValues(
      TableState table, Function<String, Optional<DataType>> source) {
    TableDefinition own = table.definition();
    TableDependencies dependencies = TableDependencies.of(own);
    Set<String> arguments =
        dependencies.named(
            Stream.concat(own.sortingKey().stream(), own.partitionKey().stream())
                .filter(element -> !(element.bare() instanceof Expression.Identifier))
                .toList());
    Set<String> keys = dependencies.keyColumns();
    for (ColumnDefinition column : own.storedColumns()) {
      String name = column.name();
      if (arguments.contains(name)
          && source
              .apply(name)
              .filter(type -> Recomputation.inOtherZones(type, column.type()))
              .isPresent()) {
        return Optional.of("time zone of the key column " + name);
      }
      // Only a constant leaves the rows of a part in order.
      if (keys.contains(name)
          && column
              .expression()
              .filter(value -> !UnstoredColumns.isFixed(DefaultKind.DEFAULT, value))
              .isPresent()
          && source.apply(name).isEmpty()) {
        return Optional.of("sorting key");
      }
    }
    return Optional.empty();
  }

  private static List<String> sorting(TableDefinition table) {
    return IntStream.range(0, table.sortingKey().size())
        .mapToObj(
            i -> table.sortingKey().get(i).text() + (table.descending().get(i) ? " DESC" : ""))
        .toList();
  }

  /** With {@code standard_sql} a CHECK holds for all rows. ClickHouse checks only inserts. */
  private void requireChecks(String directory, PartName name) throws IOException {
    for (CreateTable.Constraint constraint : table.create().constraints()) {
      if (standard
          && !constraint.assume()
          && AddedChecks.hasRow(
              table,
              Scan.of(open(directory, name, definition)).table(definition),
              AddedChecks.violated(constraint.expression()))) {
        throw EngineException.of(
            ErrorCode.VIOLATED_CONSTRAINT,
            "a row for table %s violates its constraint %s; copy the valid rows with INSERT"
                + " SELECT instead, with a WHERE that leaves out those that violate it",
            table.name().text(),
            constraint.name());
      }
    }
  }

  /** Marks without row counts are read by the index_granularity of the table that has the part. */
  private void requireSameGranules(
      TableName from, TableDefinition source, String directory, PartName name) throws IOException {
    long written = source.settings().indexGranularity();
    long read = definition.settings().indexGranularity();
    if (written == read) {
      return;
    }
    LoadedPart part = open(directory, name, source);
    if (!part.markFormat().rows() && part.rowCount() > Math.min(written, read)) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "table %s has a part with fixed granules of %d rows, and table %s has"
              + " index_granularity = %d, so it would misread the part; copy the rows with INSERT"
              + " SELECT instead",
          from.text(),
          written,
          table.name().text(),
          read);
    }
  }

  /**
   * What drops the skip indexes and projections of a source that its target lacks or builds
   * differently.
   */
  private static List<Alter.DropElement> unfit(
      CreateTable source,
      TableDefinition original,
      CreateTable target,
      TableDefinition definition) {
    List<Alter.DropElement> commands = new ArrayList<>();
    for (CreateTable.Index index : original.indexes()) {
      if (!definition.indexes().contains(index)) {
        commands.add(new Alter.DropElement(Alter.Element.INDEX, index.name(), true));
      }
    }
    boolean sameColumns = original.columns().equals(definition.columns());
    for (CreateTable.Projection projection : source.projections()) {
      if ((!sameColumns && !layout(original, projection).equals(layout(definition, projection)))
          || target.projections().stream()
              .noneMatch(
                  own ->
                      own.name().equals(projection.name())
                          && own.select().equals(projection.select()))) {
        commands.add(new Alter.DropElement(Alter.Element.PROJECTION, projection.name(), true));
      }
    }
    return commands;
  }

  /** A skip index or projection that both tables have by name, and build differently. */
  public static Optional<String> clash(TableState table, CreateTable source, CreateTable target) {
    TableDefinition own = table.definition(target);
    return unfit(source, table.definition(source), target, own).stream()
        .filter(
            drop ->
                drop.element() == Alter.Element.INDEX
                    ? own.indexes().stream().anyMatch(index -> index.name().equals(drop.name()))
                    : own.projections().contains(drop.name()))
        .map(
            drop ->
                (drop.element() == Alter.Element.INDEX ? "index " : "projection ") + drop.name())
        .findFirst();
  }

  /** The columns and the key of a projection, with aliases written out; empty if there is none. */
  private static Optional<List<Object>> layout(
      TableDefinition parent, CreateTable.Projection declared) {
    return Projection.supported(parent).stream()
        .filter(one -> one.name().equals(declared.name()))
        .findFirst()
        .map(Projection::table)
        .map(
            own ->
                List.of(
                    own.columns().stream().map(ColumnDefinition::name).collect(Collectors.toSet()),
                    own.sortingKey()));
  }

  /**
   * The commands that write the columns which a part lacks, and which its new table would fill with
   * other values. They run under {@link #withoutOtherTtl}.
   */
  public static List<Command> keepingDefaults(
      TableDefinition old, TableDefinition now, Disk disk, String part) throws IOException {
    Set<String> names = new LinkedHashSet<>();
    Predicate<ColumnDefinition> differs =
        column ->
            now.column(column.name())
                .map(
                    own ->
                        !own.type().equals(column.type())
                            || !own.expression().equals(column.expression()))
                .orElse(column.expression().isPresent());
    // A default may use an ALIAS or EPHEMERAL column.
    boolean otherInputs =
        old.columns().stream()
            .filter(differs)
            .anyMatch(column -> !old.storedColumns().contains(column));
    for (ColumnDefinition column : old.storedColumns()) {
      if (differs.test(column) || (otherInputs && column.expression().isPresent())) {
        names.add(column.name());
      }
    }
    if (!names.isEmpty()) {
      columnNames(disk, part).forEach(names::remove);
    }
    return names.stream().map(StaleColumns::materializing).toList();
  }

  /**
   * The definition for commands that mean the columns of a part's old table. TTL rules that the new
   * one does not share must delete no rows; {@link #staged} then applies its own.
   */
  public static TableDefinition withoutOtherTtl(TableDefinition old, TableDefinition now) {
    if (old.ttl().equals(now.ttl())) {
      return old;
    }
    return new TableDefinition(
        old.name(),
        old.columns(),
        old.kind(),
        old.engineArguments(),
        old.sortingKey(),
        old.descending(),
        old.primaryKeySize(),
        old.partitionKey(),
        old.indexes(),
        old.projections(),
        old.oldSyntax(),
        List.of(),
        old.constraints(),
        old.settings(),
        Optional.empty(),
        old.declaredProjections());
  }

  /** The columns that the directory of a part stores. */
  public static List<String> columnNames(Disk disk, String part) throws IOException {
    String file = part + "/" + ColumnsFile.NAME;
    return ColumnsFile.read(disk.readAll(file, ColumnsFile.LIMIT_BYTES), file).columns().stream()
        .map(ColumnsFile.Column::name)
        .toList();
  }

  /** Whether a directory of {@code detached/} has a part without one of the table's columns. */
  boolean lacksAny(String detached, List<String> columns) throws IOException {
    String part = "detached/" + detached;
    return table.directory().exists(part + "/" + ColumnsFile.NAME)
        && !AddedChecks.known(columnNames(table.directory(), part), missedBy(detached))
            .containsAll(columns);
  }

  /**
   * Brings a new part of a replica to a later definition, in its temporary directory.
   *
   * @param recomputations run after the changes of the schema's history
   */
  public LoadedPart inserted(
      String directory, PartName name, ReplicaSchema now, List<Command> recomputations)
      throws IOException {
    List<Command> commands = new ArrayList<>(now.changes(open(directory, name, now.definition())));
    commands.addAll(recomputations);
    replace(directory, name, commands, now.definition(), OF_INSERT);
    now.history().stamp(table.directory().within(directory));
    return open(directory, name, now.definition());
  }

  /**
   * A patch finds a row of a merged part by its block number and offset. Stored ones from elsewhere
   * can equal those of other rows here, so the part gets them from its new name instead. Replicated
   * tables have no patches of ours, and their parts keep the bytes that ClickHouse expects.
   */
  private List<Command> dropRowIds(Collection<String> stored) {
    if (Replication.of(table.create())) {
      return List.of();
    }
    return Stream.of(VirtualColumns.BLOCK_NUMBER, VirtualColumns.BLOCK_OFFSET)
        .filter(name -> stored.contains(name) && definition.column(name).isEmpty())
        .<Command>map(name -> new Alter.DropElement(Alter.Element.COLUMN, name, true))
        .toList();
  }

  /** Whether a part has passed a check that holds only while the defaults stay as they are. */
  public boolean readsDefaults() {
    return readsDefaults;
  }

  private void requireValuesKept(LoadedPart part, List<Command> commands) throws IOException {
    PartChange change = PartChange.none(part.columns()).thenAll(commands);
    if (standard && part.rowCount() > 0) {
      LoadedPart seen = change.seen(part, definition);
      for (ColumnDefinition column : definition.storedColumns()) {
        if (!seen.holds(column.name()) && !UnstoredColumns.hasFixedValue(column)) {
          throw UnstoredColumns.forceable(UnstoredColumns.lacksValue(table.name(), column));
        }
        readsDefaults |= !seen.holds(column.name());
        // An ALTER sees only the detached parts of its own replica.
        if (!seen.holds(column.name())
            && table.present().history().isPresent()
            && !StableColumns.of(table).hasKeptValue(column)) {
          throw EngineException.of(
              ErrorCode.NOT_IMPLEMENTED,
              "the part does not store column %s, and another replica may have changed that"
                  + " column's default since the DETACH. Insert the part's rows again from their source. With %s = 1 the part is attached, and its rows get the current default, which may differ from their former values",
              column.name(),
              ChangeKeys.COPPICE_ALLOW_VALUE_LOSS);
        }
      }
    }
    for (PartChange.Column column : change.columns().values()) {
      if (part.holds(column.oldName())) {
        new ConversionCheck(part, table.allocator()).stored(column.oldName(), column.wanted());
      }
    }
  }

  private void replace(
      String directory,
      PartName name,
      List<Command> commands,
      TableDefinition under,
      MutationOptions options)
      throws IOException {
    String adapted = table.temporary();
    rewrite(open(directory, name, definition), directory, adapted, commands, under, options);
    table.directory().deleteRecursively(directory);
    table.directory().rename(adapted, directory);
    table.directory().syncDirectory("");
  }

  private LoadedPart open(String directory, PartName name, TableDefinition under)
      throws IOException {
    return LoadedPart.open(
        table.directory().within(directory),
        name.text(),
        PartSetSettings.of(under).hints(),
        table.allocator());
  }

  private void rewrite(
      LoadedPart part,
      String from,
      String to,
      List<Command> commands,
      TableDefinition under,
      MutationOptions options)
      throws IOException {
    Disk directory = table.directory().beside(from);
    try (MutationTask task =
        MutationTask.of(
            new MutationTask.Source(part, from),
            table.temporary(),
            commands,
            table.hooks().forWriting(under),
            options,
            directory,
            Surroundings.on(table.resources().config().time()).among(table.objects()),
            table.allocator())) {
      while (task.advance()) {
        Cancellation.current().check();
      }
      directory.rename(task.take(), to);
      directory.syncDirectory("");
    }
  }

  /**
   * The commands that compute columns of a detached part again, under their present names.
   *
   * @param elsewhere the commands of later ALTERs, of which this replica may have no record
   */
  public List<Command> recomputations(String detached, List<Command> elsewhere) throws IOException {
    List<Command> causes = new ArrayList<>(StaleColumns.causes(elsewhere));
    List<Command> recorded = StaleColumns.causes(history().missedBy(detached));
    causes.removeAll(recorded);
    causes.addAll(recorded);
    return causes;
  }

  private List<Command> commands(LoadedPart part, List<Command> missed) throws IOException {
    List<Command> commands = new ArrayList<>();
    PartChange none = PartChange.none(part.columns());
    PartChange change = none;
    for (Command command : withLastTypes(missed)) {
      // A part from another table may have a further column, under the name that a rename takes.
      if (command instanceof Alter.RenameColumn rename
          && change.columns().keySet().containsAll(List.of(rename.from(), rename.to()))) {
        Command drop = new Alter.DropElement(Alter.Element.COLUMN, rename.to(), true);
        change = change.then(drop);
        commands.add(drop);
      }
      if (!(command instanceof Alter.MaterializeElement)
          && StaleColumns.column(command).isEmpty()
          && (!(command instanceof Alter.MaterializeTtl) || !definition.ttl().isEmpty())) {
        change = change.then(command);
        commands.add(command);
      }
    }
    if (change.equals(none)) {
      commands.clear();
    }
    commands.addAll(differences(part.name(), change));
    for (String projection : part.projections()) {
      // ADD PROJECTION may give the name another meaning later.
      if (!definition.projections().contains(projection)) {
        commands.add(new Alter.DropElement(Alter.Element.PROJECTION, projection, true));
      }
    }
    for (String index : unknownIndexes(part)) {
      commands.add(new Alter.DropElement(Alter.Element.INDEX, index, true));
    }
    StaleColumns.after(missed, definition, change.columns()::containsKey).stream()
        .filter(this::canRecompute)
        .forEach(column -> commands.add(StaleColumns.materializing(column.name())));
    return commands;
  }

  /** A part from elsewhere skips the types in between, which could cut its values. */
  private static List<Command> withLastTypes(List<Command> missed) {
    Deque<Command> kept = new ArrayDeque<>();
    Set<String> converted = new HashSet<>();
    for (int i = missed.size() - 1; i >= 0; i--) {
      Command command = missed.get(i);
      if (command instanceof Alter.RenameColumn rename) {
        converted.remove(rename.from());
        if (converted.remove(rename.to())) {
          converted.add(rename.from());
        }
      }
      if (!(command instanceof Alter.ModifyColumn modify)
          || modify.column().type().isEmpty()
          || converted.add(modify.column().name())) {
        kept.addFirst(command);
      }
    }
    return List.copyOf(kept);
  }

  /** A later ALTER may have given the column an expression that only an insert can compute. */
  private boolean canRecompute(ColumnDefinition column) {
    Optional<String> obstacle = TableDependencies.of(definition).obstacleToRecomputing(column);
    if (obstacle.isPresent() && !allowsLoss) {
      throw EngineException.of(
          ErrorCode.ALTER_OF_COLUMN_IS_FORBIDDEN,
          "while it was detached, the part missed an ALTER that recomputed column %s,"
              + " which now %s. Insert the part's rows again from their source. With %s = 1 the part is attached, but keeps the outdated values of that column",
          column.name(),
          obstacle.get(),
          ChangeKeys.COPPICE_ALLOW_VALUE_LOSS);
    }
    return obstacle.isEmpty();
  }

  /**
   * The skip indexes of a part that the table lacks. ADD INDEX may give such a name another
   * meaning.
   */
  private List<String> unknownIndexes(LoadedPart part) throws IOException {
    Set<String> files = new HashSet<>(part.files().keySet());
    if (files.contains(PackedFile.SKIP_INDEXES)) {
      byte[] packed = part.readAll(PackedFile.SKIP_INDEXES, PackedFile.LIMIT_BYTES);
      PackedFile.read(packed, PackedFile.SKIP_INDEXES)
          .entries()
          .forEach(entry -> files.add(entry.name()));
    }
    Set<String> own =
        definition.indexes().stream()
            .flatMap(index -> FileNames.stemsOfIndex(index.name()).stream())
            .collect(Collectors.toSet());
    String prefix = FileNames.stemOfIndex("", true);
    // Names stay as the files spell them, since a drop also takes an unescaped name or a hash.
    return files.stream()
        .filter(file -> FileNames.isOfIndex(file, files) && file.contains("."))
        .map(file -> file.substring(0, file.lastIndexOf('.')))
        .filter(stem -> !own.contains(stem))
        .map(stem -> stem.startsWith(prefix) ? stem.substring(prefix.length()) : stem)
        .distinct()
        .sorted()
        .toList();
  }

  /**
   * The differences that no recorded ALTER explains. The part is from another table, or ClickHouse
   * has altered this one.
   */
  private List<Command> differences(String part, PartChange change) {
    List<Command> commands = new ArrayList<>();
    Set<String> keys = TableDependencies.of(definition).keyColumns();
    for (Map.Entry<String, PartChange.Column> column : change.columns().entrySet()) {
      String name = column.getKey();
      DataType stored = column.getValue().wanted();
      Optional<DataType> wanted = definition.column(name).map(ColumnDefinition::type);
      if (wanted.isEmpty() && !Scan.virtualColumns(definition).containsKey(name)) {
        refuseIfRenamed(name, stored, change);
        LOG.log(
            System.Logger.Level.WARNING,
            "{0}: part {1} is attached without its column {2}, which the table does not have",
            table.name().text(),
            part,
            name);
        commands.add(new Alter.DropElement(Alter.Element.COLUMN, name, true));
      } else if (wanted.isPresent() && !ArrowMapping.sameBytes(stored, wanted.get())) {
        EnumChanges.check(name, stored, wanted.get());
        if (ArrowMapping.readsAs(stored, wanted.get())) {
          continue;
        }
        if (keys.contains(name)) {
          throw EngineException.of(
              ErrorCode.TYPE_MISMATCH,
              "the part's key column %s has type %s, expected %s; attach the part to a table"
                  + " with the old type, and use INSERT SELECT",
              name,
              stored.text(),
              wanted.get().text());
        }
        commands.add(conversion(name, wanted.get()));
      }
    }
    return commands;
  }

  private void refuseIfRenamed(String name, DataType type, PartChange change) {
    for (ColumnDefinition column : definition.storedColumns()) {
      if (column.type().equals(type) && !change.columns().containsKey(column.name())) {
        throw EngineException.of(
            ErrorCode.INCOMPATIBLE_COLUMNS,
            "the part has a column %s that the table lacks, and lacks the table's column %s"
                + " of the same type. If the column was renamed, rename it back until the part is"
                + " attached. Otherwise run ADD COLUMN %s, attach the part, and drop that column again",
            name,
            column.name(),
            name);
      }
    }
  }

  private static Command conversion(String name, DataType type) {
    return new Alter.ModifyColumn(
        new Column(
            name,
            Optional.of(type),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            List.of(),
            Optional.empty(),
            Map.of()),
        true,
        Optional.empty(),
        Optional.empty());
  }
}
