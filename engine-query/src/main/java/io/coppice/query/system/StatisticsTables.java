package io.coppice.query.system;

import io.coppice.base.error.EngineException;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineStatistics;
import io.coppice.engine.Event;
import io.coppice.engine.MergeInfo;
import io.coppice.engine.MutationInfo;
import io.coppice.engine.PartEvent;
import io.coppice.engine.Table;
import io.coppice.engine.WaitingInserts;
import io.coppice.expression.function.context.ContextFunctions;
import io.coppice.merge.select.MergePool;
import io.coppice.parts.inspect.PartSizes;
import io.coppice.parts.name.PartName;
import io.coppice.parts.scan.LoadedPart;
import io.coppice.parts.set.Part;
import io.coppice.parts.set.PartState;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/** The tables that tell what happened and what is: errors, events, metrics, part_log. Stateless. */
final class StatisticsTables {
  private StatisticsTables() {}

  static void addTo(Map<String, SystemTables.Source> sources) {
    sources.put("asynchronous_inserts", asked -> waiting(asked.engine()));
    StorageTables.addTo(sources);
    RemoteTables.addTo(sources);
    sources.put("errors", asked -> errors(asked.engine()));
    sources.put("events", asked -> events(asked.engine()));
    sources.put("merges", asked -> merges(asked));
    sources.put("metrics", asked -> metrics(asked.engine()));
    sources.put("mutations", asked -> mutations(asked));
    sources.put("part_log", asked -> partLog(asked));
  }

  private static List<SystemRow> waiting(Engine engine) {
    List<SystemRow> rows = new ArrayList<>();
    for (WaitingInserts waiting : engine.asyncInserts().waiting()) {
      rows.add(
          new SystemRow()
              .set("query", waiting.query())
              .set("database", waiting.table().name().database().orElse(""))
              .set("table", waiting.table().name().table())
              .set("format", waiting.format())
              .micros("first_update", waiting.firstMillis())
              .set("total_bytes", waiting.totalBytes())
              .set("entries.query_id", waiting.queryIds())
              .numbers("entries.bytes", waiting.sizes()));
    }
    return rows;
  }

  private static List<SystemRow> errors(Engine engine) {
    List<SystemRow> rows = new ArrayList<>();
    for (EngineStatistics.ErrorCount error : engine.statistics().errors()) {
      rows.add(
          new SystemRow()
              .set("name", error.code().name())
              .set("code", error.code().number())
              .set("value", error.count())
              .set("query_id", error.lastQueryId())
              .time("last_error_time", error.lastMillis())
              .set("last_error_message", Secrets.mask(error.lastMessage())));
    }
    return rows;
  }

  private static List<SystemRow> events(Engine engine) {
    List<SystemRow> rows = new ArrayList<>();
    for (Event event : Event.values()) {
      long count = engine.statistics().count(event);
      if (count > 0) {
        rows.add(
            new SystemRow()
                .set("event", event.text())
                .set("value", count)
                .set("description", event.description()));
      }
    }
    return rows;
  }

  private static List<SystemRow> metrics(Engine engine) throws IOException {
    Map<PartState, Long> parts = new EnumMap<>(PartState.class);
    List<SystemRow> rows =
        ServedTables.rows(
            engine.tables(),
            (table, to) ->
                table.allParts().forEach(part -> parts.merge(part.state(), 1L, Long::sum)));
    long active = parts.getOrDefault(PartState.ACTIVE, 0L);
    long outdated = parts.getOrDefault(PartState.OUTDATED, 0L);
    rows.add(metric("AttachedDatabase", engine.databases().size(), "Databases."));
    rows.add(metric("AttachedTable", engine.storages().size(), "Open tables."));
    rows.add(
        metric(
            "MemoryTracking", engine.takenBytes(), "Bytes of the memory budget that are taken."));
    rows.add(
        metric(
            "ColumnsCacheBytes",
            engine.columnCache().sizeBytes(),
            "Bytes of heap that the cache of columns takes."));
    rows.add(
        metric(
            "ColumnsCacheSizeLimit",
            engine.columnCache().limitBytes(),
            "The most bytes that the cache of columns may take."));
    MergePool pool = engine.backgroundPool();
    long merges =
        engine.tables().stream()
            .mapToLong(table -> table.merges().stream().filter(m -> !m.mutation()).count())
            .sum();
    rows.add(
        metric(
            "BackgroundMergesAndMutationsPoolSize",
            pool.places(),
            "Merges and mutations that may run at a time."));
    rows.add(
        metric(
            "BackgroundMergesAndMutationsPoolTask",
            pool.busy(),
            "Merges and mutations that are running."));
    rows.addAll(DistributedTables.metrics(engine));
    rows.add(metric("Merge", merges, "Merges that are running."));
    rows.add(
        metric(
            "PartMutation",
            Math.max(0, pool.busy() - merges),
            "Mutations of parts that are running."));
    rows.add(metric("PartsActive", active, "Parts that queries read."));
    rows.add(metric("PartsOutdated", outdated, "Parts that wait to be deleted."));
    return rows;
  }

