package io.coppice.query.statement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.check.SmallThresholds;
import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.disk.sim.TrackingDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.engine.table.UniqueKey;
import io.coppice.fixtures.Sweep;
import io.coppice.query.Session;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A table with a unique key refuses exactly the inserts that a plain set would refuse. */
@Tag("sweep")
@Tag("extended")
class UniqueKeyPropertyTest {
  private static final int KEYS = 240;
  private static final int STEPS = 30;

  /** Each gives different values for different numbers below {@link #KEYS}, in any order. */
  private static final List<Column> COLUMNS =
      List.of(
          new Column("Int8", "# - 120"),
          new Column("UInt16", "# * 271"),
          new Column("Int32", "(# - 100) * 9000000"),
          new Column("UInt32", "# * 17000000"),
          new Column("Int64", "toInt64(intHash64(#))"),
          new Column("UInt64", "intHash64(#)"),
          new Column("Int128", "toInt128(# - 100) * if(# % 9 = 0, toInt128(1e30), 1)"),
          new Column("UInt128", "if(# % 3 = 0, bitNot(toUInt128(#)), toUInt128(#))"),
          new Column("Int256", "bitShiftLeft(toInt256(# * 2 - 201), # % 4 * 70)"),
          new Column("UInt256", "if(# % 9 = 0, bitNot(toUInt256(#)), toUInt256(#))"),
          new Column("Decimal(9, 2)", "toDecimal32(# - 100, 2) / 4"),
          new Column(
              "Decimal(38, 10)", "toDecimal128(# - 100, 10) * if(# % 9 = 0, 1000000000000, 1)"),
          new Column("String", "concat(char(# * 7 % 256), repeat('x', # % 40))"),
          new Column("LowCardinality(String)", "if(# = 0, '', toString(#))"),
          new Column("FixedString(3)", "char(# % 2 * 200, #)"),
          new Column("Date", "toDate(# * 270)"),
          new Column("Date32", "toDate32('1930-01-01') + # * 200"),
          new Column("DateTime('Asia/Tokyo')", "toDateTime(# * 17000000)"),
          new Column("DateTime64(3)", "fromUnixTimestamp64Milli(toInt64(# - 100) * 999999999)"),
          new Column("UUID", "reinterpretAsUUID(MD5(toString(#)))"));

  /** These take only the numbers 0 and 1. */
  private static final List<Column> PAIRS =
      List.of(
          new Column("Bool", "# = 1"),
          new Column("Enum8('b' = -5, 'a' = 7)", "if(# = 1, 'a', 'b')"));

  private record Column(String type, String value) {
    String of(String number) {
      return value.replace("#", "(" + number + ")");
    }
  }

  @Test
  void refusesTheInsertsThatASetRefuses() {
    long first = Seeds.seed();
    for (long seed = first; seed < first + Seeds.count(Sweep.size(40, 600)); seed++) {
      List<String> history = new ArrayList<>();
      try (SmallThresholds small =
              SmallThresholds.draw(seed, one -> one.name().startsWith("UNIQUE_"));
          Engine engine =
              Engine.open(EngineConfig.on(new SimDisk(seed)).withBackgroundThreads(0))) {
        new Script(seed, new Session(engine), history).run();
      } catch (IOException | RuntimeException | AssertionError e) {
        throw new AssertionError(
            "-Dcoppice.seed=%s -Dcoppice.count=1: %s after%n%s"
                .formatted(seed, e, String.join(";\n", history)),
            e);
      }
    }
  }

  /** The column {@code n} has the number that a row's key is made of. */
  private static final class Script {
    private final Random random;
    private final Session session;
    private final List<String> history;
    private final List<Column> columns = new ArrayList<>();
    private final List<String> values = new ArrayList<>();
    private final Set<Integer> stored = new TreeSet<>();
    private String firstPartition;

    Script(long seed, Session session, List<String> history) {
      this.random = new Random(seed * 0x9E3779B97F4A7C15L);
      this.session = session;
      this.history = history;
      Column any = COLUMNS.get(Math.floorMod(seed, COLUMNS.size()));
      switch (random.nextInt(4)) {
        case 0 -> {
          add(any, "intDiv(n, 16)");
          add(any(COLUMNS), "n % 16");
        }
        case 1 -> {
          add(any(PAIRS), "n % 2");
          add(any(COLUMNS), "intDiv(n, 80)");
          add(any, "intDiv(n % 80, 2)");
        }
        default -> add(any, "n");
      }
    }

    private void add(Column column, String number) {
      columns.add(column);
      values.add(column.of(number));
    }

    private <T> T any(List<T> choices) {
      return choices.get(random.nextInt(choices.size()));
    }

    private void sql(String statement) throws IOException {
      history.add(statement);
      session.update(statement);
    }

