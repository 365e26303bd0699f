package io.coppice.query.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.error.EngineException;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.language.text.ByteText;
import io.coppice.parts.text.BatchWriter;
import io.coppice.parts.text.DataFormat;
import io.coppice.query.QueryResult;
import io.coppice.query.Session;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.arrow.memory.BufferAllocator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * States of aggregate functions beside 26.7: their types, their bytes, what becomes of several
 * merged, and the results, for random arguments of all types that the functions take.
 */
@Tag("peer")
class StatesPeerTest {
  private static final long SEED = Seeds.seed();
  private static final int QUERIES = Seeds.count(600, 1500);
  private static final String ONLY = System.getProperty("coppice.functions", "");
  private static final int MAX_SHOWN = 40;

  private static final List<String> VALUES =
      List.of(
          "toUInt8(%s)",
          "toInt8(%s)",
          "toUInt16(%s)",
          "toInt32(%s - 20)",
          "toInt64(%s - 7)",
          "%s",
          "toInt128(%s - 7)",
          "toUInt256(%s)",
          "toFloat32(%s / 4)",
          "toFloat64(%s / 8)",
          "toBool(%s %% 2)",
          "toDecimal32(%s, 2)",
          "toDecimal128(%s, 3)",
          "toDecimal256(%s, 3)",
          "toDate(%s)",
          "toDate32(%s)",
          "toDateTime(%s, 'UTC')",
          "toDateTime64(%s, 3, 'UTC')",
          "CAST(%s %% 3 + 1, 'Enum8(\\'x\\' = 1, \\'y\\' = 2, \\'z\\' = 3)')",
          "toIPv4(toUInt32(%s))",
          "toFixedString(toString(%s %% 1000), 3)",
          "toString(%s)",
          "repeat(toString(%s), 5)",
          "[toUInt16(%s)]",
          "[toString(%s), 'x']",
          "(toUInt16(%s), 'y')",
          "map(toString(%s), toUInt8(3))",
          "[toNullable(toUInt8(%s))]");

  /** Functions, with {@code a} and {@code b} for arguments. */
  private static final List<String> FUNCTIONS =
      List.of(
          "count()",
          "count(a)",
          "sum(a)",
          "avg(a)",
          "min(a)",
          "max(a)",
          "any(a)",
          "anyLast(a)",
          "argMin(a, b)",
          "argMax(a, b)",
          "groupArray(a)",
          "groupArray(3)(a)",
          "groupUniqArray(a)",
          "uniq(a)",
          "uniqExact(a)",
          "uniqCombined(a)",
          "uniqCombined(13)(a)",
          "uniqCombined64(a)",
          "uniqHLL12(a)",
          "groupBitmap(a)",
          "groupBitAnd(a)",
          "groupBitOr(a)",
          "groupBitXor(a)",
          "sumWithOverflow(a)",
          "sumMap([toUInt16(number % 7), 2], [toInt16(number), 3])",
          "sumMap([toString(number % 70)], [toFloat32(number % 5)], [toUInt8(number)])",
          "minMap([toDate(number % 7)], [toInt16(number) - 8])",
          "maxMap([toInt8(number % 7 - 3)], [toUInt64(number)])",
          "quantile(a)",
          "quantiles(0.1, 0.9)(a)",
          "quantileExact(0.3)(a)",
          "quantilesExact(0.1, 0.9)(a)",
          "quantileExactLow(a)",
          "quantilesExactHigh(0.1, 0.5)(a)",
          "quantileTDigest(a)",
          "quantilesTDigestWeighted(0.1, 0.9)(a, number % 5)",
          "quantilesDD(0.01, 0.1, 0.5, 0.99)(a)",
          "quantileDD(0.05, 0.3)(a)",
          "quantileTiming(0.7)(a)",
          "quantilesTimingWeighted(0.1, 0.9)(a, number % 5)",
          "sumOrNull(a)",
          "maxOrDefault(a)",
          "sumForEach([toInt16(number), 3])",
          "groupArrayMovingSum(toInt16(number))",
          "retention(number % 2 = 0, number = 3, number > 99)",
          "uniqUpTo(4)(a)",
          "uniqUpTo(a, b)",
          "quantilesTDigest(0.1, 0.9)(a)");

  @TempDir Path directory;

  private final List<String> problems = new ArrayList<>();
  private final Map<String, Integer> compared = new TreeMap<>();
  private final Map<String, Integer> unlike = new TreeMap<>();
  private final Set<String> kinds = new HashSet<>();
  private BufferAllocator allocator;