  static SystemRow metric(String name, long value, String description) {
    return new SystemRow().set("metric", name).set("value", value).set("description", description);
  }

  private static void addMerge(SystemRow row, PartEvent.Merge merge) {
    row.set("merge_reason", merge.reason())
        .set("merge_algorithm", merge.algorithm())
        .set("merged_from", merge.sources().stream().map(PartName::text).toList())
        .set("read_rows", merge.rowsRead())
        .set("read_bytes", merge.bytesRead())
        .set("peak_memory_usage", merge.peakMemoryBytes())
        .counts(
            "ProfileEvents",
            Map.of(
                "MergeSourceParts",
                (long) merge.sources().size(),
                "MergedRows",
                merge.rowsRead(),
                "MergedUncompressedBytes",
                merge.bytesRead(),
                "MergeTotalMilliseconds",
                merge.durationMillis()));
    addOutcome(row, merge.durationMillis(), merge.failure());
  }

  private static void addOutcome(
      SystemRow row, long durationMillis, Optional<EngineException> error) {
    row.set("duration_ms", durationMillis);
    error.ifPresent(
        failure ->
            row.set("error", failure.code().number()).set("exception", failure.getMessage()));
  }

  private static List<SystemRow> merges(SystemTables.Asked asked) throws IOException {
    return ServedTables.rows(
        asked.tables(),
        (table, rows) -> {
          for (MergeInfo merge : table.merges()) {
            rows.add(withSources(asked, table, merge, merge(table, merge)));
          }
        });
  }

  private static SystemRow withSources(
      SystemTables.Asked asked, Table table, MergeInfo merge, SystemRow row) throws IOException {
    Set<PartName> names = Set.copyOf(merge.sources());
    List<LoadedPart> sources =
        table.allParts().stream()
            .filter(part -> names.contains(part.name()))
            .flatMap(part -> part.loaded().stream())
            .toList();
    row.set("total_size_marks", sources.stream().mapToLong(PartTables::marks).sum());
    long totalBytes = sources.stream().mapToLong(part -> PartSizes.uncompressed(part)).sum();
    double readBytes = totalBytes * merge.progress().share();
    double kept =
        merge.progress().rowsWritten() / (double) Math.max(1, merge.progress().rowsRead());
    row.set("total_size_bytes_uncompressed", totalBytes)
        .set("bytes_read_uncompressed", (long) readBytes)
        .set("bytes_written_uncompressed", (long) (readBytes * kept));
    try {
      return sources.isEmpty() || !asked.wants("partition")
          ? row
          : row.set(
              "partition",
              PartTables.partition(
                  asked.engine(), table.definition(), sources.get(0), ZoneOffset.UTC));
    } catch (NoSuchFileException e) {
      return row; // the merge has ended, and its sources are deleted
    }
  }

  private static SystemRow merge(Table table, MergeInfo merge) {
    SystemRow row =
        new SystemRow()
            .set("database", table.name().database())
            .set("table", table.name().table())
            .set("elapsed", merge.elapsedNanos() / 1e9)
            .set("progress", merge.progress().share())
            .set("num_parts", merge.sources().size())
            .set("source_part_names", merge.sources().stream().map(PartName::text).toList())
            .set("result_part_name", merge.result().text())
            .set(
                "source_part_paths",
                merge.sources().stream().map(part -> path(table, part)).toList())
            .set("result_part_path", path(table, merge.result()))
            .set("partition_id", merge.result().partition())
            .set("total_size_bytes_compressed", merge.sourceBytes())
            .set("rows_read", merge.progress().rowsRead())
            .set("rows_written", merge.progress().rowsWritten())
            .set("memory_usage", merge.progress().usage().memoryBytes())
            .set("thread_id", merge.progress().usage().threadId())
            .set("columns_written", merge.progress().usage().columnsWritten())
            .set("is_mutation", merge.mutation());
    merge
        .progress()
        .usage()
        .projections()
        .ifPresent(
            now ->
                row.set("current_projection", now.current())
                    .set("current_projection_progress", now.mergedShare())
                    .set("current_projection_parts_merging", now.mergingParts())
                    .set("current_projection_parts_remaining", now.waitingParts())
                    .set("projections_completed", now.completed())
                    .set("projections_remaining", now.remaining()));
    return merge.mutation()
        ? row
        : row.set("merge_type", merge.kind().shortText())
            .set("merge_algorithm", merge.progress().vertical() ? "Vertical" : "Horizontal");
  }

