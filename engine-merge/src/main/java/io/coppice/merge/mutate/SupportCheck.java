package io.coppice.merge.mutate;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Alter.Command;
import io.coppice.language.statement.CreateTable;
import io.coppice.language.type.DataType;
import io.coppice.parts.expression.ExpressionCompiler;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.search.TextIndex;
import io.coppice.parts.skip.SkipIndex;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.io.IOException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Finds out before a mutation is queued whether all that it would write is supported. A part that
 * ClickHouse wrote may have columns and indexes that can only be kept as they are. Stateless.
 */
final class SupportCheck {
  private SupportCheck() {}

  /** Whether a change of the definition makes a Compact part write its data file anew. */
  static boolean rewritesColumns(Command command, LoadedPart part) {
    if (command instanceof Alter.DropElement drop) {
      return drop.element() == Alter.Element.COLUMN && holds(part, drop.name());
    }
    if (command instanceof Alter.ClearElement clear) {
      return clear.element() == Alter.Element.COLUMN && holds(part, clear.name());
    }
    return command instanceof Alter.ModifyColumn modify && part.holds(modify.column().name());
  }

  private static boolean holds(LoadedPart part, String name) {
    return part.holds(name)
        || part.columns().keySet().stream().anyMatch(c -> c.startsWith(name + "."));
  }

  static void plan(LoadedPart part, MutationPlan plan, TableDefinition table) throws IOException {
    TableDependencies dependencies = TableDependencies.of(table);
    Set<String> needed = new LinkedHashSet<>(plan.written().keySet());
    needed.addAll(plan.inputs());
    if (plan.whole(part)) {
      table.storedColumns().stream()
          .map(ColumnDefinition::name)
          .filter(name -> plan.deletes() || part.holds(name))
          .forEach(needed::add);
    }
    List<CreateTable.Index> indexes = plan.builtIndexes(part, table);
    indexes.forEach(index -> needed.addAll(dependencies.named(index.expression())));
    columns(part, needed, table);
    Map<String, DataType> types = new LinkedHashMap<>();
    table.columns().forEach(column -> types.put(column.name(), column.type()));
    ExpressionCompiler compiler = ExpressionCompiler.of(types);
    for (CreateTable.Index index : indexes) {
      if (TextIndex.is(index)) {
        TextIndex.of(index, compiler).layout(table.settings());
      } else {
        SkipIndex.of(
            index, index.expression().keyElements().stream().map(compiler::typeOf).toList());
      }
    }
  }

  static void columns(LoadedPart part, Collection<String> names, TableDefinition table) {
    for (String name : names) {
      Optional<DataType> type = table.column(name).map(ColumnDefinition::type);
      if (type.isPresent()
          && (!ArrowMapping.readable(type.get()) || part.holds(name) && !part.readable(name))) {
        throw EngineException.of(
            ErrorCode.NOT_IMPLEMENTED,
            "part %s: the statement would rewrite column %s of type %s, which is not supported; run the statement in ClickHouse",
            part.name(),
            name,
            type.get().text());
      }
    }
  }
}
