package io.coppice.query.system;

import io.coppice.engine.Engine;
import io.coppice.engine.MergeTable;
import io.coppice.engine.Storage;
import io.coppice.engine.Table;
import io.coppice.engine.access.Entity;
import io.coppice.engine.snapshot.CatalogVersion;
import io.coppice.engine.view.MergeStorage;
import io.coppice.engine.view.TableVersion;
import io.coppice.language.access.EntityKind;
import io.coppice.language.expression.Expression;
import io.coppice.language.statement.TableName;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDependencies;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The tables whose merges compute one row from several, and so can mix the values of rows that a
 * policy hides into a visible one. Stateless.
 */
public final class BlendedRows {
  private static final Set<MergingKind> BLENDING =
      Set.of(
          MergingKind.SUMMING,
          MergingKind.AGGREGATING,
          MergingKind.COALESCING,
          MergingKind.GRAPHITE);

  private BlendedRows() {}

  /** Whether a table blends rows, or the table behind it does. */
  public static boolean in(CatalogVersion catalog, List<String> path) {
    return AccessPaths.reached(catalog, TableName.of(path.get(0), path.get(1))).stream()
        .flatMap(name -> catalog.find(name).stream())
        .anyMatch(table -> blends(table.storage()));
  }

  /** Whether a policy tells apart rows that its table blends, or any target or member of that. */
  public static boolean mixesHidden(CatalogVersion catalog, List<String> path, Expression policy) {
    List<TableName> tables =
        new ArrayList<>(AccessPaths.reached(catalog, TableName.of(path.get(0), path.get(1))));

    for (int i = 0; i < tables.size(); i++) {
      catalog.find(tables.get(i)).filter(table -> table.storage() instanceof MergeTable).stream()
          .flatMap(merge -> catalog.tables().keySet().stream().filter(MergeStorage.pattern(merge)))
          .flatMap(member -> AccessPaths.reached(catalog, member).stream())
          .filter(member -> !tables.contains(member))
          .forEach(tables::add);
    }
    return tables.stream()
        .flatMap(name -> catalog.find(name).stream())
        .map(TableVersion::storage)
        .filter(BlendedRows::blends)
        .flatMap(member -> member.table().stream())
        .anyMatch(member -> !usesOnlyKeys(member.definition(), policy));
  }

  private static boolean blends(Storage table) {
    return MergingKind.ofEngine(table.create().engineName()).filter(BLENDING::contains).isPresent();
  }

  /** A sentence for each policy that tells apart rows which a merge would blend. */
  static List<String> warnings(Engine engine) {
    List<String> warnings = new ArrayList<>();
    for (Table table : engine.tables()) {
      List<String> path = AccessPaths.of(engine, table.name());
      if (!BLENDING.contains(table.definition().kind())) {
        continue;
      }
      for (Entity policy : engine.access().state().all(EntityKind.ROW_POLICY)) {
        List<String> on = policy.name().on();
        if ((on.equals(path) || on.equals(path.subList(0, 1)))
            && policy
                .condition()
                .filter(one -> !usesOnlyKeys(table.definition(), one))
                .isPresent()) {
          warnings.add(
              "%s uses columns outside the keys of table %s, whose merges mix the values of hidden rows into visible ones; add those columns to ORDER BY"
                  .formatted(policy.described(), table.name().text()));
        }
      }
    }
    return warnings;
  }

  private static boolean usesOnlyKeys(TableDefinition table, Expression condition) {
    Set<String> used = new HashSet<>(TableDependencies.of(table).named(condition));
    used.removeIf(name -> table.column(name).isEmpty());
    Stream.concat(table.sortingKey().stream(), table.partitionKey().stream())
        .map(Expression::bare)
        .filter(Expression.Identifier.class::isInstance)
        .forEach(key -> used.remove(((Expression.Identifier) key).name()));
    return used.isEmpty();
  }
}
