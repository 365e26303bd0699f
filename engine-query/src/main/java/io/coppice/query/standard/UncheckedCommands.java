package io.coppice.query.standard;

import io.coppice.engine.table.UnstoredColumns;
import io.coppice.language.expression.Expression;
import io.coppice.language.expression.Expression.Identifier;
import io.coppice.language.rewrite.ExpressionRewriter;
import io.coppice.language.setting.ChangeKeys;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDependencies;
import io.coppice.query.context.Context;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Refuses the commands of a translated ALTER that would store values without a check, alone or
 * beside the others. It reads no rows.
 */
final class UncheckedCommands {
  /** The commands that change no value, or only remove or move whole rows within the table. */
  private static final Set<Class<? extends Alter.Command>> HARMLESS =
      Set.of(
          Alter.AddIndex.class,
          Alter.AddProjection.class,
          Alter.ApplyDeletedMask.class,
          Alter.ApplyPatches.class,
          Alter.CommentColumn.class,
          Alter.DetachPartition.class,
          Alter.DropPartition.class,
          Alter.FetchPartition.class,
          Alter.ForgetPartition.class,
          Alter.FreezePartition.class,
          Alter.ModifyColumnSetting.class,
          Alter.ModifyComment.class,
          Alter.ModifyOrderBy.class,
          Alter.ModifySampleBy.class,
          Alter.ModifySetting.class,
          Alter.MovePartitionToDisk.class,
          Alter.MovePartitionToShard.class,
          Alter.RemoveSampleBy.class,
          Alter.RemoveTtl.class,
          Alter.ResetColumnSetting.class,
          Alter.ResetSetting.class,
          Alter.SetStatistics.class,
          Alter.UnfreezePartition.class);

  /** Those that {@link AlterBinder}, {@link MergedChecks} and the table check. */
  private static final Set<Class<? extends Alter.Command>> CHECKED_ELSEWHERE =
      Set.of(
          Alter.AddColumn.class,
          Alter.AddConstraint.class,
          Alter.AttachPartition.class,
          Alter.Delete.class,
          Alter.DropElement.class,
          Alter.MaterializeTtl.class,
          Alter.ModifyColumn.class,
          Alter.ModifyQuery.class,
          Alter.ModifyTtl.class,
          Alter.MovePartitionToTable.class,
          Alter.RemoveProperty.class,
          Alter.RenameColumn.class,
          Alter.ReplacePartition.class,
          Alter.Update.class);

  private final Context context;
  private final TargetTable before;
  private final List<Alter.Command> commands;

  /** With the new columns and defaults, under the former names. */
  private final TargetTable after;

  /** The table's CHECKs and the new ones. */
  private final List<Expression> checks;

  UncheckedCommands(Context context, TargetTable before, List<Alter.Command> commands) {
    this.context = context;
    this.before = before;
    this.commands = commands;
    this.checks = new ArrayList<>(before.checks());
    Map<String, ColumnDefinition> columns = new LinkedHashMap<>();
    before.columns().forEach(column -> columns.put(column.name(), column));
    for (Alter.Command command : commands) {
      if (command instanceof Alter.AddConstraint add && !add.constraint().assume()) {
        checks.add(add.constraint().expression());
      } else if (command instanceof Alter.AddColumn add) {
        Column column = add.column();
        column
            .type()
            .ifPresent(
                type ->
                    columns.putIfAbsent(
                        column.name(),
                        with(ColumnDefinition.of(column.name(), type), column.defaults())));
      } else {
        Optional<Column.Default> value =
            command instanceof Alter.ModifyColumn modify
                ? modify.column().defaults()
                : Optional.empty();
        UnstoredColumns.redefined(command)
            .ifPresent(name -> columns.computeIfPresent(name, (any, old) -> with(old, value)));
      }
    }
    this.after = new TargetTable(before.name(), before.create(), List.copyOf(columns.values()));
  }

  private static ColumnDefinition with(ColumnDefinition column, Optional<Column.Default> value) {
    return new ColumnDefinition(
        column.name(),
        column.type(),
        column.codec(),
        value.map(Column.Default::kind).orElse(DefaultKind.DEFAULT),
        value.flatMap(Column.Default::expression));
  }

  void check() {
    for (Alter.Command command : commands) {
      requireChecked(command);
      UnstoredColumns.redefined(command).ifPresent(this::requireFed);
    }
    MergedChecks.checkAlter(before.create(), commands);
  }

  private void requireChecked(Alter.Command command) {
    if (command instanceof Alter.ClearElement clear) {
      if (clear.element() == Alter.Element.COLUMN) {
        requireClearable(clear.name());
      }
    } else if (command instanceof Alter.MaterializeElement again) {
      if (again.element() == Alter.Element.COLUMN
          && before.types().containsKey(again.name())
          && is(after, again.name(), one -> one.defaultKind() == DefaultKind.MATERIALIZED)
          && isChecked(again.name())) {
        throw Refusals.unsupported("MATERIALIZE COLUMN of a computed column with a CHECK");
      }
    } else if (!HARMLESS.contains(command.getClass())
        && !CHECKED_ELSEWHERE.contains(command.getClass())) {
      throw Refusals.unsupported("the command " + command.text());
    }
  }

  /**
   * Whether a CHECK uses a column, or one that is computed from it. New defaults may form a cycle.
   */
  private boolean isChecked(String column) {
    Map<String, ColumnDefinition> columns = new HashMap<>();
    after.columns().forEach(one -> columns.put(one.name(), one));
    Set<String> used = new HashSet<>();
    Deque<Expression> open = new ArrayDeque<>(checks);
    while (!open.isEmpty()) {
      for (Identifier name : ExpressionRewriter.freeNames(open.remove())) {
        ColumnDefinition one =
            columns.get(TableDependencies.owner(name.name(), columns::containsKey));
        if (one != null && used.add(one.name()) && one.defaultKind() != DefaultKind.DEFAULT) {
          one.expression().ifPresent(open::add);
        }
      }
    }
    return used.stream().anyMatch(name -> (name + ".").startsWith(column + "."));
  }

  private void requireClearable(String column) {
    if (is(after, column, ColumnDefinition::needsValue) || isChecked(column)) {
      throw Refusals.unsupported("CLEAR COLUMN of a column with NOT NULL or a CHECK");
    }
    if (!allowsLoss()
        && is(after, column, one -> one.expression().filter(UnstoredColumns::varies).isPresent())) {
      throw Refusals.unsupported(
          "CLEAR COLUMN of a column whose default would differ at each read");
    }
  }

  /** A materialized view would store 0 in a NOT NULL column that it does not know. */
  private void requireFed(String column) {
    if (!allowsLoss()
        && is(after, column, one -> one.stored() && one.needsValue())
        && !is(before, column, ColumnDefinition::needsValue)
        && context.engine().snapshots().catalog().routes().viewsInto(before.name()).stream()
            .anyMatch(
                view -> view.columns().stream().noneMatch(one -> one.name().equals(column)))) {
      throw Refusals.unsupported(
          "NOT NULL without a default for column "
              + column
              + ", which a materialized view does not fill,");
    }
  }

  private boolean allowsLoss() {
    return ChangeKeys.COPPICE_ALLOW_VALUE_LOSS.in(context.settings());
  }

  private static boolean is(TargetTable table, String column, Predicate<ColumnDefinition> test) {
    return table.columns().stream().filter(one -> one.name().equals(column)).anyMatch(test);
  }
}
