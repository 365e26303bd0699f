package io.coppice.rowformat.read;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.language.statement.CreateTable;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.InputNames;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.text.BatchReader;
import io.coppice.parts.text.FormatSetting;
import io.coppice.parts.text.FormatSettings;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Which columns of a table an input may have. */
final class InputColumn {
  private InputColumn() {}

  /** The columns of an input without names, in order. */
  static List<ColumnDefinition> ordinary(TableDefinition table, BatchReader.Options options) {
    if (!options.columns().isEmpty()) {
      return options.columns().stream()
          .map(
              name ->
                  table
                      .column(name)
                      .orElseThrow(() -> unknown(ErrorCode.NO_SUCH_COLUMN_IN_TABLE, table, name)))
          .toList();
    }
    return table.columns().stream().filter(c -> c.defaultKind() == DefaultKind.DEFAULT).toList();
  }

  /** Whether a column is one of the {@link #ordinary} ones. */
  static boolean isExpected(ColumnDefinition column, BatchReader.Options options) {
    return options.columns().isEmpty()
        ? column.defaultKind() == DefaultKind.DEFAULT
        : options.columns().contains(column.name());
  }

  /**
   * The names of an input as the table spells them. The listener of the settings is told which are
   * skipped, and which columns are missing.
   *
   * @param input its name, for the listener
   * @param hint what may settle it if no name is a column
   * @throws EngineException if no name is a column, or a name is ambiguous
   */
  static List<String> matched(
      TableDefinition table,
      List<String> names,
      BatchReader.Options options,
      String input,
      String hint) {
    List<String> ordinary = ordinary(table, options).stream().map(ColumnDefinition::name).toList();
    List<String> all =
        options.columns().isEmpty()
            ? table.columns().stream().map(ColumnDefinition::name).toList()
            : ordinary;
    List<String> matched = InputNames.matched(names, all);
    List<String> givable =
        all.stream()
            .filter(
                name ->
                    table
                        .column(name)
                        .filter(
                            c ->
                                c.defaultKind() == DefaultKind.DEFAULT
                                    || c.defaultKind() == DefaultKind.EPHEMERAL)
                        .isPresent())
            .toList();
    FormatSettings settings = options.settings();
    if (settings.inferred()
        && settings.unread().isEmpty()
        && !settings.stated(FormatSetting.SKIP_UNKNOWN_FIELDS)) {
      for (String name : matched) {
        if (!name.isBlank() && table.column(name).isEmpty()) {
          throw EngineException.of(
              ErrorCode.INCORRECT_DATA,
              "%s has the new column '%s'%s",
              input,
              name,
              ColumnarInput.WAY_OUT);
        }
      }
    }
    if (options.skipUnknown()) {
      InputNames.requireAny(matched, givable, hint);
    }
    requireValues(table, options, name -> !matched.contains(name));
    InputNames.report(matched, givable).ifPresent(report -> options.settings().note(input, report));
    return matched;
  }

  /**
   * The column that a name in the input means; empty for one that is passed over.
   *
   * @throws EngineException INCORRECT_DATA, or what says that the column cannot be given
   */
  static Optional<ColumnDefinition> named(
      TableDefinition table, String name, BatchReader.Options options) {
    boolean skipUnknown = options.skipUnknown();
    boolean listed = options.columns().isEmpty() || options.columns().contains(name);
    Optional<ColumnDefinition> column = listed ? table.column(name) : Optional.empty();
    if (column.isEmpty()) {
      if (skipUnknown) {
        return column;
      }
      throw unknown(table, name);
    }
    DefaultKind kind = column.get().defaultKind();
    if (kind == DefaultKind.MATERIALIZED || kind == DefaultKind.ALIAS) {
      if (skipUnknown) {
        return Optional.empty();
      }
      throw EngineException.of(
          ErrorCode.ILLEGAL_COLUMN,
          "column %s of table %s is %s: it is computed and cannot be given; leave it out"
              + " of the input",
          name,
          table.name(),
          kind);
    }
    if (!ArrowMapping.readable(column.get().type())) {
      throw ArrowMapping.unwritable(name, column.get().type());
    }
    return column;
  }

  /**
   * Under {@code coppice_require_values}, refuses to store a type's default for a missing field.
   */
  static void requireValues(
      TableDefinition table, BatchReader.Options options, Predicate<String> missing) {
    if (!options.settings().is(FormatSetting.REQUIRE_VALUES)) {
      return;
    }
    for (ColumnDefinition column : ordinary(table, options)) {
      if (column.expression().isEmpty()
          && !column.type().holdsNull()
          && (column.type().bare().canBecomeNullable() || isNotNullArray(table, column))
          && missing.test(column.name())) {
        throw EngineException.of(
            ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN,
            "the input has no value for column %s, which is NOT NULL; give it a value, or"
                + " set %s = 0 to store the default of its type",
            column.name(),
            FormatSetting.REQUIRE_VALUES.text());
      }
    }
  }

  /** An array is empty in the place of NULL, unless a constraint says that it is NOT NULL. */
  static boolean isNotNullArray(TableDefinition table, ColumnDefinition column) {
    return column.type().isArray()
        && table.constraints().stream()
            .map(CreateTable.Constraint::expression)
            .anyMatch(FunctionCall.of("isNotNull", Identifier.of(column.name()))::equals);
  }

  /** Whether a list that is NULL is an error for a column, and not an empty array. */
  static boolean refusesNullLists(
      TableDefinition table, ColumnDefinition column, BatchReader.Options options) {
    return options.settings().is(FormatSetting.REQUIRE_VALUES)
        && !options.settings().is(FormatSetting.NULL_AS_DEFAULT)
        && isNotNullArray(table, column);
  }

  /** The error for a name that is no column's. */
  static EngineException unknown(TableDefinition table, String name) {
    return unknown(ErrorCode.INCORRECT_DATA, table, name);
  }

  private static EngineException unknown(ErrorCode code, TableDefinition table, String name) {
    String names =
        table.columns().stream()
            .limit(20)
            .map(ColumnDefinition::name)
            .collect(java.util.stream.Collectors.joining(", "));
    return EngineException.of(
        code,
        "the input has a column %s, which table %s does not have; it has %s%s",
        name,
        table.name(),
        names,
        table.columns().size() > 20 ? ", …" : "");
  }
}