  @Test
  void statesHaveTheSameBytes() throws IOException {
    Random random = new Random(SEED);
    try (ChdbPeer peer = ChdbPeer.start();
        Engine engine = Engine.open(EngineConfig.at(directory))) {
      Session session = new Session(engine);
      allocator = engine.allocator();
      peer.run("SET max_threads = 1");
      for (int i = 0; i < QUERIES; i++) {
        compare(random, peer, session);
      }
      assertThat(engine.allocator().getAllocatedMemory()).isZero();
    }
    problems.stream().limit(MAX_SHOWN).forEach(System.out::println);
    System.out.printf("26.7: seed %s, equal %s%nunlike %s%n", SEED, compared, unlike);
    assertThat(problems.stream().limit(3)).as("%d problems", problems.size()).isEmpty();
  }

  /** The entries of these states are in another order in 26.7, so their bytes are exchanged. */
  @Test
  void eachEngineReadsTheOthersUnorderedStates() throws IOException {
    try (ChdbPeer peer = ChdbPeer.start();
        Engine engine = Engine.open(EngineConfig.at(directory))) {
      Session session = new Session(engine);
      allocator = engine.allocator();
      UnaryOperator<String> ours = sql -> ask(session, sql).strip();
      UnaryOperator<String> theirs = sql -> ByteText.of(peer.ask(sql, "TSV").bytes()).strip();
      for (String state :
          List.of(
              "quantilesBFloat16State(0, 0.3, 1)(number * number - 500)",
              "quantileBFloat16State(0.9)(toFloat32(number / 7))",
              "quantileBFloat16State(toDate(number))",
              "quantilesBFloat16WeightedState(0.5, 0.99)(number, number % 4)",
              "topKState(2)(toUInt8(sqrt(number % 9)))",
              "topKWeightedState(2)(toString(number % 5), number)",
              "topKState(2, 3, 'counts')([toUInt8(sqrt(number % 9))])",
              "topKState(1)(nullIf(toDecimal32(toUInt8(sqrt(number % 9)), 1), 2))",
              "approx_top_sumState(2)(toDate(number % 5), number)",
              "quantilesExactWeightedState(0.2, 0.9)(toInt8(number % 7), number)",
              "quantileExactLowState(toUInt16(number))",
              "quantileExactInclusiveState(0.25)(number)",
              "sumKahanState(number / 8)",
              "windowFunnelState(9, 'strict_order')(toUInt16(number), number % 3 = 0, number % 3 = 1)",
              "sequenceCountState('(?1).*(?2)')(toDate(number), number % 3 = 0, number % 7 = 1)",
              "sumMapState(map(toString(number % 40), number))",
              "minMapState(map(toInt8(number % 9 - 4), toString(number)))",
              "avgMapState(map(toDate(number % 3), number / 2))")) {
        for (String rows : List.of(" FROM numbers(0)", " FROM numbers(300)")) {
          String type = theirs.apply("SELECT toTypeName(" + state + ")" + rows);
          assertThat(ours.apply("SELECT toTypeName(" + state + ")" + rows)).isEqualTo(type);
          String expected = theirs.apply("SELECT finalizeAggregation(" + state + ")" + rows);
          for (UnaryOperator<String> writer : List.of(ours, theirs)) {
            String read =
                "SELECT finalizeAggregation(CAST(unhex('%s'), '%s'))"
                    .formatted(writer.apply("SELECT hex(" + state + ")" + rows), type);
            assertThat(List.of(ours.apply(read), theirs.apply(read)))
                .as(state + rows)
                .containsOnly(expected);
          }
        }
      }
    }
  }

