package io.coppice.server.ui;

import io.coppice.engine.Engine;
import io.coppice.engine.MergeInfo;
import io.coppice.engine.MutationInfo;
import io.coppice.engine.Table;
import io.coppice.engine.access.Permissions;
import io.coppice.engine.storage.MoveInfo;
import io.coppice.engine.storage.Volume;
import io.coppice.language.statement.TableName;
import io.coppice.parts.name.PartName;
import io.coppice.query.status.TableFigures;
import io.coppice.query.system.Secrets;
import io.coppice.query.system.SystemAccess;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** What the page shows of this server's tables. It is read from memory. Stateless. */
final class TableReport {
  private TableReport() {}

  static List<Map<String, Object>> all(Engine engine, Predicate<TableName> listed) {
    return TableFigures.of(engine).stream()
        .filter(figures -> listed.test(figures.table().name()))
        .map(
            figures ->
                Map.<String, Object>of(
                    "database", figures.table().name().database().orElseThrow(),
                    "table", figures.table().name().table(),
                    "parts", figures.parts(),
                    "rows", figures.rows(),
                    "bytes", figures.bytes()))
        .toList();
  }

  static Map<String, Object> of(Table table, Permissions access, boolean withFailures) {
    return Map.of(
        "engine",
        table.create().engine().map(engine -> engine.name()).orElse("MergeTree"),
        "parts",
        table.parts().stream()
            .map(
                part ->
                    List.<Object>of(
                        part.name().text(),
                        part.name().partition(),
                        part.name().minBlock(),
                        part.name().maxBlock(),
                        part.name().level(),
                        part.rows(),
                        part.sizeBytes()))
            .toList(),
        "merges",
        table.merges().stream().map(TableReport::merge).toList(),
        "mutations",
        table.mutations().stream()
            .filter(mutation -> !mutation.toDo().isEmpty())
            .map(mutation -> mutation(mutation, access, withFailures))
            .toList(),
        "disks",
        disks(table),
        "moves",
        table.moves().stream().map(TableReport::move).toList(),
        "why",
        table.explainMerges());
  }

  /** The active parts on each disk of the table's policy. */
  private static List<Map<String, Object>> disks(Table table) {
    Map<String, LongSummaryStatistics> sizes =
        table.activeParts().stream()
            .collect(
                Collectors.groupingBy(
                    table::diskOf,
                    Collectors.summarizingLong(part -> part.loaded().orElseThrow().sizeBytes())));
    List<Map<String, Object>> disks = new ArrayList<>();
    for (Volume volume : table.storagePolicy().volumes()) {
      for (String disk : volume.disks()) {
        LongSummaryStatistics own = sizes.getOrDefault(disk, new LongSummaryStatistics());
        disks.add(
            Map.of(
                "volume",
                volume.name(),
                "name",
                disk,
                "parts",
                own.getCount(),
                "bytes",
                own.getSum()));
      }
    }
    return disks;
  }

  private static Map<String, Object> move(MoveInfo move) {
    return Map.of(
        "part",
        move.part().text(),
        "disk",
        move.targetDisk(),
        "bytes",
        move.sizeBytes(),
        "seconds",
        move.elapsedNanos() / 1_000_000_000);
  }

  private static Map<String, Object> merge(MergeInfo merge) {
    return Map.of(
        "result", merge.result().text(),
        "sources", merge.sources().stream().map(PartName::text).toList(),
        "mutation", merge.mutation(),
        "bytes", merge.sourceBytes(),
        "progress", merge.progress().share());
  }

  private static Map<String, Object> mutation(
      MutationInfo mutation, Permissions access, boolean withFailures) {
    return Map.of(
        "id", mutation.id(),
        "command",
            Secrets.mask(
                mutation.commands().stream()
                    .map(one -> SystemAccess.shownCommand(access, one))
                    .collect(Collectors.joining(", "))),
        "parts", mutation.toDo().size(),
        "failure",
            Secrets.mask(
                mutation
                    .failure()
                    .map(one -> withFailures ? one.reason() : SystemAccess.HIDDEN_FAILURE)
                    .orElse("")));
  }
}
