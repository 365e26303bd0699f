package io.coppice.language;

import static io.coppice.language.parse.Parser.type;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.coppice.language.type.DataType;
import io.coppice.language.type.PlainType;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Kinds, children and wrappers of types. */
class DataTypeTest {
  @Test
  void eachPlainTypeHasItsOwnKind() {
    for (PlainType type : PlainType.values()) {
      assertThat(type.kind().name()).isEqualTo(type.name());
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          Int8                                         | Int8                          | Int8
          Nullable(Int8)                               | Int8                          | Nullable(Int8)
          LowCardinality(Nullable(String))             | LowCardinality(String)        | Nullable(String)
          Array(LowCardinality(String))                | Array(LowCardinality(String)) | Array(LowCardinality(String))
          Point                                        | Point                         | Tuple(Float64, Float64)
          Nullable(SimpleAggregateFunction(any, Int8)) | SimpleAggregateFunction(any, Int8) | Nullable(Int8)
          """)
  void onlyOuterWrappersAreRemoved(String given, String notNull, String full) {
    assertThat(type(given).withoutNullable()).isEqualTo(type(notNull));
    assertThat(type(given).withoutLowCardinality()).isEqualTo(type(full));
  }

  @Test
  void aRewriteReachesEveryDepthAndKeepsNames() {
    String text =
        "Nested(a Map(LowCardinality(T), Array(Nullable(T))), b Tuple(c T, d Point),"
            + " e SimpleAggregateFunction(any, T), f AggregateFunction(any, Date))";
    DataType dates = type(text.replaceAll("\\bT\\b", "Date"));
    assertThat(dates.rewrite(t -> t == PlainType.DATE ? PlainType.STRING : t))
        .isEqualTo(type(text.replaceAll("\\bT\\b", "String")));
  }

  @Test
  void aSearchLooksThroughAliasesButNotIntoStates() {
    assertThat(type("Map(String, Polygon)").contains(DataType::isFloat)).isTrue();
    assertThat(type("Nested(a Int8)").contains(DataType::isArray)).isTrue();
    assertThat(type("AggregateFunction(sum, Float64)").contains(DataType::isFloat)).isFalse();
  }

  @Test
  void aWrongNumberOfChildrenIsRefused() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> type("Tuple(Int8, Int8)").withChildren(List.of(PlainType.DATE)));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> PlainType.DATE.withChildren(List.of(PlainType.DATE)));
  }
}
