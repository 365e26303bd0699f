package io.coppice.query;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.Table;
import io.coppice.language.expression.Literal;
import io.coppice.parts.scan.Scan;
import io.coppice.parts.scan.ScanReport;
import io.coppice.parts.table.SettingValue;
import io.coppice.query.settings.Settings;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/** The settings that refuse a read of a table by what it would touch. Stateless. */
final class ReadLimits {
  private static final String PARTITIONS = "max_partitions_to_read";
  private static final String COLUMNS = "max_columns_to_read";
  private static final String PRIMARY_KEY = "force_primary_key";
  private static final String PARTITION_KEY = "force_index_by_date";
  private static final String SKIP_INDEXES = "force_data_skipping_indices";

  private ReadLimits() {}

  /**
   * Checks a scan before it is opened. With one of the settings, its granules are chosen twice.
   *
   * @throws EngineException TOO_MANY_COLUMNS, TOO_MANY_PARTITIONS or INDEX_NOT_USED
   */
  static void check(Context context, Table table, int columns, Scan scan) throws IOException {
    Map<String, Literal> settings = context.settings();
    String name = table.name().text();
    long mostColumns = Settings.number(settings, COLUMNS);
    if (mostColumns > 0 && columns > mostColumns) {
      throw EngineException.of(
          ErrorCode.TOO_MANY_COLUMNS,
          "the query reads %d columns of %s, more than %s = %d",
          columns,
          name,
          COLUMNS,
          mostColumns);
    }
    Literal given = settings.getOrDefault(PARTITIONS, table.create().settings().get(PARTITIONS));
    long mostPartitions = given == null ? 0 : new SettingValue(PARTITIONS, given).signed();
    boolean byKey = Settings.flag(settings, PRIMARY_KEY);
    boolean byPartition =
        Settings.flag(settings, PARTITION_KEY) && !table.definition().partitionKey().isEmpty();
    String indexes =
        settings.containsKey(SKIP_INDEXES) ? Settings.text(settings.get(SKIP_INDEXES)) : "";
    if (mostPartitions <= 0 && !byKey && !byPartition && indexes.isBlank()) {
      return;
    }
    ScanReport report = scan.explain(context.allocator());
    if (report.parts() == 0) {
      return;
    }
    if (byKey && !uses(report, List.of("PrimaryKey"))) {
      throw unused("the primary key", name, PRIMARY_KEY);
    }
    if (byPartition && !uses(report, List.of("Min-Max", "Partition"))) {
      throw unused("the partition key", name, PARTITION_KEY);
    }
    for (String written : indexes.isBlank() ? new String[0] : indexes.split(",", -1)) {
      String index = written.strip().replaceAll("^[`'\"]|[`'\"]$", "");
      if (report.indexes().stream()
          .noneMatch(used -> used.name().equals(index) && !index.isEmpty())) {
        throw unused("index " + index, name, SKIP_INDEXES);
      }
    }
    if (mostPartitions > 0 && report.rowsByPartition().size() > mostPartitions) {
      throw EngineException.of(
          ErrorCode.TOO_MANY_PARTITIONS,
          "the query reads %d partitions of %s, more than %s = %d",
          report.rowsByPartition().size(),
          name,
          PARTITIONS,
          mostPartitions);
    }
  }

  private static boolean uses(ScanReport report, List<String> kinds) {
    return report.indexes().stream()
        .anyMatch(index -> kinds.contains(index.kind()) && !index.keys().isEmpty());
  }

  private static EngineException unused(String what, String table, String setting) {
    return EngineException.of(
        ErrorCode.INDEX_NOT_USED,
        "the query does not use %s of %s, which %s requires",
        what,
        table,
        setting);
  }
}
