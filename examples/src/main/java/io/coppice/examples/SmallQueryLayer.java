package io.coppice.examples;

import io.coppice.engine.Appender;
import io.coppice.engine.Engine;
import io.coppice.engine.scan.Exactness;
import io.coppice.engine.scan.Filter;
import io.coppice.engine.scan.ScanCatalog;
import io.coppice.engine.scan.ScanPlan;
import io.coppice.engine.scan.ScanSnapshot;
import io.coppice.engine.scan.Split;
import io.coppice.engine.scan.TableScan;
import io.coppice.parts.row.RowCursor;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;

/**
 * A small adapter for a query engine. It joins two tables of a data directory, which another
 * process may be writing. It needs only {@code io.coppice:engine}. The argument is a new directory.
 */
public final class SmallQueryLayer {
  private SmallQueryLayer() {}

  /**
   * A scan with a condition.
   *
   * @param test the part of the condition that the query engine applies itself
   */
  private record Input(TableScan scan, Predicate<RowCursor> test) {
    /** Pushes a filter. The engine keeps its own test, unless the scan applies it exactly. */
    Input where(Filter filter, Predicate<RowCursor> same) {
      boolean exact = scan.exactness(filter) == Exactness.EXACT;
      return new Input(scan.filter(filter), exact ? test : test.and(same));
    }

    /** Plans in a snapshot, and reads each split as a worker in another process would. */
    void read(ScanSnapshot snapshot, Consumer<RowCursor> output) throws IOException {
      try (ScanPlan plan = scan.in(snapshot).plan();
          BufferAllocator allocator = new RootAllocator()) {
        for (Split split : plan.splits()) {
          try (RowCursor rows = RowCursor.of(Split.fromBytes(split.toBytes()).open(allocator))) {
            while (rows.next()) {
              if (test.test(rows)) {
                output.accept(rows);
              }
            }
          }
        }
      }
    }
  }

  private static Input from(ScanCatalog catalog, String table, String... columns) {
    return new Input(catalog.newScan("default", table).select(columns), row -> true);
  }

  /** The weight of each customer's parcels that are heavier than 2. */
  private static Map<Object, Double> heavyParcels(ScanCatalog catalog) throws IOException {
    Input customers = from(catalog, "customers", "id", "name");
    Input parcels =
        from(catalog, "parcels", "customer", "weight")
            .where(Filter.greater("weight", 2.0), row -> (Double) row.get(1) > 2.0);

    Map<Object, Object> names = new HashMap<>();
    Map<Object, Double> weights = new TreeMap<>();
    // One snapshot for the statement, so that no parcel lacks its customer.
    try (ScanSnapshot snapshot =
        catalog.snapshot(List.of(customers.scan().name(), parcels.scan().name()))) {
      customers.read(snapshot, row -> names.put(row.get(0), row.get(1)));
      parcels.read(
          snapshot, row -> weights.merge(names.get(row.get(0)), (Double) row.get(1), Double::sum));
    }
    return weights;
  }

  public static void main(String[] arguments) throws IOException {
    Path directory = Path.of(arguments[0]);
    try (Engine engine = Engine.open(directory)) {
      engine.createTable(
          "CREATE TABLE customers (id Int32, name String) ENGINE = MergeTree ORDER BY id");
      engine.createTable(
          "CREATE TABLE parcels (customer Int32, weight Float64) ENGINE = MergeTree ORDER BY customer");
      try (Appender rows = engine.table("customers").appender()) {
        rows.append(1, "Acme");
        rows.append(2, "Globex");
      }
      try (Appender rows = engine.table("parcels").appender()) {
        rows.append(1, 2.5);
        rows.append(1, 4.0);
        rows.append(2, 1.0);
        rows.append(2, 3.0);
      }
      System.out.println(heavyParcels(ScanCatalog.ofDirectory(directory)));
    }
  }
}
