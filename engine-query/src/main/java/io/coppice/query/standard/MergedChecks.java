package io.coppice.query.standard;

import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.statement.CreateTable.Constraint;
import io.coppice.language.statement.CreateTable.TtlAction;
import io.coppice.language.type.DataType;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Refuses a CHECK of values that a merge or a TTL computes, because these check nothing. */
final class MergedChecks {
  private final CreateTable table;

  /** A modified column is here twice, since it keeps what the ALTER does not mention. */
  private final List<Column> columns;

  private final List<Constraint> constraints;
  private List<CreateTable.TtlElement> ttl;

  private MergedChecks(CreateTable table) {
    this.table = table;
    this.columns = new ArrayList<>(table.columns());
    this.constraints = new ArrayList<>(table.constraints());
    this.ttl = table.ttl();
  }

  static void checkCreate(CreateTable table) {
    new MergedChecks(table).refuseExcept(List.of());
  }

  /** A table that has such a CHECK already may keep it. */
  static void checkAlter(CreateTable table, List<Alter.Command> commands) {
    MergedChecks checks = new MergedChecks(table);
    List<Constraint> before = checks.constraints.stream().filter(checks::mayBreak).toList();
    commands.forEach(checks::apply);
    checks.refuseExcept(before);
  }

  private void apply(Alter.Command command) {
    if (command instanceof Alter.AddColumn add) {
      columns.add(add.column());
    } else if (command instanceof Alter.ModifyColumn modify) {
      columns.add(modify.column());
    } else if (command instanceof Alter.AddConstraint add) {
      constraints.add(add.constraint());
    } else if (command instanceof Alter.ModifyTtl modify) {
      ttl = modify.elements();
    } else if (command instanceof Alter.DropElement drop
        && drop.element() == Alter.Element.CONSTRAINT) {
      constraints.removeIf(one -> one.name().equals(drop.name()));
    }
  }

  private void refuseExcept(List<Constraint> kept) {
    for (Constraint check : constraints) {
      if (!kept.contains(check) && mayBreak(check)) {
        throw Refusals.unsupported(
            "constraint " + check.name() + ", on a column whose values a merge or a TTL computes,");
      }
    }
  }

  private boolean mayBreak(Constraint check) {
    if (check.assume()) {
      return false;
    }
    Set<Column> used = new HashSet<>();
    collect(check.expression(), used);
    boolean several = used.stream().map(Column::name).distinct().count() > 1;
    boolean takesEmpty =
        ColumnBinder.isLength(check) && used.stream().allMatch(one -> one.defaults().isEmpty());
    return used.stream()
        .anyMatch(
            column ->
                (column.ttl().isPresent() && !takesEmpty)
                    || (!(ColumnBinder.isNotNull(check)
                            && column.type().filter(DataType::isArray).isPresent())
                        && (isRolledUp(column, several) || isMerged(column, several))));
  }

  private void collect(Expression expression, Set<Column> used) {
    for (Identifier name : ExpressionRewriter.freeNames(expression)) {
      for (Column column : columns) {
        if ((name.name() + ".").startsWith(column.name() + ".")
            && used.add(column)
            && column.kind() == Column.DefaultKind.ALIAS) {
          column
              .defaults()
              .flatMap(Column.Default::expression)
              .ifPresent(one -> collect(one, used));
        }
      }
    }
  }

  /** With {@code several} columns in a CHECK, it is enough that they come from different rows. */
  private boolean isRolledUp(Column column, boolean several) {
    return ttl.stream()
        .anyMatch(
            element ->
                element.action() instanceof TtlAction.GroupBy group
                    && ((several && !isAmong(column, group.keys().stream()))
                        || group.assignments().stream()
                            .anyMatch(set -> set.column().equalsIgnoreCase(column.name()))));
  }

  private boolean isMerged(Column column, boolean several) {
    String engine = table.engineName();
    if (engine.endsWith("GraphiteMergeTree")) {
      return column.type().filter(type -> Types.isText(type.bare())).isEmpty();
    }
    Stream<Expression> keys =
        Stream.concat(
            table.orderBy().map(CreateTable.SortingKey::expression).or(table::primaryKey).stream(),
            table.partitionBy().stream());
    if (!engine.matches(".*(Summing|Aggregating|Coalescing)MergeTree") || isAmong(column, keys)) {
      return false;
    }
    return column.type().map(type -> type.text().contains("AggregateFunction(")).orElse(true)
        || (engine.contains("Coalescing") && several)
        || (engine.contains("Summing") && isSummed(column));
  }

  private boolean isSummed(Column column) {
    DataType type = column.type().orElseThrow().bare();
    List<Expression> listed =
        table.engine().orElseThrow().arguments().stream()
            .filter(one -> !ExpressionRewriter.freeNames(one).isEmpty())
            .toList();
    return type.isContainer()
        || (type.isNumber() && (listed.size() != 1 || isAmong(column, listed.stream())));
  }

  private static boolean isAmong(Column column, Stream<Expression> lists) {
    return lists
        .flatMap(list -> list.keyElements().stream())
        .anyMatch(
            one ->
                one.bare() instanceof Identifier name
                    && name.name().equalsIgnoreCase(column.name()));
  }
}
