package io.coppice.spark;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.Map;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableProvider;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.sources.DataSourceRegister;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;

/**
 * The format {@code coppice}.
 *
 * <pre>{@code
 * Dataset<Row> events = spark.read().format("coppice").option("table", "events").load("/data");
 * events.write().format("coppice").option("table", "copy").mode("append").save("/data");
 * }</pre>
 */
public final class CoppiceSource implements TableProvider, DataSourceRegister {
  /** Called by Spark. */
  public CoppiceSource() {}

  @Override
  public String shortName() {
    return "coppice";
  }

  @Override
  public StructType inferSchema(CaseInsensitiveStringMap options) {
    return SparkTypes.schema(Options.NONE.with(options).scan().selectable());
  }

  /** So a write gets the rows as they are: Spark casts nothing and fills in no missing column. */
  @Override
  public boolean supportsExternalMetadata() {
    return true;
  }

  @Override
  public Table getTable(StructType schema, Transform[] partitioning, Map<String, String> options) {
    if (partitioning.length > 0) {
      throw EngineException.of(
          ErrorCode.BAD_ARGUMENTS,
          "Spark cannot choose the partitions of a Coppice table, which is partitioned by"
              + " its own PARTITION BY; leave out partitionBy and bucketBy");
    }
    return new SparkTable(Options.NONE.with(options), schema);
  }
}
