package io.coppice.query.source;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.language.expression.Literal;
import io.coppice.language.setting.LimitKeys;
import io.coppice.language.setting.SettingKey;
import io.coppice.language.setting.TableKeys;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.ScanReport;
import io.coppice.query.context.Context;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** The settings that refuse a read of a table by what it would touch. Stateless. */
final class ReadLimits {

  private ReadLimits() {}

  /**
   * Checks a scan before it is opened. With one of the settings, its granules are chosen twice.
   *
   * @throws EngineException TOO_MANY_COLUMNS, TOO_MANY_PARTITIONS or INDEX_NOT_USED
   */
  static void check(Context context, StoredTable table, int columns, Scan scan) throws IOException {
    Map<String, Literal> settings = context.settings();
    String name = table.name().text();
    long maxColumns = LimitKeys.MAX_COLUMNS_TO_READ.in(settings);
    if (maxColumns > 0 && columns > maxColumns) {
      throw EngineException.of(
          ErrorCode.TOO_MANY_COLUMNS,
          "the query reads %d columns of %s, more than %s = %d; select fewer columns, or"
              + " raise that setting",
          columns,
          name,
          LimitKeys.MAX_COLUMNS_TO_READ,
          maxColumns);
    }
    long maxPartitions =
        LimitKeys.MAX_PARTITIONS_TO_READ
            .given(settings)
            .orElseGet(() -> TableKeys.MAX_PARTITIONS_TO_READ.in(table.create().settings()));
    boolean byKey = LimitKeys.FORCE_PRIMARY_KEY.in(settings);
    boolean byPartition =
        LimitKeys.FORCE_INDEX_BY_DATE.in(settings) && !table.definition().partitionKey().isEmpty();
    String indexes = LimitKeys.FORCE_DATA_SKIPPING_INDICES.in(settings);
    if (maxPartitions <= 0 && !byKey && !byPartition && indexes.isBlank()) {
      return;
    }
    ScanReport report = scan.explain(context.allocator());
    if (report.parts() == 0) {
      return;
    }
    if (byKey && !uses(report, List.of("PrimaryKey"))) {
      throw unused("the primary key", name, LimitKeys.FORCE_PRIMARY_KEY);
    }
    if (byPartition && !uses(report, List.of("Min-Max", "Partition"))) {
      throw unused("the partition key", name, LimitKeys.FORCE_INDEX_BY_DATE);
    }
    for (String written : indexes.isBlank() ? new String[0] : indexes.split(",", -1)) {
      String index = written.strip().replaceAll("^[`'\"]|[`'\"]$", "");
      if (report.indexes().stream()
          .noneMatch(used -> used.name().equals(index) && !index.isEmpty())) {
        throw unused("index " + index, name, LimitKeys.FORCE_DATA_SKIPPING_INDICES);
      }
    }
    if (maxPartitions > 0 && report.rowsByPartition().size() > maxPartitions) {
      throw EngineException.of(
          ErrorCode.TOO_MANY_PARTITIONS,
          "the query reads %d partitions of %s, more than %s = %d; filter by the partition"
              + " key, or raise that setting",
          report.rowsByPartition().size(),
          name,
          LimitKeys.MAX_PARTITIONS_TO_READ,
          maxPartitions);
    }
  }

  private static boolean uses(ScanReport report, List<String> kinds) {
    return report.indexes().stream()
        .anyMatch(index -> kinds.contains(index.kind()) && !index.keys().isEmpty());
  }

  private static EngineException unused(String what, String table, SettingKey<?> setting) {
    return EngineException.of(
        ErrorCode.INDEX_NOT_USED,
        "the query does not use %s of %s, which %s requires; add a WHERE condition on its columns, or leave that setting out",
        what,
        table,
        setting);
  }
}
