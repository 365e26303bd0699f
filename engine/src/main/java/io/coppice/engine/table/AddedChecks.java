package io.coppice.engine.table;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.set.PartSetSettings;
import io.coppice.parts.table.ColumnDefinition;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The CHECK constraints and the columns that ALTERs with {@code standard_sql} have added to an open
 * table. They hold for its earlier rows too, and for those of inserts that had begun before. The
 * caller has the lock of the table's commits: the exclusive one for an ALTER, and any for an
 * insert.
 */
public final class AddedChecks {
  private final TableState table;
  private final Set<String> names = new HashSet<>();
  private final Set<String> columns = new HashSet<>();

  public AddedChecks(TableState table) {
    this.table = table;
  }

  /**
   * Throws if a row of the table violates a constraint that some commands add.
   *
   * @param mutating whether a mutation is unfinished, which would write rows without the check
   */
  public void checkAlter(List<Alter.Command> commands, boolean mutating) throws IOException {
    for (Alter.Command command : commands) {
      if (command instanceof Alter.AddConstraint add && !add.constraint().assume()) {
        if (isOfNewColumn(add.constraint(), commands)) {
          names.add(add.constraint().name());
          continue;
        }
        if (mutating) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS,
              "table %s has an unfinished mutation, which may violate the new constraint"
                  + " %s; wait until system.mutations shows that the mutation is done",
              table.name().text(),
              add.constraint().name());
        }
        try (HeldTable rows = table.publisher().hold(true)) {
          require(add.constraint(), rows.scan(any -> true));
        }
        names.add(add.constraint().name());
      }
      UnstoredColumns.redefined(command).ifPresent(columns::add);
    }
  }

  /** The conditions of a table's CHECK constraints. */
  public static List<Expression> conditions(CreateTable table) {
    return table.constraints().stream()
        .filter(one -> !one.assume())
        .map(CreateTable.Constraint::expression)
        .toList();
  }

  /** Whether rows that meet some conditions meet each CHECK of a table. */
  public static boolean havePassed(CreateTable target, List<Expression> passed) {
    return passed.stream()
        .map(Expression::text)
        .toList()
        .containsAll(conditions(target).stream().map(Expression::text).toList());
  }

  /** Throws if an UPDATE was translated before a constraint of its columns was added. */
  public void checkMutation(List<Alter.Command> commands) {
    for (CreateTable.Constraint constraint : table.create().constraints()) {
      if (names.contains(constraint.name())
          && !constraint.assume()
          && commands.stream()
              .anyMatch(one -> one instanceof Alter.Update update && misses(update, constraint))) {
        throw EngineException.of(
            ErrorCode.SERIALIZATION_ERROR,
            "table %s got the new constraint %s during the statement; run the statement again",
            table.name().text(),
            constraint.name());
      }
    }
  }

  private boolean misses(Alter.Update update, CreateTable.Constraint constraint) {
    String reason = reason(constraint);
    Predicate<Expression> checks =
        part -> part instanceof Literal.StringLiteral text && text.value().endsWith(reason);
    return update.assignments().stream()
            .anyMatch(set -> follows(constraint.expression(), set.column()))
        && update.assignments().stream()
            .noneMatch(set -> ExpressionRewriter.any(set.expression(), checks));
  }

  /** Whether an UPDATE of a column changes the value of an expression. */
  private boolean follows(Expression expression, String column) {
    return ExpressionRewriter.freeNames(expression).stream()
        .anyMatch(
            name ->
                (name.name() + ".").startsWith(column + ".")
                    || table
                        .definition()
                        .column(name.name())
                        .filter(
                            one ->
                                one.defaultKind() == Column.DefaultKind.MATERIALIZED
                                    || one.defaultKind() == Column.DefaultKind.ALIAS)
                        .flatMap(ColumnDefinition::expression)
                        .filter(computed -> follows(computed, column))
                        .isPresent());
  }

  /** The error text in a translated UPDATE, which also shows that it checks this constraint. */
  public static String reason(CreateTable.Constraint constraint) {
    return "constraint " + constraint.name() + " is violated: " + constraint.expression().text();
  }

  /** No row has such a column yet. {@link UnstoredColumns} checks its default. */
  private boolean isOfNewColumn(CreateTable.Constraint constraint, List<Alter.Command> commands) {
    return commands.stream()
        .anyMatch(
            command ->
                command instanceof Alter.AddColumn add
                    && table.definition().column(add.column().name()).isEmpty()
                    && ExpressionRewriter.freeNames(constraint.expression())
                        .contains(Expression.Identifier.of(add.column().name())));
  }

  /** Notes the new names that an ALTER, in any mode, gives to added columns. */
  public void followRenames(List<Alter.Command> commands) {
    for (Alter.Command command : commands) {
      if (command instanceof Alter.RenameColumn rename && columns.contains(rename.from())) {
        columns.add(rename.to());
      }
    }
  }

  /** The present names of columns that have missed some ALTERs. */
  public static Set<String> known(List<String> former, List<Alter.Command> missed) {
    Set<String> known = new HashSet<>(former);
    for (Alter.Command command : missed) {
      if (command instanceof Alter.RenameColumn rename && known.remove(rename.from())) {
        known.add(rename.to());
      } else if (command instanceof Alter.DropElement drop
          && drop.element() == Alter.Element.COLUMN) {
        known.removeIf(name -> (name + ".").startsWith(drop.name() + "."));
      }
    }
    return known;
  }

  /** Throws if a new part violates a constraint that was added since its insert began. */
  public void checkInserted(TableState.Present begun, String directory, PartName name)
      throws IOException {
    for (CreateTable.Constraint constraint : table.create().constraints()) {
      if (names.contains(constraint.name())
          && !constraint.assume()
          && !begun.entry().create().constraints().contains(constraint)) {
        require(constraint, Scan.of(open(directory, name)).table(table.definition()));
      }
    }
    if (columns.isEmpty()) {
      return;
    }
    List<Alter.Command> missed = table.mutations().changesSince(begun.lastMutation(), name);
    Set<String> known =
        known(
            begun.definition().storedColumns().stream().map(ColumnDefinition::name).toList(),
            missed);
    for (ColumnDefinition column : table.definition().columns()) {
      if (columns.contains(column.name()) && column.stored() && !known.contains(column.name())) {
        LoadedPart part = open(directory, name);
        if (column.expression().isPresent()) {
          new ConversionCheck(part, table.allocator())
              .computed(table.definition(), column, column.type());
        }
        if (!UnstoredColumns.hasFixedValue(column) && !part.holds(column.name())) {
          throw UnstoredColumns.lacksValue(table.name(), column);
        }
      }
    }
  }

  private LoadedPart open(String directory, PartName name) throws IOException {
    return LoadedPart.open(
        table.directory().beside(directory).within(directory),
        name.text(),
        PartSetSettings.of(table.definition()).hints(),
        table.allocator());
  }

  private void require(CreateTable.Constraint constraint, Scan rows) throws IOException {
    if (hasRow(table, rows, violated(constraint.expression()))) {
      throw violation(table.name(), constraint);
    }
  }

  static boolean hasRow(TableState table, Scan rows, Expression condition) throws IOException {
    Surroundings here = Surroundings.on(table.resources().config().time()).among(table.objects());
    try (BatchStream found =
        rows.usingColumnCache(false)
            .usingConditionCache(false)
            .in(here)
            .columns()
            .where(condition)
            .open(table.allocator())) {
      while (found.next()) {
        if (found.batch().getRowCount() > 0) {
          return true;
        }
      }
      return false;
    }
  }

  /** The condition for a row that fails a check. */
  public static Expression violated(Expression check) {
    return FunctionCall.operator(
        "not", FunctionCall.of("ifNull", check, Literal.IntegerLiteral.of(0)));
  }

  public static EngineException violation(TableName table, CreateTable.Constraint constraint) {
    return EngineException.of(
        ErrorCode.VIOLATED_CONSTRAINT,
        "a row of table %s violates the new constraint %s; change or delete such rows first",
        table.text(),
        constraint.name());
  }
}
