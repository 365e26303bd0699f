package io.coppice.merge.run;

import io.coppice.language.statement.CreateTable.Assignment;
import io.coppice.language.statement.CreateTable.TtlAction;
import io.coppice.parts.expression.Surroundings;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.table.ColumnDefinition;
import io.coppice.parts.table.MergingKind;
import io.coppice.parts.table.TableDefinition;
import io.coppice.parts.table.TableDefinition.TtlKind;
import io.coppice.parts.table.TableDefinition.TtlRule;
import io.coppice.parts.table.TableDependencies;
import io.coppice.parts.table.TableSettings.Profile;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Which columns and rows a merge is about, found out before anything is read.
 *
 * @param whole the table with all columns: defaults may be made of those that no source has
 * @param read the table with the columns that are read
 * @param written the table with the columns that the part will have: those that no source has are
 *     left out as 26.7 does, while 18.16 writes them; with the codec of the part
 * @param expiry when the rows of the sources expire
 * @param unknown whether the sources do not tell that by all rules of TTL
 * @param expires whether the TTL is carried out
 * @param fewer whether there may be fewer rows than the sources have
 */
record MergeScope(
    TableDefinition whole,
    TableDefinition read,
    TableDefinition written,
    PartExpiry expiry,
    boolean unknown,
    boolean expires,
    boolean fewer) {

  /** The engines that compute a row from several. */
  private static final Set<MergingKind> FOLDING =
      Set.of(
          MergingKind.SUMMING,
          MergingKind.AGGREGATING,
          MergingKind.COALESCING,
          MergingKind.GRAPHITE);

  static MergeScope of(
      List<LoadedPart> parts,
      TableDefinition given,
      MergeOptions options,
      Surroundings surroundings) {
    TableDefinition table = RowOrigin.with(given, options);
    long now = Math.floorDiv(surroundings.time().wallMillis(), 1000);
    PartExpiry expiry = PartExpiry.of(parts);
    boolean any = options.ttl() != MergeOptions.Ttl.LEFT && !table.ttl().isEmpty();
    boolean unknown =
        any
            && (patchesExpiry(parts, table)
                || foldsCondition(table)
                || options.ttl() == MergeOptions.Ttl.ANEW
                || parts.stream().anyMatch(part -> !PartExpiry.calculated(part, table)));
    long first = expiry.firstSeconds();
    boolean expires = any && (unknown || first != 0 && first <= now);
    Set<String> needed = needed(table);
    Set<String> absent = new HashSet<>();
    for (ColumnDefinition column : table.storedColumns()) {
      if (table.settings().profile() == Profile.MODERN
          && column.expression().isEmpty()
          && !needed.contains(column.name())
          && parts.stream()
              .noneMatch(part -> part.holds(column.name()) || part.patched(column.name()))) {
        absent.add(column.name());
      }
    }
    if (absent.containsAll(options.distinctIn())) {
      absent.removeAll(options.distinctIn()); // something must be compared
    }
    absent.removeAll(askedAtExpiry(table));
    if (expires) {
      absent.removeAll(rolledUp(table));
    }
    absent.forEach(expiry::forget);
    TableDefinition read = absent.isEmpty() ? table : table.without(absent);
    TableDefinition written = read;
    if (expiry.codec(table, now).isPresent()) {
      written = written.with(written.settings().withDefaultCodec(expiry.codec(table, now).get()));
    }
    boolean masked = parts.stream().anyMatch(LoadedPart::masked);
    boolean fewer =
        expires || masked || !options.distinctIn().isEmpty() || table.kind() != MergingKind.PLAIN;
    return new MergeScope(table, read, written, expiry, unknown, expires, fewer);
  }

  /** Whether a merged row can meet the condition of a TTL that none of its source rows meets. */
  private static boolean foldsCondition(TableDefinition table) {
    if (!FOLDING.contains(table.kind())) {
      return false;
    }
    TableDependencies dependencies = TableDependencies.of(table);
    return table.ttl().stream()
        .flatMap(rule -> rule.where().stream())
        .anyMatch(where -> !dependencies.keyColumns().containsAll(dependencies.inputs(where)));
  }

  /** Whether patches bring values that the stored expiry times of the parts do not cover. */
  private static boolean patchesExpiry(List<LoadedPart> parts, TableDefinition table) {
    if (table.ttl().isEmpty() || parts.stream().allMatch(part -> part.patches().isEmpty())) {
      return false;
    }
    Set<String> columns = new HashSet<>();
    TableDependencies dependencies = TableDependencies.of(table);
    for (TtlRule rule : table.ttl()) {
      if (rule.kind() == TtlKind.COLUMN) {
        columns.add(rule.column());
      }
      if (rule.kind() != TtlKind.MOVE && rule.kind() != TtlKind.RECOMPRESSION) {
        columns.addAll(dependencies.ttlInputs(rule));
      }
    }
    return parts.stream().anyMatch(part -> columns.stream().anyMatch(part::patched));
  }

  /** Columns that say when values expire, and what takes their place. */
  private static Set<String> askedAtExpiry(TableDefinition table) {
    Set<String> asked = new HashSet<>();
    TableDependencies dependencies = TableDependencies.of(table);
    table.ttl().stream()
        .filter(rule -> rule.kind() == TtlKind.COLUMN)
        .forEach(rule -> asked.addAll(dependencies.ttlInputs(rule)));
    if (!asked.isEmpty()) {
      for (ColumnDefinition column : table.columns()) {
        column.expression().ifPresent(value -> asked.addAll(dependencies.named(value)));
      }
    }
    return asked;
  }

  /** Columns that the SET of a GROUP BY reads or assigns. */
  private static Set<String> rolledUp(TableDefinition table) {
    Set<String> columns = new HashSet<>();
    TableDependencies dependencies = TableDependencies.of(table);
    for (TtlRule rule : table.ttl()) {
      if (rule.action().orElse(null) instanceof TtlAction.GroupBy groupBy) {
        for (Assignment assignment : groupBy.assignments()) {
          columns.add(assignment.column());
          columns.addAll(dependencies.storedInputs(assignment.expression()));
        }
      }
    }
    return columns;
  }

  /** Columns that parts cannot be without. */
  private static Set<String> needed(TableDefinition table) {
    Set<String> needed = new HashSet<>(RowOrigin.COLUMNS);
    TableDependencies dependencies = TableDependencies.of(table);
    needed.addAll(dependencies.keyColumns());
    needed.addAll(dependencies.named(table.engineArguments()));
    table.indexes().forEach(index -> needed.addAll(dependencies.named(index.expression())));
    table.ttl().stream()
        .filter(rule -> rule.kind() != TtlKind.COLUMN)
        .forEach(rule -> needed.addAll(dependencies.ttlInputs(rule)));
    return needed;
  }
}
