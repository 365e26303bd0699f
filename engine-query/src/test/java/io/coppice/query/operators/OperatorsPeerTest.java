package io.coppice.query.operators;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.ErrorCode;
import io.coppice.base.seed.Seeds;
import io.coppice.fixtures.peer.ChdbPeer;
import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Asks ClickHouse 26.7 how it reads operators. {@code -Dcoppice.record=true} writes its readings
 * for {@link OperatorsTest}.
 */
@Tag("peer")
class OperatorsPeerTest {
  private static final Pattern NODE =
      Pattern.compile(" *(\\w+)(?: ([^(].*?))?(?: \\(alias (\\w+)\\))?(?: \\(children (\\d+)\\))?");

  /** Operators beside literals, brackets, aliases and keywords. */
  private static final List<String> OTHER_FORMS =
      """
      -1 [i]
      -1 .1
      1 .1
      -1::Int8::String
      -(1)::Int8 + -a::Int8
      - -1 * -2
      -.5 + 1
      NOT -1 = a
      NOT (a) + b
      not(a) = b
      a = not(b) + c
      NOT (a) IN b
      NOT (SELECT 1) = a
      a IN (1) = 1
      a NOT IN (2) = 0
      a IN (SELECT 1) = b
      a IN (SELECT 1) IS NULL
      a BETWEEN b = c AND d
      a BETWEEN b IN c AND d AND e AND f
      a ? b OR c : d
      a ? b IS NULL : c
      INTERVAL a + b DAY * c
      a - INTERVAL -1 DAY + b
      - INTERVAL 1 DAY
      INTERVAL a DAY::Int8
      CASE WHEN a IN b = c THEN d END IS NULL
      CAST(a IN b = c AS Int8) + d
      position(a || b IN c || d) = e
      a + b AS x
      NOT a AS x
      a ? b : c AS x
      (a + b AS x) * c
      (a, b) -> a IN b = c
      """
          .lines()
          .toList();

  private static String reading(ChdbPeer peer, String text) {
    ChdbPeer.Answer answer = peer.ask("EXPLAIN AST SELECT f(" + text + ")", "TSVRaw");
    if (!answer.ok()) {
      assertThat(answer.code()).as(answer.error()).isEqualTo(ErrorCode.SYNTAX_ERROR.number());
      return OperatorsTest.REFUSED;
    }
    String call = node(new ArrayDeque<>(new String(answer.bytes(), UTF_8).lines().toList()));
    return call.substring("f(".length(), call.length() - 1);
  }

  /** Takes the lines of one node of EXPLAIN AST. */
  private static String node(Deque<String> lines) {
    Matcher node = NODE.matcher(lines.remove());
    assertThat(node.matches()).isTrue();
    List<String> children = new ArrayList<>();
    while (node.group(4) != null && children.size() < Integer.parseInt(node.group(4))) {
      children.add(node(lines));
    }
    String reading =
        switch (node.group(1)) {
          case "Function" -> node.group(2) + "(" + String.join(",", children) + ")";
          case "Identifier" -> node.group(2);
          case "Literal" ->
              node.group(2)
                  .replace("Bool_1", "true")
                  .replace("Bool_0", "false")
                  .replaceFirst("^\\w+64_", "");
          case "Subquery" -> "query";
          default -> String.join(",", children);
        };
    return node.group(3) == null ? reading : reading + " AS " + node.group(3);
  }

  @Test
  void theRecordedReadingsAreThoseOfClickHouse() throws IOException {
    Map<String, String> readings = new LinkedHashMap<>();
    try (ChdbPeer peer = ChdbPeer.start()) {
      Stream.concat(OTHER_FORMS.stream(), Chain.pairs().stream().map(Chain::text))
          .forEach(text -> readings.put(text, reading(peer, text)));
    }
    if (Boolean.getBoolean("coppice.record")) {
      Files.write(
          OperatorsTest.RECORDED,
          readings.entrySet().stream().map(e -> e.getKey() + "\t" + e.getValue()).toList());
    }
    assertThat(OperatorsTest.recorded()).isEqualTo(readings);
  }

  @Test
  void clickHouseReadsRandomChainsAsTheReferenceDoes() {
    try (ChdbPeer peer = ChdbPeer.start()) {
      Chain.forRandom(
          Seeds.count(3_000, 20_000),
          chain -> {
            String theirs = reading(peer, chain.text());
            // 26.7 refuses OR and a second ternary operator behind the colon of one.
            if (!theirs.equals(OperatorsTest.REFUSED)
                || !chain.text().matches(".* : .* (OR|\\?) .*")) {
              assertThat(theirs).as(chain.text()).isEqualTo(chain.reading());
            }
          });
    }
  }
}
