package io.coppice.query.function;

import static org.assertj.core.api.Assertions.assertThat;

import io.coppice.base.disk.sim.SimDisk;
import io.coppice.base.seed.Seeds;
import io.coppice.engine.Engine;
import io.coppice.engine.EngineConfig;
import io.coppice.fixtures.peer.ChdbPeer;
import io.coppice.query.Session;
import io.coppice.query.fixture.Texts;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Functions of stored arrays and maps agree with 26.7. Most arrays are short and some are long. The
 * cache of columns narrows the elements, and filters select among the rows.
 */
@Tag("peer")
class ArraysPeerTest {
  /** Elements of a hash {@code e}. */
  private static final List<String> ELEMENTS =
      List.of(
          "toInt32(e % 9 + 1000)",
          "toInt8(e)",
          "if(e % 2, e, e % 3)",
          "toFloat32(toInt8(e) % 5 / 4 + 0.125)",
          "toInt128(toInt8(e) % 5)",
          "if(e % 4 = 0, NULL, toInt16(e % 5))",
          "substring('abababa', 1 + e % 2, e % 7)",
          "concat(repeat('a', e % 11), if(e % 3 = 0, '\\0', toString(e % 2)))",
          "if(e % 4 = 0, NULL, repeat('xyz', e % 5))",
          "range(toUInt8(e % 5))",
          "(toUInt8(e % 3), toString(e % 2))");

  /** Of arrays {@code a} and {@code b}, an element {@code x} and a small number {@code n}. */
  private static final List<String> OF_ANY =
      List.of(
          "a, [x], [x, a[1]], (a, 'c', x), [a, b], map('k', a, 'l', b), byteSize(a, x)",
          "arrayConcat(a, b, a), arrayPushBack(a, x), arrayPushFront(b, x), arraySlice(a, n, 9)",
          "arrayPopFront(a), arrayReverse(a), emptyArrayToSingle(a), arrayEnumerate(a), a[n]",
          "arrayResize(a, n, x), arrayResize(a, 20), arrayRotateLeft(a, n), arrayRotateRight(a, n)",
          "arrayShiftLeft(a, n, x), arrayShiftRight(a, n), arrayWithConstant(abs(n), x)",
          "arraySort(a), arrayReverseSort(a), arraySort((y, i) -> i % 3 * 99 - i, a, arrayEnumerate(a))",
          "arrayCompact(a), arrayEnumerateUniq(a), arrayEnumerateDense(a)",
          "arrayEnumerateUniq(a, arrayReverse(a)), arrayFilter(y -> y = x, a)",
          "arrayFill((y, i) -> i % 3 = 0, a, arrayEnumerate(a)), map('', x, 'key', x, 'k', x)",
          "arrayReverseFill((y, i) -> i % 3 = 0, a, arrayEnumerate(a)), ['a', '', 'bc'], ['']",
          "arraySplit((y, i) -> i % 3 = 0, a, arrayEnumerate(a))",
          "arrayReverseSplit((y, i) -> i % 3 = 0, a, arrayEnumerate(a))");

  private static final List<String> OF_SCALARS =
      List.of(
          "arrayElementOrNull(a, n), arrayZipUnaligned(a, b), arrayDistinct(a)",
          "arrayStringConcat(a, ', '), arrayStringConcat(a, ' and so on to ')");

  /** In searches, 26.7 takes the values under NULL for elements. */
  private static final List<String> WITHOUT_NULLS =
      List.of(
          "has(a, x), hasAny(a, b), hasAll(a, b)",
          "arrayMin(a), arrayMax(a), arrayExcept(a, b), a[toUInt64(n)]",
          "mapFromArrays(a, arrayEnumerate(a)) AS m, mapFilter((k, v) -> v % 2, m), mapSort((k, v) -> -v, m)");

