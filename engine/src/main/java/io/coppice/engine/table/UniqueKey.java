package io.coppice.engine.table;

import io.coppice.base.disk.Disk;
import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.store.Patches;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.VirtualColumns;
import io.coppice.parts.set.Part;
import io.coppice.parts.unique.DuplicateSearch;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The check of a primary key that is unique. A MergeTree table has one if it has the constraint
 * {@link #MARK}, which asks nothing of ClickHouse. Each commit of new parts looks for their keys by
 * a {@link DuplicateSearch}. Stateless.
 */
public final class UniqueKey {
  public static final String ENGINE = "MergeTree";
  public static final CreateTable.Constraint MARK =
      new CreateTable.Constraint("coppice_unique_primary_key", true, Literal.IntegerLiteral.of(1));

  /** The words that tell its error from that of a CHECK, which has the same code. */
  public static final String DUPLICATE = "would have two rows with the primary key";

  private UniqueKey() {}

  /** Whether a table's primary key is unique. */
  public static boolean holds(CreateTable table) {
    return !table.constraints().isEmpty()
        && table.constraints().stream().anyMatch(UniqueKey::isMark)
        && table.engineName().equals(ENGINE);
  }

  /** Whether a constraint is {@link #MARK}. */
  public static boolean isMark(CreateTable.Constraint constraint) {
    return constraint.name().equals(MARK.name());
  }

  /** Whether a column of a unique key can have a type. */
  public static boolean takes(DataType column) {
    DataType type = column.bare();
    return !column.nullable()
        && (type.isIntegerOrBool()
            || type.isDecimal()
            || type.isStringOrFixedString()
            || type.isDateOrInstant()
            || type.isEnum()
            || type == PlainType.UUID);
  }

  /** Refuses an UPDATE that may bring deleted rows back, because others may have their keys. */
  public static void checkUpdate(TableState table, Alter.Update update) {
    for (CreateTable.Assignment set : update.assignments()) {
      if (set.column().equals(VirtualColumns.ROW_EXISTS)
          && !set.expression().equals(Literal.IntegerLiteral.of(0))
          && holds(table.create())) {
        throw EngineException.of(
            ErrorCode.CANNOT_UPDATE_COLUMN,
            "%s can only be set to 0 in table %s, whose primary key is unique, because a"
                + " deleted row that comes back could repeat a key; insert the row again instead",
            set.column(),
            table.name().text());
      }
    }
  }

  /** Refuses a TTL that sets a column of a unique key, because a merge checks no keys. */
  public static void checkTtl(CreateTable table, List<CreateTable.TtlElement> rules) {
    if (!holds(table)) {
      return;
    }
    Set<String> key = new HashSet<>();
    table.primaryKey().ifPresent(columns -> columns.collectNames(key));
    for (CreateTable.TtlElement rule : rules) {
      if (rule.action() instanceof CreateTable.TtlAction.GroupBy group
          && group.assignments().stream().anyMatch(set -> key.contains(set.column()))) {
        throw EngineException.of(
            ErrorCode.BAD_TTL_EXPRESSION,
            "a TTL cannot set a key column of table %s, whose primary key is unique; leave"
                + " the key columns out of the TTL's SET",
            table.name().text());
      }
    }
  }

  /** Refuses an ALTER that would call a key unique without a check. */
  public static void checkAlter(List<Alter.Command> commands) {
    for (Alter.Command command : commands) {
      if (command instanceof Alter.AddConstraint add && isMark(add.constraint())) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "only CREATE TABLE can make a primary key unique, so %s cannot be added; create"
                + " a new table with the key, and fill it with INSERT SELECT",
            MARK.name());
      }
    }
  }

  /**
   * Throws if a key of some new parts would be in the table twice.
   *
   * @param rows the table without the new parts
   * @param added the directories of the new parts, by names that the table's parts lack
   * @param successors likewise for parts that take the place of some of the table's
   * @param replaced the parts that those take the place of
   */
  public static void check(
      TableState table,
      HeldTable rows,
      Map<PartName, String> added,
      Map<PartName, String> successors,
      Set<PartName> replaced)
      throws IOException {
    List<Part> opened = new ArrayList<>();
    try {
      open(table, added, opened);
      open(table, successors, opened);
      List<Part> others = new ArrayList<>(rows.storedParts());
      if (!replaced.isEmpty()) {
        others.removeIf(part -> replaced.contains(part.name()));
      }
      others.addAll(opened.subList(added.size(), opened.size()));
      check(table, rows, opened.subList(0, added.size()), others);
    } finally {
      opened.forEach(Part::leaveCache);
    }
  }

  private static void open(TableState table, Map<PartName, String> directories, List<Part> opened)
      throws IOException {
    for (Map.Entry<PartName, String> part : directories.entrySet()) {
      Disk directory = table.directory().beside(part.getValue()).within(part.getValue());
      opened.add(Part.outsideSet(part.getKey(), table.partSet().open(directory, part.getKey())));
    }
  }

  /** As {@link #check}, beside the parts that the table has now. */
  public static void checkNow(
      TableState table,
      Map<PartName, String> added,
      Map<PartName, String> successors,
      Set<PartName> replaced)
      throws IOException {
    try (HeldTable rows = table.publisher().hold(true)) {
      check(table, rows, added, successors, replaced);
    }
  }

  /**
   * Throws if a key of some new parts is in them twice, or in other parts. Both lists may have
   * patch parts. What it reads of a part stays in memory until that part leaves the cache.
   *
   * @param rows gives only the definition by which the parts are read
   */
  public static void check(TableState table, HeldTable rows, List<Part> added, List<Part> others)
      throws IOException {
    Optional<String> key = firstDuplicate(table, rows, added, others);
    if (key.isPresent()) {
      throw EngineException.of(
          ErrorCode.VIOLATED_CONSTRAINT,
          "table %s " + DUPLICATE + " %s",
          table.name().text(),
          key.get());
    }
  }

  /** The text of the key for which {@link #check} would throw. */
  public static Optional<String> firstDuplicate(
      TableState table, HeldTable rows, List<Part> added, List<Part> others) throws IOException {
    DuplicateSearch search =
        new DuplicateSearch(
            rows.definition(), columns(table, rows), table.resources().marks(), table.allocator());
    List<Part> patches = Patches.among(Stream.concat(others.stream(), added.stream()).toList());
    List<DuplicateSearch.Part> known = withRows(others, rows, patches);
    for (DuplicateSearch.Part fresh : withRows(added, rows, patches)) {
      rows.requireComplete();
      Optional<String> key = search.find(fresh, known);
      if (key.isPresent()) {
        return key;
      }
      known.add(fresh);
    }
    return Optional.empty();
  }

  private static List<DuplicateSearch.Part> withRows(
      List<Part> parts, HeldTable rows, List<Part> patches) {
    List<DuplicateSearch.Part> found = new ArrayList<>();
    for (Part part : parts) {
      LoadedPart stored = part.loaded().orElseThrow();
      if (!part.name().patch() && stored.rowCount() > 0) {
        found.add(new DuplicateSearch.Part(stored, () -> rows.toScan(part, patches)));
      }
    }
    return found;
  }

  private static List<String> columns(TableState table, HeldTable rows) {
    List<String> columns = new ArrayList<>();
    for (Expression element : rows.definition().primaryKey()) {
      if (!(element.bare() instanceof Identifier name)
          || rows.definition()
              .column(name.name())
              .filter(column -> takes(column.type()))
              .isEmpty()) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "table %s: %s cannot be part of a unique primary key; use plain columns as the"
                + " key, or remove the constraint %s, which makes the key unique",
            table.name().text(),
            element.text(),
            MARK.name());
      }
      columns.add(name.name());
    }
    if (columns.isEmpty()) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "table %s has no primary key that could be unique; add a PRIMARY KEY, or remove"
              + " the constraint %s",
          table.name().text(),
          MARK.name());
    }
    return columns;
  }
}
