package io.coppice.engine;

import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Random;
import org.apache.arrow.vector.BigIntVector;
import org.apache.arrow.vector.VectorSchemaRoot;

/**
 * Changes a table at random until it is killed: {@code directory seed first}. Each line that it
 * prints says what is done for sure from then on, in the words of {@link KillTest}.
 */
final class RandomLoad {
  static final String CREATE =
      "CREATE TABLE IF NOT EXISTS t (a Int64, p Int64) ENGINE = MergeTree PARTITION BY p ORDER BY a"
          + " SETTINGS min_bytes_for_wide_part = 2000, old_parts_lifetime = 0";

  private RandomLoad() {}

  public static void main(String[] arguments) throws Exception {
    PrintStream out = new PrintStream(System.out, true, StandardCharsets.UTF_8);
    Random random = new Random(Long.parseLong(arguments[1]));
    long next = Long.parseLong(arguments[2]);
    try (Engine engine =
        Engine.open(EngineConfig.at(Path.of(arguments[0])).withBackgroundThreads(2))) {
      Table table = engine.createTable(CREATE);
      out.println("open");
      while (true) {
        switch (random.nextInt(12)) {
          case 0 -> {
            table.optimize(random.nextBoolean() ? OptimizeOptions.FINAL : OptimizeOptions.ONE);
            out.println("optimized");
          }
          case 1 -> {
            long remainder = random.nextInt(50);
            out.println("deleting " + remainder);
            engine.alterTable(
                "ALTER TABLE t DELETE WHERE a % 50 = " + remainder + " AND a < " + next);
            out.println("deleted " + remainder + " " + next);
          }
          default -> {
            int count = 1 + random.nextInt(40);
            out.println("inserting " + next + " " + count);
            insert(engine, table, next, count, random.nextInt(3));
            out.println("inserted " + next + " " + count);
            next += count;
          }
        }
      }
    }
  }

  private static void insert(Engine engine, Table table, long from, int count, long partition)
      throws java.io.IOException {
    try (BigIntVector a = new BigIntVector("a", engine.allocator());
        BigIntVector p = new BigIntVector("p", engine.allocator())) {
      for (int i = 0; i < count; i++) {
        a.setSafe(i, from + i);
        p.setSafe(i, partition);
      }
      a.setValueCount(count);
      p.setValueCount(count);
      table.insert(VectorSchemaRoot.of(a, p));
    }
  }
}