  private static final List<String> OF_NUMBERS =
      List.of(
          "arrayCumSum(a), arrayCumSumNonNegative(a), arrayDifference(a), arraySum(a)",
          "timeSlots(toDateTime(2147480000 + id * 9, 'UTC'), toUInt32(id * 7), 600), arrayAvg(y -> n, a)",
          "range(n, 4), range(5, n, -2), range(toInt64(n) + 2147483645, 2147483650)");

  private static final List<String> OF_STRINGS =
      List.of(
          "indexOf(a, ''), countEqual(a, 'a\\0'), has(a, 'ab'), x != 'aaaaaa0', x = 'aaaaaaa0'");

  /** Of equal keys, 26.7 may find any. */
  private static final List<String> OF_KEYS =
      List.of(
          "arrayDistinct(a) AS k, mapFromArrays(k, arrayEnumerate(k)) AS m, m[x], arrayElementOrNull(m, x)",
          "mapAdd(mapFromArrays(a, arrayEnumerate(a)), mapFromArrays(b, arrayEnumerate(b)))");

  private final Random random = new Random(Seeds.seed());
  private final Engine engine =
      Engine.open(EngineConfig.on(new SimDisk(1)).withBackgroundThreads(0).withThreads(2));
  private final Session session = new Session(engine);

  @AfterEach
  void close() throws IOException {
    engine.close();
  }

  private String sql(String statement) throws IOException {
    return Texts.tsv(session, engine.allocator(), statement);
  }

  private static List<String> calls(String element) {
    List<String> calls = new ArrayList<>(OF_ANY);
    boolean scalar = !element.startsWith("range") && !element.startsWith("(");
    boolean plain = scalar && !element.contains("NULL");
    calls.addAll(scalar ? OF_SCALARS : List.of());
    calls.addAll(plain ? WITHOUT_NULLS : List.of());
    calls.addAll(plain ? element.contains("'") ? OF_STRINGS : OF_NUMBERS : List.of());
    calls.addAll(plain && !element.contains("Float") ? OF_KEYS : List.of());
    return calls;
  }

  private String table(String element) {
    String array =
        "arrayMap(e -> %s, arrayMap(i -> intHash64(%s + i), range(%2$s %% if(%2$s %% 13 = 0, 40, 7))))";
    return ("CREATE TABLE t ENGINE = MergeTree ORDER BY id SETTINGS index_granularity = 256 AS"
            + " SELECT number AS id, toInt8(h %% 19) - toInt8(9) AS n, %s AS a, %s AS b,"
            + " arrayMap(e -> %s, [intHash64(h + 2)])[1] AS x"
            + " FROM (SELECT number, intHash64(number + %s) AS h, intHash64(h) AS g FROM numbers(700))")
        .formatted(
            array.formatted(element, "h"),
            array.formatted(element, "g"),
            element,
            random.nextInt(1_000_000));
  }

  @Test
  void functionsAgreeForEachKindOfElement() throws IOException {
    List<String> problems = new ArrayList<>();
    try (ChdbPeer peer = ChdbPeer.start()) {
      for (String element : ELEMENTS) {
        for (String statement : List.of("DROP TABLE IF EXISTS t", table(element))) {
          sql(statement);
          peer.run(statement);
        }
        for (String calls : calls(element)) {
          String filter = List.of("1", "n % 3 = 0", "id > 300").get(random.nextInt(3));
          String query = "SELECT " + calls + " FROM t WHERE " + filter + " ORDER BY id";
          List<String> theirs = peer.text(query).lines().toList();
          List<String> ours = sql(query).lines().toList();
          assertThat(ours).as(query).hasSameSizeAs(theirs);
          for (int row = 0; row < ours.size(); row++) {
            if (!ours.get(row).equals(theirs.get(row))) {
              problems.add(String.join("\n", element, query, ours.get(row), theirs.get(row)));
              break;
            }
          }
        }
      }
    }
    assertThat(problems).isEmpty();
  }
}
