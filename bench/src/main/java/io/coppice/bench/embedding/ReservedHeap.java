package io.coppice.bench.embedding;

import io.coppice.base.bytes.Heap;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.Statement;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.FutureTask;

/**
 * Compares the most heap that a query reserves with the most that it keeps alive. Full collections
 * measure that while it runs. Further queries of the table {@code t} may be given as arguments.
 */
public final class ReservedHeap {
  private static final List<String> QUERIES =
      List.of(
          "SELECT s, count() FROM t GROUP BY s",
          "SELECT k, length(groupArray(s)) FROM t GROUP BY k",
          "SELECT intDiv(id, 4), uniq(s), quantile(id), max(s) FROM t GROUP BY 1",
          "SELECT count(DISTINCT s) FROM t",
          "SELECT quantileExact(id), length(sumMap(map(id, k))) FROM t",
          "SELECT DISTINCT s FROM t",
          "SELECT s FROM t LIMIT 1 BY s",
          "SELECT s, rowNumberInAllBlocks() FROM (SELECT s FROM t ORDER BY s)",
          "SELECT a.id, b.k FROM t a JOIN t b ON a.s = b.s",
          "SELECT b.s FROM t a ASOF JOIN t b ON a.k = b.k AND a.id > b.id",
          "SELECT id FROM t WHERE s IN (SELECT s FROM t)",
          "SELECT lag(s) OVER (PARTITION BY k ORDER BY id) FROM t",
          "SELECT s FROM t EXCEPT SELECT s FROM t WHERE k > 0");

  private ReservedHeap() {}

  public static void main(String[] arguments) throws Exception {
    try (Connection connection = DriverManager.getConnection("jdbc:coppice:");
        Statement statement = connection.createStatement()) {
      statement.execute(
          "CREATE TABLE t ORDER BY id AS SELECT number AS id, number % 1000 AS k, concat('customer-', toString(intHash64(number))) AS s FROM numbers(3000000)");
      System.out.println("reserved MiB\tlive MiB\tratio\tMiB kept afterwards\tquery");
      for (String query : arguments.length > 0 ? List.of(arguments) : QUERIES) {
        measure(statement, query);
      }
    }
  }

  private static void measure(Statement statement, String query) throws Exception {
    FutureTask<Void> run =
        new FutureTask<>(
            () -> {
              statement
                  .executeQuery(
                      "SELECT sum(cityHash64(*)) FROM ("
                          + query
                          + ") SETTINGS use_columns_cache = 0")
                  .close();
              return null;
            });
    long idle = liveBytes();
    long live = 0;
    long reserved = 0;
    new Thread(run).start();
    while (!run.isDone()) {
      Thread.sleep(100);
      reserved = Math.max(reserved, Heap.reservedBytes());
      live = Math.max(live, liveBytes() - idle);
    }
    run.get();
    System.out.printf(
        Locale.ROOT,
        "%d\t%d\t%.2f\t%d\t%s%n",
        reserved >> 20,
        live >> 20,
        (double) reserved / live,
        (liveBytes() - idle) >> 20,
        query);
  }

  private static long liveBytes() {
    System.gc();
    return ManagementFactory.getMemoryPoolMXBeans().stream()
        .filter(pool -> pool.getType() == MemoryType.HEAP)
        .mapToLong(pool -> pool.getCollectionUsage().getUsed())
        .sum();
  }
}
