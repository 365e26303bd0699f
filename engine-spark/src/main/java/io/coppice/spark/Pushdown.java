package io.coppice.spark;

import io.coppice.engine.scan.Exactness;
import io.coppice.engine.scan.Filter;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.TableScan;
import io.coppice.parts.scan.BatchStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.connector.expressions.aggregate.Aggregation;
import org.apache.spark.sql.connector.expressions.aggregate.CountStar;
import org.apache.spark.sql.connector.expressions.filter.Predicate;
import org.apache.spark.sql.connector.read.LocalScan;
import org.apache.spark.sql.connector.read.Scan;
import org.apache.spark.sql.connector.read.SupportsPushDownAggregates;
import org.apache.spark.sql.connector.read.SupportsPushDownLimit;
import org.apache.spark.sql.connector.read.SupportsPushDownRequiredColumns;
import org.apache.spark.sql.connector.read.SupportsPushDownV2Filters;
import org.apache.spark.sql.types.DataTypes;
import org.apache.spark.sql.types.StructField;
import org.apache.spark.sql.types.StructType;

/** Gathers what Spark's optimizer leaves to a scan: columns, filters, a limit, count(*). */
final class Pushdown
    implements SupportsPushDownRequiredColumns,
        SupportsPushDownV2Filters,
        SupportsPushDownLimit,
        SupportsPushDownAggregates {
  private final Options options;
  private final List<Predicate> pushed = new ArrayList<>();
  private final List<Filter> filters = new ArrayList<>();
  private TableScan scan;
  private List<String> columns;
  private OptionalLong limit = OptionalLong.empty();
  private boolean counts;

  Pushdown(Options options, TableScan scan, StructType schema) {
    this.options = options;
    this.scan = scan;
    this.columns = List.of(schema.fieldNames());
  }

  /** A tuple is read whole, and Spark picks its elements. */
  @Override
  public void pruneColumns(StructType required) {
    columns = List.of(required.fieldNames());
  }

  /** Returns those that Spark has to apply, again or alone. */
  @Override
  public Predicate[] pushPredicates(Predicate[] predicates) {
    List<Predicate> residual = new ArrayList<>();
    for (Predicate predicate : predicates) {
      Optional<Filter> filter = new Predicates(scan.definition()).translate(predicate);
      Exactness exactness = filter.map(scan::exactness).orElse(Exactness.NONE);
      if (exactness != Exactness.NONE) {
        scan = scan.filter(filter.orElseThrow());
        filters.add(filter.orElseThrow());
        pushed.add(predicate);
      }
      if (exactness != Exactness.EXACT) {
        residual.add(predicate);
      }
    }
    return residual.toArray(Predicate[]::new);
  }

  @Override
  public Predicate[] pushedPredicates() {
    return pushed.toArray(Predicate[]::new);
  }

  /** It bounds each split, and Spark the whole. */
  @Override
  public boolean pushLimit(int rows) {
    limit = OptionalLong.of(rows);
    scan = scan.limit(rows);
    return true;
  }

  @Override
  public boolean pushAggregation(Aggregation aggregation) {
    if (!filters.isEmpty()
        || aggregation.groupByExpressions().length > 0
        || aggregation.aggregateExpressions().length != 1
        || !(aggregation.aggregateExpressions()[0] instanceof CountStar)) {
      return false;
    }
    try (ScanPlan plan = scan.select(List.of()).plan()) {
      counts = plan.exactRows().isPresent();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return counts;
  }

  @Override
  public Scan build() {
    String table = options.table().text() + (options.flag("final", false) ? " FINAL" : "");
    if (counts) {
      TableScan bare = scan.select(List.of());
      return new Count(table + " count(*) from metadata", new QueryScan(options, () -> bare));
    }
    StructField[] fields =
        columns.stream()
            .map(
                name -> SparkTypes.field(name, scan.definition().column(name).orElseThrow().type()))
            .toArray(StructField[]::new);
    String description =
        table
            + " PushedFilters: "
            + filters
            + (limit.isPresent() ? ", PushedLimit: " + limit.getAsLong() : "");
    return new SplitScan(options, scan.select(columns), new StructType(fields), description);
  }

  private static final class Count implements LocalScan {
    private final String description;
    private final QueryScan scan;
    private OptionalLong count = OptionalLong.empty();

    Count(String description, QueryScan scan) {
      this.description = description;
      this.scan = scan;
    }

    @Override
    public String description() {
      return description;
    }

    @Override
    public synchronized InternalRow[] rows() {
      if (count.isEmpty()) {
        HeldPlan held = scan.plan();
        count = OptionalLong.of(held.plan().exactRows().orElseGet(() -> counted(held.plan())));
        held.close();
      }
      return new InternalRow[] {new GenericInternalRow(new Object[] {count.getAsLong()})};
    }

    /** Rows have been deleted since the query was optimized. */
    private static long counted(ScanPlan plan) {
      long count = 0;
      try (BufferAllocator allocator = new RootAllocator();
          BatchStream batches = plan.open(allocator)) {
        while (batches.next()) {
          count += batches.batch().getRowCount();
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      return count;
    }

    @Override
    public StructType readSchema() {
      return new StructType().add("count(*)", DataTypes.LongType, false);
    }
  }
}
