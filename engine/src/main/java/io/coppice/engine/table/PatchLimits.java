package io.coppice.engine.table;

import io.coppice.base.check.Threshold;
import io.coppice.engine.Replication;
import io.coppice.engine.alter.Footprint;
import io.coppice.language.statement.Alter;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.parts.set.Part;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDefinition.TtlKind;
import io.coppice.parts.table.TableDependencies;
import io.coppice.parts.table.TableSettings;
import io.coppice.parts.write.PatchParts;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Which changes a patch can have, and for how many rows it is better than a rewrite. Stateless. */
public final class PatchLimits {
  /** A patch is held in memory while it is read. */
  private static final long MAX_ROWS = 100_000;

  /** Each read looks at all patches. With more, merges are stopped or behind. */
  public static final int MAX_PATCHES = 500;

  private PatchLimits() {}

  /** The rows that are few beside so many. */
  static long share(long rows) {
    return rows / Math.max(1, Threshold.PATCH_SHARE.cap(rows));
  }

  /** The most rows that a statement outside a transaction changes by a patch. */
  static long fewRows(List<Part> parts) {
    long rows = parts.stream().mapToLong(part -> part.loaded().orElseThrow().rowCount()).sum();
    return Threshold.PATCH_SHARE.isReachedBy(rows) ? Math.min(MAX_ROWS, share(rows)) : 0;
  }

  /** The same for a transaction, where a patch also spares small parts a wait for their merges. */
  public static long fewRowsOfTransaction(List<Part> parts) {
    return Threshold.PATCH_ROWS.orMore(fewRows(parts));
  }

  /** Why a table can have no patches; empty if it can. */
  static Optional<String> obstacle(TableState table) {
    if (Replication.of(table.create())) {
      return Optional.of(
          "table "
              + table.name().text()
              + " is replicated, and lightweight updates need a non-replicated table; use ALTER"
              + " TABLE … UPDATE");
    }
    return table.definition().columns().stream()
        .map(ColumnDefinition::name)
        .filter(PatchParts::reserves)
        .findFirst()
        .map(
            name ->
                "lightweight updates need the virtual column %s, which a column of table %s hides"
                    .formatted(name, table.name().text()));
  }

  /**
   * Why an update of some parts cannot be a patch. Merges go by the expiry times that parts have
   * stored, and only a mutation renews those.
   */
  static Optional<String> obstacle(
      TableState.Present schema, List<Part> parts, Alter.Update update) {
    return changesExpiry(schema.definition(), update)
        ? Optional.of(
            "a lightweight update cannot change a column that a TTL depends on; use ALTER"
                + " TABLE … UPDATE")
        : unstoredInput(schema, parts, update);
  }

  /** Whether an update may be a patch although nobody has asked for one. 18.16 reads none. */
  public static boolean allow(
      TableState table, TableState.Present schema, List<Part> parts, Alter.Update update) {
    return table.profile() != TableSettings.Profile.CLASSIC
        && !schema.definition().oldSyntax()
        && table.create().engineName().endsWith("MergeTree")
        && obstacle(table).isEmpty()
        && obstacle(schema, parts, update).isEmpty();
  }

  /** A patch has the same columns for all parts, so it cannot follow a default that some lack. */
  private static Optional<String> unstoredInput(
      TableState.Present schema, List<Part> parts, Alter.Update update) {
    return TableDependencies.of(schema.definition())
        .renewedAfter(
            assigned(update),
            column ->
                parts.stream()
                    .filter(part -> !part.name().patch())
                    .anyMatch(part -> !schema.seen(part, List.of()).holds(column.name())))
        .stream()
        .filter(column -> column.defaultKind() == DefaultKind.DEFAULT)
        .findFirst()
        .map(
            column ->
                ("a lightweight update cannot recompute what depends on column %s, which some"
                        + " parts lack; use ALTER TABLE … UPDATE")
                    .formatted(column.name()));
  }

  private static boolean changesExpiry(TableDefinition table, Alter.Update update) {
    if (table.ttl().isEmpty()) {
      return false;
    }
    TableDependencies dependencies = TableDependencies.of(table);
    Set<String> changed = Footprint.of(List.of(update), table).writes();
    return table.ttl().stream()
        .filter(rule -> rule.kind() != TtlKind.MOVE && rule.kind() != TtlKind.RECOMPRESSION)
        .anyMatch(rule -> !Collections.disjoint(dependencies.ttlInputs(rule), changed));
  }

  static Set<String> assigned(Alter.Update update) {
    Set<String> names = new HashSet<>();
    update.assignments().forEach(assignment -> names.add(assignment.column()));
    return names;
  }
}