    void run() throws IOException {
      List<String> declared = new ArrayList<>();
      List<String> order = new ArrayList<>();
      for (Column column : columns) {
        order.add("k" + declared.size() + any(List.of("", "", " DESC")));
        declared.add("k" + declared.size() + " " + column.type);
      }
      boolean partitioned = random.nextInt(3) == 0;
      firstPartition = partitioned ? "0" : "all";
      String create =
          "CREATE TABLE %%s (%s, n Int32, p Int32, copy Int32%%s) ENGINE = MergeTree %s ORDER BY (%s) SETTINGS allow_experimental_reverse_key = 1, index_granularity = %s, min_bytes_for_wide_part = %s, enable_block_number_column = 1, enable_block_offset_column = 1"
              .formatted(
                  String.join(", ", declared),
                  partitioned ? "PARTITION BY p" : "",
                  String.join(", ", order),
                  any(List.of(1, 2, 3, 8, 8192)),
                  any(List.of(0, 1_000_000)));
      sql(create.formatted("t", ", CONSTRAINT %s ASSUME 1".formatted(UniqueKey.MARK.name())));
      sql(create.formatted("other", ""));
      for (int step = 0; step < STEPS; step++) {
        switch (random.nextInt(10)) {
          case 0 -> sql("OPTIMIZE TABLE t FINAL");
          case 1, 2 -> delete();
          default -> insert();
        }
      }
      assertThat(session.query(Integer.class, "SELECT n FROM t ORDER BY n"))
          .containsExactlyElementsOf(stored);
    }

    private void delete() throws IOException {
      int divisor = any(List.of(2, 3, 20));
      int rest = random.nextInt(divisor);
      sql(
          "DELETE FROM t WHERE n %% %s = %s SETTINGS lightweight_delete_mode = '%s'"
              .formatted(divisor, rest, any(List.of("alter_update", "lightweight_update_force"))));
      stored.removeIf(number -> number % divisor == rest);
    }

    /** At most one key is a duplicate, so that missing it shows. */
    private void insert() throws IOException {
      List<Integer> numbers = new ArrayList<>();
      for (int number = 0; number < KEYS; number++) {
        if (!stored.contains(number)) {
          numbers.add(number);
        }
      }
      Collections.shuffle(numbers, random);
      numbers
          .subList(Math.min(numbers.size(), any(List.of(0, 1, 3, 20, 60))), numbers.size())
          .clear();
      List<Integer> taken = new ArrayList<>(random.nextInt(4) == 0 ? numbers : stored);
      boolean refused = !taken.isEmpty() && random.nextInt(3) > 0;
      if (refused) {
        numbers.add(any(taken));
      }
      if (numbers.isEmpty()) {
        return;
      }
      String rows =
          "FROM (SELECT [%s] AS a) ARRAY JOIN CAST(a, 'Array(Int32)') AS n, arrayEnumerate(a) AS i"
              .formatted(numbers.stream().map(String::valueOf).collect(Collectors.joining(", ")));
      String insert =
          random.nextInt(5) == 0
              ? attachment(rows)
              : "INSERT INTO t SELECT %s, n, (i + %s) %% 2, 0 %s"
                  .formatted(String.join(", ", values), random.nextInt(2), rows);
      if (refused) {
        assertThatThrownBy(() -> sql(insert)).hasMessageContaining(UniqueKey.DUPLICATE);
      } else {
        sql(insert);
        stored.addAll(numbers);
      }
    }

    /** Gives a statement that attaches a part in which each row lies beside two deleted copies. */
    private String attachment(String rows) throws IOException {
      sql("TRUNCATE TABLE other");
      sql(
          "INSERT INTO other SELECT %s, n, 0, arrayJoin([0, 1, 2]) %s"
              .formatted(String.join(", ", values), rows));
      sql(
          "DELETE FROM other WHERE copy != n % 3 SETTINGS lightweight_delete_mode = 'alter_update'");
      return "ALTER TABLE t ATTACH PARTITION ID '%s' FROM other".formatted(firstPartition);
    }
  }

  @Test
  void readsOnlyTheGranulesThatMayHaveAKeyAndEachOnlyOnce() throws IOException {
    TrackingDisk disk = new TrackingDisk(new SimDisk(1));
    try (Engine engine = Engine.open(EngineConfig.on(disk).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      session.update("SET standard_sql = 1");
      session.update("CREATE TABLE t (id BIGINT PRIMARY KEY) SETTINGS min_bytes_for_wide_part = 0");
      session.update("INSERT INTO t SELECT number * 1000003 FROM numbers(400000)");
      String part = engine.table("t").parts().get(0).name() + "/id.bin";

      disk.forgetReads();
      session.update("INSERT INTO t VALUES (-1), (999999999999)");
      assertThat(bytesRead(disk, part)).as("beyond both ends").isZero();
      session.update("INSERT INTO t VALUES (5)");
      assertThat(bytesRead(disk, part))
          .as("one granule")
          .isBetween(1L, engine.table("t").parts().get(0).sizeBytes() / 4);

      disk.forgetReads();
      session.update("INSERT INTO t VALUES (6), (7), (2000000)");
      assertThat(bytesRead(disk, part)).as("with its filter").isZero();
      assertThatThrownBy(() -> session.update("INSERT INTO t VALUES (8), (3000009)"))
          .hasMessageContaining("primary key id = 3000009");
    }
  }

  private static long bytesRead(TrackingDisk disk, String file) {
    return disk.bytesRead().entrySet().stream()
        .filter(read -> read.getKey().endsWith(file) && !read.getKey().contains("tmp"))
        .mapToLong(read -> read.getValue())
        .sum();
  }
}