  private void compare(Random random, ChdbPeer peer, Session session) {
    String function = FUNCTIONS.get(random.nextInt(FUNCTIONS.size()));
    int rows = List.of(0, 1, 2, 5, 17, 60, 300, 5000, 30_000).get(random.nextInt(9));
    String number = random.nextInt(3) == 0 ? "(number * 7919 %% 1000)" : "number";
    String a = value(random, number);
    String b = value(random, random.nextBoolean() ? "(100000 - number)" : number);
    if (function.startsWith("arg")
        && (b.matches(".*(Bool|Enum|UInt8|toInt8|toDate\\(\\(100000).*")
            || (rows > 1000 && b.contains("FixedString")))) {
      return; // Of equal values the engine takes the first or the last, as its loops happen to go.
    }
    if (function.matches("quant.*|groupBit.*|sumW.*") && a.matches(".*(128|256).*")
        || function.matches("groupBit.*|sumW.*") && a.matches(".*(Decimal|Float).*")) {
      return; // These are not supported, or refused with another code.
    }
    if (!ONLY.isEmpty() && !function.matches(ONLY)) {
      return;
    }
    boolean conditional = random.nextInt(4) == 0;
    int bracket = function.indexOf('(');
    String name = function.substring(0, bracket) + (conditional ? "If" : "");
    String rest =
        function
            .substring(bracket)
            .replaceAll("\\ba\\b", java.util.regex.Matcher.quoteReplacement(a))
            .replaceAll("\\bb\\b", java.util.regex.Matcher.quoteReplacement(b));
    if (conditional) {
      String last = rest.endsWith("()") ? "number % 3 = 1)" : ", number % 3 = 1)";
      rest = rest.substring(0, rest.length() - 1) + last;
    }
    String state = name + "State" + rest;
    String inner =
        "(SELECT toUInt32(number % 3) AS g, "
            + state
            + " AS s FROM numbers("
            + rows
            + ") GROUP BY g ORDER BY g LIMIT 9)";
    String merged = name + "Merge" + parameters(rest) + "(s)";
    String hex = "if(length(hex(%s)) > 2000, hex(sipHash64(hex(%1$s))), hex(%1$s))";
    List<String> queries =
        List.of(
            "SELECT toTypeName("
                + state
                + "), "
                + hex.formatted(state)
                + " FROM numbers("
                + rows
                + ")",
            "SELECT "
                + hex.formatted(name + "MergeState" + parameters(rest) + "(s)")
                + " FROM "
                + inner,
            "SELECT " + merged + " FROM " + inner);
    for (String query : queries) {
      // States go through their bytes, as they do where they are stored.
      ChdbPeer.Answer answer =
          peer.ask(
              query.replace(
                  "FROM " + inner,
                  "FROM (SELECT CAST(CAST(s, 'String'), toTypeName(s)) AS s FROM " + inner + ")"),
              "TSV");
      String theirs = answer.ok() ? ByteText.of(answer.bytes()) : "error " + answer.code();
      String ours = ask(session, query);
      String kind = function.substring(0, bracket);
      // Of one Int128 or UUID, 26.7 keeps 16 bytes, and Coppice a hash, as its releases have
      // stored. Of one IPv4, 26.7 keeps a hash, and Coppice 4 bytes.
      boolean keepsHashes =
          function.equals("uniqUpTo(4)(a)")
              && a.matches(".*to(Int128|UUID|IPv4)\\(.*")
              && query.contains("hex(")
              && answer.ok()
              && !ours.matches("(?s)(error|failure).*");
      // The default of an Enum is its least element. 26.7 takes 0, which it then cannot print.
      boolean leastElement =
          function.equals("maxOrDefault(a)") && theirs.equals("error 691") && ours.equals("x\n");
      // A count beyond the argument's 8 bits wraps in 26.7.
      boolean wraps =
          query.startsWith("SELECT " + merged)
              && ours.startsWith("error 321")
              && ours.matches("(?s).*groupBitmap: U?Int8 cannot hold the count.*");
      if (wraps) {
        compared.merge("count beyond 8 bits", 1, Integer::sum);
      } else if (keepsHashes && !theirs.equals(ours)) {
        compared.merge("uniqUpTo with hashes", 1, Integer::sum);
      } else if (leastElement) {
        compared.merge("default of an Enum", 1, Integer::sum);
      } else if (theirs.equals(ours.startsWith("error") ? ours.lines().findFirst().get() : ours)) {
        compared.merge(kind, 1, Integer::sum);
      } else {
        unlike.merge(kind, 1, Integer::sum);
        if (!kinds.add(kind + "\n" + (ours.startsWith("error") ? ours : rest.length() % 7))) {
          continue;
        }
        problems.add(
            "%s%n  theirs: %s%n  ours:   %s"
                .formatted(query, few(theirs + answer.error()), few(ours)));
      }
    }
  }

  private static String value(Random random, String number) {
    String value = VALUES.get(random.nextInt(VALUES.size())).formatted(number.formatted());
    boolean container = value.startsWith("[") || value.startsWith("(t") || value.startsWith("map");
    return random.nextInt(4) != 0 || container ? value : "if(number % 4 = 1, NULL, " + value + ")";
  }

  private static String parameters(String rest) {
    return rest.contains(")(") ? rest.substring(0, rest.indexOf(")(") + 1) : "";
  }

  private String ask(Session session, String sql) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try (QueryResult result = session.execute(sql)) {
      try (BatchWriter writer =
          BatchWriter.open(DataFormat.TSV, out, result.schema(), ZoneOffset.UTC, allocator)) {
        while (result.next()) {
          writer.write(result.batch());
        }
      }
      return ByteText.of(out.toByteArray());
    } catch (EngineException e) {
      return "error " + e.code().number() + "\n" + e.getMessage();
    } catch (IOException | RuntimeException e) {
      return "failure " + e + " at " + Stream.of(e.getStackTrace()).limit(6).toList();
    }
  }

  private static String few(String text) {
    return text.length() <= 500 ? text : text.substring(0, 500) + "…";
  }
}
