package io.coppice.query.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A constant divisor takes another path than a column of that value, with the same results. */
@Tag("extended")
class ConstantDivisionTest {
  private static final List<String> TYPES =
      List.of("Int8", "UInt8", "Int16", "UInt16", "Int32", "UInt32", "Int64", "UInt64");
  private static final List<Long> DIVISORS =
      List.of(
          1L, 2L, 3L, 64L, 127L, 200L, 40_000L, 1_000_000_007L, 3L << 30, 1L << 62, Long.MAX_VALUE);
  private static final List<String> FUNCTIONS =
      List.of("intDiv", "intDivOrZero", "modulo", "moduloOrZero", "moduloLegacy", "positiveModulo");

  /** Each power of two with its neighbours, their negatives, and scattered values. */
  private static final String VALUES =
      "multiIf(number < 192, bitShiftLeft(toUInt64(1), number % 64) + intDiv(number, 64) - 1,"
          + " number < 384, intDiv(number, 64) - 4 - bitShiftLeft(toUInt64(1), number % 64),"
          + " toInt64(intHash64(number)))";

  @Test
  void aConstantDividesAsAColumnDoes() throws IOException {
    try (Engine engine = Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0))) {
      Session session = new Session(engine);
      String differences =
          FUNCTIONS.stream()
              .map(function -> "countIf(%1$s(x, y) != %1$s(x, materialize(y)))".formatted(function))
              .collect(Collectors.joining(" + "));
      for (String a : TYPES) {
        for (String b : TYPES) {
          int bits = Integer.parseInt(b.replaceAll("\\D", "")) - (b.startsWith("U") ? 0 : 1);
          for (long divisor : DIVISORS) {
            if (Long.SIZE - Long.numberOfLeadingZeros(divisor) > bits) {
              continue;
            }
            String sql =
                "WITH to%s(%s) AS x, to%s(%s) AS y SELECT %s FROM numbers(600)"
                    .formatted(a, VALUES, b, divisor, differences);
            assertThat(Texts.tsv(session, engine.allocator(), sql)).as(sql).isEqualTo("0");
          }
        }
      }
    }
  }
}
