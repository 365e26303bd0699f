package io.coppice.engine.table;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.name.DetachedName;
import io.coppice.parts.name.PartName;
import io.coppice.parts.set.Part;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A part that lacks a column computes it from the present default at each read. This refuses an
 * ALTER with {@code standard_sql} after which such a row would have another value, no fixed value,
 * or one that a constraint forbids. Confined to one thread.
 */
public final class UnstoredColumns {
  /** The condition that each row meets. */
  public static final Expression ANY_ROW = Literal.IntegerLiteral.of(1);

  private final TableState table;
  private final List<Obstacle> obstacles = new ArrayList<>();
  private final List<String> revalued = new ArrayList<>();
  private final List<ColumnDefinition> required = new ArrayList<>();
  private final Set<String> filled = new HashSet<>();
  private boolean computes;

  /** The rows that forbid the ALTER: they do not store a column, and meet a condition. */
  private record Obstacle(String column, Expression condition, Supplier<EngineException> error) {}

  public UnstoredColumns(TableState table, CreateTable altered, List<Alter.Command> commands) {
    this.table = table;
    TableDefinition after = table.definition(altered);
    Map<String, String> renamed = new HashMap<>();
    for (Alter.Command command : commands) {
      if (command instanceof Alter.RenameColumn rename) {
        renamed.put(rename.from(), rename.to());
      } else if (command instanceof Alter.Update update && update.where().equals(ANY_ROW)) {
        update.assignments().forEach(set -> filled.add(set.column()));
      }
    }
    new FormerNames(table.create(), commands)
        .applied().stream()
            .flatMap(command -> redefined(command).stream())
            .distinct()
            .forEach(
                name ->
                    after
                        .column(renamed.getOrDefault(name, name))
                        .ifPresent(column -> add(name, column, altered)));
  }

  private void add(String name, ColumnDefinition column, CreateTable altered) {
    TableDefinition before = table.definition();
    Optional<ColumnDefinition> old = before.column(name);
    if (old.isPresent()
        && !old.get()
            .expression()
            .map(Expression::text)
            .equals(column.expression().map(Expression::text))) {
      if (old.get().stored() && column.stored() && !hasFixedValue(column)) {
        required.add(column);
      }
      TableDependencies dependencies = TableDependencies.of(before);
      for (ColumnDefinition user : before.storedColumns()) {
        if (user.name().equals(name)
            ? column.stored()
            : !(old.get().stored() && column.stored())
                && user.expression()
                    .filter(
                        value ->
                            dependencies
                                .closure(dependencies.named(value), one -> !one.stored())
                                .contains(name))
                    .isPresent()) {
          revalued.add(user.name());
          obstacles.add(
              new Obstacle(user.name(), ANY_ROW, () -> takesNewDefault(table.name(), user.name())));
        }
      }
    }
    if (!column.stored() || old.filter(ColumnDefinition::stored).isPresent()) {
      return;
    }
    if (!hasFixedValue(column)) {
      required.add(column);
      if (!filled.contains(name)) {
        obstacles.add(new Obstacle(name, ANY_ROW, () -> lacksValue(table.name(), column)));
      }
      return;
    }
    computes |=
        column.expression().filter(one -> !ExpressionRewriter.freeNames(one).isEmpty()).isPresent();
    for (CreateTable.Constraint check : altered.constraints()) {
      if (!check.assume()
          && column.expression().isPresent()
          && ExpressionRewriter.freeNames(check.expression())
              .contains(Identifier.of(column.name()))) {
        Expression holds =
            ExpressionRewriter.replaceNames(
                check.expression(),
                one -> one.name().equals(column.name()) ? column.expression().get() : one);
        obstacles.add(
            new Obstacle(
                name,
                AddedChecks.violated(holds),
                () -> AddedChecks.violation(table.name(), check)));
      }
    }
  }

  /** The column that a command adds, or whose default it sets or removes. */
  public static Optional<String> redefined(Alter.Command command) {
    if (command instanceof Alter.AddColumn add) {
      return Optional.of(add.column().name());
    } else if (command instanceof Alter.ModifyColumn modify) {
      return modify.column().defaults().map(any -> modify.column().name());
    } else if (command instanceof Alter.RemoveProperty remove) {
      return switch (remove.property()) {
        case DEFAULT, MATERIALIZED, ALIAS, EPHEMERAL -> Optional.of(remove.column());
        case COMMENT, CODEC, TTL, SETTINGS -> Optional.empty();
      };
    }
    return Optional.empty();
  }

  /** Whether another replica's row could forbid the ALTER. The translation has tried constants. */
  public boolean dependsOnRows() {
    return obstacles.stream()
        .map(Obstacle::condition)
        .anyMatch(one -> one.equals(ANY_ROW) || !ExpressionRewriter.freeNames(one).isEmpty());
  }

  /** Throws if a row of the table forbids the ALTER. */
  public void check() throws IOException {
    for (Obstacle obstacle : obstacles) {
      try (HeldTable rows = table.publisher().hold(true)) {
        Set<PartName> lacking = lacking(rows, obstacle.column());
        if (!lacking.isEmpty()
            && AddedChecks.hasRow(table, rows.scan(lacking::contains), obstacle.condition())) {
          throw obstacle.error().get();
        }
      }
    }
    if (!revalued.isEmpty()) {
      checkDetached();
    }
  }

