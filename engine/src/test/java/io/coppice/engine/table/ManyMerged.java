package io.coppice.engine.table;

import io.coppice.engine.Durability;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.OptimizeOptions;
import io.coppice.engine.Table;
import io.coppice.engine.TableInsert;
import io.coppice.parts.scan.BatchStream;
import io.coppice.parts.table.ArrowMapping;
import io.coppice.parts.table.ColumnDefinition;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.apache.arrow.vector.BigIntVector;
import org.apache.arrow.vector.FieldVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Merges parts of many columns or rows and checks the sum of the first column: {@code directory
 * parts columns rows megabytes}, rows being those of a part.
 */
final class ManyMerged {
  private static final int BATCH_ROWS = 65_536;

  private ManyMerged() {}

  public static void main(String[] arguments) throws Exception {
    int parts = Integer.parseInt(arguments[1]);
    int columns = Integer.parseInt(arguments[2]);
    long rows = Long.parseLong(arguments[3]);
    long budget = Long.parseLong(arguments[4]) << 20;
    StringBuilder create = new StringBuilder("CREATE TABLE t (");
    for (int i = 0; i < columns; i++) {
      create.append(i == 0 ? "" : ", ").append("c").append(i).append(" Int64");
    }
    create.append(") ENGINE = MergeTree ORDER BY c0 SETTINGS min_bytes_for_wide_part = 100000000,");
    create.append(" vertical_merge_algorithm_min_rows_to_activate = 1");
    try (Engine engine =
        Engine.open(
            EngineConfig.at(Path.of(arguments[0]))
                .withBackgroundThreads(0)
                .withMemoryBytes(budget)
                .withDurability(Durability.FAST))) {
      Table table = engine.createTable(create.toString());
      for (int part = 0; part < parts; part++) {
        insert(engine, table, part, parts, rows);
      }
      int before = table.parts().size();
      long start = System.nanoTime();
      table.optimize(OptimizeOptions.FINAL);
      double seconds = (System.nanoTime() - start) / 1e9;
      long sum = 0;
      long found = 0;
      long last = -1;
      try (BatchStream batches = table.scan().columns("c0").open(engine.allocator())) {
        while (batches.next()) {
          BigIntVector values = (BigIntVector) batches.batch().getVector(0);
          for (int row = 0; row < batches.batch().getRowCount(); row++) {
            if (values.get(row) <= last) {
              throw new AssertionError(values.get(row) + " behind " + last);
            }
            last = values.get(row);
            sum += last;
            found++;
          }
        }
      }
      long all = rows * parts;
      if (table.parts().size() != 1 || found != all || sum != all * (all - 1) / 2) {
        throw new AssertionError(found + " rows with sum " + sum + " in " + table.parts());
      }
      System.out.printf(
          Locale.ROOT,
          "memory: %d parts of %d columns and %d rows merged in %.1f s with a budget of %d MiB and"
              + " a heap of %d MiB%n",
          before,
          columns,
          all,
          seconds,
          budget >> 20,
          Runtime.getRuntime().maxMemory() >> 20);
    }
  }

  /** Every n-th number of all rows. */
  private static void insert(Engine engine, Table table, int part, int parts, long rows)
      throws java.io.IOException {
    try (TableInsert insert = table.insert()) {
      for (long done = 0; done < rows; done += BATCH_ROWS) {
        int count = (int) Math.min(BATCH_ROWS, rows - done);
        List<FieldVector> vectors = new ArrayList<>();
        for (ColumnDefinition column : table.definition().columns()) {
          BigIntVector vector =
              (BigIntVector)
                  ArrowMapping.field(column.name(), column.type()).createVector(engine.allocator());
          vector.allocateNew(count);
          for (int i = 0; i < count; i++) {
            vector.set(i, (done + i) * parts + part);
          }
          vector.setValueCount(count);
          vectors.add(vector);
        }
        try (VectorSchemaRoot batch = new VectorSchemaRoot(vectors)) {
          insert.add(batch);
        }
      }
      insert.finish();
    }
  }
}
