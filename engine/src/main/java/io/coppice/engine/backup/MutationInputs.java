package io.coppice.engine.backup;

import io.coppice.engine.alter.Footprint;
import io.coppice.engine.alter.PendingExpiry;
import io.coppice.engine.alter.RowRules;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.parts.set.Part;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The pieces of a definition on which a mutation's rows depend. Immutable.
 *
 * @param columns those that it reads or writes
 * @param ttl the rules that it carries out
 */
record MutationInputs(Set<String> columns, List<TableDefinition.TtlRule> ttl) {
  /** Whether commands could give some parts other rows under a later definition. */
  static boolean differ(
      TableDefinition then, TableDefinition now, List<Alter.Command> commands, List<Part> parts) {
    List<String> unstored = unstored(now, parts);
    MutationInputs former = of(then, commands, unstored);
    MutationInputs present = of(now, commands, unstored);
    return !former.ttl.equals(present.ttl)
        || Stream.concat(former.columns.stream(), present.columns.stream())
            .filter(name -> then.column(name).isPresent() || defaultReadsColumns(now, name))
            .anyMatch(name -> !meaning(then, name).equals(meaning(now, name)));
  }

  /** Whether later commands rename, drop, clear or convert a column that some commands use. */
  static boolean changedBy(
      Stream<Alter.Command> later,
      TableDefinition table,
      List<Alter.Command> commands,
      List<Part> parts) {
    return later
        .map(command -> TableDependencies.of(table).columnsNamed(RowRules.changed(command)))
        .flatMap(Set::stream)
        .anyMatch(of(table, commands, unstored(table, parts)).columns::contains);
  }

  private static List<String> unstored(TableDefinition table, List<Part> parts) {
    return table.storedColumns().stream()
        .map(ColumnDefinition::name)
        .filter(
            name ->
                parts.stream()
                    .flatMap(part -> part.loaded().stream())
                    .anyMatch(part -> !part.holds(name)))
        .toList();
  }

  /** A mutation would write such a new column from the values that the rows had before it. */
  private static boolean defaultReadsColumns(TableDefinition table, String column) {
    return table
        .column(column)
        .filter(one -> one.defaultKind() == DefaultKind.DEFAULT)
        .flatMap(ColumnDefinition::expression)
        .filter(value -> !TableDependencies.of(table).named(value).isEmpty())
        .isPresent();
  }

  private static Optional<List<Object>> meaning(TableDefinition table, String column) {
    return table
        .column(column)
        .map(one -> List.of(one.type(), one.defaultKind(), one.expression()));
  }

  private static MutationInputs of(
      TableDefinition table, List<Alter.Command> commands, List<String> unstored) {
    TableDependencies dependencies = TableDependencies.of(table);
    Set<String> used = new HashSet<>();
    Set<String> written = Footprint.of(commands, table).writes();
    for (Alter.Command command : commands) {
      RowRules.collect(command, used);
      if (command instanceof Alter.ModifyColumn modify) {
        used.add(modify.column().name());
      }
    }
    used.addAll(written);
    boolean expires = PendingExpiry.isCarriedOutBy(commands, table);
    List<TableDefinition.TtlRule> ttl = expires ? table.ttl() : List.of();
    for (TableDefinition.TtlRule rule : ttl) {
      used.addAll(dependencies.ttlInputs(rule));
      used.add(rule.column());
      if (rule.kind() == TableDefinition.TtlKind.GROUP_BY) {
        table.storedColumns().forEach(column -> used.add(column.name()));
      }
    }
    if (expires
        || commands.stream()
            .anyMatch(
                one -> one instanceof Alter.Delete || one instanceof Alter.ApplyDeletedMask)) {
      used.addAll(unstored); // their defaults are written out
    }
    Set<String> owners =
        used.stream()
            .map(name -> TableDependencies.owner(name, one -> table.column(one).isPresent()))
            .collect(Collectors.toSet());
    return new MutationInputs(dependencies.closure(owners, column -> true), ttl);
  }
}