  private static List<SystemRow> mutations(SystemTables.Asked asked) throws IOException {
    return ServedTables.rows(
        asked.tables(),
        (table, rows) ->
            table
                .mutations()
                .forEach(
                    mutation ->
                        mutation
                            .commands()
                            .forEach(command -> rows.add(mutation(table, mutation, command)))));
  }

  private static SystemRow mutation(Table table, MutationInfo mutation, String command) {
    Map<String, String> postponed = new TreeMap<>();
    mutation.postponed().forEach((part, reason) -> postponed.put(part.text(), reason));
    SystemRow row =
        new SystemRow()
            .set("database", table.name().database())
            .set("table", table.name().table())
            .set("mutation_id", mutation.id())
            .set("command", command)
            .time("create_time", mutation.created().toEpochMilli())
            .set("block_numbers.partition_id", mutation.numbers().keySet())
            .numbers("block_numbers.number", mutation.numbers().values())
            .set("parts_in_progress_names", names(mutation.inProgress()))
            .set("parts_to_do_names", names(mutation.toDo()))
            .texts("parts_postpone_reasons", postponed)
            .set("parts_to_do", mutation.toDo().size())
            .set("is_done", mutation.toDo().isEmpty());
    mutation
        .failure()
        .ifPresent(
            failure ->
                row.set("latest_failed_part", failure.part().text())
                    .time("latest_fail_time", failure.atMillis())
                    .set("latest_fail_reason", failure.reason())
                    .set("latest_fail_error_code_name", failure.code().name()));
    return row;
  }

  private static List<String> names(List<PartName> parts) {
    return parts.stream().map(PartName::text).toList();
  }

  private static String path(Table table, PartName part) {
    return table.directory().describe(part.text()) + "/";
  }

  private record PartitionOf(UUID table, String id) {}

  /** The values of the logged partitions that still have a part. */
  private static Map<PartitionOf, String> partitions(SystemTables.Asked asked) throws IOException {
    Map<PartitionOf, String> values = new HashMap<>();
    asked
        .engine()
        .statistics()
        .parts()
        .forEach(
            event -> values.put(new PartitionOf(event.tableUuid(), event.part().partition()), ""));
    ServedTables.rows(
        asked.tables(),
        (table, none) -> {
          for (Part part : table.allParts()) {
            PartitionOf key = new PartitionOf(table.uuid(), part.name().partition());
            try {
              if ("".equals(values.get(key)) && part.loaded().isPresent()) {
                values.put(
                    key,
                    PartTables.partition(
                        asked.engine(), table.definition(), part.loaded().get(), ZoneOffset.UTC));
              }
            } catch (NoSuchFileException e) {
              // The part was deleted meanwhile. Another one may tell.
            }
          }
        });
    return values;
  }

  private static List<SystemRow> partLog(SystemTables.Asked asked) throws IOException {
    Map<PartitionOf, String> partitions = asked.wants("partition") ? partitions(asked) : Map.of();
    List<SystemRow> rows = new ArrayList<>();
    String host = asked.wants("hostname") ? ContextFunctions.readHostName() : "";
    for (PartEvent event : asked.engine().statistics().parts()) {
      if (!asked.allows("table", event.table())) {
        continue;
      }
      SystemRow row =
          new SystemRow()
              .set("hostname", host)
              .set("query_id", event.queryId())
              .set("event_type", event.kind().text())
              .set("merge_reason", "NotAMerge")
              .set("merge_algorithm", "Undecided")
              .set(
                  "event_date",
                  Instant.ofEpochMilli(event.atMillis()).atZone(ZoneOffset.UTC).toLocalDate())
              .time("event_time", event.atMillis())
              .micros("event_time_microseconds", event.atMillis())
              .set("database", event.table().database())
              .set("table", event.table().table())
              .set("table_uuid", event.tableUuid())
              .set("part_name", event.part().text())
              .set("partition_id", event.part().partition())
              .set("part_type", event.compact() ? "Compact" : "Wide")
              .set("disk_name", event.disk())
              .set("path_on_disk", event.path())
              .set("rows", event.rows())
              .set("bytes_uncompressed", event.uncompressedBytes())
              .set(
                  "partition",
                  partitions.getOrDefault(
                      new PartitionOf(event.tableUuid(), event.part().partition()), ""))
              .set("size_in_bytes", event.bytes());
      event.merge().ifPresent(merge -> addMerge(row, merge));
      event.move().ifPresent(move -> addOutcome(row, move.durationMillis(), move.failure()));
      rows.add(row);
    }
    return rows;
  }
}
