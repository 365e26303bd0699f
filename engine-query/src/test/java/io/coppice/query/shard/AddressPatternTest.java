package io.coppice.query.shard;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.coppice.base.error.EngineException;
import io.coppice.base.error.ErrorCode;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AddressPatternTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "a; [[a]]",
        "a:1,b|c; [[a:1], [b, c]]",
        "n{08..10}-{a|b}:9; [[n08-a:9, n08-b:9], [n09-a:9, n09-b:9], [n10-a:9, n10-b:9]]",
        "n{9..10}; [[n9], [n10]]",
        "{a,b{1,2}}.x; [[a.x], [b1.x], [b2.x]]"
      })
  void commasSeparateShardsAndBarsReplicas(String pattern, String shards) {
    assertThat(AddressPattern.shards(pattern, 6)).hasToString(shards);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"a{1,2", "{2..1}", "{1..7}", "{1..3}{1..3}", "{1..999999999}", "{1..4}|b"})
  void refusesWhatIsMalformedOrTooMany(String pattern) {
    assertThatThrownBy(() -> AddressPattern.shards(pattern, 6))
        .isInstanceOfSatisfying(
            EngineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.BAD_ARGUMENTS));
  }

  @Test
  void anAddressIsAHostAndMaybeAPort() {
    assertThat(AddressPattern.replica(" [::1]:9001", 9000).address()).isEqualTo("[::1]:9001");
    assertThat(AddressPattern.replica("node-1.example", 9000).port()).isEqualTo(9000);
    for (String wrong : List.of("", "a:", "a:70000", "user@a", "a/b", "a}")) {
      assertThatThrownBy(() -> AddressPattern.replica(wrong, 9000))
          .isInstanceOf(EngineException.class);
    }
  }
}
