package io.coppice.spark;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import io.coppice.engine.scan.TableScan;
import io.coppice.language.statement.Column.DefaultKind;
import io.coppice.parts.table.ColumnDefinition;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.spark.sql.connector.catalog.Column;
import org.apache.spark.sql.connector.catalog.ColumnDefaultValue;
import org.apache.spark.sql.connector.catalog.MetadataColumn;
import org.apache.spark.sql.connector.catalog.SupportsMetadataColumns;
import org.apache.spark.sql.connector.catalog.SupportsRead;
import org.apache.spark.sql.connector.catalog.SupportsWrite;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.expressions.Expressions;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.connector.read.ScanBuilder;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.types.DataType;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;

/** A table as Spark's analyzer sees it. It holds nothing open: each query looks at the files. */
final class SparkTable implements SupportsRead, SupportsWrite, SupportsMetadataColumns {
  private final Options options;
  private final StructType schema;
  private final List<Transform> partitioning;
  private final Map<String, ColumnDefaultValue> defaults = new HashMap<>();
  private MetadataColumn[] computed;

  /** A table of the data source, to which Spark may give no partitioning. */
  SparkTable(Options options, StructType schema) {
    this.options = options;
    this.schema = schema;
    this.partitioning = List.of();
  }

  /** A table of a catalog. Spark only asks whether it has a partition key, and computes none. */
  SparkTable(Options options, TableScan scan) {
    this.options = options;
    this.schema = SparkTypes.schema(scan.selectable());
    for (ColumnDefinition column : scan.selectable()) {
      Defaults.of(column).ifPresent(value -> defaults.put(column.name(), value));
    }
    this.partitioning =
        scan.definition().partitionKey().stream()
            .map(element -> Expressions.apply("coppice", Expressions.literal(element.text())))
            .toList();
  }

  @Override
  public Transform[] partitioning() {
    return partitioning.toArray(Transform[]::new);
  }

  @Override
  public String name() {
    return options.text("tablePath").orElseGet(() -> options.table().text());
  }

  @Override
  public Column[] columns() {
    return Stream.of(schema.fields())
        .map(
            field ->
                Column.create(
                    field.name(),
                    field.dataType(),
                    field.nullable(),
                    null,
                    defaults.get(field.name()),
                    null))
        .toArray(Column[]::new);
  }

  /** MATERIALIZED and ALIAS columns: as in ClickHouse, they can be named, and * leaves them out. */
  @Override
  public synchronized MetadataColumn[] metadataColumns() {
    if (computed == null) {
      boolean onlyWritten =
          (options.text("tablePath").isPresent() && options.bucket().isEmpty())
              || options.text("create").isPresent();
      computed =
          onlyWritten
              ? new MetadataColumn[0]
              : options.scan().selectable().stream()
                  .filter(column -> column.defaultKind() != DefaultKind.DEFAULT)
                  .filter(column -> !Arrays.asList(schema.fieldNames()).contains(column.name()))
                  .map(Computed::of)
                  .toArray(MetadataColumn[]::new);
    }
    return computed.clone();
  }

  private record Computed(String name, DataType dataType, boolean isNullable)
      implements MetadataColumn {
    static Computed of(ColumnDefinition column) {
      return new Computed(
          column.name(), SparkTypes.of(column.type()), SparkTypes.nullable(column.type()));
    }
  }

  @Override
  public Set<TableCapability> capabilities() {
    return Set.of(
        TableCapability.BATCH_READ,
        TableCapability.BATCH_WRITE,
        TableCapability.STREAMING_WRITE,
        TableCapability.TRUNCATE,
        TableCapability.OVERWRITE_DYNAMIC);
  }

  @Override
  public ScanBuilder newScanBuilder(CaseInsensitiveStringMap given) {
    Options all = options.with(given);
    TableScan scan = all.scan();
    Stream.of(schema.fields()).forEach(field -> requireColumn(scan, field));
    for (MetadataColumn column : metadataColumns()) {
      requireColumn(
          scan, DataTypes.createStructField(column.name(), column.dataType(), column.isNullable()));
    }
    return new Pushdown(all, scan, schema);
  }

  /** Spark reads a column as the type that it has analyzed, whatever the bytes are. */
  private void requireColumn(TableScan scan, StructField field) {
    Optional<StructField> now =
        scan.definition()
            .column(field.name())
            .map(column -> SparkTypes.field(column.name(), column.type()));
    if (now.isEmpty()
        || !List.of(now.get().dataType(), now.get().dataType().asNullable())
            .contains(field.dataType())
        || now.get().nullable() && !field.nullable()) {
      throw EngineException.of(
          ErrorCode.INCOMPATIBLE_COLUMNS,
          "the DataFrame expects the column %s, but table %s has %s: the table was"
              + " altered, or the given schema is wrong; load the table again, without a schema",
          field.toDDL(),
          name(),
          now.map(StructField::toDDL).orElse("none of that name"));
    }
  }

  @Override
  public WriteBuilder newWriteBuilder(LogicalWriteInfo info) {
    return new PartsWrite.Builder(
        options.with(info.options()), info.schema(), info.queryId(), !partitioning.isEmpty());
  }
}
