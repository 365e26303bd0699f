package io.coppice.query.system;

import io.coppice.engine.Lookups;
import io.coppice.engine.Storage;
import io.coppice.engine.ViewRefresh;
import io.coppice.language.statement.CreateWorkload;
import io.coppice.language.statement.DictionaryClauses;
import io.coppice.parts.expression.LookupShape;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The tables dictionaries, workloads and view_refreshes. Stateless. */
final class ObjectTables {
  private ObjectTables() {}

  static void addTo(Map<String, SystemTables.Source> sources) {
    sources.put(
        "dictionaries",
        asked ->
            asked.storages("name").stream()
                .filter(table -> table.create().dictionary().isPresent())
                .map(table -> dictionary(asked.engine().objects().lookups(), table))
                .toList());
    sources.put(
        "workloads",
        asked ->
            asked.engine().objects().workloads().all().stream()
                .map(ObjectTables::workload)
                .toList());
    sources.put(
        "view_refreshes",
        asked ->
            asked.storages("view").stream()
                .flatMap(
                    table ->
                        asked
                            .engine()
                            .refreshOf(table)
                            .map(refresh -> refresh(table, refresh.status()))
                            .stream())
                .toList());
  }

  private static SystemRow workload(CreateWorkload create) {
    return new SystemRow()
        .set("name", create.name())
        .set("parent", create.parent())
        .set("create_query", create.text());
  }

  private static SystemRow dictionary(Lookups lookups, Storage table) {
    DictionaryClauses clauses = table.create().dictionary().orElseThrow();
    LookupShape shape = lookups.shape(table);
    Lookups.Status status = lookups.status(table);
    SystemRow row =
        new SystemRow()
            .set("database", table.name().database())
            .set("name", table.name().table())
            .set("uuid", table.uuid())
            .set("origin", table.uuid())
            .set(
                "status",
                status.rows().isPresent()
                    ? "LOADED"
                    : status.failure().isPresent() ? "FAILED" : "NOT_LOADED")
            .set("comment", table.create().comment())
            .set("error_count", status.errorCount())
            .set("last_exception", status.failure().map(Secrets::mask))
            .time("loading_start_time", status.startMillis())
            .time("last_successful_update_time", status.loadedMillis())
            .set("loading_duration", status.durationMillis() / 1000.0);
    columns(row, "key", shape.columns().subList(0, shape.keyCount()));
    columns(row, "attribute", shape.attributes());
    status
        .rows()
        .ifPresent(
            rows -> {
              row.set(
                      "type",
                      clauses.layout().name().equals("IP_TRIE")
                          ? "Trie"
                          : SchemaTables.camel(clauses.layout().name().toLowerCase(Locale.ROOT)))
                  .set("source", lookups.source(table))
                  .set("bytes_allocated", rows.sizeBytes())
                  .set("element_count", rows.count())
                  .set("query_count", rows.askedCount())
                  .set("hit_rate", 1)
                  .set("found_rate", rows.foundCount() / (double) Math.max(1, rows.askedCount()));
              clauses
                  .lifetime()
                  .ifPresent(
                      lifetime ->
                          row.set("lifetime_min", lifetime.least())
                              .set("lifetime_max", lifetime.most()));
            });
    return row;
  }

  private static void columns(SystemRow row, String prefix, List<LookupShape.Column> columns) {
    row.set(prefix + ".names", columns.stream().map(LookupShape.Column::name).toList());
    row.set(prefix + ".types", columns.stream().map(column -> column.type().text()).toList());
  }

  private static SystemRow refresh(Storage view, ViewRefresh.Status status) {
    SystemRow row =
        new SystemRow()
            .set("database", view.name().database())
            .set("view", view.name().table())
            .set("uuid", view.uuid())
            .set("status", status.state())
            .time("next_refresh_time", Math.min(status.nextMillis(), 0xFFFF_FFFFL * 1000))
            .set("exception", status.failure().map(Secrets::mask))
            .set("retry", status.retry());
    status.lastMillis().ifPresent(millis -> row.time("last_refresh_time", millis));
    status
        .success()
        .ifPresent(
            last ->
                row.time("last_success_time", last.startMillis())
                    .set("last_success_duration_ms", last.durationMillis())
                    .set("written_rows", last.rowCount()));
    return row;
  }
}
