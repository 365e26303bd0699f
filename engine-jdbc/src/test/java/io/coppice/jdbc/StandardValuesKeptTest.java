package io.coppice.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.expression.compile.FunctionRegistry;
import java.io.IOException;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.MathContext;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.arrow.memory.BufferAllocator;
import org.apache.arrow.memory.RootAllocator;
import org.apache.arrow.vector.VectorSchemaRoot;
import org.apache.arrow.vector.complex.ListVector;
import org.apache.arrow.vector.ipc.ArrowStreamWriter;
import org.apache.arrow.vector.types.pojo.ArrowType;
import org.apache.arrow.vector.types.pojo.FieldType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Values whose types differ under {@code standard_sql}: the clock, decimals and lists. */
@Tag("extended")
class StandardValuesKeptTest {
  @TempDir Path directory;
  private ComparedDatabase coppice;

  @BeforeEach
  void open() throws SQLException {
    coppice = ComparedDatabase.coppice();
  }

  @AfterEach
  void close() throws SQLException {
    coppice.close();
  }

  private boolean fails(String sql, ErrorCode code) {
    return coppice.answer(sql).equals(ComparedDatabase.ERROR)
        && coppice.lastError().getErrorCode() == code.number();
  }

  @Test
  void eachFunctionOfDateTimeTakesNow() {
    List<String> calls = new ArrayList<>();
    FunctionRegistry.instance().names().stream()
        .filter(name -> !name.matches("(?i).*(sleep|rand|range|repeat|space|pad|resize|const).*"))
        .forEach(name -> calls.addAll(List.of(name + "(@)", name + "(@, 60)")));
    calls.addAll(List.of("quantileTDigest(0.9)(@)", "windowFunnel(60)(@, 1, 1)"));
    int checked = 0;
    List<String> refused = new ArrayList<>();
    for (String call : calls) {
      String plain = "SELECT " + call.replace("@", "toDateTime('2026-01-01 10:00:00')");
      if (!coppice.answer(plain).equals(ComparedDatabase.ERROR)) {
        checked++;
        for (String now : List.of("now()", "now() - INTERVAL 1 HOUR")) {
          if (fails("SELECT " + call.replace("@", now), ErrorCode.ILLEGAL_TYPE_OF_ARGUMENT)) {
            refused.add(call.replace("@", now));
          }
        }
      }
    }
    assertThat(refused).isEmpty();
    assertThat(checked).isGreaterThan(200);
    assertThat(coppice.answer("SELECT timeSlots(now(), 0, 1)[1] = date_trunc('second', now())"))
        .isEqualTo("true");
  }

  @Test
  void decimalsAndTheirMeansBecomeTheNearestDoubles() throws SQLException {
    Random random = new Random(Seeds.seed());
    for (int scale = 0; scale <= 17; scale++) {
      List<BigDecimal> numbers = new ArrayList<>();
      for (int i = 0; i < 300; i++) {
        BigInteger units = new BigInteger(40 + i / 15, random);
        numbers.add(new BigDecimal(random.nextBoolean() ? units : units.negate(), scale));
      }
      coppice.run(
          "CREATE OR REPLACE TABLE t (k INTEGER, d DECIMAL("
              + (scale % 3 == 0 ? 20 : 38)
              + ", "
              + scale
              + "))");
      coppice.run(
          IntStream.range(0, numbers.size())
              .mapToObj(i -> "(" + i + ", '" + numbers.get(i).toPlainString() + "')")
              .collect(Collectors.joining(", ", "INSERT INTO t VALUES ", "")));
      try (Statement statement = coppice.connection.createStatement();
          ResultSet rows =
              statement.executeQuery(
                  "SELECT k, CAST(d AS DOUBLE), avg(d) OVER (PARTITION BY k // 3) FROM t")) {
        while (rows.next()) {
          int k = rows.getInt(1);
          BigDecimal mean =
              numbers.subList(k - k % 3, k - k % 3 + 3).stream()
                  .reduce(BigDecimal.ZERO, BigDecimal::add)
                  .divide(BigDecimal.valueOf(3), new MathContext(60));
          assertThat(rows.getDouble(2)).isEqualTo(Double.parseDouble(numbers.get(k).toString()));
          assertThat(rows.getDouble(3)).isEqualTo(Double.parseDouble(mean.toString()));
        }
      }
    }
  }

  @Test
  void aListThatIsNullIsNoValueOfAnArrayColumn() throws SQLException, IOException {
    Path parquet = directory.resolve("lists.parquet");
    try (ComparedDatabase duckDb = ComparedDatabase.duckDb()) {
      duckDb.run("COPY (SELECT NULL::TEXT[] AS tags) TO '" + parquet + "'");
    }
    Path arrow = directory.resolve("lists.arrows");
    try (BufferAllocator allocator = new RootAllocator();
        ListVector tags = ListVector.empty("tags", allocator);
        OutputStream out = Files.newOutputStream(arrow)) {
      tags.addOrGetVector(FieldType.nullable(ArrowType.Utf8.INSTANCE));
      tags.allocateNew();
      tags.setNull(0);
      tags.setValueCount(1);
      try (ArrowStreamWriter writer = new ArrowStreamWriter(VectorSchemaRoot.of(tags), null, out)) {
        writer.writeBatch();
      }
    }
    for (Path file : List.of(parquet, arrow)) {
      coppice.run("CREATE OR REPLACE TABLE standard (tags TEXT[])");
      coppice.run("CREATE OR REPLACE TABLE own (tags Array(String))");
      String from = " FROM INFILE '" + file + "'";
      assertThat(
              fails("INSERT INTO standard" + from, ErrorCode.CANNOT_INSERT_NULL_IN_ORDINARY_COLUMN))
          .as("%s", file)
          .isTrue();
      coppice.run("INSERT INTO standard" + from + " SETTINGS input_format_null_as_default = 1");
      coppice.run("INSERT INTO own" + from);
      assertThat(coppice.answer("SELECT * FROM standard, own")).isEqualTo("[], []");
      try (Statement statement = coppice.connection.createStatement()) {
        statement.execute("INSERT INTO standard SELECT * FROM file('" + file + "')");
        assertThat((Object) statement.getWarnings()).as("%s", file).isNotNull();
      }
    }
  }
}