  /** Throws if an unfinished mutation may yet take a column with a new default out of parts. */
  public void checkUnfinished(String id, List<Alter.Command> mutation) {
    for (Alter.Command command : mutation) {
      if (command instanceof Alter.ClearElement clear
          && clear.element() == Alter.Element.COLUMN
          && revalued.stream().anyMatch(name -> (name + ".").startsWith(clear.name() + "."))) {
        throw EngineException.of(
            ErrorCode.BAD_ARGUMENTS,
            "mutation %s of table %s has not finished %s, so the cleared rows could get the"
                + " new default instead of the old one; wait for the mutation, or set %s = 1 to accept that",
            id,
            table.name().text(),
            clear.text(),
            ChangeKeys.COPPICE_ALLOW_VALUE_LOSS);
      }
    }
  }

  /** A part with a reason in its name was not detached by a user. */
  private void checkDetached() throws IOException {
    PartIntake intake = new PartIntake(table);
    for (String part : table.partSet().detached()) {
      if (DetachedName.tryParse(part)
              .filter(name -> name.reason().isEmpty() && !name.part().patch())
              .isPresent()
          && intake.lacksAny(part, revalued)) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "detached part %s of table %s does not store the changed column, so its rows"
                + " would get the new default instead of the old one; attach or drop the part"
                + " first, or set %s = 1 to accept that",
            part,
            table.name().text(),
            ChangeKeys.COPPICE_ALLOW_VALUE_LOSS);
      }
    }
  }

  /** Whether a new column is computed from others, which may fail for a row. */
  public boolean computesFromRows() {
    return computes;
  }

  /** The new or changed columns that each row must store. */
  public List<ColumnDefinition> required() {
    return List.copyOf(required);
  }

  private static Set<PartName> lacking(HeldTable rows, String column) {
    return rows.storedParts().stream()
        .filter(part -> !part.name().patch())
        .filter(part -> !rows.schema().seen(part, List.of()).holds(column))
        .map(Part::name)
        .collect(Collectors.toSet());
  }

  /** Whether a column is in the primary or partition key. No ALTER adds or clears such a one. */
  public static boolean isAlwaysStored(TableDefinition table, String column) {
    return table.column(column).filter(ColumnDefinition::stored).isPresent()
        && Stream.concat(
                table.sortingKey().stream().limit(table.primaryKeySize()),
                table.partitionKey().stream())
            .anyMatch(key -> ExpressionRewriter.freeNames(key).contains(Identifier.of(column)));
  }

  /** Whether a part of a table does not store a column. */
  public static boolean isLacking(TableState table, String column) {
    try (HeldTable rows = table.publisher().hold(true)) {
      return isLacking(rows, column);
    }
  }

  /** Whether one of some held parts does not store a column. */
  public static boolean isLacking(HeldTable rows, String column) {
    return !lacking(rows, column).isEmpty();
  }

  /** Whether a row that does not store a column reads as if an insert had filled it. */
  public static boolean hasFixedValue(ColumnDefinition column) {
    return column
        .expression()
        .map(value -> isFixed(column.defaultKind(), value))
        .orElse(!column.type().canBecomeNullable());
  }

  /** A DEFAULT that is not stored would follow each UPDATE of the columns that it uses. */
  public static boolean isFixed(Column.DefaultKind kind, Expression value) {
    return !varies(value)
        && (kind != Column.DefaultKind.DEFAULT || ExpressionRewriter.freeNames(value).isEmpty());
  }

  public static boolean varies(Expression value) {
    return ExpressionRewriter.any(
        value,
        part ->
            part instanceof FunctionCall call && !ExpressionCompiler.deterministic(call.name()));
  }

  /** Adds to a refusal the setting that forces the statement, and its risk. */
  public static EngineException forceable(EngineException refusal) {
    return new EngineException(
        refusal.code(),
        "%s. With %s = 1 the statement runs anyway, and can store wrong values"
            .formatted(refusal.getMessage(), ChangeKeys.COPPICE_ALLOW_VALUE_LOSS),
        refusal);
  }

  public static EngineException lacksValue(TableName table, ColumnDefinition column) {
    boolean computed = column.expression().isPresent();
    return EngineException.of(
        computed ? ErrorCode.NOT_IMPLEMENTED : ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN,
        "a row of table %s has no value for the new column %s, %s; give the column a"
            + " constant DEFAULT, which rows that were written without it can use",
        table.text(),
        column.name(),
        computed ? "whose default is not constant" : "which is NOT NULL");
  }

  public static EngineException takesNewDefault(TableName table, String column) {
    return EngineException.of(
        ErrorCode.NOT_IMPLEMENTED,
        "some rows do not store column %s yet, so they would get its new default instead"
            + " of the old one; first run OPTIMIZE TABLE %s FINAL",
        column,
        table.text());
  }
}
