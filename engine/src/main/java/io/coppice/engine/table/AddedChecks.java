package io.coppice.engine.table;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.FunctionCall;
import io.coppice.language.expression.Literal;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.TableName;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.set.PartSetSettings;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The CHECK constraints that ALTERs with {@code standard_sql} have added to an open table. They
 * hold for its earlier rows too, and for those of inserts that had begun before. The caller has the
 * lock of the table's commits: the exclusive one for an ALTER, and any for an insert.
 */
public final class AddedChecks {
  private final TableState table;
  private final Set<String> names = new HashSet<>();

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
      if (command instanceof Alter.AddConstraint add
          && !add.constraint().assume()
          && !isOfNewColumn(add.constraint(), commands)) {
        if (mutating) {
          throw EngineException.of(
              ErrorCode.BAD_ARGUMENTS,
              "table %s has an unfinished mutation, which may violate the new constraint %s; see system.mutations",
              table.name().text(),
              add.constraint().name());
        }
        try (HeldTable rows = table.publisher().hold(true)) {
          require(add.constraint(), rows.scan(any -> true));
        }
        names.add(add.constraint().name());
      }
    }
  }

  /** No row has such a column yet. The translation checks its default. */
  private static boolean isOfNewColumn(
      CreateTable.Constraint constraint, List<Alter.Command> commands) {
    return commands.stream()
        .anyMatch(
            command ->
                command instanceof Alter.AddColumn add
                    && ExpressionRewriter.freeNames(constraint.expression())
                        .contains(Expression.Identifier.of(add.column().name())));
  }

  /** Throws if a new part violates a constraint that was added since its insert began. */
  public void checkInserted(TableState.Present begun, String directory, PartName name)
      throws IOException {
    for (CreateTable.Constraint constraint : table.create().constraints()) {
      if (names.contains(constraint.name())
          && !constraint.assume()
          && !begun.entry().create().constraints().contains(constraint)) {
        LoadedPart part =
            LoadedPart.open(
                table.directory().beside(directory).within(directory),
                name.text(),
                PartSetSettings.of(table.definition()).hints(),
                table.allocator());
        require(constraint, Scan.of(part).table(table.definition()));
      }
    }
  }

  private void require(CreateTable.Constraint constraint, Scan rows) throws IOException {
    Surroundings here = Surroundings.on(table.resources().config().time()).among(table.objects());
    try (BatchStream found =
        rows.usingColumnCache(false)
            .usingConditionCache(false)
            .in(here)
            .columns()
            .where(violated(constraint.expression()))
            .open(table.allocator())) {
      while (found.next()) {
        if (found.batch().getRowCount() > 0) {
          throw violation(table.name(), constraint);
        }
      }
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
        "a row of table %s violates the new constraint %s",
        table.text(),
        constraint.name());
  }
}
