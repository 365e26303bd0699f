package io.coppice.engine.table;

import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.text.ByteText;
import io.coppice.parts.name.FileNames;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.replicated.replica.SchemaHistory;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The columns that the ALTERs of a replicated table are known to have left alone: {@code
 * stable_columns.txt} in the table's directory, written together with each new definition.
 *
 * <pre>
 *   format version: 1
 *   the version of the schema
 *   the original columns, escaped as file names and divided by tabs
 *   the unchanged columns, likewise
 * </pre>
 *
 * <p>A replica that skips a version of the schema forgets all columns. A file of another version
 * proves nothing. Immutable.
 *
 * @param original stored since the table's creation, so that every insert writes them. A part may
 *     still lack one, after CLEAR COLUMN or if it comes from another table
 * @param unchanged stored with one type and one default since an ALTER added them. No part of
 *     another table was fetched since
 */
public record StableColumns(Set<String> original, Set<String> unchanged) {
  public static final String FILE = "stable_columns.txt";

  private static final String HEAD = "format version: 1";
  private static final int LIMIT_BYTES = 64 << 20;
  private static final StableColumns NONE = new StableColumns(Set.of(), Set.of());

  public StableColumns {
    original = Set.copyOf(original);
    unchanged = Set.copyOf(unchanged);
  }

  /** Those of a replicated table's present definition. */
  public static StableColumns of(TableState table) throws IOException {
    TableState.Present present = table.present();
    int version = present.history().orElseThrow().version();
    if (!table.directory().exists(FILE)) {
      Set<String> all =
          present.definition().storedColumns().stream()
              .map(ColumnDefinition::name)
              .collect(Collectors.toSet());
      return version == 0 ? new StableColumns(all, Set.of()) : NONE;
    }
    List<String> lines = ByteText.of(table.directory().readAll(FILE, LIMIT_BYTES)).lines().toList();
    return lines.size() == 4 && lines.subList(0, 2).equals(List.of(HEAD, Integer.toString(version)))
        ? new StableColumns(names(lines.get(2)), names(lines.get(3)))
        : NONE;
  }

  /** The file to write with a table's next definition, by its name; none if it stays true. */
  public static Map<String, String> after(TableState table, CreateTable next, SchemaHistory history)
      throws IOException {
    int version = table.present().history().orElseThrow().version();
    if (history.version() == version && next.columns().equals(table.create().columns())) {
      return Map.of();
    }
    // A new replica has its definition before it learns the version. In the formats of 18.16,
    // only a new sorting key raises the version, so other ALTERs may have come before it.
    StableColumns stable =
        history.version() == version + 1
                && !next.equals(table.create())
                && next.orderBy().equals(table.create().orderBy())
            ? of(table).altered(table.definition(), table.definition(next), history.since(version))
            : NONE;
    return stable.file(history.version());
  }

  /**
   * The file to write before parts of a table with its own defaults come; none if it stays true.
   */
  public static Map<String, String> beforeFetch(TableState table) throws IOException {
    StableColumns stable = of(table);
    return stable.unchanged.isEmpty()
        ? Map.of()
        : new StableColumns(stable.original, Set.of())
            .file(table.present().history().orElseThrow().version());
  }

  private Map<String, String> file(int version) {
    return Map.of(
        FILE,
        String.join("\n", HEAD, Integer.toString(version), line(original), line(unchanged), ""));
  }

  /** Whether the rows that do not store a column have always read the same constant. */
  boolean hasKeptValue(ColumnDefinition column) {
    return unchanged.contains(column.name())
        && column.expression().stream()
            .allMatch(one -> ExpressionRewriter.freeNames(one).isEmpty());
  }

  private StableColumns altered(
      TableDefinition before, TableDefinition after, List<Alter.Command> commands) {
    Map<String, ColumnDefinition> former = new HashMap<>();
    for (ColumnDefinition column : before.columns()) {
      AddedChecks.known(List.of(column.name()), commands).forEach(name -> former.put(name, column));
    }
    Set<String> stillOriginal = new HashSet<>();
    Set<String> stillUnchanged = new HashSet<>();
    for (ColumnDefinition column : after.storedColumns()) {
      ColumnDefinition old = former.get(column.name());
      if (old != null && original.contains(old.name())) {
        stillOriginal.add(column.name());
      }
      if (old == null
          ? before.column(column.name()).isEmpty()
          : (unchanged.contains(old.name())
              && old.type().equals(column.type())
              && old.expression().equals(column.expression()))) {
        stillUnchanged.add(column.name());
      }
    }
    return new StableColumns(stillOriginal, stillUnchanged);
  }

  private static String line(Set<String> names) {
    return names.stream().sorted().map(FileNames::escape).collect(Collectors.joining("\t"));
  }

  private static Set<String> names(String line) {
    return Stream.of(line.split("\t"))
        .filter(name -> !name.isEmpty())
        .flatMap(name -> FileNames.tryUnescape(name).stream())
        .collect(Collectors.toSet());
  }
}
