package io.coppice.spark;

import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.TableScan;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Objects;
import java.util.OptionalLong;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.connector.read.Batch;
import org.apache.spark.sql.connector.read.InputPartition;
import org.apache.spark.sql.connector.read.PartitionReaderFactory;
import org.apache.spark.sql.connector.read.Statistics;
import org.apache.spark.sql.connector.read.SupportsReportStatistics;
import org.apache.spark.sql.types.StructType;

/**
 * A scan whose splits are Spark's partitions. Its statistics come from an earlier plan than its
 * rows. Equal scans let Spark reuse an exchange within a query.
 */
final class SplitScan implements Batch, SupportsReportStatistics {
  /** A smaller split would cost more to schedule than to read. */
  private static final long MIN_SPLIT_BYTES = 4L << 20;

  /** A batch of some columns stays in the processor's cache until Spark has read it. */
  private static final int BATCH_ROWS = 8192;

  private final Options options;
  private final TableScan scan;
  private final StructType schema;
  private final String description;
  private final QueryScan rows;

  /** Null until Spark asks for statistics or partitions. */
  private Size size;

  private record Size(long rows, long bytes, int splitCount) {}

  SplitScan(Options options, TableScan scan, StructType schema, String description) {
    this.options = options;
    this.scan =
        scan.batchRows(BATCH_ROWS)
            .splitBytes(
                options.number("splitBytes", 1, Long.MAX_VALUE, TableScan.DEFAULT_SPLIT_BYTES));
    this.schema = schema;
    this.description = description;
    int cores = SparkSession.active().sparkContext().defaultParallelism();
    this.rows = new QueryScan(options, () -> dividedAmong(cores));
  }

  private synchronized Size size() {
    if (size == null) {
      try (ScanPlan plan = scan.plan()) {
        size = new Size(plan.estimatedRows(), plan.estimatedBytes(), plan.splits().size());
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return size;
  }

  /** Unless their size is given, splits are made smaller where cores would idle. */
  private TableScan dividedAmong(int cores) {
    if (options.text("splitBytes").isPresent()
        || size().splitCount() % cores == 0
        || size().bytes() <= MIN_SPLIT_BYTES) {
      return scan;
    }
    long waves = size().bytes() / (cores * TableScan.DEFAULT_SPLIT_BYTES) + 1;
    return scan.splitBytes(Math.max(MIN_SPLIT_BYTES, size().bytes() / (waves * cores) + 1));
  }

  @Override
  public StructType readSchema() {
    return schema;
  }

  @Override
  public String description() {
    return description;
  }

  @Override
  public Batch toBatch() {
    return this;
  }

  @Override
  public ColumnarSupportMode columnarSupportMode() {
    return ColumnarSupportMode.SUPPORTED;
  }

  @Override
  public InputPartition[] planInputPartitions() {
    HeldPlan plan = rows.plan();
    return plan.plan().splits().stream()
        .map(split -> new SplitReader.Partition(split, plan))
        .toArray(InputPartition[]::new);
  }

  @Override
  public PartitionReaderFactory createReaderFactory() {
    return new SplitReader.Factory(options.bucket().map(SplitReader.Keys::of).stream().toList());
  }

  /** A dictionary makes strings smaller on disk than they are in a broadcast. */
  @Override
  public Statistics estimateStatistics() {
    long count = size().rows();
    long bytes = Math.max(size().bytes(), count * Long.BYTES * (1 + schema.size()));
    return new Estimate(OptionalLong.of(bytes), OptionalLong.of(count));
  }

  private record Estimate(OptionalLong sizeInBytes, OptionalLong numRows) implements Statistics {}

  @Override
  public boolean equals(Object other) {
    return other instanceof SplitScan that
        && options.equals(that.options)
        && schema.equals(that.schema)
        && description.equals(that.description);
  }

  @Override
  public int hashCode() {
    return Objects.hash(schema, description);
  }
}
