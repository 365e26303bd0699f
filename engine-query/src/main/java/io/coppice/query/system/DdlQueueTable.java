package io.coppice.query.system;

import io.coppice.distributed.ddl.DdlEntry;
import io.coppice.distributed.ddl.DdlNode;
import io.coppice.distributed.ddl.EntryState;
import io.coppice.distributed.ddl.HostId;
import io.coppice.language.statement.OnCluster;
import io.coppice.query.settings.Settings;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The table distributed_ddl_queue: a row for each entry and host. Stateless. */
final class DdlQueueTable {
  private DdlQueueTable() {}

  static List<SystemRow> rows(SystemTables.Asked asked) {
    List<SystemRow> rows = new ArrayList<>();
    for (EntryState state : asked.engine().ddl().node().map(DdlNode::entries).orElse(List.of())) {
      Optional<DdlEntry> entry = state.entry();
      Optional<String> cluster = state.statement().map(OnCluster::cluster);
      Map<String, String> settings = new LinkedHashMap<>();
      entry.ifPresent(
          one ->
              one.settings()
                  .forEach(
                      (name, value) ->
                          settings.put(name, Secrets.maskSetting(name, Settings.text(value)))));
      for (HostId host : state.hosts()) {
        Optional<EntryState.Finished> finished = Optional.ofNullable(state.finished().get(host));
        SystemRow row =
            new SystemRow()
                .set("entry", state.name())
                .set("entry_version", entry.map(DdlEntry::version))
                .set("initiator_host", entry.map(one -> one.initiator().name()))
                .set("initiator_port", entry.map(one -> one.initiator().port()))
                .set("cluster", cluster.orElse(""))
                .set("query", entry.map(one -> Secrets.mask(one.query())).orElse(""))
                .texts("settings", settings)
                .time("query_create_time", state.createdMillis())
                .set("host", host.name())
                .set("port", host.port())
                .set("status", status(state, host))
                .set("exception_code", finished.map(one -> one.status().code() & 0xFFFF))
                .set("exception_text", finished.map(one -> Secrets.mask(one.status().message())))
                .set(
                    "query_duration_ms",
                    finished.map(one -> Math.max(0, one.millis() - state.createdMillis())));
        finished.ifPresent(one -> row.time("query_finish_time", one.millis()));
        rows.add(row);
      }
    }
    return rows;
  }

  private static String status(EntryState state, HostId host) {
    if (state.finished().containsKey(host)) {
      return "Finished";
    }
    return state.removing() ? "Removing" : state.active().contains(host) ? "Active" : "Inactive";
  }
}
