package io.coppice.query.analyze;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code values} stores some literals without a conversion, also among computed values. */
class ValuesLiteralsTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "Int32 | 0; -1; 2147483647; 2147483648; -2147483648; -2147483649; '7'",
        "Nullable(Int32) | 5; NULL; -5; 1 + 1; NULL",
        "Int64 | 9223372036854775807; 9223372036854775808; -9223372036854775808; 3",
        "Nullable(Int64) | NULL; 1099511627776; 0",
        "String | 'a'; ''; 5; 'a text that is longer than the first room'; '\\xFF'",
        "Nullable(String) | 'a'; NULL; ''; concat('b', 'c'); NULL; 'some longer text'; 'd'",
        "LowCardinality(Nullable(String)) | 'a'; NULL; 'b'"
      })
  void aLiteralHasTheValueThatAConversionGivesIt(String type, String cells) throws IOException {
    List<String> all = List.of(cells.split("; "));
    try (Engine engine = Engine.open(EngineConfig.on(new SimDisk(1)))) {
      Session session = new Session(engine);
      assertThat(Texts.tsv(session, engine.allocator(), query(type, all, cell -> cell)))
          .isEqualTo(
              Texts.tsv(session, engine.allocator(), query(type, all, "identity(%s)"::formatted)));
    }
  }

  private static String query(String type, List<String> cells, UnaryOperator<String> written) {
    return IntStream.range(0, 300)
        .mapToObj(row -> written.apply(cells.get(row % cells.size())))
        .collect(
            Collectors.joining(
                ", ", "SELECT hex(toString(x)) FROM values('x " + type + "', ", ")"));
  }
}
